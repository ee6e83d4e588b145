// weft._native: the functions of weft.h for the package. ../weft/_native.pyi has their types.
//
// A short call keeps the GIL, unless weft says that it is about to wait. A transaction runs Python under the
// replica's lock; so while one is open, every call of another thread gives the GIL up first. Once there is a
// resolver, every call does.
#include "gil.h"
#include "resolvers.h"

#ifndef _WIN32
#include <pthread.h>
#endif

// ---- the GIL

static int transactions; // that are open, or about to be
static weft_batch* spare_batch;

static void release_gil(void) {
    if (suspended == NULL) suspended = PyEval_SaveThread();
}

static void begin_short_call(void) {
    if (has_resolvers || (transactions > 0 && !in_transaction)) release_gil();
    weft_before_wait(release_gil);
}

static weft_code end_call(weft_code code) {
    weft_before_wait(NULL);
    PyThreadState* state = suspended;
    suspended = NULL;
    if (state != NULL) PyEval_RestoreThread(state);
    return code;
}

// The arguments of `call` must not use Python.
#define SHORT(call) (begin_short_call(), end_call(call))
#define LONG(call) (release_gil(), end_call(call))

static void after_fork(void) {
    transactions = in_transaction ? 1 : 0;
    spare_batch = NULL;
}

// ---- results

static PyObject* raise_error; // errors.raise_error
static bool keeps_handles;    // at exit, since a thread that never ends may hold a lock

static PyObject* fail(weft_code code) {
    if (code == WEFT_ABORTED && PyErr_Occurred() != NULL) return NULL; // of a sort key or a check
    return PyObject_CallFunction(raise_error, "sy", weft_code_name(code), weft_why());
}

static PyObject* nothing(weft_code code) {
    return code == WEFT_OK ? Py_NewRef(Py_None) : fail(code);
}

// Freeing a replica or a queue may wait.
static void free_handle(PyObject* capsule) {
    void* handle = PyCapsule_GetPointer(capsule, NULL);
    if (!keeps_handles) LONG(weft_free(handle));
}

static void free_in_thread(void* handle) { weft_free(handle); }

// The collector may run while this thread has a lock that a resolver waits for, such as that of `logging`.
static void free_queue(PyObject* capsule) {
    if (keeps_handles || !has_resolvers ||
        PyThread_start_new_thread(free_in_thread, PyCapsule_GetPointer(capsule, NULL)) ==
            (unsigned long)-1)
        free_handle(capsule);
}

static void free_at_once(PyObject* capsule) { weft_free(PyCapsule_GetPointer(capsule, NULL)); }

static PyObject* new_handle(weft_code code, void* handle, PyCapsule_Destructor end) {
    return handle == NULL ? nothing(code) : PyCapsule_New(handle, NULL, end);
}

static PyObject* new_value(weft_code code, const weft_value* value) {
    if (value == NULL) return nothing(code);
    PyObject* out = object_from(value);
    weft_free(value);
    return out;
}

// ---- arguments

typedef struct {
    PyObject* const* all;
    void* handle;
    weft_shape* shape;
    const char* texts[2];
    const char** names[2];
    long long numbers[2];
    weft_value value;
    weft_value* values;
    size_t count; // of `values`
    weft_value records[2];
} arguments;

// `format` has a letter for each: handle, shape, text, names, integer, value, Values, record, or any object.
static bool parse(arguments* to, Py_ssize_t count, const char* format) {
    if ((size_t)count != strlen(format)) return PyErr_BadArgument() != 0;
    int texts = 0, names = 0, numbers = 0, records = 0;
    for (Py_ssize_t at = 0; at < count; ++at) {
        PyObject* one = to->all[at];
        switch (format[at]) {
            case 'h': to->handle = PyCapsule_GetPointer(one, NULL); break;
            case 's': to->shape = one == Py_None ? NULL : PyCapsule_GetPointer(one, NULL); break;
            case 'r': tree_from(one, &to->records[records++]); break;
            case 't': to->texts[texts++] = one == Py_None ? NULL : text_from(one); break;
            case 'n': to->names[names++] = names_from(one); break;
            case 'i': to->numbers[numbers++] = PyLong_AsLongLong(one); break;
            case 'v': value_from(one, &to->value); break;
            case 'V':
                to->values = values_from(one);
                to->count = (size_t)PyTuple_Size(one);
                break;
            default: break;
        }
        if (PyErr_Occurred() != NULL) return false;
    }
    return true;
}

