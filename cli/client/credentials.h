#pragma once

#include <atomic>
#include <memory>
#include <string>
#include <vector>

#include "base/result.h"
#include "cli/arguments/complaint.h"
#include "cli/client/endpoint.h"
#include "cli/client/token_file.h"
#include "net/http_client.h"

namespace gavel::cli {

// The files with which the tool speaks TLS and proves who calls. An empty path was not given.
struct TlsFiles {
    std::string authorities{};
    std::string certificate{};
    std::string key{};
    std::string token{};

    // Of TLS.
    bool any() const { return !authorities.empty() || !certificate.empty() || !key.empty(); }
};

// Flags win over the environment. A key counts only beside its own certificate.
TlsFiles choose_tls_files(const TlsFiles& flags, const TlsFiles& environment);

// The files are read when the first connection needs them, and again for each later one. So a
// command that runs for days survives a renewal. From any thread.
class Credentials {
public:
    explicit Credentials(TlsFiles files);
    ~Credentials();

    bool has_files() const { return files_.any(); }
    bool has_certificate() const { return !files_.certificate.empty(); }
    Result<std::shared_ptr<const tls::Keyring>, ConfigError> keyring();
    TokenFile& token() { return token_; }

    // Some answer has left out what the caller may not read.
    std::atomic<bool> was_told_a_part{};

private:
    struct Kept;
    TlsFiles files_;
    std::unique_ptr<Kept> kept_;
    TokenFile token_{files_.token};
};

// An https endpoint without credentials is verified against the system's CAs.
net::HttpServer http_server_of(const Endpoint& endpoint);

// Empty: there is none for that endpoint. A token never crosses a network in plain.
Result<TokenFile::Secret, Complaint> token_for(const Endpoint& endpoint);

// As choose_endpoints(). With any file, an endpoint without a scheme is https.
Result<std::vector<Endpoint>, Complaint> choose_endpoints(const std::vector<std::string>& flags,
                                                          std::string_view environment,
                                                          const TlsFiles& files);

}  // namespace gavel::cli
