#pragma once
#include "recovery/archive/attachment_objects.hpp"
#include "recovery/archive/revert.hpp"
#include "recovery/archive/worker.hpp"

#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

namespace weft {

class engine_port;

// Before a revert writes: brings back from an archive the attachments that the reverted keys named, and that
// were collected since. What cannot come back is named in the report. Loop thread only.
class attachment_return : public std::enable_shared_from_this<attachment_return> {
public:
    // `work` and `report` outlive this.
    attachment_return(const std::shared_ptr<engine_port>& area, worker& work, revert_report& report)
        : area_(area), work_(work), report_(report) {}

    // Before `run`: asks for the files that `key` names in that state.
    void want(const keyspace& state, std::string_view key);
    // `open` gives the archive, and is called only if that is needed. `done` may be called at once.
    // With `fetches_unkept` it also brings the listed files that no full member has.
    void run(bool fetches_unkept,
             const std::function<result<std::shared_ptr<object_store>>()>& open,
             std::function<void()> done);

private:
    template <class Outcome>
    void on_store(std::function<result<Outcome>(object_store&)> job,
                  std::function<void(Outcome)> then);
    void next();
    [[nodiscard]] result<void> list(const attachment_entry& entry);
    void leave_to_others();
    void fetch(const attachment_entry& entry, std::size_t index);
    void give_up(const std::string& why);

    std::weak_ptr<engine_port> area_;
    worker& work_;
    revert_report& report_;
    std::function<void()> done_;
    std::map<std::string, std::vector<std::string>>
        wanted_; // the keys, by hash. The first is under way
    result<std::shared_ptr<object_store>> whole_;
    std::shared_ptr<std::optional<result<std::set<std::string>>>> objects_ =
        std::make_shared<std::optional<result<std::set<std::string>>>>(); // for the worker
};

} // namespace weft
