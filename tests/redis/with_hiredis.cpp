// Sends the lines of standard input to the port, all in one pipeline, and prints the answers.
#include <hiredis/hiredis.h>
#include <iostream>
#include <string>

namespace {

void print(const redisReply& one) {
    std::cout << one.type << ' ' << one.integer << ' ' << std::string(one.str, one.str + one.len)
              << '\n';
    for (std::size_t at = 0; at < one.elements; ++at) print(*one.element[at]);
}

} // namespace

int main(int count, char** words) {
    redisContext* link = count == 2 ? redisConnect("127.0.0.1", std::stoi(words[1])) : nullptr;
    if (link == nullptr || link->err != 0) return 1;
    int waiting = 0;
    for (std::string line; std::getline(std::cin, line); ++waiting)
        redisAppendCommand(link, line.c_str());
    for (; waiting > 0; --waiting) {
        void* answer = nullptr;
        if (redisGetReply(link, &answer) != REDIS_OK) return 1;
        print(*static_cast<redisReply*>(answer));
        freeReplyObject(answer);
    }
    redisFree(link);
}
