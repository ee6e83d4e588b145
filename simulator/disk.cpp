#include "simulator/disk.hpp"

#include "base/check.hpp"

#include <algorithm>
#include <utility>

namespace weft {
namespace {

sim_file_rules default_file_rules = sim_file_rules::posix;
void (*report_refusal)(const std::string&) = nullptr;

} // namespace

void sim_directory::perform(bytes& contents, const write& done, bool on_disk) {
    bool lost = on_disk && done.lost;
    std::size_t at =
        done.kind == write_kind::append ? contents.size() : static_cast<std::size_t>(done.at);
    if (done.kind == write_kind::truncate) return contents.resize(at);
    contents.resize(std::max(contents.size(), at + done.data.size()));
    if (!lost)
        std::copy(done.data.begin(), done.data.end(),
                  contents.begin() + static_cast<std::ptrdiff_t>(at));
}

void sim_directory::perform(entries& names, const entry_change& done) {
    names.erase(done.gone);
    if (done.put) names[done.name] = done.put;
}

sim_file_rules sim_directory::default_rules() { return default_file_rules; }

void sim_directory::set_default_rules(sim_file_rules rules,
                                      void (*on_refusal)(const std::string&)) {
    default_file_rules = rules;
    report_refusal = on_refusal;
}

std::shared_ptr<void> sim_directory::open(const std::string& name) {
    std::erase_if(open_, [](const auto& one) { return one.second.expired(); });
    std::shared_ptr<void> out = open_[name].lock();
    if (!out) open_[name] = out = std::make_shared<char>();
    return out;
}

result<void> sim_directory::check_target(const std::string& name) const {
    auto found = open_.find(name);
    if (rules_ == sim_file_rules::posix || found == open_.end() || found->second.expired())
        return {};
    const std::string why = place_ + "/" + name +
                            (names_.contains(name) ? ": an open file cannot be replaced"
                                                   : ": a removed file of that name is still open");
    if (report_refusal != nullptr) report_refusal(why);
    return weft::fail(errc::io_failed, why);
}

void sim_directory::change(entry_change done) {
    perform(names_, done);
    done.number = changes_++;
    unsynced_.push_back(std::move(done));
    changed();
}

void sim_directory::change(inode& what, write done) {
    perform(what.written, done, false);
    done.number = changes_++;
    what.facts.written_ns = what.facts.changed_ns = static_cast<std::int64_t>(changes_);
    what.unsynced.push_back(std::move(done));
    changed();
}

void sim_directory::make_durable(inode& what, std::uint64_t writes_end) {
    std::uint64_t moved = 0;
    while (what.synced < writes_end) {
        perform(what.durable, what.unsynced[static_cast<std::size_t>(moved++)], true);
        ++what.synced;
    }
    what.unsynced.erase(what.unsynced.begin(),
                        what.unsynced.begin() + static_cast<std::ptrdiff_t>(moved));
}

void sim_directory::make_names_durable(std::uint64_t changes_end) {
    std::size_t moved = 0;
    for (; synced_ < changes_end; ++synced_) perform(durable_names_, unsynced_[moved++]);
    unsynced_.erase(unsynced_.begin(), unsynced_.begin() + static_cast<std::ptrdiff_t>(moved));
    changed();
}

void sim_directory::lose(inode& what, std::uint64_t writes_end) {
    for (std::size_t i = 0; i < what.unsynced.size() && what.synced + i < writes_end; ++i)
        what.unsynced[i].lost = true;
}

std::optional<errc> sim_directory::count(sim_operations kind) {
    if (kind == sim_operations::shared_reads && (!fault_ || fault_->of != kind))
        return std::nullopt;
    if (fault_ && fault_->of != sim_operations::all && fault_->of != kind) return std::nullopt;
    std::uint64_t number = operations_++;
    if (!fault_ || number < fault_->at || (number > fault_->at && !fault_->lasting)) {
        return std::nullopt;
    }
    return fault_->code;
}

void sim_directory::fail(std::optional<sim_fault> fault) {
    fault_ = fault;
    operations_ = 0;
}

disk_space sim_directory::space() const {
    std::uint64_t used = 0;
    for (const auto& [name, what] : names_) used += size_ > 0 ? what->written.size() : 0;
    return {size_, size_ - std::min(used, size_)};
}

bytes sim_directory::after_power_cut(const inode& what, random_generator& random) {
    bytes out = what.durable;
    std::size_t safe = out.size(); // bytes before this were durable and never cut off since
    std::uint64_t kept = random.below(what.unsynced.size() + 1);
    for (std::uint64_t i = 0; i < kept; ++i) {
        // Writes that keep the size of a file, such as those into reserved space, land in any order.
        const write& one = what.unsynced[static_cast<std::size_t>(i)];
        if (one.kind != write_kind::overwrite || !random.chance(0.25)) perform(out, one, true);
        safe = std::min(safe, out.size());
    }
    const write* next =
        kept < what.unsynced.size() ? &what.unsynced[static_cast<std::size_t>(kept)] : nullptr;
    if (next != nullptr && next->kind == write_kind::overwrite && !next->lost) {
        write part = *next;
        part.data.resize(static_cast<std::size_t>(random.below(part.data.size() + 1)));
        perform(out, part, true);
    } else if (next != nullptr && next->kind == write_kind::append && !next->lost) {
        const bytes& torn = next->data;
        auto survives = static_cast<std::ptrdiff_t>(random.below(torn.size() + 1));
        out.insert(out.end(), torn.begin(), torn.begin() + survives);
        // The new size may be durable before the bytes are.
        if (random.chance(0.25)) {
            out.resize(out.size() + torn.size() - static_cast<std::size_t>(survives));
        }
    }
    std::size_t exposed = out.size() - safe;
    if (exposed > 0 && random.chance(0.5)) {
        std::size_t first = safe + static_cast<std::size_t>(random.below(exposed));
        std::size_t size = 1 + static_cast<std::size_t>(random.below(out.size() - first));
        bool zeros = random.chance(0.5);
        for (std::size_t i = first; i < first + size; ++i) {
            out[i] = zeros ? std::byte{0} : static_cast<std::byte>(random.next());
        }
    }
    return out;
}

void sim_directory::crash(random_generator& random) {
    std::uint64_t kept = random.below(unsynced_.size() + 1);
    for (std::uint64_t i = 0; i < kept; ++i) {
        perform(durable_names_, unsynced_[static_cast<std::size_t>(i)]);
    }
    entries after;
    for (const auto& [name, what] : durable_names_) {
        auto fresh = std::make_shared<inode>();
        fresh->facts = what->facts;
        fresh->durable = after_power_cut(*what, random);
        fresh->written = fresh->durable;
        after.emplace(name, std::move(fresh));
    }
    names_ = after;
    durable_names_ = std::move(after);
    unsynced_.clear();
    kill();
    facts_.boot = "after power cut " + std::to_string(boot_);
}

void sim_directory::kill() {
    ++boot_;
    locked_ = false;
    open_.clear();
}

std::unique_ptr<sim_directory> sim_directory::copy(directory_facts facts) const {
    auto out = std::make_unique<sim_directory>(std::move(facts), place_);
    for (const auto& [name, what] : names_) {
        out->overwrite(name, what->written);
        out->names_[name]->facts = what->facts;
    }
    out->next_inode_ = next_inode_;
    out->removed_ = removed_;
    out->rules_ = rules_;
    return out;
}

const bytes& sim_directory::contents(const std::string& name) const {
    auto found = names_.find(name);
    WEFT_CHECK(found != names_.end());
    return found->second->written;
}

void sim_directory::overwrite(const std::string& name, bytes contents) {
    auto fresh = std::make_shared<inode>();
    fresh->facts.inode = next_inode_++;
    fresh->written = contents;
    fresh->durable = std::move(contents);
    names_[name] = fresh;
    durable_names_[name] = fresh;
    for (entry_change& done : unsynced_) { // else a later sync would bring the old file back
        if (done.put && done.name == name) done.put = fresh;
    }
}

void sim_directory::alter(const std::string& name, bytes contents) {
    file_stat facts = names_.at(name)->facts;
    overwrite(name, std::move(contents));
    names_[name]->facts = facts;
}

void sim_directory::erase(const std::string& name) {
    names_.erase(name);
    durable_names_.erase(name);
    for (entry_change& done : unsynced_) { // else a later sync would bring the file back
        if (done.name == name) done.put = nullptr;
    }
}

void sim_directory::restore_in_place(const sim_directory& backup) {
    auto restored = backup.copy(facts_);
    names_ = restored->names_;
    durable_names_ = restored->durable_names_;
    removed_ = restored->removed_;
    unsynced_.clear();
}

std::vector<std::string> sim_directory::names() const {
    std::vector<std::string> out;
    for (const auto& [name, what] : names_) out.push_back(name);
    return out;
}

// The syncs that are in progress, ordered by the time at which they end. They are dropped with the disk.
struct sim_disk::pending_syncs {
    struct one {
        std::function<result<void>()> finish;
        std::function<void(result<void>)> done;
    };
    std::map<std::pair<instant, std::uint64_t>, one> running;
    std::uint64_t next = 0;
};

class sim_lock final : public directory_lock {
public:
    explicit sim_lock(sim_directory& on) : on_(on), boot_(on.boot_) { on_.locked_ = true; }
    ~sim_lock() override {
        if (on_.boot_ == boot_) on_.locked_ = false;
    }

private:
    sim_directory& on_;
    std::uint64_t boot_;
};

class sim_file final : public file {
public:
    sim_file(sim_disk& disk, std::string name, std::shared_ptr<sim_directory::inode> what,
             std::shared_ptr<void> open)
        : disk_(disk), name_(std::move(name)), what_(std::move(what)), open_(std::move(open)) {}

