#pragma once
#include "recovery/stores/s3_connection.hpp"
#include "recovery/stores/store_url.hpp"

#include <cstdint>
#include <string>

namespace weft {

// Where the objects of a store are, and how they are asked for.
struct s3_settings {
    std::string bucket;
    std::string prefix; // before each name; empty, or with '/' at its end
    s3_endpoint endpoint;
    std::string host;      // as the header `host` has it
    std::string root_path; // before each key: "/bucket"; empty if the host's name has the bucket
    std::string region;
    bool region_is_guessed = false;       // no region was configured, so the service may name one
    bool endpoint_is_guessed = false;     // it is Amazon's in that region
    bool may_name_bucket_in_host = false; // if the service takes no bucket in the path
    std::string credentials_file = {};

    // A request is tried again after a pause. It doubles each time, and chance shortens it by up to half.
    unsigned tries = 7;
    std::uint32_t pause_ms_min = 100;
    std::uint32_t pause_ms_max = 5'000;
    std::uint32_t quiet_ms_max = 30'000; // a request without progress for this long fails
    std::uint64_t answer_bytes_max = 64U
                                     << 20U; // more of an object is asked for in several requests
};

// From "s3://bucket/prefix", the options and the environment.
//
//   invalid_argument   one of them is not well formed
[[nodiscard]] result<s3_settings> read_s3_settings(const std::string& url,
                                                   const store_options& how);

// Moves the bucket from the path into the host's name.
void name_bucket_in_host(s3_settings& of);

// Goes on in the region that a service names. False if a region was given, or if this is none.
[[nodiscard]] bool move_to_region(s3_settings& of, const std::string& region);

} // namespace weft