static void free_arguments(const arguments* of) {
    PyMem_Free((void*)of->names[0]);
    PyMem_Free((void*)of->names[1]);
    PyMem_Free(of->values);
    free_tree(&of->records[0]);
    free_tree(&of->records[1]);
}

// Defines a function of the module, whose body gets the parsed arguments `a`.
#define FUNCTION(name, format)                                                                     \
    static PyObject* run_##name(const arguments* a);                                               \
    static PyObject* call_##name(PyObject* module, PyObject* const* all, Py_ssize_t count) {       \
        (void)module;                                                                              \
        arguments a = {.all = all};                                                                \
        PyObject* out = parse(&a, count, format) ? run_##name(&a) : NULL;                          \
        free_arguments(&a);                                                                        \
        return has_resolvers ? unless_interrupted(out) : out;                                      \
    }                                                                                              \
    static PyObject* run_##name(__attribute__((unused)) const arguments* a)

// ---- the module and its replicas

FUNCTION(set_up, "oo") {
    decode = Py_NewRef(a->all[0]);
    raise_error = Py_NewRef(a->all[1]);
    return PyUnicode_FromString(weft_version());
}

FUNCTION(begin_exit, "") {
    keeps_handles = true;
    return PyLong_FromLong(transactions);
}

FUNCTION(end_resolvers, "") { return PyLong_FromLong(end_resolvers()); }

FUNCTION(before_fork, "") {
    hold_thread_states();
    return Py_NewRef(Py_None);
}

FUNCTION(after_fork, "") {
    release_thread_states();
    return Py_NewRef(Py_None);
}

FUNCTION(open, "vtoo") {
    char* key = NULL;
    Py_ssize_t size = 0;
    if (a->all[2] != Py_None && PyBytes_AsStringAndSize(a->all[2], &key, &size) != 0) return NULL;
    weft_resolver* resolvers = resolvers_from(a->all[3]);
    if (resolvers == NULL) return NULL;
    size_t count = (size_t)PyTuple_Size(a->all[3]);
    weft_replica* out = NULL;
    weft_code code = LONG(weft_open_with_resolvers(a->value.data, a->texts[0], key, (size_t)size,
                                                   resolvers, count, &out));
    PyMem_Free(resolvers);
    return new_handle(code, out, free_handle);
}

// The record is a list of lists: value, member, region and stamp.
FUNCTION(check_resolver, "or") {
    const weft_value* given = &a->records[0];
    weft_resolver* checked = resolvers_from(a->all[0]);
    if (checked == NULL) return NULL;
    weft_sibling* all = PyMem_Calloc(given->count + 1, sizeof *all);
    for (size_t at = 0; all != NULL && at < given->count; ++at) {
        const weft_value* one = given->items[at].items;
        all[at] = (weft_sibling){one[0], one[1].data, one[2].data, (uint64_t)one[3].integer};
    }
    PyObject* out = all == NULL ? PyErr_NoMemory()
                                : nothing(LONG(weft_check_resolver(checked, all, given->count)));
    PyMem_Free(all);
    PyMem_Free(checked);
    return out;
}

FUNCTION(area, "ht") {
    weft_replica* out = NULL;
    weft_code code = LONG(weft_area(a->handle, a->texts[0], &out));
    return new_handle(code, out, free_handle);
}

FUNCTION(close, "h") { return nothing(LONG(weft_close(a->handle))); }

// The capsule frees its handle again, which weft recognises.
FUNCTION(free, "h") {
    free_handle(a->all[0]);
    return nothing(WEFT_OK);
}

FUNCTION(serve, "ht") {
    const weft_value* out = NULL;
    weft_code code = LONG(weft_serve(a->handle, a->texts[0], &out));
    return new_value(code, out);
}

FUNCTION(link, "htii") {
    return nothing(LONG(weft_link(a->handle, a->texts[0], (int)a->numbers[0], (int)a->numbers[1])));
}

