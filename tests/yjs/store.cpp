// For store_histories.js. Each line of input has a state vector and updates, in hexadecimal. The answer has
// what the store makes of them.
#include "find/yjs_fields.hpp"

#include <array>
#include <iostream>
#include <sstream>

using namespace weft;

namespace {

std::string list_of(const std::vector<bytes>& all) {
    std::string out;
    for (const bytes& one : all) out += (out.empty() ? "\"" : ",\"") + to_hex(one) + '"';
    return '[' + out + ']';
}

bytes compacted(yjs::store all, yjs::deleted_content how = yjs::deleted_content::drop) {
    all.compact(how);
    return all.encode();
}

std::string answer_to(const std::string& line) {
    std::istringstream words(line);
    std::string word;
    words >> word;
    const yjs::state_vector behind = yjs::parse_vector(parse_hex_bytes(word).value()).value();
    yjs::store all;
    yjs::store outline;
    std::array<yjs::store, 3> groups;
    std::vector<bytes> news;
    for (std::size_t i = 0; words >> word; ++i) {
        const yjs::store update = yjs::store::parse(parse_hex_bytes(word).value()).value();
        if (yjs::store fresh = outline.news_in(update); !fresh.empty())
            news.push_back(compacted(fresh));
        all.add(update);
        outline.add_outline(update);
        groups.at(i % groups.size()).add(update);
    }
    const std::vector<bytes> merged{compacted(groups[0]), compacted(groups[1]),
                                    compacted(groups[2])};
    const bytes history =
        compacted(yjs_store_of({merged[0], all.encode(), merged[1]}), yjs::deleted_content::keep);
    all.compact(yjs::deleted_content::drop);
    return R"({"bytes":[)" + list_of({outline.encode_vector()}) + ',' + list_of({all.encode()}) +
           ',' + list_of({all.encode(behind)}) + ',' + list_of(merged) + ',' + list_of(news) + ',' +
           list_of(all.encode_pieces({}, 300)) + ',' + list_of(all.encode_pieces(behind, 20)) +
           ',' + list_of({history}) + R"(],"content":)" +
           yjs_content(merged, yjs_form::delta, {}, yjs_hidden_edits::refuse).value() + '}';
}

} // namespace

int main() try {
    for (std::string line; std::getline(std::cin, line);) std::cout << answer_to(line) << '\n';
} catch (const std::exception& why) {
    std::cerr << why.what() << '\n';
    return 1;
}
