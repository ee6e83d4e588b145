// What the calls into weft and the calls from weft know of a thread.
#ifndef WEFT_PYTHON_GIL_H
#define WEFT_PYTHON_GIL_H

#include "convert.h"

// It runs Python for weft: the body of a transaction, or a resolver.
extern __thread bool in_transaction;
// Its state, while it has given the GIL up for a call into weft.
extern __thread PyThreadState* suspended;

// Calls a function that takes the GIL, from inside weft.
void call_without_unwinding(void (*function)(void*), void* argument);

#endif