FUNCTION(accept_tls, "hii") {
    return nothing(LONG(weft_accept_tls(a->handle, (int)a->numbers[0], (int)a->numbers[1])));
}

// ---- writes

// A write is a tuple of its number and its arguments. _store.py has the same numbers.
enum {
    write_area,
    write_type,
    write_ops,
    write_set,
    write_increment,
    write_add,
    write_remove,
    write_retain,
    write_edit,
    write_insert,
    write_delete,
    write_record,
    write_format,
    write_insert_node,
    write_kinds
};
static const char* const formats[write_kinds] = {
    "t", "t", "t", "nv", "ni", "nv", "nv", "nV", "niiv", "niv", "n", "nsrrni", "niitv", "nsrii"};

static weft_code add_parsed(weft_batch* to, long what, const arguments* a) {
    weft_names path = a->names[0];
    uint64_t at = (uint64_t)a->numbers[0];
    switch (what) {
        case write_area: return weft_batch_area(to, a->texts[0]);
        case write_type: return weft_batch_type(to, a->texts[0]);
        case write_ops: return weft_ops(to, a->texts[0]);
        case write_set: return weft_set(to, path, a->value);
        case write_increment: return weft_increment(to, path, a->numbers[0]);
        case write_add: return weft_add(to, path, a->value);
        case write_remove: return weft_remove(to, path, a->value);
        case write_retain: return weft_retain(to, path, a->values, a->count);
        case write_edit: return weft_edit(to, path, at, (uint64_t)a->numbers[1], a->value);
        case write_insert: return weft_insert(to, path, at, a->value);
        case write_format:
            return weft_format(to, path, at, (uint64_t)a->numbers[1], a->texts[0], a->value);
        case write_record:
            return weft_write(to, path, a->shape,
                              a->records[0].kind == WEFT_NULL ? NULL : &a->records[0],
                              &a->records[1], a->names[1], (uint32_t)a->numbers[0]);
        case write_insert_node: // the names are the prefix, the key and the target
            return weft_insert_node(
                to, path[0], path[1], a->shape, &a->records[0],
                weft_target_of((int32_t)a->numbers[0], path[2], (uint64_t)a->numbers[1]));
        default: return weft_delete(to, path);
    }
}

static bool add_write(weft_batch* to, PyObject* write) {
    PyObject* all[6] = {NULL};
    Py_ssize_t count = PyTuple_Size(write) - 1;
    long what = count < 1 || count > 6 ? -1 : PyLong_AsLong(PyTuple_GetItem(write, 0));
    if (what < 0 || what >= write_kinds) return PyErr_BadArgument() != 0;
    for (Py_ssize_t at = 0; at < count; ++at) all[at] = PyTuple_GetItem(write, at + 1);
    arguments a = {.all = all};
    bool is_good = parse(&a, count, formats[what]);
    if (is_good) add_parsed(to, what, &a); // the commit reports a refusal
    free_arguments(&a);
    return is_good;
}

FUNCTION(commit, "hoo") {
    Py_ssize_t count = PyTuple_Size(a->all[1]);
    if (count < 0) return NULL;
    weft_batch* batch = spare_batch;
    spare_batch = NULL;
    weft_code code = batch == NULL ? weft_batch_new(&batch) : WEFT_OK;
    if (code != WEFT_OK) return fail(code);
    for (Py_ssize_t at = 0; at < count; ++at) {
        if (add_write(batch, PyTuple_GetItem(a->all[1], at))) continue;
        weft_free(batch);
        return NULL;
    }
    weft_change* change = NULL;
    weft_change** out = a->all[2] == Py_True && !in_transaction ? &change : NULL;
    if (count > 1000) release_gil();
    code = SHORT(weft_commit(a->handle, batch, out));
    weft_free(spare_batch);
    spare_batch = batch;
    return new_handle(code, change, free_at_once);
}

static void call_body(void* function) {
    end_call(WEFT_OK);
    in_transaction = true;
    Py_DecRef(PyObject_CallNoArgs(function));
    in_transaction = false;
}

