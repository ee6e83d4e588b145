#include "gil.h"

#ifndef _WIN32
#include <pthread.h>
#include <unistd.h>
#endif

__thread bool in_transaction;
__thread PyThreadState* suspended;

#ifdef _WIN32
// At exit Python ends a daemon thread here without unwinding its stack.
void call_without_unwinding(void (*function)(void*), void* argument) { function(argument); }
#else
// At exit Python ends a daemon thread by unwinding its stack, which must not go on through weft.
static void sleep_for_good(void* unused) {
    (void)unused;
    for (;;) pause();
}

void call_without_unwinding(void (*function)(void*), void* argument) {
    pthread_cleanup_push(sleep_for_good, NULL);
    function(argument);
    pthread_cleanup_pop(0);
}
#endif
