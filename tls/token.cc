#include "tls/token.h"

#include <absl/strings/ascii.h>
#include <absl/strings/escaping.h>
#include <fcntl.h>
#include <openssl/crypto.h>
#include <openssl/evp.h>
#include <openssl/rand.h>
#include <unistd.h>

#include <algorithm>
#include <boost/algorithm/hex.hpp>
#include <cctype>
#include <cerrno>
#include <system_error>
#include <utility>

#include "base/descriptor.h"
#include "base/hex.h"
#include "base/invariant.h"
#include "base/utf8.h"

namespace gavel::tls {
namespace {

constexpr std::string_view token_prefix = "gavel_";
constexpr std::string_view hidden_secret = "[secret]";
constexpr std::size_t id_digits = 16;
constexpr std::size_t secret_digits_min = 32;
constexpr std::size_t secret_digits_max = 128;

// This runs for every request with a token. It caches the algorithm, because the lookup takes
// longer than the hash.
std::array<char, 32> sha256_of_secret(std::string_view secret) {
    static const EVP_MD* const algorithm = EVP_MD_fetch(nullptr, "SHA256", nullptr);
    std::array<char, 32> digest{};
    auto* into = reinterpret_cast<unsigned char*>(digest.data());
    invariant(EVP_Digest(secret.data(), secret.size(), into, nullptr, algorithm, nullptr) == 1,
              "OpenSSL computes SHA-256");
    return digest;
}

std::uint64_t secure_random_number() {
    std::uint64_t number = 0;
    invariant(RAND_bytes(reinterpret_cast<unsigned char*>(&number), sizeof number) == 1,
              "the system gives random numbers");
    return number;
}

// Reads a text in which any character may be percent-encoded.
class EncodedReader {
public:
    EncodedReader(std::string_view text, std::size_t at) : text_(text), at_(at) {}

    std::size_t at() const { return at_; }
    bool take(std::string_view word) {
        for (const char wanted : word) {
            if (!take_if([wanted](unsigned char c) { return std::tolower(c) == wanted; }))
                return false;
        }
        return true;
    }
    std::size_t take_digits() {
        std::size_t count = 0;
        while (take_if([](unsigned char c) { return std::isxdigit(c) != 0; })) ++count;
        return count;
    }

private:
    template <class Fits>
    bool take_if(Fits fits) {
        if (at_ >= text_.size()) return false;
        const bool may_be_encoded = text_[at_] == '%' && at_ + 2 < text_.size();
        const auto encoded = may_be_encoded ? parse_hex(text_.substr(at_ + 1, 2)) : std::nullopt;
        if (!fits(static_cast<unsigned char>(encoded ? static_cast<char>(*encoded) : text_[at_]))) {
            return false;
        }
        at_ += encoded ? 3 : 1;
        return true;
    }

