// weft_attach and weft_read_attachment.
#include "c_api/calls.hpp"
#include "c_api/replicas.hpp"
#include "c_api/values.hpp"
#include "recovery/attach.hpp"

namespace weft::c {

extern "C" weft_code weft_attach(weft_replica* replica, weft_names path, const char* file,
                                 const char* media_type, uint32_t flags, const weft_value** out) {
    return guarded([&] {
        replica_call call(replica);
        std::vector<std::string> names = texts_of(path);
        if (names.empty()) misuse("the path has no key");
        if ((flags & ~std::uint32_t{WEFT_NO_REFERENCE | WEFT_IN_DOCUMENT}) != 0)
            misuse("unknown flags");
        attach_options how{.media_type = media_type == nullptr ? "" : media_type,
                           .writes_reference = (flags & WEFT_NO_REFERENCE) == 0,
                           .in_document = (flags & WEFT_IN_DOCUMENT) != 0};
        attachment_place where(names.front(), std::vector(names.begin() + 1, names.end()));
        attached made = must(attach(call.area(), where, given(file, "the file"), how));
        must(made.made.wait());
        if (out != nullptr)
            *out = hand_out_value([&](value_tree& tree) { return tree.text(made.what.text()); });
    });
}

extern "C" weft_code weft_read_attachment(weft_replica* replica, const char* reference,
                                          const char* file, int64_t timeout_ms) {
    return guarded([&] {
        replica_call call(replica);
        attachment what = must(attachment::parse(given(reference, "the reference")));
        must(read_attachment(call.area(), what, given(file, "the file"),
                             {.timeout_ms = wait_ms(timeout_ms)}));
    });
}

} // namespace weft::c
