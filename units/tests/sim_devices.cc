#include "tests/sim/admitted_runs_test.cpp"
// The stories about devices.
#include "tests/sim/devices_test.cpp"
#include "tests/sim/lying_devices_test.cpp"
#include "tests/sim/writing_devices_test.cpp"
