#include "cli/client/credentials.h"

#include <filesystem>
#include <mutex>
#include <utility>

#include "tls/keyring.h"

namespace gavel::cli {
namespace {

// `gavel cert` writes NAME.key next to NAME.crt.
std::string default_key_file(const std::string& certificate) {
    if (!certificate.ends_with(".crt")) return {};
    const auto key = std::filesystem::path(certificate).replace_extension(".key");
    std::error_code unknown;
    return std::filesystem::exists(key, unknown) ? key.string() : std::string();
}

}  // namespace

TlsFiles choose_tls_files(const TlsFiles& flags, const TlsFiles& environment) {
    TlsFiles files = flags;
    if (files.authorities.empty()) files.authorities = environment.authorities;
    if (files.token.empty()) files.token = environment.token;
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
    : files_(std::move(files)), cache_(std::make_unique<KeyringCache>()) {}
Credentials::~Credentials() = default;

Result<std::shared_ptr<const tls::Keyring>, ConfigError> Credentials::keyring() {
    const std::lock_guard lock(cache_->mutex);
    if (cache_->keyring) {
        cache_->keyring->renew(tls::Keyring::When::at_once);
        return cache_->keyring;
    }
    const std::string key = files_.key.empty() ? default_key_file(files_.certificate) : files_.key;
    const auto opened = tls::Keyring::open({.setup = {.certificate = {"--cert", files_.certificate},
                                                      .key = {"--cert-key", key},
                                                      .authorities = {"--ca", files_.authorities},
                                                      .rules = {.party = tls::Party::server}}});
    if (!opened) return opened.error();
    cache_->keyring = *opened;
    return cache_->keyring;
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
        return Complaint{
            endpoint.url() +
            ": refusing to send an access token over plain HTTP to a remote host; use https://"};
    }
    return endpoint.credentials->token().read();
}

Result<std::vector<Endpoint>, Complaint> choose_endpoints(const std::vector<std::string>& flags,
                                                          std::string_view environment,
                                                          const TlsFiles& files) {
    if (files.certificate.empty() && !files.key.empty()) {
        return Complaint{"--cert-key requires --cert, and GAVEL_CERT_KEY requires GAVEL_CERT"};
    }
    auto endpoints = choose_endpoints(flags, environment, files.any());
    if (!endpoints) return endpoints;
    const auto credentials = std::make_shared<Credentials>(files);
    for (Endpoint& endpoint : *endpoints) endpoint.credentials = credentials;
    return endpoints;
}

}  // namespace gavel::cli
