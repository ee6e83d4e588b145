transport_tests = files(
  'arrivals_test.cpp',
  'asio_loop_test.cpp',
  'inproc_test.cpp',
  'pieces_test.cpp',
  'registry_test.cpp',
  'streams_test.cpp',
  'tcp_test.cpp',
  'tls_test.cpp',
  'wire_test.cpp',
)
