#include "server/http/api.hpp"
#include "server/http/members_json.hpp"

// The routes of the list of members and of the plan that links them.
namespace weft {
namespace json = boost::json;

http_response api::members() const {
    auto now = node_.cluster();
    return now ? ok(json_of(*now)) : refusal(now.error());
}

void api::list_members(const reply_function& reply) const {
    node_.ask_cluster([reply](const result<cluster_status>& now) {
        reply(now ? ok(json_of(*now)) : refusal(now.error()));
    });
}

// Answers with the list of members, once the change is on the disk.
void api::answer_with_members(const result<commit>& done, const reply_function& reply) {
    if (!done) return reply(refusal(done.error()));
    last_ = *done;
    acknowledge({ack_level::disk()}, members(), reply);
}

void api::change_member(const http_request& request, const reply_function& reply) {
    if (request.method == "DELETE")
        return answer_with_members(node_.remove_member(request.path[2]), reply);
    auto what = read_member_settings(request.body);
    if (!what) return reply(refusal(what.error()));
    answer_with_members(node_.set_member(request.path[2], *what), reply);
}

void api::set_topology(const http_request& request, const reply_function& reply) {
    auto shape = read_plan_shape(request.body);
    if (!shape) return reply(refusal(shape.error()));
    answer_with_members(node_.set_topology(*shape), reply);
}

} // namespace weft
