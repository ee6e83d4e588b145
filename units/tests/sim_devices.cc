// The stories about devices.
#include "tests/sim/admitted_runs_test.cpp"
#include "tests/sim/device_life_test.cpp"
#include "tests/sim/device_healing_test.cpp"
#include "tests/sim/device_losses_test.cpp"
#include "tests/sim/device_recovery_test.cpp"
#include "tests/sim/devices_test.cpp"
#include "tests/sim/lying_devices_test.cpp"
#include "tests/sim/writing_devices_test.cpp"
