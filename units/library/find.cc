#include "find/collection.cpp"
#include "find/matches.cpp"
#include "find/query.cpp"
#include "find/shown_rows.cpp"
