#include "base/check.hpp"
#include "resolve/rule_codec.hpp"
#include "server/config/config_file.hpp"
#include "server/import/import.hpp"
#include "server/import/record_source.hpp"
#include "tests/fuzz/targets.hpp"
#include "tests/sim/cluster.hpp"

#include <algorithm>
#include <memory>
#include <sys/mman.h>
#include <unistd.h>

namespace weft::fuzz {
namespace {

// A replica alone on a simulated machine, made anew once it has grown.
class node {
public:
    node() : world_({.seed = 1}) {
        WEFT_CHECK(world_.add("a", {"b"}).start().has_value()); // b is never there
    }
    static node& grown_a_little() {
        static std::unique_ptr<node> current;
        if (!current || current->replica()->status()->objects > 200) {
            current = std::make_unique<node>();
        }
        return *current;
    }
    [[nodiscard]] weft::replica* replica() { return &*world_.at("a"); }
    // Lets the replica log and answer, and looks at its state.
    void settle() {
        world_.run_ms(10);
        WEFT_CHECK(!world_.at("a").failed());
        world_.at("a").check_invariants();
    }

private:
    sim::cluster world_;
};

struct descriptor {
    explicit descriptor(int opened) : number(opened) {}
    ~descriptor() { ::close(number); }
    descriptor(const descriptor&) = delete;
    descriptor& operator=(const descriptor&) = delete;
    const int number;
};

} // namespace

// The first byte says whether the lines have a prefix, which field is their key, and what arrays become.
void import(byte_view data) {
    if (data.empty()) return;
    auto how = static_cast<unsigned>(data[0]);
    import_batch batch;
    batch.lines = as_text(data.subspan(1));
    if ((how & 1U) != 0) batch.prefix = "p/";
    if ((how & 2U) != 0) batch.key_field = "name";
    using form = import_batch::array_form;
    batch.arrays = (how & 4U) != 0 ? form::set : (how & 8U) != 0 ? form::list : form::value;
    node& one = node::grown_a_little();
    import_outcome outcome = import_lines(*one.replica(), batch);
    for (const auto& refused : outcome.refused) WEFT_CHECK(refused.line >= 1);
    one.settle();
}

void records(byte_view data) {
    descriptor file(::memfd_create("records", MFD_CLOEXEC));
    WEFT_CHECK(file.number >= 0 &&
               ::write(file.number, data.data(), data.size()) == static_cast<ssize_t>(data.size()));
    auto source = record_source::open("/proc/self/fd/" + std::to_string(file.number), {}, false);
    if (!source) return;
    for (;;) {
        auto some = source->next(10);
        if (!some) return;
        WEFT_CHECK(std::is_sorted(some->lines.begin(), some->lines.end()));
        std::string_view left = some->text;
        for (std::uint64_t line :
             some->lines) { // each is one line; whether it is sound the node tells
            std::size_t end = left.find('\n');
            WEFT_CHECK(line >= 1 && end != left.npos);
            left.remove_prefix(end + 1);
        }
        WEFT_CHECK(left.empty());
        if (some->last) return;
    }
}

// Rules that are read, from a file of rules or from their stored form, can be stored and read again.
void check_storable(const result<rules>& read) {
    if (!read) return;
    const auto again = decode_rules(encode_rules(*read), {});
    WEFT_CHECK(again && again->version() == read->version());
}

void config(byte_view data) {
    check_storable(parse_rules_file(as_text(data), "rules.toml"));
    check_storable(decode_rules(data, {}));
    configuration given;
    auto read = parse_config(as_text(data), "weft.toml", given);
    if (!read) {
        // It says where: the file, and a line of it.
        WEFT_CHECK(read.error().detail.starts_with("weft.toml:"));
        return;
    }
    for (const rule& one : given.options.conflict_rules.all()) {
        std::string_view path[] = {one.key, one.field};
        (void)given.options.conflict_rules.find(path, {type_kind::mv_register});
        (void)to_string(one);
    }
}

} // namespace weft::fuzz
