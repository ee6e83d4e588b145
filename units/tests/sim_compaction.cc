// The stories about compaction and small disks.
#include "tests/sim/caller_sync_test.cpp"
#include "tests/sim/compaction_test.cpp"
#include "tests/sim/small_disk_worlds_test.cpp"
