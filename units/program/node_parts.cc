// The parts of the program that the fuzz targets use, too.
#include "node/scenario_file.cpp"
#include "node/terminal.cpp"
