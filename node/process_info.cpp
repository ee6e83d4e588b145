#include "node/process_info.hpp"

#include <array>
#include <fstream>
#include <string_view>
#include <sys/stat.h>
#include <unistd.h>

namespace weft {

std::string path_of_program() {
    std::array<char, 4'096> path{};
    ssize_t size = ::readlink("/proc/self/exe", path.data(), path.size() - 1);
    std::string self = size > 0 ? std::string(path.data(), static_cast<std::size_t>(size)) : "weft";
    constexpr std::string_view replaced = " (deleted)"; // what Linux appends then
    if (self.ends_with(replaced)) self.resize(self.size() - replaced.size());
    return self;
}

process_command own_program(const std::vector<std::string>& argv, const std::string& dir) {
    process_command out{{path_of_program()}, {{"WEFT_DIR", dir}}};
    out.argv.insert(out.argv.end(), argv.begin(), argv.end());
    return out;
}

bool is_locked(const std::string& path) {
    struct stat file{};
    if (::stat(path.c_str(), &file) != 0) return false;
    std::string name = ":" + std::to_string(file.st_ino) + " ";
    std::ifstream all("/proc/locks");
    for (std::string line; std::getline(all, line);) {
        if (line.find("FLOCK") != line.npos && line.find(name) != line.npos) return true;
    }
    return false;
}

} // namespace weft
