#include "resolvers.h"

#include "gil.h"

#include <stdatomic.h>
#ifndef _WIN32
#include <pthread.h>
#endif

bool has_resolvers;
static PyInterpreterState* interpreter;
static PyObject* kept_functions; // a set
static atomic_bool has_ended;
static atomic_int threads_inside;

static __thread PyThreadState* holder; // this thread has the GIL for resolvers, by that state
static __thread bool is_holder_new;
static __thread PyObject* interruption[3]; // as of PyErr_Fetch

// ---- the GIL

#ifdef _WIN32
static void lock_states(void) {}
static void unlock_states(void) {}
void hold_thread_states(void) {}
#else
// Python locks its list of thread states without the GIL. A child that was forked meanwhile would hang.
static pthread_mutex_t states_mutex = PTHREAD_MUTEX_INITIALIZER;
static void lock_states(void) { pthread_mutex_lock(&states_mutex); }
static void unlock_states(void) { pthread_mutex_unlock(&states_mutex); }

// Whoever has the mutex may wait for the GIL, as under tracemalloc.
void hold_thread_states(void) {
    if (pthread_mutex_trylock(&states_mutex) == 0) return;
    PyThreadState* own = PyEval_SaveThread();
    lock_states();
    PyEval_RestoreThread(own);
}

static void after_fork_in_child(void) { threads_inside = holder == NULL ? 0 : 1; }
#endif

void release_thread_states(void) { unlock_states(); }

static bool take_gil(void) {
    if (holder != NULL) return true;
    ++threads_inside; // before the test, so that end_resolvers sees this thread or this thread sees the end
    if (has_ended) {
        --threads_inside;
        return false;
    }
    is_holder_new = suspended == NULL;
    if (is_holder_new) {
        lock_states();
        holder = PyThreadState_New(interpreter);
        unlock_states();
    } else {
        holder = suspended;
    }
    if (holder == NULL) --threads_inside;
    if (holder != NULL) PyEval_RestoreThread(holder);
    return holder != NULL;
}

static void give_gil_back(void) {
    if (is_holder_new) PyThreadState_Clear(holder);
    PyEval_SaveThread();
    if (is_holder_new) {
        lock_states();
        PyThreadState_Delete(holder);
        unlock_states();
    }
    holder = NULL;
    --threads_inside;
}

int end_resolvers(void) {
    has_ended = true;
    return threads_inside;
}

// ---- one call

typedef struct {
    const weft_sibling* siblings;
    size_t count;
    weft_decision* decision;
    PyObject* function;
    weft_code code;
} resolver_call;

enum { answer_defers, answer_takes, answer_gives, answer_fails, answer_unreadable };

// Gives what `Resolver._answer` of _resolvers.py does.
static PyObject* ask(const resolver_call* call, bool may_raise) {
    PyObject* all = PyList_New(0);
    for (size_t at = 0; all != NULL && at < call->count; ++at) {
        const weft_sibling* one = &call->siblings[at];
        PyObject* item = Py_BuildValue("NssK", object_from(&one->value), one->member, one->region,
                                       (unsigned long long)one->stamp);
        if (item == NULL || PyList_Append(all, item) != 0) Py_CLEAR(all);
        Py_XDECREF(item);
    }
    PyObject* out = all == NULL ? NULL
                                : PyObject_CallFunctionObjArgs(
                                      call->function, all, may_raise ? Py_True : Py_False, NULL);
    Py_XDECREF(all);
    return out;
}

static void forget_interruption(void) {
    for (int at = 0; at < 3; ++at) Py_CLEAR(interruption[at]);
}

// A signal's handler may raise in the main thread. That must neither change what is read, nor get lost.
static PyObject* ask_despite_signals(const resolver_call* call) {
    PyObject* out = ask(call, !is_holder_new);
    if (out != NULL || is_holder_new) return out;
    PyObject* raised[3];
    PyErr_Fetch(&raised[0], &raised[1], &raised[2]);
    out = ask(call, false);
    const bool is_of_resolver =
        out == NULL || (PyLong_AsLong(PyTuple_GetItem(out, 0)) >= answer_fails &&
                        PyErr_GivenExceptionMatches(raised[0], PyExc_Exception));
    if (!is_of_resolver) forget_interruption();
    for (int at = 0; at < 3; ++at) {
        if (!is_of_resolver) interruption[at] = raised[at];
        if (is_of_resolver) Py_XDECREF(raised[at]);
    }
    return out;
}

