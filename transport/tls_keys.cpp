#include "transport/tls_keys.hpp"

#include "base/bytes.hpp"
#include "base/check.hpp"
#include "base/path_text.hpp"
#include "base/plain_text.hpp"
#include "base/secret_path.hpp"
#include "base/system/files.hpp"
#include "base/system/machine.hpp"
#include "base/system/paths.hpp"
#include "transport/tls_authorities.hpp"
#include "transport/tls_stream.hpp"

#include <array>
#include <cctype>
#include <cerrno>
#include <ctime>
#include <filesystem>
#include <fstream>
#include <openssl/core_names.h>
#include <openssl/ec.h>
#include <openssl/err.h>
#include <openssl/hmac.h>
#include <openssl/kdf.h>
#include <openssl/param_build.h>
#include <openssl/pem.h>
#include <openssl/rand.h>
#include <openssl/sha.h>
#include <openssl/ssl.h>
#include <openssl/x509v3.h>
#include <span>
#include <sstream>
#include <system_error>
#include <utility>
#include <vector>

namespace weft {
namespace {

template <auto Free>
struct freed {
    template <class T>
    void operator()(T* one) const {
        Free(one);
    }
};
using own_key = std::unique_ptr<EVP_PKEY, freed<EVP_PKEY_free>>;
using own_certificate = std::unique_ptr<X509, freed<X509_free>>;
using own_bio = std::unique_ptr<BIO, freed<BIO_free>>;

constexpr std::size_t secret_bytes = 32;
constexpr std::size_t secret_characters_min = 32; // of one that was not made by `weft secret new`
constexpr const char* secret_mark = "weft-secret-";

std::string why_openssl() {
    std::array<char, 256> text{};
    unsigned long code = ERR_get_error();
    ERR_clear_error();
    if (code == 0) return "no reason given";
    const char* reason = ERR_reason_error_string(code);
    if (reason != nullptr) return reason;
    ERR_error_string_n(code, text.data(), text.size());
    return text.data();
}

auto wrong_file(const std::string& name, const std::string& why) {
    return fail(errc::invalid_argument, name + ": " + why);
}

result<std::string> content_of(const std::string& name) {
    errno = 0;
    std::ifstream file(native_path(name), std::ios::binary);
    int reason = errno;
    if (!file && reason == EACCES)
        return wrong_file(secret_path_text(name), denied_secret_text(name));
    std::ostringstream out;
    if (file) out << file.rdbuf();
    if (!file || file.bad())
        return wrong_file(secret_path_text(name),
                          "cannot be read: " + std::generic_category().message(reason));
    std::string text(without_byte_order_mark(out.view()));
    if (text.starts_with("\xFF\xFE") || text.starts_with("\xFE\xFF"))
        return wrong_file(name, "it is saved as UTF-16; save it as plain text");
    return text;
}

// ---- a secret

result<std::string> read_secret(const std::string& name) {
    auto text = content_of(name);
    if (!text) return text;
    *text = trimmed(*text, " \t\r\n\v\f");
    if (text->find("-----BEGIN") != text->npos)
        return wrong_file(name, "it holds certificates or keys, and no secret: --tls-cert, "
                                "--tls-key and --tls-ca take those");
    if (text->size() < secret_characters_min)
        return wrong_file(name, "a secret must have " + std::to_string(secret_characters_min) +
                                    " characters or more; 'weft secret new FILE' makes one");
    return text;
}

// RFC 5869
result<std::array<unsigned char, 48>> derived(const std::string& secret, std::string use) {
    std::array<unsigned char, 48> out{};
    std::unique_ptr<EVP_KDF, freed<EVP_KDF_free>> kind(EVP_KDF_fetch(nullptr, "HKDF", nullptr));
    std::unique_ptr<EVP_KDF_CTX, freed<EVP_KDF_CTX_free>> how(EVP_KDF_CTX_new(kind.get()));
    std::string digest = "SHA256";
    std::string material = secret;
    std::array<OSSL_PARAM, 4> with = {
        OSSL_PARAM_construct_utf8_string(OSSL_KDF_PARAM_DIGEST, digest.data(), 0),
        OSSL_PARAM_construct_octet_string(OSSL_KDF_PARAM_KEY, material.data(), material.size()),
        OSSL_PARAM_construct_octet_string(OSSL_KDF_PARAM_INFO, use.data(), use.size()),
        OSSL_PARAM_construct_end()};
    if (!how || EVP_KDF_derive(how.get(), out.data(), out.size(), with.data()) != 1)
        return fail(errc::io_failed, "OpenSSL makes no key of the secret: " + why_openssl());
    return out;
}

// A key on the curve P-256, which browsers know, too: the same for the same secret.
//   source  NIST SP 800-186, 3.2.1.3; FIPS 186-5, A.2.1, for how a number below the order is made
result<own_key> key_of(const std::string& secret) {
    auto random = derived(secret, "weft: key of a cluster, 1");
    if (!random) return fail(random.error());
    std::unique_ptr<EC_GROUP, freed<EC_GROUP_free>> curve(
        EC_GROUP_new_by_curve_name(NID_X9_62_prime256v1));
    std::unique_ptr<BN_CTX, freed<BN_CTX_free>> scratch(BN_CTX_new());
    std::unique_ptr<BIGNUM, freed<BN_clear_free>> number(
        BN_bin2bn(random->data(), static_cast<int>(random->size()), nullptr));
    std::unique_ptr<BIGNUM, freed<BN_free>> most(BN_dup(EC_GROUP_get0_order(curve.get())));
    std::unique_ptr<EC_POINT, freed<EC_POINT_free>> point(EC_POINT_new(curve.get()));
    std::array<unsigned char, 65> open{};
    bool good = BN_sub_word(most.get(), 1) == 1 &&
                BN_nnmod(number.get(), number.get(), most.get(), scratch.get()) == 1 &&
                BN_add_word(number.get(), 1) == 1 &&
                EC_POINT_mul(curve.get(), point.get(), number.get(), nullptr, nullptr,
                             scratch.get()) == 1 &&
                EC_POINT_point2oct(curve.get(), point.get(), POINT_CONVERSION_UNCOMPRESSED,
                                   open.data(), open.size(), scratch.get()) == open.size();
    std::unique_ptr<OSSL_PARAM_BLD, freed<OSSL_PARAM_BLD_free>> parts(OSSL_PARAM_BLD_new());
    good = good &&
           OSSL_PARAM_BLD_push_utf8_string(parts.get(), OSSL_PKEY_PARAM_GROUP_NAME, "prime256v1",
                                           0) == 1 &&
           OSSL_PARAM_BLD_push_octet_string(parts.get(), OSSL_PKEY_PARAM_PUB_KEY, open.data(),
                                            open.size()) == 1 &&
           OSSL_PARAM_BLD_push_BN(parts.get(), OSSL_PKEY_PARAM_PRIV_KEY, number.get()) == 1;
    std::unique_ptr<OSSL_PARAM, freed<OSSL_PARAM_free>> all(
        good ? OSSL_PARAM_BLD_to_param(parts.get()) : nullptr);
    std::unique_ptr<EVP_PKEY_CTX, freed<EVP_PKEY_CTX_free>> maker(
        EVP_PKEY_CTX_new_from_name(nullptr, "EC", nullptr));
    EVP_PKEY* made = nullptr;
    if (all && EVP_PKEY_fromdata_init(maker.get()) == 1)
        EVP_PKEY_fromdata(maker.get(), &made, EVP_PKEY_KEYPAIR, all.get());
    if (made == nullptr)
        return fail(errc::io_failed, "OpenSSL makes no key of the secret: " + why_openssl());
    return own_key(made);
}

// A certificate that only carries the key. Members compare the keys, and nothing else in it.
result<own_certificate> certificate_of(EVP_PKEY* key) {
    own_certificate made(X509_new());
    X509_set_version(made.get(), X509_VERSION_3);
    std::uint64_t serial = 0;
    RAND_bytes(reinterpret_cast<unsigned char*>(&serial), sizeof serial);
    ASN1_INTEGER_set_uint64(X509_get_serialNumber(made.get()), serial >> 1U);
    ASN1_TIME_set_string_X509(X509_getm_notBefore(made.get()), "20200101000000Z");
    ASN1_TIME_set_string_X509(X509_getm_notAfter(made.get()), "99991231235959Z"); // RFC 5280
    X509_NAME* name = X509_get_subject_name(made.get());
    X509_NAME_add_entry_by_txt(name, "CN", MBSTRING_UTF8,
                               reinterpret_cast<const unsigned char*>("weft"), -1, -1, 0);
    X509_set_issuer_name(made.get(), name);
    X509_set_pubkey(made.get(), key);
    X509V3_CTX parts;
    X509V3_set_ctx_nodb(&parts);
    X509V3_set_ctx(&parts, made.get(), made.get(), nullptr, nullptr, 0);
    std::unique_ptr<X509_EXTENSION, freed<X509_EXTENSION_free>> names(
        X509V3_EXT_conf_nid(nullptr, &parts, NID_subject_alt_name, "DNS:weft"));
    X509_add_ext(made.get(), names.get(), -1);
    if (X509_sign(made.get(), key, EVP_sha256()) == 0)
        return fail(errc::io_failed, "OpenSSL signs no certificate: " + why_openssl());
    return made;
}

std::string name_of(const X509* certificate) {
    std::array<char, 256> name{};
    int size = certificate == nullptr
                   ? 0
                   : X509_NAME_get_text_by_NID(X509_get_subject_name(certificate), NID_commonName,
                                               name.data(), name.size());
    return size > 0 ? "its certificate for '" + std::string(name.data()) + "'" : "its certificate";
}

std::string text_of(const ASN1_TIME* when) {
    std::tm t{};
    std::array<char, 32> out{};
    if (ASN1_TIME_to_tm(when, &t) != 1) return "an unknown time";
    std::size_t size = std::strftime(out.data(), out.size(), "%Y-%m-%d %H:%M UTC", &t);
    return {out.data(), size};
}

// Explains an error of OpenSSL: why the other side is not let in.
std::string explain_rejection(const X509* certificate, int code) {
    std::string its = name_of(certificate);
    switch (code) {
        case X509_V_ERR_CERT_HAS_EXPIRED:
            return its + " expired at " + text_of(X509_get0_notAfter(certificate)) +
                   ": it needs a new one, unless the clock of this machine is wrong";
        case X509_V_ERR_CERT_NOT_YET_VALID:
            return its + " is not valid before " + text_of(X509_get0_notBefore(certificate)) +
                   ": wait until then, unless the clock of this machine is wrong";
        case X509_V_ERR_CERT_REVOKED: return its + " was revoked";
        case X509_V_ERR_CRL_HAS_EXPIRED:
            return "the list of revoked certificates in --tls-ca is too old: get a new one";
        case X509_V_ERR_HOSTNAME_MISMATCH:
        case X509_V_ERR_IP_ADDRESS_MISMATCH: return its + " is for another name than this URL has";
        default:
            return its + " is not trusted here (" + X509_verify_cert_error_string(code) +
                   "): both sides need the same secret, or certificates of one authority";
    }
}

// Writes the reason to the text that tls_stream attached to the session. The first reason counts.
void note_rejection(X509_STORE_CTX* seen, const X509* about) {
    int at = SSL_get_ex_data_X509_STORE_CTX_idx();
    const auto* session = static_cast<const SSL*>(X509_STORE_CTX_get_ex_data(seen, at));
    auto* why = static_cast<std::string*>(SSL_get_app_data(session));
    if (why != nullptr && why->empty())
        *why = explain_rejection(about, X509_STORE_CTX_get_error(seen));
}

// Marks the contexts whose key was made from a secret.
char by_secret[] = "secret";

// Lets the other side in if it has our own key.
int has_our_key(X509_STORE_CTX* seen, void* /*unused*/) {
    int at = SSL_get_ex_data_X509_STORE_CTX_idx();
    const auto* session = static_cast<const SSL*>(X509_STORE_CTX_get_ex_data(seen, at));
    const X509* ours = SSL_get_certificate(session);
    const X509* theirs = X509_STORE_CTX_get0_cert(seen);
    if (ours != nullptr && theirs != nullptr &&
        EVP_PKEY_eq(X509_get0_pubkey(ours), X509_get0_pubkey(theirs)) == 1)
        return 1;
    X509_STORE_CTX_set_error(seen, X509_V_ERR_DEPTH_ZERO_SELF_SIGNED_CERT); // sent as unknown_ca
    note_rejection(seen, theirs);
    return 0;
}

// ---- certificates

struct pem_content {
    std::vector<own_certificate> certificates;
    std::vector<std::unique_ptr<X509_CRL, freed<X509_CRL_free>>> revoked;
};

result<pem_content> read_pem(const std::string& name) {
    auto text = content_of(name);
    if (!text) return fail(text.error());
    if (text->find("-----BEGIN") == text->npos)
        return wrong_file(name, "it is not PEM, which has a line -----BEGIN CERTIFICATE-----; "
                                "'openssl x509 -inform DER -in FILE' turns DER into it");
    own_bio in(BIO_new_mem_buf(text->data(), static_cast<int>(text->size())));
    STACK_OF(X509_INFO)* all = PEM_X509_INFO_read_bio(
        in.get(), nullptr, [](char*, int, int, void*) { return 0; }, nullptr);
    if (all == nullptr) return wrong_file(name, "damaged PEM: " + why_openssl());
    pem_content out;
    for (int i = 0; i < sk_X509_INFO_num(all); ++i) {
        X509_INFO* one = sk_X509_INFO_value(all, i);
        if (one->x509 != nullptr) out.certificates.emplace_back(std::exchange(one->x509, nullptr));
        if (one->crl != nullptr) out.revoked.emplace_back(std::exchange(one->crl, nullptr));
    }
    sk_X509_INFO_pop_free(all, X509_INFO_free);
    return out;
}

result<own_key> read_key(const std::string& name) {
    auto text = content_of(name);
    if (!text) return fail(text.error());
    own_bio in(BIO_new_mem_buf(text->data(), static_cast<int>(text->size())));
    own_key key(PEM_read_bio_PrivateKey(
        in.get(), nullptr, [](char*, int, int, void*) { return 0; }, nullptr));
    if (key) return key;
    if (text->find("ENCRYPTED") != text->npos)
        return wrong_file(name, "the key is encrypted, and weft cannot ask for its passphrase: "
                                "'openssl pkey -in FILE -out OTHER' decrypts it");
    return wrong_file(name, "there is no private key in PEM: " + why_openssl());
}

result<void> use_authorities(SSL_CTX* into, const std::string& name) {
    auto all = read_pem(name);
    if (!all) return fail(all.error());
    if (all->certificates.empty()) return wrong_file(name, "there is no certificate in it");
    X509_STORE* store = SSL_CTX_get_cert_store(into);
    for (const auto& one : all->certificates) X509_STORE_add_cert(store, one.get());
    for (const auto& one : all->revoked) X509_STORE_add_crl(store, one.get());
    // An authority below another one may stand alone, and a member is a client as well as a server.
    X509_VERIFY_PARAM* how = SSL_CTX_get0_param(into);
    X509_VERIFY_PARAM_set_flags(how, X509_V_FLAG_PARTIAL_CHAIN);
    X509_VERIFY_PARAM_set_purpose(how, X509_PURPOSE_ANY);
    if (!all->revoked.empty()) X509_VERIFY_PARAM_set_flags(how, X509_V_FLAG_CRL_CHECK);
    return {};
}

// An authority without a list of revoked certificates revoked none.
int verify_certificate(int good, X509_STORE_CTX* seen) {
    if (good == 1) return 1;
    if (X509_STORE_CTX_get_error(seen) == X509_V_ERR_UNABLE_TO_GET_CRL) {
        X509_STORE_CTX_set_error(seen, X509_V_OK);
        return 1;
    }
    note_rejection(seen, X509_STORE_CTX_get_current_cert(seen));
    return 0;
}

std::optional<std::int64_t> end_of(const X509* certificate) {
    std::tm when{};
    if (ASN1_TIME_to_tm(X509_get0_notAfter(certificate), &when) != 1 || when.tm_year >= 8000)
        return std::nullopt;
    return utc_seconds(when) * 1'000;
}

// SHA-256 of the public key with its algorithm, as certificates have it.
std::array<unsigned char, 32> hash_of_key(const X509* certificate) {
    unsigned char* key = nullptr;
    int size = i2d_X509_PUBKEY(X509_get_X509_PUBKEY(certificate), &key);
    std::array<unsigned char, 32> hash{};
    if (size > 0) SHA256(key, static_cast<std::size_t>(size), hash.data());
    OPENSSL_free(key);
    return hash;
}

tls_keys::context new_context() {
    tls_keys::context made(SSL_CTX_new(TLS_method()), SSL_CTX_free);
    SSL_CTX_set_min_proto_version(made.get(), TLS1_3_VERSION);
    SSL_CTX_set_mode(made.get(), SSL_MODE_RELEASE_BUFFERS);
    SSL_CTX_set_read_ahead(made.get(), 1);
    SSL_CTX_set_session_cache_mode(made.get(), SSL_SESS_CACHE_OFF);
    return made;
}

result<void> identify(SSL_CTX* as, X509* certificate, EVP_PKEY* key, const pem_content& chain) {
    bool good =
        SSL_CTX_use_certificate(as, certificate) == 1 && SSL_CTX_use_PrivateKey(as, key) == 1;
    for (std::size_t i = 1; good && i < chain.certificates.size(); ++i)
        good = SSL_CTX_add1_chain_cert(as, chain.certificates[i].get()) == 1;
    if (good && SSL_CTX_check_private_key(as) == 1) return {};
    return fail(errc::invalid_argument, why_openssl());
}

} // namespace

result<tls_keys::contexts> tls_keys::make(const tls_files& files) {
    contexts out{new_context(), new_context(), {}, {}, {}};
    // The side that dialed waits for a ticket: it shows that the other side let it in.
    SSL_CTX_set_num_tickets(out.links.get(), 1);
    // Sessions stay here, because a ticket that holds one is nearly as large as a handshake.
    constexpr long week_s = 604'800;
    SSL_CTX_set_options(out.links.get(), SSL_OP_NO_TICKET);
    SSL_CTX_set_session_cache_mode(out.links.get(), SSL_SESS_CACHE_SERVER);
    SSL_CTX_sess_set_cache_size(out.links.get(), 2'048);
    SSL_CTX_set_timeout(out.links.get(), week_s);
    SSL_CTX_set_num_tickets(out.clients.get(), 0);
    constexpr int both = SSL_VERIFY_PEER | SSL_VERIFY_FAIL_IF_NO_PEER_CERT;
    constexpr std::array<unsigned char, 4> weft = {'w', 'e', 'f', 't'};
    SSL_CTX_set_session_id_context(out.links.get(), weft.data(), weft.size());
    own_key key;
    pem_content own;
    if (!files.secret.empty()) {
        auto secret = read_secret(files.secret);
        if (!secret) return fail(secret.error());
        auto derived_key = key_of(*secret);
        if (!derived_key) return fail(derived_key.error());
        key = std::move(*derived_key);
        auto proof_key = derived(*secret, "weft: key for discovery, 1");
        if (!proof_key) return fail(proof_key.error());
        out.proof_key = *proof_key;
        auto certificate = certificate_of(key.get());
        if (!certificate) return fail(certificate.error());
        own.certificates.push_back(std::move(*certificate));
        SSL_CTX_set_cert_verify_callback(out.links.get(), has_our_key, nullptr);
        SSL_CTX_set_app_data(out.links.get(), by_secret);
        SSL_CTX_set_verify(out.links.get(), both, nullptr);
        out.pin = pin_of(own.certificates.front().get());
    } else {
        auto chain = read_pem(files.cert);
        if (!chain) return fail(chain.error());
        own = std::move(*chain);
        if (own.certificates.empty())
            return wrong_file(files.cert, "there is no certificate in it");
        auto read = read_key(files.key.empty() ? files.cert : files.key);
        if (!read) return fail(read.error());
        key = std::move(*read);
        if (!files.ca.empty()) {
            if (auto done = use_authorities(out.links.get(), files.ca); !done)
                return fail(done.error());
        }
        SSL_CTX_set_verify(out.links.get(), both, verify_certificate);
        out.ends_ms = end_of(own.certificates.front().get());
    }
    for (const context& one : {out.links, out.clients}) {
        auto done = identify(one.get(), own.certificates.front().get(), key.get(), own);
        if (!done)
            return wrong_file(files.cert, "it does not match its key (" + done.error().detail +
                                              "): give the key of this certificate with --tls-key");
    }
    auto hash = hash_of_key(own.certificates.front().get());
    std::array<unsigned char, 45> text{};
    EVP_EncodeBlock(text.data(), hash.data(), static_cast<int>(hash.size()));
    out.curl_pin = "sha256//" + std::string(reinterpret_cast<const char*>(text.data()));
    return out;
}

result<std::shared_ptr<tls_keys>> tls_keys::load(tls_files files,
                                                 std::function<void(const log_event&)> on_event) {
    if (!files.secret.empty() && !files.cert.empty())
        return fail(errc::invalid_argument,
                    "both a secret and a certificate are given: use only one of them");
    std::shared_ptr<tls_keys> made(new tls_keys(std::move(files), std::move(on_event)));
    made->loaded_stamps_ = made->file_stamps();
    auto now = make(made->files_);
    if (!now) return fail(now.error());
    made->current_ = std::move(*now);
    made->warn_if_exposed();
    return made;
}

// The times and sizes of the files, which show when one changed.
std::string tls_keys::file_stamps() const {
    std::string out;
    for (const std::string* name : {&files_.secret, &files_.cert, &files_.key, &files_.ca}) {
        std::error_code missing;
        auto written = std::filesystem::last_write_time(native_path(*name), missing);
        auto size = std::filesystem::file_size(native_path(*name), missing);
        if (!missing)
            out += std::to_string(static_cast<std::int64_t>(written.time_since_epoch().count())) +
                   "," + std::to_string(size);
        out += ";";
    }
    return out;
}

void tls_keys::reload_if_changed() const {
    auto now = std::chrono::steady_clock::now();
    if (now < next_poll_) return;
    next_poll_ = now + std::chrono::seconds(1);
    std::string there = file_stamps();
    if (there == loaded_stamps_) return;
    loaded_stamps_ = std::move(there);
    auto fresh = make(files_);
    if (!fresh) {
        on_event_({severity::warning, "tls.not_reloaded",
                   "the files for TLS changed, and what they held before stays in use: " +
                       fresh.error().detail});
        return;
    }
    current_ = std::move(*fresh);
    warn_if_exposed();
    on_event_({severity::info, "tls.reloaded", "new connections use the changed files"});
}

// Warns if others may read the file that holds the key.
void tls_keys::warn_if_exposed() const {
    const std::string& key = files_.key.empty() ? files_.cert : files_.key;
    if (auto warning = exposed_secret(files_.secret.empty() ? key : files_.secret))
        on_event_(*warning);
}

tls_keys::context tls_keys::for_links() {
    std::lock_guard hold(lock_);
    reload_if_changed();
    return current_.links;
}

std::shared_ptr<tls_ticket> tls_keys::ticket_for(const std::string& url) {
    std::lock_guard hold(lock_);
    auto& kept = current_.tickets[url];
    if (!kept) kept = std::make_shared<tls_ticket>();
    return kept;
}

tls_keys::context tls_keys::for_clients() {
    std::lock_guard hold(lock_);
    reload_if_changed();
    return current_.clients;
}

std::string tls_keys::pin() const {
    std::lock_guard hold(lock_);
    reload_if_changed();
    return current_.pin;
}

std::string tls_keys::curl_pin() const {
    std::lock_guard hold(lock_);
    reload_if_changed();
    return current_.curl_pin;
}

std::optional<std::int64_t> tls_keys::ends_ms() {
    std::lock_guard hold(lock_);
    reload_if_changed();
    return current_.ends_ms;
}

std::string tls_keys::proof_of(std::string_view text) const {
    std::lock_guard hold(lock_);
    reload_if_changed();
    std::array<unsigned char, SHA256_DIGEST_LENGTH> out{};
    const auto& key = current_.proof_key;
    WEFT_CHECK(HMAC(EVP_sha256(), key.data(), static_cast<int>(key.size()),
                    reinterpret_cast<const unsigned char*>(text.data()), text.size(), out.data(),
                    nullptr) != nullptr);
    return to_hex(std::as_bytes(std::span(out)).first(12));
}

bool tls_keys::are_equal(std::string_view one, std::string_view other) {
    return one.size() == other.size() && CRYPTO_memcmp(one.data(), other.data(), one.size()) == 0;
}

result<pinned_server> new_pinned_server() {
    auto key = key_of(new_tls_secret());
    auto certificate = key ? certificate_of(key->get()) : fail(key.error());
    if (!certificate) return fail(certificate.error());
    pinned_server out{new_context(), pin_of(certificate->get())};
    SSL_CTX_set_num_tickets(out.context.get(), 0);
    if (auto done = identify(out.context.get(), certificate->get(), key->get(), {}); !done)
        return fail(done.error());
    return out;
}

result<tls_keys::context> client_context(const std::string& ca) {
    tls_keys::context made = new_context();
    SSL_CTX_set_verify(made.get(), SSL_VERIFY_PEER, verify_certificate);
    if (ca.empty()) {
        trust_system_authorities(made.get());
    } else if (auto done = use_authorities(made.get(), ca); !done) {
        return fail(done.error());
    }
    return made;
}

tls_keys::context pinned_context() { return new_context(); }

bool is_by_secret(const SSL_CTX* context) { return SSL_CTX_get_app_data(context) == by_secret; }

std::string pin_of(const X509* certificate) {
    auto hash = hash_of_key(certificate);
    return to_hex(std::as_bytes(std::span(hash)).first(16));
}

std::string new_tls_secret() {
    std::array<unsigned char, secret_bytes> random{};
    bool is_drawn = RAND_bytes(random.data(), random.size()) == 1;
    WEFT_CHECK(is_drawn); // else the secret would be all zeros
    return secret_mark + to_hex(std::as_bytes(std::span(random))) + "\n";
}

} // namespace weft
