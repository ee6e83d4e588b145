#include "recovery/stores/store_url.hpp"

#include "recovery/stores/encrypted_store.hpp"
#include "recovery/stores/s3_store.hpp"

namespace weft {
namespace {

result<std::unique_ptr<object_store>> open_plain_store(const std::string& url,
                                                       const store_options& how) {
    if (url.empty())
        return fail(errc::invalid_argument, "no URL: give a directory, or s3://bucket/prefix");
    if (url.starts_with("s3://")) {
        auto settings = read_s3_settings(url, how);
        if (!settings) return fail(settings.error());
        return open_s3_store(std::move(*settings));
    }
    std::size_t scheme = url.find("://");
    if (scheme != std::string::npos) { // what follows may hold a password
        return fail(
            errc::invalid_argument,
            url.substr(0, scheme) +
                ": is not a supported kind of store: give a directory, or s3://bucket/prefix");
    }
    return open_directory_store(url);
}

} // namespace

result<std::unique_ptr<object_store>> open_store(const std::string& url, const store_options& how) {
    auto store = open_plain_store(url, how);
    if (!store || (how.key_file.empty() && !how.key.given())) return store;
    auto key = how.key_file.empty() ? secret_of(how.key) : read_key_file(how.key_file);
    if (!key) return fail(key.error());
    return open_encrypted_store(std::move(*store), *key);
}

} // namespace weft
