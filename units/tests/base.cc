#include "tests/base/bytes_test.cpp"
#include "tests/base/codec_test.cpp"
#include "tests/base/compress_test.cpp"
#include "tests/base/frame_test.cpp"
#include "tests/base/known_names_test.cpp"
#include "tests/base/ordered_map_test.cpp"
#include "tests/base/random_test.cpp"
#include "tests/base/result_test.cpp"
#include "tests/base/short_vector_test.cpp"
#ifndef _WIN32
#include "tests/base/descriptors_test.cpp"
#include "tests/base/offer_line_test.cpp"
#include "tests/base/secret_file_test.cpp"
#endif
