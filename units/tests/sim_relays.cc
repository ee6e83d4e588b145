// The stories about members behind relays.
#include "tests/sim/detours_test.cpp"
#include "tests/sim/relayed_calls_test.cpp"
