#pragma once
#include "recovery/stores/object_store.hpp"

#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

namespace weft {

// What weft needs of an XML document: the elements that hold text and no other element.
struct xml_document {
    struct field {
        std::size_t parent; // which element holds it, numbered in the order of their beginnings
        std::string parent_name; // as all names, without the prefix of a namespace
        std::string name;
        std::string text;
    };

    std::string root; // the name of the outermost element
    std::vector<field> fields = {};

    // The text of the first field of that name; empty if there is none.
    [[nodiscard]] std::string_view text_of(std::string_view name) const;
};

// Reads XML in UTF-8. Skips attributes, comments and processing instructions. An unknown entity stays as it
// is written.
//
//   bad_message   the XML is not well formed, is cut off, has a DTD, or is nested more than 32 deep
[[nodiscard]] result<xml_document> read_xml(std::string_view text);

// One answer to ListObjectsV2.
struct s3_page {
    std::vector<stored_object> objects; // with their whole keys
    bool more = false;
    std::string continuation_token; // requests the next page; some services give none
};

//   bad_message   another document
[[nodiscard]] result<s3_page> read_s3_page(const xml_document& answer);

} // namespace weft