    result<void> append(byte_view data) override {
        if (auto good = disk_.begin(sim_operations::growth, "write", name_); !good) {
            // A failed write may have written a part.
            if (good.error().code != errc::closed) write_now(data.first(data.size() / 2));
            return good;
        }
        disk_space disk = disk_.on_.space();
        if (disk.size > 0 && data.size() > disk.free) {
            write_now(data.first(static_cast<std::size_t>(disk.free)));
            return weft::fail(errc::disk_full, disk_.place() + "/" + name_ + ": write: no space");
        }
        write_now(data);
        return {};
    }

    result<void> overwrite(std::uint64_t offset, byte_view data) override {
        auto good = disk_.begin(sim_operations::all, "write", name_);
        if (!good && good.error().code == errc::closed) return good;
        WEFT_CHECK(offset + data.size() <= what_->written.size());
        if (!good) data = data.first(data.size() / 2); // a failed write may have written a part
        disk_.on_.change(*what_, {sim_directory::write_kind::overwrite,
                                  bytes(data.begin(), data.end()), offset});
        return good;
    }

    result<bytes> read(std::uint64_t offset, std::size_t size) override {
        if (auto good = disk_.begin(sim_operations::all, "read", name_); !good)
            return weft::fail(good.error());
        return part_of(what_->written, offset, size);
    }

