#pragma once
#include "tests/sim/story.hpp"

namespace weft::sim {

// Listens at sim:proxy, dials `url`, and lets `edit` change each frame of the newest link.
class editing_proxy {
public:
    editing_proxy(story& in, std::string url, std::function<void(bytes&)> edit)
        : time_(in.timeline(), 0, 0), run_(in.timeline(), time_),
          net_(in.network().make_transport("proxy", run_)), edit_(std::move(edit)) {
        auto on_link = [this, url = std::move(url)](std::unique_ptr<link> fresh) {
            far_.reset();
            near_ = std::move(fresh);
            net_->dial(url, 5'000, [this](result<std::unique_ptr<link>> made) {
                far_ = std::move(made.value());
                pass(*near_, *far_);
                pass(*far_, *near_);
            });
        };
        listener_ = net_->listen("sim:proxy", on_link).value();
    }

private:
    void pass(link& from, link& to) {
        auto on_frame = [this, &to](bytes body) {
            edit_(body);
            to.send(std::move(body));
        };
        from.start({on_frame, {}, [&to](const error&) { to.close(); }});
    }

    sim_time time_;
    sim_loop run_;
    std::unique_ptr<transport> net_;
    std::function<void(bytes&)> edit_;
    std::unique_ptr<listener> listener_;
    std::unique_ptr<link> near_;
    std::unique_ptr<link> far_;
};

} // namespace weft::sim
