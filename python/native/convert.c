#include "convert.h"

PyObject* decode;

const char* text_from(PyObject* text) {
    if (!PyUnicode_Check(text)) {
        PyErr_Format(PyExc_TypeError, "a key, field or name must be a str, not %.80R", text);
        return NULL;
    }
    Py_ssize_t size = 0;
    const char* out = PyUnicode_AsUTF8AndSize(text, &size);
    if (out == NULL || strlen(out) == (size_t)size) return out;
    PyErr_Format(PyExc_ValueError, "%.80R has a null character", text);
    return NULL;
}

static bool integer_from(PyObject* from, weft_value* out) {
    int overflow = 0;
    *out = weft_int(PyLong_AsLongLongAndOverflow(from, &overflow));
    if (overflow == 0) return true;
    *out = weft_value_of(WEFT_UINT, (int64_t)PyLong_AsUnsignedLongLong(from), 0, NULL, 0);
    if (PyErr_Occurred() == NULL) return true;
    PyErr_SetString(PyExc_OverflowError, "an integer has more than 64 bits: store it as a str");
    return false;
}

bool value_from(PyObject* from, weft_value* out) {
    if (PyUnicode_Check(from)) {
        Py_ssize_t size = 0;
        const char* text = PyUnicode_AsUTF8AndSize(from, &size);
        *out = weft_value_of(WEFT_TEXT, 0, 0, text, (size_t)size);
        return text != NULL;
    }
    if (from == Py_None) {
        *out = weft_null();
    } else if (PyBool_Check(from)) {
        *out = weft_bool(from == Py_True);
    } else if (PyLong_Check(from)) {
        return integer_from(from, out);
    } else if (PyBytes_Check(from)) {
        *out = weft_bytes(PyBytes_AsString(from), (size_t)PyBytes_Size(from));
    } else if (PyFloat_Check(from)) {
        *out = weft_real(PyFloat_AsDouble(from));
    } else {
        int kind = 0;
        PyObject* content = NULL;
        if (!PyArg_ParseTuple(from, "iO", &kind, &content) || !value_from(content, out))
            return false;
        out->kind = kind;
    }
    return true;
}

// Zeroed, with room for one more than the tuple has.
static void* array_for(PyObject* tuple, size_t each) {
    Py_ssize_t count = PyTuple_Size(tuple);
    if (count < 0) return NULL;
    void* out = PyMem_Calloc((size_t)count + 1, each);
    return out == NULL ? PyErr_NoMemory() : out;
}

const char** names_from(PyObject* texts) {
    const char** out = (const char**)array_for(texts, sizeof *out);
    for (Py_ssize_t at = 0; out != NULL && at < PyTuple_Size(texts); ++at) {
        out[at] = text_from(PyTuple_GetItem(texts, at));
        if (out[at] != NULL) continue;
        PyMem_Free((void*)out);
        return NULL;
    }
    return out;
}

weft_value* values_from(PyObject* all) {
    weft_value* out = array_for(all, sizeof *out);
    for (Py_ssize_t at = 0; out != NULL && at < PyTuple_Size(all); ++at) {
        if (value_from(PyTuple_GetItem(all, at), &out[at])) continue;
        PyMem_Free(out);
        return NULL;
    }
    return out;
}

bool tree_from(PyObject* from, weft_value* out) {
    bool is_dict = PyDict_Check(from);
    if (!is_dict && !PyList_Check(from)) return value_from(from, out);
    size_t count = (size_t)(is_dict ? PyDict_Size(from) : PyList_Size(from));
    weft_value* items = PyMem_Calloc((2 * count) + 1, sizeof *items);
    if (items == NULL) return PyErr_NoMemory() != NULL;
    *out = weft_value_of(is_dict ? WEFT_OBJECT : WEFT_ARRAY, 0, 0, NULL, 0);
    out->items = items;
    out->names = items + count;
    out->count = count;
    Py_ssize_t next = 0;
    for (size_t at = 0; at < count; ++at) {
        PyObject* name = NULL;
        PyObject* item = is_dict ? NULL : PyList_GetItem(from, (Py_ssize_t)at);
        if (is_dict && !PyDict_Next(from, &next, &name, &item)) return PyErr_BadArgument() != 0;
        if (name == Py_None) { // the object that a row was made of: its address is its identity
            items[count + at] = weft_null();
            items[at] = weft_int((int64_t)(intptr_t)item);
            continue;
        }
        if (is_dict && (text_from(name) == NULL || !value_from(name, &items[count + at])))
            return false;
        if (!tree_from(item, &items[at])) return false;
    }
    return true;
}

void free_tree(const weft_value* tree) {
    for (size_t at = 0; at < tree->count; ++at) free_tree(&tree->items[at]);
    PyMem_Free((void*)tree->items);
}

static PyObject* list_from(const weft_value* from) {
    PyObject* out = PyList_New(0);
    for (size_t at = 0; out != NULL && at < from->count; ++at) {
        PyObject* item = object_from(&from->items[at]);
        if (item == NULL || PyList_Append(out, item) != 0) Py_CLEAR(out);
        Py_XDECREF(item);
    }
    if (out == NULL || strstr(from->data, "set") == NULL) return out;
    return PyObject_CallFunction(decode, "iN", WEFT_ARRAY, out);
}

static PyObject* dict_from(const weft_value* from) {
    PyObject* out = PyDict_New();
    for (size_t at = 0; out != NULL && at < from->count; ++at) {
        PyObject* name = object_from(&from->names[at]);
        PyObject* item = name == NULL ? NULL : object_from(&from->items[at]);
        if (item == NULL || PyDict_SetItem(out, name, item) != 0) Py_CLEAR(out);
        Py_XDECREF(name);
        Py_XDECREF(item);
    }
    return out;
}

PyObject* object_from(const weft_value* from) {
    Py_ssize_t size = (Py_ssize_t)from->size;
    switch (from->kind) {
        case WEFT_BOOL: return PyBool_FromLong(from->integer != 0);
        case WEFT_INT: return PyLong_FromLongLong(from->integer);
        case WEFT_UINT: return PyLong_FromUnsignedLongLong((uint64_t)from->integer);
        case WEFT_REAL: return PyFloat_FromDouble(from->real);
        case WEFT_TEXT: return PyUnicode_DecodeUTF8(from->data, size, "surrogateescape");
        case WEFT_BYTES: return PyBytes_FromStringAndSize(from->data, size);
        case WEFT_TIME:
            return PyObject_CallFunction(decode, "iL", WEFT_TIME, (long long)from->integer);
        case WEFT_JSON: // no "s#": a module built with Python 3.13 or later could not use it in 3.12
            return PyObject_CallFunction(decode, "iN", WEFT_JSON,
                                         PyUnicode_DecodeUTF8(from->data, size, NULL));
        case WEFT_ARRAY: return list_from(from);
        case WEFT_OBJECT: return dict_from(from);
        default: return Py_NewRef(Py_None);
    }
}
