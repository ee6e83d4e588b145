#pragma once
#include <cstdint>
#include <string>

// Why a process cannot listen somewhere, for people. Their source is sockets.cpp.
namespace weft {

// Whether this process itself listens at that port, or, if it is 0, at the socket of that path.
[[nodiscard]] bool listens_itself(std::uint16_t port, const std::string& path = {});

// The advice to append to the message of the errno `why`; empty if there is none.
[[nodiscard]] std::string remedy_of_unheard(int why, std::uint16_t port,
                                            const std::string& path = {});

} // namespace weft
