#include "recovery/archive/full_members.hpp"

namespace weft {

error only_full_members(const std::string& member, const std::string& what) {
    return {errc::invalid_argument,
            "'" + member + "' is a partial member and cannot " + what +
                ": a restore from there would lack the areas that it does not hold. Let a full "
                "member do that; it has the changes of this one, too"};
}

} // namespace weft
