// Resolvers in Python. weft calls them on any thread, often under a replica's lock, and they then take the
// GIL. So once there is a resolver, no thread may wait for a replica while it has the GIL.
#ifndef WEFT_PYTHON_RESOLVERS_H
#define WEFT_PYTHON_RESOLVERS_H

#include "convert.h"

extern bool has_resolvers;

// `all` is a tuple of (name, shape, function), and `out` borrows from it. The functions live until the
// process ends. Give the result to PyMem_Free.
weft_resolver* resolvers_from(PyObject* all);
// Resolvers answer "missing" from now on. Gives the number of threads that are still inside one.
int end_resolvers(void);
// Before and after a fork: meanwhile no resolver makes or deletes a thread state.
void hold_thread_states(void);
void release_thread_states(void);
// Gives `out`, or raises what has interrupted a resolver in this thread's call, such as Ctrl-C.
PyObject* unless_interrupted(PyObject* out);

#endif