static weft_code run_body(weft_replica* replica, void* function) {
    (void)replica;
    call_without_unwinding(call_body, function);
    weft_code code = PyErr_Occurred() == NULL ? WEFT_OK : WEFT_ABORTED;
    if (transactions > 1 || has_resolvers) release_gil();
    return code;
}

// With a label, the handle is an undo stack. The last two arguments are the body, and whether to give a change.
static PyObject* transact(const arguments* a, const char* label) {
    if (keeps_handles)
        return PyObject_CallFunction(raise_error, "sy", "closed", "the program is exiting");
    weft_change* change = NULL;
    weft_change** out = a->all[3] == Py_True ? &change : NULL;
    if (transactions++ > 0 || has_resolvers) release_gil();
    weft_before_wait(release_gil);
    weft_code code =
        end_call(label == NULL ? weft_transact(a->handle, a->names[0], run_body, a->all[2], out)
                               : weft_transact_step(a->handle, label, run_body, a->all[2], out));
    --transactions;
    return PyErr_Occurred() == NULL ? new_handle(code, change, free_at_once) : NULL;
}

FUNCTION(transact, "hnoo") { return transact(a, NULL); }

FUNCTION(transact_step, "htoo") { return transact(a, a->texts[0]); }

FUNCTION(in_transaction, "") { return PyBool_FromLong(in_transaction); }

FUNCTION(wait, "hti") { return nothing(LONG(weft_wait(a->handle, a->texts[0], a->numbers[0]))); }

// ---- reads

FUNCTION(get, "hn") {
    const weft_value* out = NULL;
    weft_code code = SHORT(weft_get(a->handle, a->names[0], &out));
    return new_value(code, out);
}

FUNCTION(peek, "hn") {
    const weft_value* out = NULL;
    weft_code code = SHORT(weft_peek(a->handle, a->names[0], &out));
    if (out == NULL) return code == WEFT_OK ? PyTuple_New(0) : fail(code);
    if (out->kind < WEFT_JSON) return new_value(code, out);
    PyObject* pair =
        Py_BuildValue("sN", out->kind == WEFT_JSON ? "json" : out->data, object_from(out));
    weft_free(out);
    return pair;
}

FUNCTION(keys, "hnt") {
    const weft_value* out = NULL;
    weft_code code = SHORT(weft_keys(a->handle, a->names[0], a->texts[0], &out));
    return new_value(code, out);
}

FUNCTION(range, "hnii") {
    const weft_value* out = NULL;
    weft_code code = SHORT(weft_range(a->handle, a->names[0], a->numbers[0], a->numbers[1], &out));
    return new_value(code, out);
}

FUNCTION(listing, "hnt") {
    weft_listing* out = NULL;
    weft_code code = SHORT(weft_listing_new(a->handle, a->names[0], a->texts[0], &out));
    return new_handle(code, out, free_at_once);
}

FUNCTION(next_items, "hi") {
    const weft_value* out = NULL;
    weft_code code = SHORT(weft_listing_next(a->handle, (uint64_t)a->numbers[0], &out));
    return new_value(code, out);
}

FUNCTION(count, "hn") {
    uint64_t out = 0;
    weft_code code = SHORT(weft_count(a->handle, a->names[0], &out));
    return code == WEFT_OK ? PyLong_FromUnsignedLongLong(out) : fail(code);
}

FUNCTION(count_keys, "ht") {
    uint64_t out = 0;
    weft_code code = SHORT(weft_count_keys(a->handle, a->texts[0], &out));
    return code == WEFT_OK ? PyLong_FromUnsignedLongLong(out) : fail(code);
}

FUNCTION(parts, "hn") {
    const weft_value* out = NULL;
    weft_code code = SHORT(weft_parts(a->handle, a->names[0], &out));
    return new_value(code, out);
}

FUNCTION(anchor, "hnii") {
    const weft_value* out = NULL;
    weft_code code = SHORT(
        weft_anchor(a->handle, a->names[0], (uint64_t)a->numbers[0], a->numbers[1] != 0, &out));
    return new_value(code, out);
}

FUNCTION(index, "hnt") {
    uint64_t out = 0;
    weft_code code = SHORT(weft_index(a->handle, a->names[0], a->texts[0], &out));
    return code == WEFT_OK ? PyLong_FromUnsignedLongLong(out) : fail(code);
}

