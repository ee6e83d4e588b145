#include "server/http/api.hpp"
#include "server/http/archive_json.hpp"

// The routes of backups and reverts.
namespace weft {

// Answers when the backup has ended. Meanwhile /v1/status shows its progress.
void api::backup(const http_request& request, const reply_function& reply) {
    auto asked = read_backup_request(request.body);
    if (!asked) return reply(refusal(asked.error()));
    auto answer = [reply](result<backup_status> made) {
        reply(made ? ok(json_of(*made)) : refusal(made.error()));
    };
    if (asked->new_archive) {
        replace_archive(area_of(request), asked->url, asked->options, answer);
    } else {
        back_up(area_of(request), asked->url, asked->options, answer);
    }
}

void api::revert(const http_request& request, const reply_function& reply) {
    if (request.method == "DELETE") {
        auto forgotten = forget_revert(area_of(request));
        return reply(forgotten ? ok(boost::json::object{}) : refusal(forgotten.error()));
    }
    auto asked = read_revert_request(request.body);
    if (!asked) return reply(refusal(asked.error()));
    weft::revert(area_of(request), *asked, [reply](const result<revert_report>& done) {
        reply(done ? ok(json_of(*done)) : refusal(done.error()));
    });
}

} // namespace weft