    shared_reader reader() override {
        return [&disk = disk_, alive = std::weak_ptr(disk_.pending_), name = name_, what = what_,
                open = open_](std::uint64_t offset, std::size_t size) -> result<bytes> {
            auto good = alive.expired() ? result<void>()
                                        : disk.begin(sim_operations::shared_reads, "read", name);
            if (!good && good.error().code != errc::closed) return weft::fail(good.error());
            return part_of(what->written, offset, size);
        };
    }

    result<std::uint64_t> size() override {
        if (auto good = disk_.begin(sim_operations::all, "size", name_); !good)
            return weft::fail(good.error());
        return what_->written.size();
    }

    result<file_stat> facts() override {
        if (auto good = disk_.begin(sim_operations::all, "facts", name_); !good)
            return weft::fail(good.error());
        return what_->facts;
    }

    result<void> set_written(std::int64_t at_ns) override {
        if (auto good = disk_.begin(sim_operations::all, "set the time", name_); !good) return good;
        what_->facts.written_ns = at_ns;
        ++what_->facts.changed_ns;
        return {};
    }

    result<void> truncate(std::uint64_t size) override {
        if (auto good = disk_.begin(sim_operations::all, "truncate", name_); !good) return good;
        disk_.on_.change(*what_, {sim_directory::write_kind::truncate, {}, size});
        return {};
    }

    result<void> sync() override {
        ++disk_.on_.waits_;
        if (auto good = begin_sync(); !good) return good;
        if (!disk_.on_.ignores_syncs_) sim_directory::make_durable(*what_, writes());
        disk_.on_.changed();
        return {};
    }

    void sync_later(std::function<void(result<void>)> done) override {
        auto good = begin_sync();
        auto finish = [&on = disk_.on_, what = what_, end = writes(), good]() -> result<void> {
            if (good && !on.ignores_syncs_) sim_directory::make_durable(*what, end);
            if (good) on.changed();
            return good;
        };
        disk_.answer_later(finish, std::move(done));
    }

