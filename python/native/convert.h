// Values and paths between Python and weft.h. A function that fails sets a Python exception.
#ifndef WEFT_PYTHON_CONVERT_H
#define WEFT_PYTHON_CONVERT_H

#define Py_LIMITED_API 0x030a0000
#include <Python.h>
#include <stdbool.h>
#include <weft/weft.h>

// values.decode: it makes times, JSON values and sets.
extern PyObject* decode;

// These borrow from their argument.
const char* text_from(PyObject* text);
// `from` is a result of values.encode.
bool value_from(PyObject* from, weft_value* out);
// These take a tuple. Give the result to PyMem_Free.
const char** names_from(PyObject* texts);
weft_value* values_from(PyObject* all);
// A record: dicts and lists of results of values.encode. Give `out` to free_tree, also after a failure.
bool tree_from(PyObject* from, weft_value* out);
void free_tree(const weft_value* tree);

PyObject* object_from(const weft_value* from);

#endif
