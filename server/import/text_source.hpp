#pragma once
#include "base/result.hpp"

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>

namespace weft {

// The text of a file, in UTF-8 and with line ends that have a newline. The file is plain, gzip (also of
// several members) or Zstd, as detected from its first bytes. `encoding` is as in text_decoder::open.
class text_source {
public:
    // "-" is standard input. not_found, io_failed: the file and what the system says.
    [[nodiscard]] static result<text_source> open(const std::string& file,
                                                  const std::string& encoding);
    // Reads unpacked text from memory. `text` must outlive the source.
    [[nodiscard]] static result<text_source> of(std::string_view text, const std::string& name,
                                                const std::string& encoding = {});
    text_source(text_source&&) noexcept;
    text_source& operator=(text_source&&) noexcept;
    ~text_source();

    // Appends what comes next; false at the end of the file.
    //
    //   io_failed          the file is damaged or ends too early; what came before stays good
    //   invalid_argument   it is no text, or not in that encoding: says what to do
    [[nodiscard]] result<bool> read(std::string& to);

    [[nodiscard]] const std::string& name() const;
    [[nodiscard]] std::uint64_t packed_bytes() const;      // of the whole file; 0 if not known
    [[nodiscard]] std::uint64_t packed_bytes_read() const; // so far

private:
    struct state;
    explicit text_source(std::unique_ptr<state> owned);
    std::unique_ptr<state> state_;
};

} // namespace weft