FUNCTION(contains, "hnv") {
    int out = 0;
    weft_code code = SHORT(weft_contains(a->handle, a->names[0], a->value, &out));
    return code == WEFT_OK ? PyBool_FromLong(out) : fail(code);
}

FUNCTION(shape, "t") {
    weft_shape* out = NULL;
    weft_code code = weft_shape_new(a->texts[0], &out);
    return new_handle(code, out, free_at_once);
}

FUNCTION(read, "hnsi") {
    const weft_value* out = NULL;
    weft_code code =
        SHORT(weft_read(a->handle, a->names[0], a->shape, (uint32_t)a->numbers[0], &out));
    return new_value(code, out);
}

typedef struct {
    PyObject* function; // gives bytes for a name and a text
    const char* name;
    const char* text;
    size_t size;
    char* key;
    size_t capacity;
    int64_t key_size;
} sort_key_call;

// It keeps the GIL afterwards, as a short call does. Else each row would wait for other threads.
static void call_sort_key(void* argument) {
    sort_key_call* call = argument;
    end_call(WEFT_OK);
    PyObject* text = PyUnicode_DecodeUTF8(call->text, (Py_ssize_t)call->size, "replace");
    PyObject* made =
        text == NULL ? NULL : PyObject_CallFunction(call->function, "sO", call->name, text);
    char* key = NULL;
    Py_ssize_t size = 0;
    if (made != NULL && PyBytes_AsStringAndSize(made, &key, &size) == 0) {
        if ((size_t)size < call->capacity) memcpy(call->key, key, (size_t)size);
        call->key_size = size;
    }
    Py_XDECREF(made);
    Py_XDECREF(text);
    begin_short_call();
}

// NOLINTNEXTLINE(readability-non-const-parameter): call_sort_key writes the key
static int64_t sort_key(void* function, const char* name, const char* text, size_t size, char* key,
                        size_t capacity) {
    sort_key_call call = {function, name, text, size, key, capacity, -1};
    call_without_unwinding(call_sort_key, &call);
    return call.key_size;
}

FUNCTION(find, "htsto") {
    const weft_value* out = NULL;
    weft_code code = LONG(
        weft_find_sorted(a->handle, a->texts[0], a->shape, a->texts[1], sort_key, a->all[4], &out));
    return new_value(code, out);
}

typedef struct {
    PyObject* query;
    const char* key;
    const weft_value* record;
    int verdict;
} check_call;

// As call_sort_key.
static void call_check(void* argument) {
    check_call* call = argument;
    end_call(WEFT_OK);
    PyObject* record = object_from(call->record);
    PyObject* verdict = record == NULL
                            ? NULL
                            : PyObject_CallMethod(call->query, "accepts", "sO", call->key, record);
    if (verdict != NULL) call->verdict = verdict == Py_True;
    Py_XDECREF(verdict);
    Py_XDECREF(record);
    begin_short_call();
}

static int accepts(void* query, const char* key, const weft_value* record) {
    check_call call = {query, key, record, -1};
    call_without_unwinding(call_check, &call);
    return call.verdict;
}

// The caller keeps the last argument alive. It makes the sort keys, and has the method `accepts`.
FUNCTION(live, "htsto") {
    weft_queue* out = NULL;
    weft_code code = LONG(weft_live(a->handle, a->texts[0], a->shape, a->texts[1], sort_key,
                                    accepts, a->all[4], &out));
    return new_handle(code, out, free_queue);
}

FUNCTION(next_live, "hi") {
    const weft_value* out = NULL;
    weft_code code = LONG(weft_next(a->handle, a->numbers[0], &out));
    return new_value(code, out);
}

FUNCTION(last_write, "htst") {
    const weft_value* out = NULL;
    weft_code code = LONG(weft_last_write(a->handle, a->texts[0], a->shape, a->texts[1], &out));
    return new_value(code, out);
}

FUNCTION(field_writers, "htt") {
    uint32_t out = 0;
    weft_code code = SHORT(weft_field_writers(a->handle, a->texts[0], a->texts[1], &out));
    return code == WEFT_OK ? PyLong_FromUnsignedLong(out) : fail(code);
}

