#include "server/import/foreign_formats.hpp"

#include "base/shell_word.hpp"

#include <algorithm>
#include <array>

namespace weft {
namespace {

struct foreign_format {
    std::string_view begins; // the bytes that identify it
    std::size_t at;          // their offset in the file
    std::string_view what;
    std::string_view command; // gives text; FILE stands for its name
};

constexpr std::array foreign_formats{
    foreign_format{"PK\x03\x04", 0, "a ZIP archive", "unzip -p FILE"},
    foreign_format{"BZh", 0, "packed with bzip2", "bzcat FILE"},
    foreign_format{"\xfd"
                   "7zXZ",
                   0, "packed with xz", "xzcat FILE"},
    foreign_format{"7z\xbc\xaf", 0, "a 7z archive", "7z x -so FILE"},
    foreign_format{"\x04\x22\x4d\x18", 0, "packed with lz4", "lz4cat FILE"},
    foreign_format{"\x28\xb5\x2f\xfd", 0, "packed with Zstd", "zstdcat FILE"},
    foreign_format{"ustar", 257, "a tar archive", "tar xOf FILE"},
    foreign_format{"SQLite format 3", 0, "an SQLite database",
                   "sqlite3 -json FILE 'select * from TABLE'"},
    foreign_format{"PAR1", 0, "a Parquet file", "duckdb -json -c \"from 'FILE'\""},
};

// An .xls file has bytes of its own. An .xlsx or .ods file is a ZIP archive, known by its first file's name.
bool is_spreadsheet(std::string_view first) {
    constexpr std::size_t name_at = 30;
    constexpr std::array names{"[Content_Types].xml", "_rels/", "docProps/", "xl/", "mimetype"};
    if (first.starts_with("\xd0\xcf\x11\xe0")) return true;
    return first.starts_with("PK\x03\x04") && first.size() > name_at &&
           std::ranges::any_of(
               names, [&](const char* name) { return first.substr(name_at).starts_with(name); });
}

// The file as a command takes it.
std::string file_argument(const std::string& name) {
    return name == "standard input" ? "/dev/stdin" : word_for_shell(name);
}

std::string with_name(std::string_view command, const std::string& file) {
    std::string out(command);
    std::size_t at = out.find("FILE");
    bool in_quotes = out[at - 1] == '\'';
    return out.replace(at, 4, in_quotes ? file : file_argument(file));
}

} // namespace

result<void> refuse_foreign_format(std::string_view first, const std::string& file) {
    if (is_spreadsheet(first)) {
        return fail(errc::invalid_argument,
                    file + " is a spreadsheet or another office document: save it as CSV in "
                           "UTF-8, and import that file");
    }
    if (first.starts_with("REDIS00")) {
        return fail(errc::invalid_argument,
                    file + " is an RDB file of Redis, which weft does not read. Start a Redis "
                           "with it (redis-server --port 6390 --dir FOLDER --dbfilename NAME), "
                           "and then: weft import redis://127.0.0.1:6390");
    }
    for (const foreign_format& one : foreign_formats) {
        if (first.size() < one.at || !first.substr(one.at).starts_with(one.begins)) continue;
        return fail(errc::invalid_argument, file + " is " + std::string(one.what) + ": " +
                                                with_name(one.command, file) + " | weft import -");
    }
    return {};
}

} // namespace weft
