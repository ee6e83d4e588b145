// Opens a directory from C++ for opening_test.py, and prints the member's name and cluster.
// usage: open_program DIRECTORY [OPTION VALUE]...
#include "recovery/open_replica.hpp"

#include <iostream>
#include <map>

int main(int count, char** words) try {
    std::map<std::string, std::string> given;
    for (int i = 2; i + 1 < count; i += 2) given[words[i]] = words[i + 1];
    weft::replica_options options{.cluster = "",
                                  .invitation = given["invitation"],
                                  .insecure_listen = given.contains("insecure_listen")};
    if (given.contains("listen")) options.listen = {given["listen"]};
    if (given.contains("dir_key")) options.dir_key = given["dir_key"];
    options.tls.secret = given["secret"];
    auto opened = weft::open_replica(words[1], options);
    std::cout << (opened ? (*opened)->name() + " " + (*opened)->status().value().cluster
                         : opened.error().detail);
    return opened ? 0 : 1;
} catch (...) {
    return 2;
}
