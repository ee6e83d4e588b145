#include "tests/sim/archived_attachments_test.cpp"
// The stories about attachments.
#include "tests/sim/attachments_test.cpp"
#include "tests/sim/expiring_attachments_test.cpp"
#include "tests/sim/device_attachments_test.cpp"
#include "tests/sim/pending_test.cpp"
#include "tests/sim/many_attachments_test.cpp"
