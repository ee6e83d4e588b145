#include "tests/replica/areas/area_channels_test.cpp"
#include "tests/replica/areas/area_discovery_test.cpp"
#include "tests/replica/areas/areas_test.cpp"
