#include "cli/client/credentials.h"

#include <filesystem>
#include <mutex>
#include <utility>
#include <vector>

#include "tls/keyring.h"

namespace gavel::cli {
namespace {

tls::Setup setup_with_key(const TlsFiles& files, const std::string& key) {
    return {.certificate = {"--cert", files.certificate},
            .key = {"--cert-key", key},
            .authorities = {"--ca", files.authorities},
            .rules = {.party = tls::Party::server}};
}

// Returns one setup for each file that may contain the key, in the order in which to try them.
// Unless it was given, the key is in NAME.key, as `gavel cert` writes it, or with the certificate.
std::vector<tls::Setup> candidate_setups(const TlsFiles& files) {
    std::vector<tls::Setup> setups;
    if (files.key.empty() && !files.certificate.empty()) {
        const auto adjacent = std::filesystem::path(files.certificate).replace_extension(".key");
        std::error_code unknown;
        if (std::filesystem::exists(adjacent, unknown))
            setups.push_back(setup_with_key(files, adjacent.string()));
    }
    setups.push_back(setup_with_key(files, files.key));
    return setups;
}

// The keyring keeps its last valid credentials if no setup is valid.
void renew_keyring(tls::Keyring& keyring, const std::vector<tls::Setup>& setups) {
    for (const tls::Setup& setup : setups) {
        keyring.set_setup(setup);
        keyring.renew(tls::Keyring::When::at_once);
        if (keyring.reload_error().empty()) return;
    }
}

}  // namespace

TlsFiles choose_tls_files(const TlsFiles& flags, const TlsFiles& environment) {
    TlsFiles files = flags;
    if (files.authorities.empty()) files.authorities = environment.authorities;
    if (files.token.empty() && files.jwt.empty()) {
        files.token = environment.token;
        files.jwt = environment.jwt;
    }
    if (!files.certificate.empty()) return files;
    files.certificate = environment.certificate;
    if (files.key.empty()) files.key = environment.key;
    return files;
}

struct Credentials::KeyringCache {
    std::mutex mutex;
    std::shared_ptr<tls::Keyring> keyring;
};

Credentials::Credentials(TlsFiles files)
    : files_(std::move(files)),
      cache_(std::make_unique<KeyringCache>()),
      token_(files_.jwt.empty() ? files_.token : files_.jwt,
             files_.jwt.empty() ? TokenFile::Kind::access_token : TokenFile::Kind::jwt) {}
Credentials::~Credentials() = default;

Result<std::shared_ptr<const tls::Keyring>, ConfigError> Credentials::keyring() {
    const std::lock_guard lock(cache_->mutex);
    const auto setups = candidate_setups(files_);
    if (cache_->keyring) {
        renew_keyring(*cache_->keyring, setups);
        return cache_->keyring;
    }
    std::vector<ConfigError> errors;
    for (const tls::Setup& setup : setups) {
        const auto opened = tls::Keyring::open({.setup = setup});
        if (opened) {
            cache_->keyring = *opened;
            return cache_->keyring;
        }
        errors.push_back(opened.error());
    }
    return errors.front();
}

net::HttpServer http_server_of(const Endpoint& endpoint) {
    net::HttpServer server{.address = endpoint.address(), .socket = endpoint.socket};
    if (!endpoint.is_secure) return server;
    server.load_keyring = [credentials = endpoint.credentials] {
        return credentials ? credentials->keyring() : Credentials({}).keyring();
    };
    return server;
}

Result<TokenFile::Secret, Complaint> token_for(const Endpoint& endpoint) {
    if (!endpoint.credentials || !endpoint.credentials->token().is_given())
        return TokenFile::Secret{};
    if (!endpoint.is_secure && (!endpoint.is_on_this_machine() || endpoint.is_hearsay)) {
        const char* secret =
            endpoint.credentials->sign_in() != nullptr ? "a JWT" : "an access token";
        return Complaint{endpoint.url() + ": refusing to send " + secret +
                         " over plain HTTP to a remote host; use https://"};
    }
    return endpoint.credentials->token().read();
}

Result<std::vector<Endpoint>, Complaint> choose_endpoints(const std::vector<std::string>& flags,
                                                          std::string_view environment,
                                                          const TlsFiles& files) {
    if (files.certificate.empty() && !files.key.empty()) {
        return Complaint{"--cert-key requires --cert, and GAVEL_CERT_KEY requires GAVEL_CERT"};
    }
    if (!files.token.empty() && !files.jwt.empty())
        return Complaint{"GAVEL_TOKEN_FILE and GAVEL_JWT_FILE are both set; unset one of them"};
    auto endpoints = choose_endpoints(flags, environment, files.any());
    if (!endpoints) return endpoints;
    const auto credentials = std::make_shared<Credentials>(files);
    for (Endpoint& endpoint : *endpoints) endpoint.credentials = credentials;
    return endpoints;
}

}  // namespace gavel::cli
