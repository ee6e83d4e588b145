# The compiler and the libraries, where apt cannot give them. ./dev installs this into build/conda/weft.
name: weft
channels:
  - conda-forge
  - nodefaults
dependencies:
  - gcc>=16
  - gxx>=16
  - binutils
  - ccache
  - meson
  - ninja
  - pkg-config
  - python
  - libboost-devel>=1.81
  - capnproto
  - cpp-expected
  - lz4-c
  - zstd
  - zlib
  - xxhash
  - fmt
  - expat
  - libutf8proc
  - libiconv
  - openssl
  - libsqlite
  - libedit
  - cli11
  - mimalloc
  - tomlplusplus
  # Only for the tests.
  - rapidcheck
  - pytest
  - curl
