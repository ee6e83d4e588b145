#include "server/import/text_window.hpp"

#include <algorithm>
#include <utility>

namespace weft {

bool text_window::more() {
    text_.erase(0, std::exchange(at_, 0));
    std::size_t had = text_.size();
    while (!ended_ && text_.size() == had) {
        auto read = from_.read(text_);
        ended_ = !read || !*read;
        if (!read) failed_ = read.error();
    }
    return text_.size() > had;
}

void text_window::take(std::size_t size) {
    std::string_view taken = rest().substr(0, size);
    line_ += static_cast<std::uint64_t>(std::count(taken.begin(), taken.end(), '\n'));
    at_ += size;
}

result<void> text_window::end() const {
    if (!failed_) return {};
    error why = *failed_;
    const auto good = line_ - 1 + static_cast<std::uint64_t>(std::ranges::count(rest(), '\n'));
    if (good > 0) why.detail += ", after line " + std::to_string(good);
    return fail(std::move(why));
}

} // namespace weft
