#pragma once
#include "base/system/machine.hpp"
#include "base/system/process.hpp"
#include "tests/conformance/link_suite.hpp"
#include "tests/recovery/temporary_directory.hpp"
#include "transport/asio_loop.hpp"
#include "transport/tcp.hpp"

#include <boost/asio/io_context.hpp>
#include <boost/test/unit_test.hpp>

#include <chrono>
#include <string>

namespace weft::tests {

// Wine cannot tell who connects, so there a listener on loopback opens only if it admits all users.
inline std::unique_ptr<transport> for_loopback(std::unique_ptr<transport> how) {
    if (is_windows) trust_local_users(*how);
    return how;
}

// Both ends of peers_max links live in this process.
inline void allow_many_files() { allow_descriptors(4 * limits::peers_max); }

class socket_rig : public link_rig {
public:
    socket_rig() { allow_many_files(); }
    bool turn() override { return context_of(run).run_one_for(std::chrono::seconds(60)) > 0; }

    asio_loop run;
};

class folder { // a fresh one, gone at the end
public:
    [[nodiscard]] std::string operator/(const std::string& name) const {
        return root_.path + "/" + name;
    }

private:
    temporary_directory root_;
};

} // namespace weft::tests
