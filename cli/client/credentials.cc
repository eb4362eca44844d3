#include "cli/client/credentials.h"

#include <algorithm>

#include "base/utf8.h"
#include "cli/command_failure.h"
#include "cli/common/text.h"
#include "cli/files/input.h"
#include "tls/keyring.h"
#include "tls/token.h"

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

bool looks_like_jwt(std::string_view text) {
    constexpr std::string_view allowed =
        "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_=.";
    // A header is a JSON object, whose start becomes "ey" or "ew" in base64. The length tells a JWT
    // from a file name such as eye.ci.jwt.
    constexpr std::size_t jwt_bytes_min = 64;
    const bool has_header = text.starts_with("ey") || text.starts_with("ew");
    return has_header && text.size() >= jwt_bytes_min && !text.ends_with('.') &&
           std::ranges::count(text, '.') == 2 &&
           text.find_first_not_of(allowed) == std::string_view::npos;
}

Result<std::string, ConfigError> read_jwt_file(const std::string& path) {
    // A member accepts a body of 16 KiB.
    constexpr std::size_t jwt_bytes_max = (16U << 10U) - std::string_view(R"({"jwt":""})").size();
    constexpr std::size_t saved_bytes_max = 64U << 10U;
    if (looks_like_jwt(trimmed(path)) || tls::redact_for_log(path) != path)
        return ConfigError{"--jwt-file: expected the path of a file, not the token itself"};
    std::string bytes;
    try {
        bytes = read_input(path, saved_bytes_max);
    } catch (const CommandFailure& failure) {
        return ConfigError{"--jwt-file: " + failure.message};
    }

    const std::string source = path + " (--jwt-file)";
    const auto saved = as_utf8(bytes);
    if (!saved) return ConfigError{source + ' ' + not_utf8_text};
    std::string text = trimmed(*saved);
    if (text.empty()) return ConfigError{source + " is empty"};
    if (tls::digest_token(text))
        return ConfigError{source + " contains an access token, not a JWT; use --token-file"};
    if (!looks_like_jwt(text))
        return ConfigError{source +
                           " must contain exactly one JWT of the form HEADER.CLAIMS.SIGNATURE"};
    if (text.size() > jwt_bytes_max) return ConfigError{source + " has a JWT larger than 16 KiB"};
    return {boost::system::in_place_value, std::move(text)};
}

Result<std::string, ConfigError> read_access_token_file(const std::string& path) {
    if (looks_like_jwt(trimmed(path)))
        return ConfigError{"--token-file: expected the path of a file, not a JWT; see --jwt-file"};
    auto token = tls::read_token_file("--token-file", path);
    std::error_code unknown;
    if (!token && std::filesystem::is_regular_file(path, unknown) && read_jwt_file(path)) {
        return ConfigError{path + " (--token-file) contains a JWT, not an access token; use " +
                           "--jwt-file or GAVEL_JWT_FILE"};
    }
    return token;
}

bool SignInCache::claim_exchange(const std::string& jwt, BootClock::time_point now) {
    constexpr BootClock::duration shortest_pause = std::chrono::milliseconds(100);
    constexpr BootClock::duration longest_pause = std::chrono::seconds(10);
    const std::lock_guard lock(mutex_);
    const bool has_changed = std::exchange(latest_jwt_, jwt) != jwt;
    if (!token_ || now >= expires_at_) return true;
    if (!has_changed && now < token_->renew_at) return false;
    // This applies if the exchange fails. It leaves time for several more before the expiry.
    token_->renew_at = now + std::clamp((expires_at_ - now) / 4, shortest_pause, longest_pause);
    return true;
}

void SignInCache::store(std::string secret, BootClock::time_point sent,
                        std::chrono::milliseconds lifetime) {
    const std::lock_guard lock(mutex_);
    expires_at_ = sent + lifetime;
    token_ = Token{.secret = std::move(secret), .renew_at = expires_at_ - lifetime / 3};
}

void SignInCache::discard(const std::string& secret) {
    const std::lock_guard lock(mutex_);
    if (token_ && token_->secret == secret) token_.reset();
}

std::optional<SignInCache::Token> SignInCache::current() const {
    const std::lock_guard lock(mutex_);
    return token_;
}

Result<TokenFile::Secret, Complaint> TokenFile::read() {
    const std::lock_guard lock(mutex_);
    if (is_pinned_) return last_;
    // A pipe can be read only once.
    std::error_code unknown;
    if (!last_.token.empty() && !std::filesystem::is_regular_file(path_, unknown)) return last_;
    const auto token = reader_(path_);
    if (token) last_.token = *token;
    if (last_.token.empty()) return Complaint{token.error().what};
    return last_;
}

void TokenFile::record_acceptance() {
    const std::lock_guard lock(mutex_);
    was_accepted_ = true;
    rejected_since_.reset();
}

bool TokenFile::record_rejection(std::chrono::steady_clock::time_point now) {
    const std::lock_guard lock(mutex_);
    if (path_.empty() || is_pinned_ || !was_accepted_) return false;
    if (!rejected_since_) rejected_since_ = now;
    return now - *rejected_since_ < renewal_grace;
}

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

Credentials::Credentials(TlsFiles files)
    : files_(std::move(files)),
      token_(files_.jwt.empty() ? files_.token : files_.jwt,
             files_.jwt.empty() ? read_access_token_file : read_jwt_file) {}

Result<std::shared_ptr<const tls::Keyring>, ConfigError> Credentials::keyring() {
    const std::lock_guard lock(keyring_mutex_);
    const auto setups = candidate_setups(files_);
    if (keyring_) {
        renew_keyring(*keyring_, setups);
        return keyring_;
    }
    std::vector<ConfigError> errors;
    for (const tls::Setup& setup : setups) {
        const auto opened = tls::Keyring::open({.setup = setup});
        if (opened) {
            keyring_ = *opened;
            return keyring_;
        }
        errors.push_back(opened.error());
    }
    return errors.front();
}

std::filesystem::path Credentials::token_file_for_command() {
    if (sign_in() != nullptr) return require(shared_token_.path());
    std::error_code unknown;
    if (files_.token.empty() || !std::filesystem::is_other(files_.token, unknown))
        return files_.token;
    // A pipe has been read already.
    shared_token_.set(require(token_.read()).token);
    return require(shared_token_.path());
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

std::vector<Endpoint> choose_endpoints(std::vector<std::string> texts, const TlsFiles& files) {
    if (files.certificate.empty() && !files.key.empty())
        throw CommandFailure("--cert-key requires --cert, and GAVEL_CERT_KEY requires GAVEL_CERT");
    if (!files.token.empty() && !files.jwt.empty())
        throw CommandFailure("GAVEL_TOKEN_FILE and GAVEL_JWT_FILE are both set; unset one of them");
    if (texts.empty()) texts.emplace_back(default_endpoint.substr(default_endpoint.rfind('/') + 1));
    const auto credentials = std::make_shared<Credentials>(files);
    std::vector<Endpoint> endpoints;
    for (const std::string& text : texts) {
        endpoints.push_back(require(parse_endpoint(text, files.any())));
        endpoints.back().credentials = credentials;
    }
    return endpoints;
}

}  // namespace gavel::cli
