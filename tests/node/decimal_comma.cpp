// Linked into `weft`, this sets German numbers before `main`, for C and for C++, as an application may.
#include <cstdlib>
#include <locale>

namespace {

[[gnu::constructor]] void set_decimal_comma() {
    setenv("LOCPATH", WEFT_LOCALES, 1); // NOLINT(concurrency-mt-unsafe): there is no thread yet
    std::locale::global(std::locale(std::locale::classic(), "de_DE", std::locale::numeric));
    if (std::strtod("0,5", nullptr) == 0) std::abort();
}

} // namespace