PyObject* unless_interrupted(PyObject* out) {
    if (interruption[0] == NULL || holder != NULL) return out;
    Py_XDECREF(out);
    PyErr_Restore(interruption[0], interruption[1], interruption[2]);
    interruption[0] = interruption[1] = interruption[2] = NULL;
    return NULL;
}

static weft_code take_answer(const resolver_call* call, PyObject* answer) {
    int what = answer_defers;
    PyObject* content = NULL;
    if (!PyArg_ParseTuple(answer, "iO", &what, &content)) return WEFT_ABORTED;
    if (what == answer_defers) return WEFT_OK;
    if (what == answer_takes)
        return weft_decide(call->decision, &call->siblings[PyLong_AsSize_t(content)].value);
    if (what != answer_gives) {
        weft_fail(call->decision, text_from(content));
        return what == answer_fails ? WEFT_ABORTED : WEFT_INCOMPATIBLE;
    }
    weft_value tree = weft_null();
    weft_code code = tree_from(content, &tree) ? weft_decide(call->decision, &tree) : WEFT_ABORTED;
    free_tree(&tree);
    return code;
}

static void fail_with_exception(const resolver_call* call) {
    PyObject *type = NULL, *error = NULL, *trace = NULL;
    PyErr_Fetch(&type, &error, &trace);
    PyErr_NormalizeException(&type, &error, &trace);
    PyObject* text = PyUnicode_FromFormat("it raised %A", error);
    if (text != NULL) weft_fail(call->decision, text_from(text));
    Py_XDECREF(text);
    Py_XDECREF(type);
    Py_XDECREF(error);
    Py_XDECREF(trace);
}

static void run_call(void* argument) {
    resolver_call* call = argument;
    if (!take_gil()) {
        weft_fail(call->decision, "Python is exiting");
        call->code = WEFT_INCOMPATIBLE;
        return;
    }
    // The resolver may run inside a call of this thread, and may itself call weft, which refuses that.
    PyThreadState* was_suspended = suspended;
    bool was_in_transaction = in_transaction;
    suspended = NULL;
    in_transaction = true;
    PyObject *type = NULL, *error = NULL, *trace = NULL;
    PyErr_Fetch(&type, &error, &trace);

    PyObject* answer = ask_despite_signals(call);
    call->code = answer == NULL ? WEFT_ABORTED : take_answer(call, answer);
    if (PyErr_Occurred() != NULL) fail_with_exception(call);
    Py_XDECREF(answer);

    PyErr_Restore(type, error, trace);
    suspended = was_suspended;
    in_transaction = was_in_transaction;
    if (weft_after_pass(give_gil_back) != WEFT_OK) give_gil_back();
}

static weft_code call_resolver(const weft_sibling* siblings, size_t count, weft_decision* decision,
                               void* function) {
    resolver_call call = {siblings, count, decision, function, WEFT_OK};
    call_without_unwinding(run_call, &call);
    return call.code;
}

// ---- the arguments of a call

static bool begin_resolvers(void) {
    if (has_resolvers) return true;
    kept_functions = PySet_New(NULL);
    if (kept_functions == NULL) return false;
    interpreter = PyInterpreterState_Get();
#ifndef _WIN32
    pthread_atfork(NULL, NULL, after_fork_in_child);
#endif
    has_resolvers = true;
    return true;
}

weft_resolver* resolvers_from(PyObject* all) {
    Py_ssize_t count = PyTuple_Size(all);
    if (count > 0 && has_ended) {
        PyErr_SetString(PyExc_RuntimeError,
                        "resolvers have ended, because Python is exiting; register this atexit "
                        "handler after `import weft`");
        return NULL;
    }
    if (count < 0 || (count > 0 && !begin_resolvers())) return NULL;
    weft_resolver* out = PyMem_Calloc((size_t)count + 1, sizeof *out);
    if (out == NULL) return (weft_resolver*)PyErr_NoMemory();
    for (Py_ssize_t at = 0; at < count; ++at) {
        PyObject *shape = NULL, *function = NULL;
        if (PyArg_ParseTuple(PyTuple_GetItem(all, at), "sOO", &out[at].name, &shape, &function) &&
            PySet_Add(kept_functions, function) == 0)
            out[at].shape = PyCapsule_GetPointer(shape, NULL);
        if (PyErr_Occurred() != NULL) {
            PyMem_Free(out);
            return NULL;
        }
        out[at].member = "value";
        out[at].function = call_resolver;
        out[at].context = function;
    }
    return out;
}
