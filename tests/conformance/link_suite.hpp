#pragma once
#include "base/limits.hpp"
#include "transport/conformance.hpp"
#include "transport/conformance/link_rig.hpp"

#include <boost/test/unit_test.hpp>

namespace weft::tests {

using namespace conformance;
using rig_maker = std::function<std::unique_ptr<link_rig>()>;

// Adds what every transport must do as the test suite `name`, each claim with a rig of its own. Call
// it from the initializer of a namespace-scope constant.
inline bool register_link_suite(const std::string& name, const rig_maker& make) {
    namespace unit_test = boost::unit_test;
    auto* suite = BOOST_TEST_SUITE(name);
    for (const std::string& one : transport_claims()) {
        suite->add(unit_test::make_test_case([make, one] { check_claim(one, *make()); }, one,
                                             __FILE__, __LINE__));
    }
    unit_test::framework::master_test_suite().add(suite);
    return true;
}

} // namespace weft::tests
