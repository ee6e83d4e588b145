#include "tests/sim/device_world.cpp"
#include "tests/sim/device_world_checks.cpp"
#include "tests/sim/roaming_liar.cpp"
