#include "replica/attachments/attachment_cache.hpp"

#include "base/check.hpp"

#include <algorithm>

namespace weft {
namespace {

constexpr std::size_t proved_parts_max = 32; // a larger file has a proof of its own
constexpr std::int64_t cache_search_ms = 50; // so a device stays below its limit of frames
constexpr std::int64_t cache_poll_ms = 1'000;
constexpr std::int64_t last_read_stays_ms = 30'000;
constexpr std::int64_t cache_warning_ms = 60'000;

} // namespace

// ---- what is here

void attachment_cache::put(const file_name& name, cached_file file) {
    forget(name);
    if (file.parts.empty()) return;
    for (const part_id& part : file.parts) held_bytes_ += users_[part]++ == 0 ? part.size : 0;
    order_.emplace(file.is_own, file.used_ms, name);
    files_.emplace(name, std::move(file));
}

void attachment_cache::forget(const file_name& name) {
    auto gone = files_.extract(name);
    if (gone.empty()) return;
    order_.erase({gone.mapped().is_own, gone.mapped().used_ms, name});
    for (const part_id& part : gone.mapped().parts) {
        if (--users_.at(part) > 0) continue;
        users_.erase(part);
        held_bytes_ -= part.size;
    }
}

void attachment_cache::follow(const std::string& area, const attachment_entry& entry, bool is_own) {
    const file_name name{area, entry.sha256};
    const bool is_new = !files_.contains(name);
    cached_file file = is_new ? cached_file() : files_.at(name);
    file.is_own = is_own;
    file.kept_by = entry.kept_by;
    file.parts.clear();
    for (std::size_t i = 0; i < entry.parts.size(); ++i) {
        if (part_id part = entry.part(area, i); store_.has(part))
            file.parts.insert(std::move(part));
    }
    if (is_new && !file.parts.empty()) {
        ++undated_;
        store_.run<std::uint64_t>(
            [part = *file.parts.begin()](disk& folder) { return time_of_part(folder, part); },
            [this, name](const result<std::uint64_t>& wall_ms) {
                note_use(name, wall_ms.value_or(0));
                if (--undated_ == 0) listener_.has_work();
            });
    }
    if (held_bytes_ <= budget_bytes_)
        warns_at_ = environment_.time.now().after_ms(cache_warning_ms);
    put(name, std::move(file));
}

std::vector<std::string> attachment_cache::hashes_in(const std::string& area) const {
    std::vector<std::string> out;
    for (auto at = files_.lower_bound({area, ""}); at != files_.end() && at->first.first == area;
         ++at)
        out.push_back(at->first.second);
    return out;
}

void attachment_cache::note_use(const file_name& name, std::uint64_t wall_ms) {
    auto found = files_.find(name);
    if (found == files_.end() || wall_ms <= found->second.used_ms) return;
    order_.erase({found->second.is_own, std::exchange(found->second.used_ms, wall_ms), name});
    order_.emplace(found->second.is_own, wall_ms, name);
}

void attachment_cache::on_read(const std::string& area,
                               const std::shared_ptr<const attachment_entry>& entry) {
    const file_name name{area, entry->sha256};
    std::erase_if(readers_,
                  [&](const auto& e) { return e.second.expired() || e.second.lock() == entry; });
    readers_.emplace(name, entry);
    if (entry->parts.size() > 1) {
        last_read_ = entry;
        last_read_at_ = environment_.time.now();
    }
    if (!files_.contains(name)) return;
    const std::uint64_t wall_ms = environment_.time.wall_ms();
    note_use(name, wall_ms);
    store_.run<void>([part = *files_.at(name).parts.begin(),
                      wall_ms](disk& folder) { return set_time_of_part(folder, part, wall_ms); },
                     [](const result<void>&) {});
}

// ---- making room

// After a refusal, another member is asked.
std::optional<part_link_id> attachment_cache::keeper_of(const file_name& name,
                                                        const cached_file& file) const {
    std::vector<part_link_id> all;
    for (const auto& [id, link] : links_) {
        if (link.is_full && std::ranges::count(file.kept_by, link.name) > 0 &&
            link.gives(name.first))
            all.push_back(id);
    }
    return all.empty() ? std::nullopt : std::optional(all[file.refusals % all.size()]);
}

void attachment_cache::begin_proof(instant now) {
    std::uint64_t freed_bytes = 0;
    std::int64_t seen = 0;
    for (const auto& [is_own, used_ms, name] : order_) {
        const cached_file& file = files_.at(name);
        ++seen;
        if (held_bytes_ - budget_bytes_ <= freed_bytes) break;
        auto keeper = now < file.rests_until ? std::nullopt : keeper_of(name, file);
        if (!keeper) continue;
        for (const part_id& part : file.parts) freed_bytes += part.size;
        if (readers_.contains(name)) continue; // it goes afterwards, and no later file in its place
        // One missing part fails the whole proof, so a file that was refused before is asked for alone.
        if (proof_ && (file.refusals > 0 || is_own != proof_->files.begin()->second.is_own)) break;
        using step = part_frame::step;
        if (!proof_)
            proof_ = proof{part_roll_call(is_own ? step::ask_archived : step::ask_kept), {}, now};
        proof_->files.emplace(name, file);
        for (const part_id& part : file.parts) proof_->call.add(part, *keeper);
        if (file.refusals > 0 || proof_->call.parts_left() >= proved_parts_max) break;
    }
    next_search_ = now.after_ms(cache_search_ms + seen / 10);
}

void attachment_cache::take(part_link_id from, const part_frame& answer) {
    if (!proof_) return;
    const std::size_t left = proof_->call.parts_left();
    proof_->call.take(from, answer);
    if (proof_->call.parts_left() == left && !proof_->call.has_failed()) return;
    proof_->heard = environment_.time.now();
    listener_.has_work();
}

void attachment_cache::end_proof(const proof& ended, instant now) {
    for (const auto& [name, then] : ended.files) {
        auto found = files_.find(name);
        if (found == files_.end()) continue;
        cached_file& file = found->second;
        if (!ended.call.is_complete()) { // from half a second to about 8 minutes
            file.rests_until = now.after_ms(std::int64_t{500} << std::min(file.refusals++, 10U));
        } else if (file.parts == then.parts && file.is_own == then.is_own &&
                   file.used_ms == then.used_ms && !readers_.contains(name)) {
            drop(name);
            warns_at_ = now.after_ms(cache_warning_ms);
        }
    }
}

// A part that another file needs stays, until that file goes, too.
void attachment_cache::drop(const file_name& name) {
    std::set<part_id> parts = files_.at(name).parts;
    forget(name);
    std::erase_if(parts, [this](const part_id& part) { return users_.contains(part); });
    if (parts.empty()) return;
    store_.erase_these(parts, [](const result<void>&) {});
    listener_.dropped(name);
}

instant attachment_cache::tick(bool knows_all) {
    const instant now = environment_.time.now();
    if (held_bytes_ <= budget_bytes_ || links_.empty()) {
        proof_.reset();
        return instant::never();
    }
    if (now.ms_since(last_read_at_) >= last_read_stays_ms) last_read_.reset();
    std::erase_if(readers_, [](const auto& e) { return e.second.expired(); });
    if (!proof_ && now < next_search_) return next_search_;
    if (!proof_ && undated_ == 0) begin_proof(now);
    if (proof_) {
        proof_->call.ask(links_);
        const bool is_over =
            proof_->call.is_complete()
                ? knows_all
                : proof_->call.has_failed() || now.ms_since(proof_->heard) >= limits::part_stall_ms;
        if (is_over) {
            end_proof(*proof_, now);
            proof_.reset();
            return std::max(now, next_search_);
        }
    } else if (now >= warns_at_ && readers_.empty() && undated_ == 0) {
        warns_at_ = instant::never();
        environment_.events.on({severity::warning, "attachment.cache_full",
                                "attachments take " + std::to_string(held_bytes_) +
                                    " bytes, over the budget of " + std::to_string(budget_bytes_) +
                                    ", because no linked full member has shown "
                                    "that it keeps them. If the cluster has an archive, that "
                                    "member must also have archived this replica's own files"});
    }
    return now.after_ms(cache_poll_ms);
}

void attachment_cache::check_invariants() const {
    std::map<part_id, std::size_t> users;
    std::uint64_t held_bytes = 0;
    for (const auto& [name, file] : files_) {
        WEFT_CHECK(!file.parts.empty() && order_.contains({file.is_own, file.used_ms, name}));
        for (const part_id& part : file.parts) held_bytes += users[part]++ == 0 ? part.size : 0;
    }
    WEFT_CHECK(users == users_ && held_bytes == held_bytes_ && order_.size() == files_.size());
}

} // namespace weft
