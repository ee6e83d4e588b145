// Asio and Beast, as far as the servers use them, too.
#include "transport/beast_stream.cpp"
#include "transport/name_lookup.cpp"
#include "transport/sockets.cpp"
#include "transport/tls_stream.cpp"
