#pragma once
#include "replica/api/untyped.hpp"
#include "server/http/request.hpp"

#include <boost/json/object.hpp>

namespace weft {

// What a read of a text or list may ask for beside its content.
struct text_questions {
    bool parts = false;
    bool behind = true; // for new anchors: as in sequence_handle::anchor
};

// Adds "parts", and the "anchors" and "indexes" that the request's parameters of these names ask for. Call it
// inside the read that gives the content, so that all positions are those of that content.
[[nodiscard]] result<void> describe_text(boost::json::object& out, const untyped_handle& text,
                                         const http_request& request, text_questions asked);

} // namespace weft