    // The simulation goes on while the caller blocks, as the loop of a real replica does.
    shared_sync syncer() override {
        return [this, &run = disk_.run_] {
            auto outcome = std::make_shared<std::optional<result<void>>>();
            sync_later([outcome](result<void> synced) { *outcome = std::move(synced); });
            run.run_for_caller([&] { return outcome->has_value() || outcome.use_count() == 1; });
            return outcome->value_or(weft::fail(errc::closed, "the disk is gone"));
        };
    }

private:
    static bytes part_of(byte_view all, std::uint64_t offset, std::size_t size) {
        if (offset >= all.size()) return {};
        all = all.subspan(static_cast<std::size_t>(offset));
        all = all.first(std::min(size, all.size()));
        return {all.begin(), all.end()};
    }
    void write_now(byte_view data) {
        disk_.on_.change(*what_,
                         {sim_directory::write_kind::append, bytes(data.begin(), data.end())});
    }
    std::uint64_t writes() const { return what_->synced + what_->unsynced.size(); }

    result<void> begin_sync() {
        if (!sync_outcome_) return sync_outcome_;
        sync_outcome_ = disk_.begin(sim_operations::syncs, "sync", name_);
        if (!sync_outcome_) sim_directory::lose(*what_, writes());
        return sync_outcome_;
    }

