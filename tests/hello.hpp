#pragma once
#include "transport/message.hpp"

#include <string>

namespace weft::tests {

// The least Hello with which a full member of today's release is let in.
inline hello_message hello_of(const std::string& name, replica_id id) {
    hello_message hello;
    hello.cluster = "weft";
    hello.id = id;
    hello.name = name;
    hello.process_nonce = 77;
    hello.features = feature_areas | feature_forks | feature_full;
    hello.formats = {{name, format_level, 1}};
    return hello;
}

} // namespace weft::tests
