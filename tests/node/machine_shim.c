// Preloaded into a node, it shows another machine: the files of the folder $MACHINE stand for those of its
// cgroup, and once the file `slept` is there, the machine has slept for two days.
#define _GNU_SOURCE
#include <dlfcn.h>
#include <errno.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>

static const char* in_machine(char* path, const char* name) {
    snprintf(path, PATH_MAX, "%s%s", getenv("MACHINE"), name);
    return path;
}

int clock_gettime(clockid_t clock, struct timespec* reading) {
    if (syscall(SYS_clock_gettime, clock, reading) != 0) return -1;
    if (clock != CLOCK_REALTIME && clock != CLOCK_BOOTTIME) return 0;
    char path[PATH_MAX];
    int callers_errno = errno;
    if (access(in_machine(path, "/slept"), F_OK) == 0) reading->tv_sec += 2 * 86400;
    errno = callers_errno;
    return 0;
}

time_t time(time_t* into) {
    struct timespec now;
    clock_gettime(CLOCK_REALTIME, &now);
    return into ? *into = now.tv_sec : now.tv_sec;
}

FILE* fopen64(const char* name, const char* mode) {
    FILE* (*of_system)(const char*, const char*) = dlsym(RTLD_NEXT, "fopen64");
    char path[PATH_MAX];
    return of_system(strstr(name, "/cgroup") ? in_machine(path, strrchr(name, '/')) : name, mode);
}

// Some builds of the C++ library call this one.
FILE* fopen(const char* name, const char* mode) { return fopen64(name, mode); }
