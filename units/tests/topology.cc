#include "tests/topology/cost_test.cpp"
#include "tests/topology/ends_test.cpp"
#include "tests/topology/mesh_test.cpp"
#include "tests/topology/plans_test.cpp"
