#pragma once

// The version of these headers, for the preprocessor. Versions with the same minor number are binary
// compatible until 1.0, and those with the same major number from then on: docs/embedding.md.
//
//   #if WEFT_VERSION_NUMBER >= 1002 // 0.1.2
#define WEFT_VERSION_MAJOR 0
#define WEFT_VERSION_MINOR 6 // grows with each release that is not binary compatible, until 1.0
#define WEFT_VERSION_PATCH 0 // grows with each compatible release
#define WEFT_VERSION_NUMBER                                                                        \
    (WEFT_VERSION_MAJOR * 1000000 + WEFT_VERSION_MINOR * 1000 + WEFT_VERSION_PATCH)
