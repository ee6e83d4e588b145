// What the C++ runtime and Expat ask of a glibc newer than 2.34. With these inside, the shared library and the
// wheel also load on Ubuntu 22.04 and RHEL 9. The version script keeps them local.
// NOLINTNEXTLINE(bugprone-reserved-identifier,readability-identifier-naming): glibc asks for this name
#define _GNU_SOURCE
#include <dlfcn.h>
#include <errno.h>
#include <link.h>
#include <stdint.h>
#include <stdlib.h>
#include <sys/random.h>

void arc4random_buf(void* into, size_t size) {
    for (size_t done = 0; done < size;) {
        ssize_t got = getrandom((char*)into + done, size - done, 0);
        if (got < 0 && errno != EINTR) abort(); // as glibc does: the caller cannot be told
        if (got > 0) done += (size_t)got;
    }
}

uint32_t arc4random(void) {
    uint32_t out = 0;
    arc4random_buf(&out, sizeof out);
    return out;
}

struct search {
    uintptr_t address;
    void* unwind_table;
};

static int look_into(struct dl_phdr_info* object, size_t size, void* given) {
    (void)size;
    struct search* wanted = given;
    int holds_address = 0;
    wanted->unwind_table = NULL;
    for (size_t at = 0; at < object->dlpi_phnum; ++at) {
        const ElfW(Phdr)* segment = &object->dlpi_phdr[at];
        uintptr_t begin = object->dlpi_addr + segment->p_vaddr;
        if (segment->p_type == PT_LOAD && wanted->address - begin < segment->p_memsz)
            holds_address = 1;
        // NOLINTNEXTLINE(performance-no-int-to-ptr): the loader gives addresses as numbers
        if (segment->p_type == PT_GNU_EH_FRAME) wanted->unwind_table = (void*)begin;
    }
    return holds_address;
}

// GCC's unwinder is the only caller, and reads only the address of the table.
int _dl_find_object(void* address, struct dl_find_object* result) {
    struct search wanted = {(uintptr_t)address, NULL};
    if (dl_iterate_phdr(look_into, &wanted) == 0) return -1;
    *result = (struct dl_find_object){.dlfo_eh_frame = wanted.unwind_table};
    return 0;
}
