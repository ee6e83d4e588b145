// The sources that speak HTTP through Beast.
#include "recovery/stores/s3_connection.cpp"
#include "transport/web_socket.cpp"
