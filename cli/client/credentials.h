#pragma once

#include <atomic>
#include <memory>
#include <string>
#include <vector>

#include "base/result.h"
#include "cli/client/endpoint.h"
#include "cli/client/sign_in_cache.h"
#include "cli/client/token_file.h"
#include "cli/common/complaint.h"
#include "net/http_client.h"

namespace gavel::cli {

// Holds the paths of the files for TLS and authentication. An empty path was not given.
struct TlsFiles {
    std::string authorities{};
    std::string certificate{};
    std::string key{};
    std::string token{};
    std::string jwt{};

    // Returns whether any TLS file is given. The tokens do not count.
    bool any() const { return !authorities.empty() || !certificate.empty() || !key.empty(); }
};

// Flags override the environment. A key is used only with the certificate that it was given for.
// A flag for either kind of token overrides the variables for both.
TlsFiles choose_tls_files(const TlsFiles& flags, const TlsFiles& environment);

// Provides the TLS keyring and the access token. The files are read again for each new connection,
// so that a long-running command survives a renewal. The endpoints share one instance, and any
// thread may use it.
class Credentials {
public:
    explicit Credentials(TlsFiles files);
    ~Credentials();

    bool has_files() const { return files_.any(); }
    bool has_certificate() const { return !files_.certificate.empty(); }
    Result<std::shared_ptr<const tls::Keyring>, ConfigError> keyring();
    // This is the file with the access token, or with the JWT.
    TokenFile& token() { return token_; }
    // Returns null unless token() is a JWT.
    SignInCache* sign_in() { return files_.jwt.empty() ? nullptr : &sign_in_; }

    // This is set once a response has omitted data that the caller may not read.
    std::atomic<bool> saw_partial_response{};

private:
    struct KeyringCache;
    TlsFiles files_;
    std::unique_ptr<KeyringCache> cache_;
    TokenFile token_;
    SignInCache sign_in_;
};

// An https endpoint without credentials is verified against the system's CAs.
net::HttpServer http_server_of(const Endpoint& endpoint);

// Returns the access token or the JWT, which is empty if the endpoint has neither. A token is never
// sent over a network in plaintext.
Result<TokenFile::Secret, Complaint> token_for(const Endpoint& endpoint);

// Works like the overload in endpoint.h. If any TLS file is given, an endpoint without a scheme
// uses https.
Result<std::vector<Endpoint>, Complaint> choose_endpoints(const std::vector<std::string>& flags,
                                                          std::string_view environment,
                                                          const TlsFiles& files);

}  // namespace gavel::cli
