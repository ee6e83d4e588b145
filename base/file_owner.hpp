#pragma once
#include <string>

// Files that belong to another user. For example, root leaves such files behind by starting the node of a
// service once by hand.
namespace weft {

// Text to append to a message after the system refused access to `path`. It names the owner of the file, the
// user of this process, and the command that mends the rights. Empty if owners and modes do not explain the
// refusal.
//
//   whole   the directory that `path` is in, if all of it is weft's: then the command is for all of it. Where
//           a group shares the directory, the command gives that group its rights
[[nodiscard]] std::string remedy_of_denied(const std::string& path, const std::string& whole = {});

// The name of the user that a file belongs to; empty if this process cannot see the file.
[[nodiscard]] std::string owner_of(const std::string& path);

// The user as whom this process runs: by number if the system knows no name.
[[nodiscard]] std::string own_user();

// Quotes `text` so that a shell reads it as one word. For commands in messages.
[[nodiscard]] std::string word_for_shell(const std::string& text);

// When root creates a file or folder in the directory of another user, these give it to that user. Call them
// right after creating it. They do nothing unless the process runs as root. The arguments are descriptors, or
// paths.
void give_to_owner_of(int directory, int made);
void give_to_owner_of(const std::string& directory, const std::string& made);
// The same for an open file, made as `path`.
void give_to_owner_of_folder(const std::string& path, int made);

} // namespace weft
