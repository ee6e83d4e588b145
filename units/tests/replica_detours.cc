#include "tests/replica/detours/area_survey_test.cpp"
#include "tests/replica/detours/detour_router_test.cpp"
