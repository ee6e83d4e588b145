#include "replica/primary/known_record.hpp"

#include <utility>

namespace weft {
namespace {

constexpr std::int64_t copy_retry_ms = 1'000; // after the record could not be written into the data

} // namespace

bool known_record::refresh() {
    const raft_entry& entry = raft_.state().newest;
    if (newest_at_ == entry.at) return note_commit();
    newest_at_ = entry.at;
    auto read = decode_record(entry.content);
    newest_ = read && !entry.content.empty() ? std::move(*read) : primary_record{};
    // A leader's lease grows only once the others know of it.
    if (newest_.group != 0 && !raft_.leads()) raft_.set_times(newest_.settings.times);
    return note_commit();
}

bool known_record::note_commit() {
    if (!raft_.committed() || committed_at_ == newest_at_) return false;
    if (committed_.settings != newest_.settings) settings_since_ = context_.now();
    committed_at_ = newest_at_;
    committed_ = newest_;
    if (newest_.group != 0) raft_.set_times(newest_.settings.times);
    return true;
}

const primary_record& known_record::current() const {
    bool heard = committed_.group != 0 && committed_.group == raft_.state().group &&
                 committed_.group >= cluster_.copy.group && committed_at_ >= cluster_.copy.at;
    return heard ? committed_ : cluster_.copy;
}

// A group counts only once its record is in the data. That is how all other members learn of it, so that they
// bootstrap no group themselves.
// A closed link starts an election before the lease ends. So the successor's record can come through relays
// first, and `current` then has a token that is not this replica's.
bool known_record::is_primary() const {
    return raft_.has_lease() && cluster_.copy.group == raft_.state().group &&
           newest_.holder == context_.self() && newest_.token == raft_.state().term &&
           cluster_.copy.token <= newest_.token && raft_.lease_end() > context_.now();
}

void known_record::copy_if_due() {
    const raft_entry& entry = raft_.state().newest;
    if (!raft_.has_lease() || !raft_.committed() || copied_at_ == entry.at ||
        context_.now() < copy_retry_at_)
        return;
    primary_record copy = newest_;
    copy.at = entry.at;
    copy.voting.clear();
    for (const voter& one : entry.voters) copy.voting.push_back(one.member);
    context_.add(copy_record{std::move(copy)});
}

void known_record::on_copied(record_copied& copied) {
    if (!copied.outcome) {
        copy_retry_at_ = context_.now().after_ms(copy_retry_ms);
        context_.log(severity::warning, "primary.not_told",
                     "the record of the primary cannot be written: " +
                         to_string(copied.outcome.error()));
        return;
    }
    copied_at_ = copied.what.at;
    cluster_.copy = std::move(copied.what);
    cluster_.consents.clear(); // the write removed them
    if (cluster_.copy.off) raft_.leave(context_.now());
}

} // namespace weft
