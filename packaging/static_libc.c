// What the static program changes in the C library.
#include <iconv.h>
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

// The C library's iconv loads a module for each encoding. GNU libiconv has all of them inside.
iconv_t libiconv_open(const char* to, const char* from);
size_t libiconv(iconv_t with, char** in, size_t* in_left, char** out, size_t* out_left);
int libiconv_close(iconv_t with);

// NOLINTBEGIN(readability-inconsistent-declaration-parameter-name)
iconv_t iconv_open(const char* to, const char* from) { return libiconv_open(to, from); }
size_t iconv(iconv_t with, char** in, size_t* in_left, char** out, size_t* out_left) {
    return libiconv(with, in, in_left, out, out_left);
}
int iconv_close(iconv_t with) { return libiconv_close(with); }
// NOLINTEND(readability-inconsistent-declaration-parameter-name)