    sim_disk& disk_;
    std::string name_;
    std::shared_ptr<sim_directory::inode> what_;
    std::shared_ptr<void> open_;
    result<void> sync_outcome_; // a failure stays for ever
};

sim_disk::sim_disk(sim_directory& on, loop& run, time_source& time,
                   std::function<std::int64_t()> sync_ms)
    : on_(on), run_(run), time_(time), sync_ms_(std::move(sync_ms)), boot_(on.boot_),
      pending_(std::make_shared<pending_syncs>()),
      alarm_(run.make_timer([this] { answer_due(); })) {}

sim_disk::~sim_disk() = default;

result<void> sim_disk::begin(sim_operations kind, std::string_view call, std::string_view name) {
    bool crashed = boot_ != on_.boot_;
    auto injected = crashed ? std::nullopt : on_.count(kind);
    if (!crashed && !injected) return {};
    std::string where = place() + "/" + std::string(name) + ": " + std::string(call) + ": ";
    if (crashed) return fail(errc::closed, where + "crashed");
    return fail(*injected,
                where + "injected fault at operation " + std::to_string(on_.operations() - 1));
}

result<void> sim_disk::check_name(std::string_view name) const {
    bool plain =
        !name.empty() && name != "." && name != ".." && name.find('/') == std::string_view::npos;
    if (plain) return {};
    return fail(errc::invalid_argument,
                place() + ": '" + std::string(name) + "' is not a plain file name");
}

void sim_disk::answer_later(std::function<result<void>()> finish,
                            std::function<void(result<void>)> done) {
    instant when = time_.now().after_ms(sync_ms_());
    pending_->running[{when, pending_->next++}] = {std::move(finish), std::move(done)};
    alarm_->set(pending_->running.begin()->first.first);
}

void sim_disk::answer_due() {
    if (boot_ != on_.boot_) return;
    auto& running = pending_->running;
    while (!running.empty() && running.begin()->first.first <= time_.now()) {
        auto due = std::move(running.begin()->second);
        running.erase(running.begin());
        // Posted, so that an answer may destroy this disk.
        run_.post([this, alive = std::weak_ptr(pending_), outcome = due.finish(),
                   done = std::move(due.done)] {
            if (!alive.expired() && boot_ == on_.boot_) done(outcome);
        });
    }
    if (!running.empty()) alarm_->set(running.begin()->first.first);
}

result<std::unique_ptr<directory_lock>> sim_disk::lock() {
    if (auto good = begin(sim_operations::all, "lock", ""); !good) return fail(good.error());
    if (on_.locked_) return fail(errc::locked, place() + ": in use by another process");
    return std::make_unique<sim_lock>(on_);
}

result<directory_facts> sim_disk::facts() {
    if (auto good = begin(sim_operations::all, "facts", ""); !good) return fail(good.error());
    return on_.facts_;
}

result<std::vector<std::string>> sim_disk::list() {
    if (auto good = begin(sim_operations::all, "list", ""); !good) return fail(good.error());
    std::vector<std::string> out;
    for (const std::string& name : on_.names()) {
        if (name.starts_with(folder_) && name.find('/', folder_.size()) == std::string::npos)
            out.push_back(name.substr(folder_.size()));
    }
    return out;
}

// A folder exists while it has files.
result<std::unique_ptr<disk>> sim_disk::folder(std::string_view name, bool makes) {
    if (auto good = check_name(name); !good) return fail(good.error());
    std::string prefix = folder_ + std::string(name) + "/";
    auto first = on_.names_.lower_bound(prefix);
    if (!makes && (first == on_.names_.end() || !first->first.starts_with(prefix)))
        return fail(errc::not_found, place() + "/" + prefix + ": no such folder");
    auto out = std::make_unique<sim_disk>(on_, run_, time_, sync_ms_);
    out->boot_ = boot_;
    out->folder_ = std::move(prefix);
    return out;
}

result<std::unique_ptr<file>> sim_disk::create(std::string_view name) {
    if (auto good = check_name(name); !good) return fail(good.error());
    if (auto good = begin(sim_operations::growth, "create", name); !good) return fail(good.error());
    std::string key = folder_ + std::string(name);
    if (on_.names_.contains(key)) return fail(errc::io_failed, place() + "/" + key + ": exists");
    if (auto free = on_.check_target(key); !free) return fail(free.error());
    auto fresh = std::make_shared<sim_directory::inode>();
    fresh->facts.inode = on_.next_inode_++;
    on_.change({{}, key, fresh});
    return std::make_unique<sim_file>(*this, key, fresh, on_.open(key));
}

result<std::unique_ptr<file>> sim_disk::open(std::string_view name) {
    if (auto good = check_name(name); !good) return fail(good.error());
    if (auto good = begin(sim_operations::all, "open", name); !good) return fail(good.error());
    auto found = on_.names_.find(folder_ + std::string(name));
    if (found == on_.names_.end()) {
        return fail(errc::not_found, place() + "/" + std::string(name) + ": no such file");
    }
    return std::make_unique<sim_file>(*this, std::string(name), found->second,
                                      on_.open(found->first));
}

result<void> sim_disk::rename(std::string_view from, std::string_view to) {
    if (auto good = check_name(from); !good) return good;
    if (auto good = check_name(to); !good) return good;
    if (auto good = begin(sim_operations::all, "rename", from); !good) return good;
    auto found = on_.names_.find(folder_ + std::string(from));
    if (found == on_.names_.end()) {
        return fail(errc::not_found, place() + "/" + std::string(from) + ": no such file");
    }
    const std::string target = folder_ + std::string(to);
    if (auto free = on_.check_target(target); !free) return free;
    on_.open_[target] = std::exchange(on_.open_[found->first], {});
    on_.change({found->first, target, found->second});
    return {};
}

result<void> sim_disk::remove(std::string_view name) {
    if (auto good = check_name(name); !good) return good;
    if (auto good = begin(sim_operations::all, "remove", name); !good) return good;
    std::string key = folder_ + std::string(name);
    if (!on_.names_.contains(key)) {
        return fail(errc::not_found, place() + "/" + key + ": no such file");
    }
    // Numbered files of one kind begin with the same word and have as many digits.
    auto alike = [&](const auto& e) {
        return e.first.size() == key.size() && e.first.substr(0, 4) == key.substr(0, 4);
    };
    auto first = std::find_if(on_.names_.begin(), on_.names_.end(), alike);
    bool more = std::find_if(std::next(first), on_.names_.end(), alike) != on_.names_.end();
    if (first->first == key && more && folder_.empty()) on_.removed_[key] = first->second->written;
    on_.change({key, {}, nullptr});
    return {};
}

result<void> sim_disk::sync_directory() {
    ++on_.waits_;
    if (sync_outcome_) sync_outcome_ = begin(sim_operations::syncs, "sync", "");
    if (!sync_outcome_) return sync_outcome_;
    on_.make_names_durable(on_.synced_ + on_.unsynced_.size());
    return {};
}

void sim_disk::sync_directory_later(std::function<void(result<void>)> done) {
    if (sync_outcome_) sync_outcome_ = begin(sim_operations::syncs, "sync", "");
    auto good = sync_outcome_;
    auto finish = [this, end = on_.synced_ + on_.unsynced_.size(), good]() -> result<void> {
        if (good) on_.make_names_durable(end);
        return good;
    };
    answer_later(finish, std::move(done));
}

} // namespace weft