    std::string_view text_;
    std::size_t at_;
};

}  // namespace

bool constant_time_equal(std::string_view one, std::string_view other) {
    return one.size() == other.size() && CRYPTO_memcmp(one.data(), other.data(), one.size()) == 0;
}

bool TokenDigest::has_digest(std::string_view other) const {
    return constant_time_equal(digest_text(), other);
}

std::string to_string(const TokenDigest& digest) {
    return hex(digest.id) + ':' +
           absl::BytesToHexString({digest.digest.data(), digest.digest.size()});
}

std::optional<TokenDigest> parse_token_digest(std::string_view text) {
    TokenDigest parsed;
    if (text.size() != id_digits + 1 + 2 * parsed.digest.size() || text[id_digits] != ':')
        return std::nullopt;
    const std::string_view id = text.substr(0, id_digits);
    const std::string_view digest = text.substr(id_digits + 1);
    if (!is_lower_hex(id) || !is_lower_hex(digest)) return std::nullopt;
    parsed.id = parse_hex(id).value_or(0);
    boost::algorithm::unhex(digest.begin(), digest.end(), parsed.digest.data());
    return parsed;
}

std::string make_token() {
    std::string token = std::string(token_prefix) + hex(make_token_id()) + '_';
    for (int part = 0; part < 3; ++part) token += hex(secure_random_number());
    return token;
}

std::uint64_t make_token_id() { return secure_random_number(); }

// The JWT must be the message and not the key. HMAC replaces a long key with its SHA-256, which the
// cluster stores, so a backup would reveal the secret.
std::string derive_token(std::uint64_t id, std::string_view jwt) {
    constexpr std::size_t secret_bytes = 24;
    const std::string token = std::string(token_prefix) + hex(id) + '_';
    std::array<unsigned char, 32> mac{};
    invariant(EVP_Q_mac(nullptr, "HMAC", nullptr, "SHA256", nullptr, token.data(), token.size(),
                        reinterpret_cast<const unsigned char*>(jwt.data()), jwt.size(), mac.data(),
                        mac.size(), nullptr) != nullptr,
              "OpenSSL computes HMAC-SHA-256");
    return token +
           absl::BytesToHexString({reinterpret_cast<const char*>(mac.data()), secret_bytes});
}

std::string digest_jwt(std::string_view jwt) {
    const auto digest = sha256_of_secret(jwt);
    return {digest.data(), digest.size()};
}

std::optional<TokenDigest> digest_token(std::string_view token) {
    constexpr std::size_t secret_at = token_prefix.size() + id_digits + 1;
    if (token.size() < secret_at + secret_digits_min ||
        token.size() > secret_at + secret_digits_max || !token.starts_with(token_prefix) ||
        token[secret_at - 1] != '_') {
        return std::nullopt;
    }
    const auto id = parse_hex(token.substr(token_prefix.size(), id_digits));
    const std::string_view secret = token.substr(secret_at);
    if (!id || !is_lower_hex(secret)) return std::nullopt;
    return TokenDigest{*id, sha256_of_secret(secret)};
}

Result<std::string, ConfigError> read_token(int file, const std::string& source, bool is_one_line) {
    std::string bytes(4'096, '\0');
    std::size_t filled = 0;
    ssize_t count = 0;
    do {
        count = ::read(file, bytes.data() + filled, bytes.size() - filled);
        if (count < 0)
            return ConfigError{source +
                               " cannot be read: " + std::generic_category().message(errno)};
        filled += static_cast<std::size_t>(count);
        if (filled == bytes.size()) return ConfigError{source + " is too long to be a token"};
    } while (count > 0 && !is_one_line);

    const auto saved = as_utf8(std::string_view(bytes).substr(0, filled));
    if (!saved) return ConfigError{source + ' ' + not_utf8_text};
    std::string text = absl::AsciiStrToLower(absl::StripAsciiWhitespace(*saved));
    if (text.empty()) return ConfigError{source + " is empty"};
    if (!digest_token(text))
        return ConfigError{source + " must contain exactly one token of the form gavel_ID_SECRET"};
    return {boost::system::in_place_value, std::move(text)};
}

Result<std::string, ConfigError> read_token_file(const std::string& option,
                                                 const std::string& path) {
    if (redact_secrets(path) != path)
        return ConfigError{option + ": expected the path of a file, not the token itself"};
    const std::string source = path + " (" + option + ')';
    const Descriptor file(::open(path.c_str(), O_RDONLY | O_CLOEXEC));
    if (file.get() < 0)
        return ConfigError{source + " cannot be read: " + std::generic_category().message(errno)};
    return read_token(file.get(), source, false);
}

std::string redact_secrets(std::string text) {
    for (auto at = text.find_first_of("gG%"); at != std::string::npos;
         at = text.find_first_of("gG%", at + 1)) {
        EncodedReader reader(text, at);
        if (!reader.take(token_prefix) || reader.take_digits() != id_digits || !reader.take("_")) {
            continue;
        }
        const std::size_t secret = reader.at();
        if (reader.take_digits() > 0) text.replace(secret, reader.at() - secret, hidden_secret);
    }
    return text;
}

std::string redact_for_log(std::string text) {
    // The header and the claims are JSON objects, whose start has this form in base64url.
    constexpr std::string_view object_start = "eyJ";
    const auto end_of_part = [&text](std::size_t at) {
        constexpr std::string_view digits =
            "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_";
        return std::min(text.find_first_not_of(digits, at), text.size());
    };
    for (auto at = text.find(object_start); at != std::string::npos;
         at = text.find(object_start, at)) {
        at = end_of_part(at);
        if (text.compare(at, 1, ".") != 0 || text.compare(at + 1, 3, object_start) != 0) continue;
        const std::size_t dot = end_of_part(at + 1);
        if (text.compare(dot, 1, ".") != 0) continue;
        const std::size_t size = end_of_part(dot + 1) - dot - 1;
        if (size > 0) text.replace(dot + 1, size, hidden_secret);
    }
    return redact_secrets(std::move(text));
}

}  // namespace gavel::tls
