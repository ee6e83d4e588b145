// What the programs with cases share.
#ifndef WEFT_TESTS_CHECKS_H
#define WEFT_TESTS_CHECKS_H

#include <stdio.h>
#include <unistd.h>
#include <weft/weft.h>

static inline void check(int holds, const char* claim, const char* file, int line) {
    if (holds) return;
    fprintf(stderr, "%s:%d: %s\nthe last error: %s\n", file, line, claim, weft_why());
    _exit(1);
}
#define CHECK(claim) check((claim) != 0, #claim, __FILE__, __LINE__)
#define OK(call) CHECK((call) == WEFT_OK)
#define FAILS(call, code, text) CHECK((call) == WEFT_##code && strstr(weft_why(), text) != NULL)
#define N WEFT_NAMES

static inline int is(const weft_value* one, const char* text) { return one != NULL && strcmp(one->data, text) == 0; }

#endif
