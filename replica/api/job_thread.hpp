#pragma once

namespace weft {

class driver;

// The member whose primary job this thread runs; else null.
inline const driver*& member_of_job_thread() {
    thread_local const driver* member = nullptr;
    return member;
}

} // namespace weft
