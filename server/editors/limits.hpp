#pragma once
#include <cstddef>
#include <cstdint>

namespace weft::limits {

// Editors. A document counts as one update, without its deleted content unless it has a history.
inline constexpr std::size_t editor_document_bytes_max = 7U << 20U;
inline constexpr std::size_t editor_message_bytes_max = 8U << 20U;
// A larger update is sent in pieces, because providers give up after 30 s without a whole message.
inline constexpr std::size_t editor_piece_bytes_min = 128U << 10U;
inline constexpr std::size_t editor_piece_bytes_max = 768U << 10U; // of documents with many items
inline constexpr std::size_t editor_updates_max = 256;             // a document with more is merged
inline constexpr std::int64_t editor_batch_ms =
    2; // updates gather for so long while others are written
inline constexpr std::size_t editor_cursor_bytes_max = 60U << 10U;
inline constexpr std::size_t editor_cursors_max = 1'000; // of one document; more are not shown
inline constexpr std::size_t editor_connections_max = 10'000;
inline constexpr std::size_t editor_documents_max = 1'000;         // of one connection
inline constexpr std::size_t editor_unsent_bytes_max = 64U << 20U; // then the connection is closed
// The buffers of all connections. Beyond it, one that grows above editor_stranger_bytes_max is closed.
inline constexpr std::size_t editor_buffered_bytes_max = 512U << 20U;
// A client that needs an access token, until it has shown one.
inline constexpr std::size_t editor_stranger_bytes_max = 64U << 10U;
inline constexpr std::int64_t editor_stranger_ms_max = 10'000;

} // namespace weft::limits
