#include "transport/link.hpp"

#include <utility>

namespace weft {

void link::send_parts(std::vector<shared_bytes> parts) {
    std::size_t size = 0;
    for (const shared_bytes& part : parts) size += part.view.size();
    bytes body;
    body.reserve(size);
    for (shared_bytes& part : parts) {
        body.insert(body.end(), part.view.begin(), part.view.end());
        part = {}; // frees it, unless others hold it
    }
    send(std::move(body));
}

} // namespace weft
