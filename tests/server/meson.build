server_tests = files('serve_test.cpp')
