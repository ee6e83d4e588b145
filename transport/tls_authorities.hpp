#pragma once

struct ssl_ctx_st; // SSL_CTX

namespace weft {

// Lets a context trust the authorities of this system, or those of SSL_CERT_FILE and SSL_CERT_DIR.
void trust_system_authorities(ssl_ctx_st* context);

} // namespace weft
