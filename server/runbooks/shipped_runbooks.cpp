#include "server/runbooks/runbook.hpp"

#include <array>
#include <utility>

namespace weft {
namespace {

constexpr std::array runbooks{
    std::pair{
        std::string_view("lose-region"),
        std::string_view(R"(# A region is gone. The members elsewhere take writes all the while.
name = "a region is lost"

[variables]
to = "the member, elsewhere, that is to be the primary"

[[step]]
name = "${to} is the primary"
weft = "dr fail-over --to ${to}"
timeout = 90
)")},
    std::pair{
        std::string_view("lose-majority"),
        std::string_view(
            R"(# Most members that elect the primary are gone for good, so they elect nobody any more.
# Run it at a full member that lives.
name = "most voters are lost"

[[step]]
name = "the members that are left have a primary"
weft = "dr fail-over --majority-is-lost"
timeout = 90
)")},
    std::pair{
        std::string_view("move-primary"),
        std::string_view(
            R"(# The role of the primary moves, while everybody is there: before maintenance, say.
name = "the primary moves"
undo_on_failure = true

[variables]
to = "the member that is to be the primary"
from = "the member that is the primary now"

[[step]]
name = "${from} is the primary"
before = { weft = "primary is ${from}" }

[[step]]
name = "${to} is the primary"
weft = "primary transfer ${to} --drain 30"
after = { weft = "primary is ${to}" }
undo = { weft = "primary transfer ${from} --drain 30" }
)")},
    std::pair{
        std::string_view("restore"),
        std::string_view(
            R"(# Every machine is lost, and the archive is left. Run it with --here, on a new machine.
# An encrypted archive needs --key-file, and a bucket may need --s3-endpoint.
# With --dir-key the new directory is encrypted.
name = "a cluster begins anew from its archive"

[variables]
archive = "the archive: a directory, or s3://bucket/prefix"
into = "a new directory"
cluster = "the name of the new cluster"

[[step]]
name = "the archive can be read"
before = { weft = "backups list ${archive}" }
timeout = 600

[[step]]
name = "the latest state is restored"
weft = "restore ${archive} --dir ${into} --as-cluster ${cluster}"
timeout = 86400
)")},
    std::pair{
        std::string_view("return"),
        std::string_view(
            R"(# A region that was lost is back: its members have caught up, and the role returns.
name = "a region is back"

[variables]
to = "the member there that is to be the primary"

[[step]]
name = "every member that is linked holds the same state"
after = { weft = "verify --linked" }
timeout = 600

[[step]]
name = "${to} is the primary"
weft = "primary transfer ${to} --drain 30"
after = { weft = "primary is ${to}" }
)")},
};

} // namespace

std::string_view shipped_runbook(std::string_view name) {
    for (const auto& [known, text] : runbooks) {
        if (known == name) return text;
    }
    return {};
}

std::vector<std::string_view> shipped_runbooks() {
    std::vector<std::string_view> out;
    for (const auto& [name, text] : runbooks) out.push_back(name);
    return out;
}

} // namespace weft
