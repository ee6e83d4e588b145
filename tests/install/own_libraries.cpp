// An application with an OpenSSL and a Boost.URL of its own. Its replicas sync over TLS, and it asks their
// HTTPS server with its own OpenSSL.
// usage: own_libraries DIRECTORY
#include <boost/url.hpp>

#include <array>
#include <cstdio>
#include <filesystem>
#include <fstream>
#include <memory>
#include <openssl/ssl.h>
#include <string>
#include <weft/server.hpp>
#include <weft/weft.hpp>

// The status line of the answer.
static std::string ask(const std::string& url) {
    const std::string address = "127.0.0.1:" + std::string(boost::urls::url(url).port());
    const std::unique_ptr<SSL_CTX, decltype(&SSL_CTX_free)> context(
        SSL_CTX_new(TLS_client_method()), SSL_CTX_free);
    const std::unique_ptr<BIO, decltype(&BIO_free_all)> line(BIO_new_ssl_connect(context.get()),
                                                             BIO_free_all);
    BIO_set_conn_hostname(line.get(), address.c_str());
    BIO_puts(line.get(), "GET /v1/status HTTP/1.1\r\nHost: 127.0.0.1\r\n\r\n");
    std::array<char, 12> got{};
    BIO_read(line.get(), got.data(), got.size());
    return {got.begin(), got.end()};
}

int main(int, char** arguments) {
    const std::string directory = arguments[1];
    const std::string secret = directory + "/secret";
    std::ofstream(secret) << std::string(64, 'a') << '\n';
    std::filesystem::permissions(secret, std::filesystem::perms::owner_read);
    auto berlin = weft::open_replica(directory + "/berlin", {.name = "berlin",
                                                             .listen = {"tls://127.0.0.1:0"},
                                                             .tls = {.secret = secret}})
                      .value();
    auto oslo = weft::open_replica(
                    directory + "/oslo",
                    {.name = "oslo", .peers = berlin->listening(), .tls = {.secret = secret}})
                    .value();
    auto change = oslo->transact([](weft::transaction& t) { t.counter("visits").increment(3); });
    change.value().wait(weft::ack_level::majority(), 20'000).value();
    const auto admin = weft::serve(berlin, {.http = "0.0.0.0:0"}).value();
    std::printf("%lld, %s\n", static_cast<long long>(berlin->counter("visits").read().value()),
                ask(admin.http_url()).c_str());
}
