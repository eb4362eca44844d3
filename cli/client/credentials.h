#pragma once

#include <array>
#include <atomic>
#include <chrono>
#include <filesystem>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/address.h"
#include "base/result.h"
#include "cli/client/endpoint.h"
#include "cli/common/boot_clock.h"
#include "cli/common/complaint.h"
#include "cli/files/files.h"
#include "net/http_client.h"

namespace gavel::cli {

// Returns whether the text has the form of a signed JWT. It does not verify anything.
bool looks_like_jwt(std::string_view text);

// Reads a file that contains exactly one JWT, in UTF-8. An error never shows the content.
Result<std::string, ConfigError> read_jwt_file(const std::string& path);

// Reads the file of --token-file. If it contains a JWT instead, the error says what to do.
Result<std::string, ConfigError> read_access_token_file(const std::string& path);

// Holds the access token that a JWT was exchanged for, and decides when to exchange again. It never
// blocks, so that an exchange with a frozen member cannot delay another thread's keep-alive.
// Credentials owns it, and any thread may use it.
class SignInCache {
public:
    struct Token {
        std::string secret{};
        // From this time on, the token should be replaced.
        BootClock::time_point renew_at = BootClock::time_point::max();
    };

    // Returns whether the caller must sign in with this JWT now. While the current token is valid,
    // only one caller gets true, and the next one only after a pause.
    bool claim_exchange(const std::string& jwt, BootClock::time_point now);
    // `sent` is the time of the request, which errs towards an early renewal.
    void store(std::string secret, BootClock::time_point sent, std::chrono::milliseconds lifetime);
    // Discards a token that a member has rejected, unless it has been replaced already.
    void discard(const std::string& secret);
    // The token may have expired here. Only a member can tell, because its lifetime does not
    // elapse while the cluster has no leader.
    std::optional<Token> current() const;

private:
    mutable std::mutex mutex_;
    std::optional<Token> token_;
    BootClock::time_point expires_at_{};
    std::string latest_jwt_;
};

// Reads an access token or a JWT again for each request, so that a long-running command survives a
// rotation. The last valid token is used while the file is being replaced. Credentials owns it, and
// any thread may use it.
class TokenFile {
public:
    using Reader = Result<std::string, ConfigError> (*)(const std::string& path);

    explicit TokenFile(std::string path, Reader reader = read_access_token_file)
        : path_(std::move(path)), reader_(reader) {}

    const std::string& path() const { return path_; }
    bool is_given() const { return !path_.empty() || is_pinned_; }
    // Uses this token instead of the file. It must be called before another thread uses the object.
    void pin(std::string token) {
        last_.token = std::move(token);
        is_pinned_ = true;
    }
    // The token has its own type, so that it cannot be mistaken for the text of a message.
    struct Secret {
        std::string token{};
    };
    Result<Secret, Complaint> read();

    // A half-written file can contain a well-formed part of a token. Once a token has been
    // accepted, rejections are therefore final only after they have lasted this long.
    static constexpr std::chrono::seconds renewal_grace{2};
    void record_acceptance();
    // Returns whether the file may be in the middle of a renewal, so that a retry may succeed.
    bool record_rejection(std::chrono::steady_clock::time_point now);

private:
    const std::string path_;
    const Reader reader_;
    std::mutex mutex_;
    Secret last_;
    bool is_pinned_{};
    bool was_accepted_{};
    std::optional<std::chrono::steady_clock::time_point> rejected_since_{};
};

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

// Each file has the same name as an option of gavel and as a setting of a named cluster.
inline constexpr std::array tls_file_names{
    std::pair("ca", &TlsFiles::authorities), std::pair("cert", &TlsFiles::certificate),
    std::pair("cert-key", &TlsFiles::key), std::pair("token-file", &TlsFiles::token),
    std::pair("jwt-file", &TlsFiles::jwt)};

// Flags override the environment. A key is used only with the certificate that it was given for.
// A flag for either kind of token overrides the variables for both.
TlsFiles choose_tls_files(const TlsFiles& flags, const TlsFiles& environment);

// Provides the TLS keyring and the access token. The files are read again for each new connection,
// so that a long-running command survives a renewal. The endpoints share one instance, and any
// thread may use it.
class Credentials {
public:
    explicit Credentials(TlsFiles files);

    const TlsFiles& files() const { return files_; }
    bool has_files() const { return files_.any(); }
    bool has_certificate() const { return !files_.certificate.empty(); }
    Result<std::shared_ptr<const tls::Keyring>, ConfigError> keyring();
    // This is the file with the access token, or with the JWT.
    TokenFile& token() { return token_; }
    // Returns null unless token() is a JWT.
    SignInCache* sign_in() { return files_.jwt.empty() ? nullptr : &sign_in_; }

    // This must receive each token from a sign-in.
    SharedFile& shared_token() { return shared_token_; }
    // Returns the file from which a command can read the current access token, or an empty path.
    std::filesystem::path token_file_for_command();

    // This is set once a response has omitted data that the caller may not read.
    std::atomic<bool> saw_partial_response{};

private:
    TlsFiles files_;
    std::mutex keyring_mutex_;
    std::shared_ptr<tls::Keyring> keyring_;
    TokenFile token_;
    SignInCache sign_in_;
    SharedFile shared_token_{"the access token"};
};

// An https endpoint without credentials is verified against the system's CAs.
net::HttpServer http_server_of(const Endpoint& endpoint);

// Returns the access token or the JWT, which is empty if the endpoint has neither. A token is never
// sent over a network in plaintext.
Result<TokenFile::Secret, Complaint> token_for(const Endpoint& endpoint);

// Returns these endpoints, or else the default one, with their credentials. If any TLS file is
// given, an endpoint without a scheme uses https.
std::vector<Endpoint> choose_endpoints(std::vector<std::string> texts, const TlsFiles& files);

}  // namespace gavel::cli
