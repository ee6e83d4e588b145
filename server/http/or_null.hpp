#pragma once
#include "clock/hlc.hpp"

#include <boost/json.hpp>

#include <string>

// JSON for what may be missing: an empty text and the stamp 0 become null.
namespace weft {

[[nodiscard]] inline boost::json::value text_or_null(const std::string& text) {
    return text.empty() ? boost::json::value() : boost::json::value(text);
}

[[nodiscard]] inline boost::json::value stamp_or_null(hlc stamp) {
    return stamp == hlc{} ? boost::json::value() : boost::json::value(to_string(stamp));
}

} // namespace weft
