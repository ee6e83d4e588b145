#pragma once
#include "server/editors/room.hpp"
#include "server/http/request.hpp"

#include <functional>
#include <map>
#include <memory>
#include <string>

namespace weft {

// What all clients of a server for editors share. It knows no sockets, and belongs to one thread.
class editor_hub {
public:
    using task = std::function<void()>;
    // `to_post` runs a task in that thread, and may be called from any. `to_gather` runs one there once the
    // clients that are ready have had their turn.
    editor_hub(replica& of, bool history, std::function<void(const log_event&)> events,
               std::function<void(task)> to_post, std::function<void(task)> to_gather)
        : node(of), marks_history(history), on_event(std::move(events)), post(std::move(to_post)),
          gather_(std::move(to_gather)) {}

    replica& node;
    const bool marks_history;
    const std::function<void(const log_event&)> on_event;
    const std::function<void(task)> post;

    // unauthenticated if the access token of that hash is not known.
    [[nodiscard]] result<grant> grant_of(const std::string& token_hash) const;
    // A room closes when nobody holds it any more. not_here_yet while the area's state is on its way.
    [[nodiscard]] result<std::shared_ptr<editor_room>> room(const std::string& area,
                                                            const std::string& key);

    // A refusal has closed a socket with that document. Its provider will connect again.
    void note_close(const std::string& area, const std::string& key);
    [[nodiscard]] bool was_closed_lately(const std::string& area, const std::string& key) const;

    void flush_soon(editor_room& which);
    void tick(); // once a second

private:
    [[nodiscard]] result<void> check_state(const replica& area);

    std::function<void(task)> gather_;
    std::map<std::pair<std::string, std::string>, std::weak_ptr<editor_room>>
        rooms_; // by area and key
    std::map<editor_room*, std::weak_ptr<editor_room>> unflushed_;
    std::map<std::pair<std::string, std::string>, std::int64_t>
        closed_; // by area and key: for how many more seconds that is remembered
    bool had_common_state_ = false;
};

} // namespace weft
