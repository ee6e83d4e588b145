#pragma once
#include "base/result.hpp"

#include <boost/json.hpp>

#include <optional>
#include <string>
#include <string_view>

// Parses and writes JSON without loss. What boost::json::value cannot hold exactly is kept as its source
// text, called a *verbatim* part. to_text writes such a part unchanged, and value_of turns it into a value.
namespace weft {

// Which arrays and objects of a document are kept verbatim, with the white space in them. Integers of more
// than 64 bits always are.
enum class verbatim : std::uint8_t {
    nothing_else,
    arrays, // the outermost ones
    values, // those under the name "value", and the elements of "result": what a user wrote
    parts,  // those inside the outermost one
};

// invalid_argument, with the place, if `text` is not one JSON value.
[[nodiscard]] result<boost::json::value> parse_json(std::string_view text,
                                                    verbatim keeps = verbatim::nothing_else,
                                                    boost::json::storage_ptr where = {});

// JSON text; doubles in their shortest form that is still a double ("2.0").
[[nodiscard]] std::string to_text(const boost::json::value& content);

// verbatim_part makes a verbatim part of `json_text`, which must be JSON. verbatim_text gives the text of a
// verbatim part, and nothing for any other value.
[[nodiscard]] boost::json::string verbatim_part(std::string_view json_text);
[[nodiscard]] std::optional<std::string_view> verbatim_text(const boost::json::value& content);
// The text of a JSON string. Nothing for any other value, and for a verbatim part.
[[nodiscard]] std::optional<std::string_view> string_in(const boost::json::value& content);

} // namespace weft
