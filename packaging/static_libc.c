// What the static program changes in the C library.
#include <malloc.h>
#include <nss.h>

// Names are looked up only in files and by DNS, which are built in. The other services of /etc/nsswitch.conf
// are modules of the system's C library, which may be another version.
__attribute__((constructor)) static void use_built_in_services(void) {
    __nss_configure_lookup("hosts", "files dns");
    __nss_configure_lookup("passwd", "files");
    __nss_configure_lookup("group", "files");
}

// mimalloc has all memory. The C library's function would link its own allocator, too.
int malloc_trim(size_t kept) {
    (void)kept;
    return 0;
}