FUNCTION(sql, "htV") {
    const weft_value* out = NULL;
    weft_code code = LONG(weft_sql(a->handle, a->texts[0], a->values, a->count, &out));
    return new_value(code, out);
}

FUNCTION(ask, "htnnv") {
    const weft_value* out = NULL;
    weft_code code =
        LONG(weft_ask(a->handle, a->texts[0], a->names[0], a->names[1], a->value, &out));
    return new_value(code, out);
}

FUNCTION(attach, "hntti") {
    const weft_value* out = NULL;
    weft_code code = LONG(weft_attach(a->handle, a->names[0], a->texts[0], a->texts[1],
                                      (uint32_t)a->numbers[0], &out));
    return new_value(code, out);
}

FUNCTION(read_attachment, "htti") {
    return nothing(LONG(weft_read_attachment(a->handle, a->texts[0], a->texts[1], a->numbers[0])));
}

// ---- trees

FUNCTION(purge, "htt") {
    uint64_t out = 0;
    weft_code code = LONG(weft_purge(a->handle, a->texts[0], a->texts[1], &out));
    return code == WEFT_OK ? PyLong_FromUnsignedLongLong(out) : fail(code);
}

FUNCTION(keep_tree, "ht") {
    weft_kept_tree* out = NULL;
    weft_code code = LONG(weft_keep_tree(a->handle, a->texts[0], &out));
    return new_handle(code, out, free_at_once);
}

FUNCTION(tree, "ht") {
    weft_tree_view* out = NULL;
    weft_code code = LONG(weft_tree(a->handle, a->texts[0], &out));
    return new_handle(code, out, free_at_once);
}

FUNCTION(tree_rows, "htti") {
    const weft_value* out = NULL;
    weft_code code =
        weft_tree_rows(a->handle, a->texts[0], a->texts[1], (uint64_t)a->numbers[0], &out);
    return new_value(code, out);
}

FUNCTION(tree_node, "hts") {
    const weft_value* out = NULL;
    weft_code code = SHORT(weft_tree_node(a->handle, a->texts[0], a->shape, &out));
    return new_value(code, out);
}

FUNCTION(watch_tree, "htsi") {
    weft_queue* out = NULL;
    weft_code code =
        LONG(weft_watch_tree(a->handle, a->texts[0], a->shape, a->numbers[0] != 0, &out));
    return new_handle(code, out, free_queue);
}

// ---- undo

FUNCTION(undo_stack, "hii") {
    weft_undo_stack* out = NULL;
    weft_code code = LONG(
        weft_undo_stack_new(a->handle, (uint64_t)a->numbers[0], (uint64_t)a->numbers[1], &out));
    return new_handle(code, out, free_queue);
}

FUNCTION(take_back, "hiio") {
    const weft_value* report = NULL;
    weft_change* change = NULL;
    weft_change** out = a->all[3] == Py_True ? &change : NULL;
    uint32_t flags = a->numbers[1] != 0 ? WEFT_WHOLE : 0;
    weft_code code =
        LONG((a->numbers[0] != 0 ? weft_redo : weft_undo)(a->handle, flags, &report, out));
    if (code != WEFT_OK) return fail(code);
    return Py_BuildValue("NN", new_value(code, report), new_handle(code, change, free_at_once));
}

FUNCTION(begin_group, "ht") { return nothing(LONG(weft_begin_group(a->handle, a->texts[0]))); }

FUNCTION(end_group, "h") { return nothing(LONG(weft_end_group(a->handle))); }

FUNCTION(undo_labels, "h") {
    const weft_value* out = NULL;
    weft_code code = LONG(weft_undo_labels(a->handle, &out));
    return new_value(code, out);
}

FUNCTION(undo_clear, "h") { return nothing(LONG(weft_undo_clear(a->handle))); }

FUNCTION(undo_index, "hnt") {
    uint64_t out = 0;
    weft_code code = LONG(weft_undo_index(a->handle, a->names[0], a->texts[0], &out));
    return code == WEFT_OK ? PyLong_FromUnsignedLongLong(out) : fail(code);
}

// ---- events

