#include "base/check.hpp"
#include "server/redis/session.hpp"
#include "tests/fuzz/targets.hpp"
#include "tests/sim/cluster.hpp"

#include <deque>

namespace weft::fuzz {
namespace {

// Moves `answers` behind its first one, which must be whole.
void skip_answer(std::string_view& answers) {
    std::size_t end = answers.find("\r\n");
    WEFT_CHECK(end != answers.npos && end > 0);
    char kind = answers[0];
    std::string_view line = answers.substr(1, end - 1);
    answers.remove_prefix(end + 2);
    WEFT_CHECK(line.find_first_of("\r\n") == line.npos);
    if (std::string_view("+-,_").find(kind) != line.npos) return;
    auto number = integer_in(line);
    WEFT_CHECK(number && std::string_view(":$=*~>%").find(kind) != line.npos);
    if (kind == ':' || *number == -1) return;
    auto count = static_cast<std::size_t>(*number);
    if (kind == '$' || kind == '=') {
        WEFT_CHECK(count <= answers.size() && answers.substr(count).starts_with("\r\n"));
        return answers.remove_prefix(count + 2);
    }
    for (count *= kind == '%' ? 2 : 1; count > 0; --count) skip_answer(answers);
}

} // namespace

// Bytes of a client of the Redis server. The first byte says in what pieces they arrive; if it is 0, the
// client comes from another machine.
void redis(byte_view data) {
    std::string_view text = as_text(data);
    if (text.empty()) return;
    std::size_t piece = static_cast<unsigned char>(text[0]);
    text.remove_prefix(1);
    sim::cluster world({.seed = 1});
    sim::host& one = world.add("a", {});
    WEFT_CHECK(one.start().has_value());
    std::deque<std::function<void()>> posted;
    auto post = [&posted](std::function<void()> what) { posted.push_back(std::move(what)); };
    redis_hub hub(*one, {}, {post, post, post, post}, 1);
    auto session = std::make_shared<redis_session>(hub, ack_level::memory(), "client", piece == 0);
    while (!text.empty() && !session->waits()) {
        session->take(text.substr(0, piece + 1));
        text.remove_prefix(std::min(text.size(), piece + 1));
        while (session->work() || !posted.empty()) {
            for (; !posted.empty(); posted.pop_front()) posted.front()();
            for (std::string_view left = session->client.out.bytes; !left.empty();)
                skip_answer(left);
            session->client.out.bytes.clear();
        }
    }
    for (std::string_view left = session->client.out.bytes; !left.empty();) skip_answer(left);
    WEFT_CHECK(piece != 0 || hub.used_databases().empty()); // a stranger opens no database
    session->end();
    (void)one.stop();
}

} // namespace weft::fuzz