FUNCTION(watch, "hn") {
    weft_queue* out = NULL;
    weft_code code = LONG(weft_watch(a->handle, a->names[0], &out));
    return new_handle(code, out, free_queue);
}

FUNCTION(log, "") {
    weft_queue* out = NULL;
    weft_code code = weft_log(&out);
    return new_handle(code, out, free_queue);
}

FUNCTION(when, "hti") {
    weft_queue* out = NULL;
    weft_code code = SHORT(weft_when(a->handle, a->texts[0], a->numbers[0], &out));
    return new_handle(code, out, free_queue);
}

FUNCTION(when_failed, "h") {
    weft_queue* out = NULL;
    weft_code code = SHORT(weft_when_failed(a->handle, &out));
    return new_handle(code, out, free_queue);
}

FUNCTION(next, "hi") {
    const weft_value* out = NULL;
    weft_code code = SHORT(weft_next(a->handle, 0, &out));
    if (code == WEFT_OK && out == NULL && a->numbers[0] > 0)
        code = LONG(weft_next(a->handle, a->numbers[0], &out));
    return new_value(code, out);
}

FUNCTION(descriptor, "h") {
    int out = 0;
    weft_code code = weft_descriptor(a->handle, &out);
    return code == WEFT_OK ? PyLong_FromLong(out) : fail(code);
}

#define LISTED(name) {#name, (PyCFunction)(void (*)(void))call_##name, METH_FASTCALL, NULL}
static PyMethodDef functions[] = {
    LISTED(set_up),
    LISTED(begin_exit),
    LISTED(open),
    LISTED(area),
    LISTED(close),
    LISTED(free),
    LISTED(serve),
    LISTED(link),
    LISTED(commit),
    LISTED(transact),
    LISTED(in_transaction),
    LISTED(wait),
    LISTED(get),
    LISTED(peek),
    LISTED(keys),
    LISTED(range),
    LISTED(listing),
    LISTED(next_items),
    LISTED(count),
    LISTED(contains),
    LISTED(sql),
    LISTED(attach),
    LISTED(read_attachment),
    LISTED(ask),
    LISTED(watch),
    LISTED(when),
    LISTED(when_failed),
    LISTED(next),
    LISTED(descriptor),
    LISTED(shape),
    LISTED(read),
    LISTED(find),
    LISTED(last_write),
    LISTED(field_writers),
    LISTED(log),
    LISTED(accept_tls),
    LISTED(check_resolver),
    LISTED(end_resolvers),
    LISTED(before_fork),
    LISTED(after_fork),
    LISTED(count_keys),
    LISTED(live),
    LISTED(next_live),
    LISTED(parts),
    LISTED(anchor),
    LISTED(index),
    LISTED(transact_step),
    LISTED(purge),
    LISTED(keep_tree),
    LISTED(tree),
    LISTED(tree_rows),
    LISTED(tree_node),
    LISTED(watch_tree),
    LISTED(undo_stack),
    LISTED(take_back),
    LISTED(begin_group),
    LISTED(end_group),
    LISTED(undo_labels),
    LISTED(undo_clear),
    LISTED(undo_index),
    {NULL, NULL, 0, NULL},
};

// The module's state is in globals, so it serves only the first interpreter that imports it.
static int claim_module(PyObject* module) {
    static int64_t owner = -1;
    (void)module;
    int64_t importer = PyInterpreterState_GetID(PyInterpreterState_Get());
    if (owner == -1) {
        owner = importer;
#ifndef _WIN32
        pthread_atfork(NULL, NULL, after_fork);
#endif
    }
    if (owner == importer) return 0;
    PyErr_SetString(
        PyExc_ImportError,
        "weft is in use by another interpreter of this process: run the application in a process "
        "of its own, or in the main interpreter");
    return -1;
}

// NOLINTNEXTLINE(readability-identifier-naming): Python prescribes the name
PyMODINIT_FUNC PyInit__native(void) {
    static PyModuleDef_Slot slots[] = {{Py_mod_exec, __extension__(void*) claim_module}, {0, NULL}};
    static PyModuleDef module = {PyModuleDef_HEAD_INIT, .m_name = "weft._native",
                                 .m_methods = functions, .m_slots = slots};
    return PyModuleDef_Init(&module);
}
