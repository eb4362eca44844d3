#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "api/json/json.h"
#include "api/names.h"
#include "api/request_input.h"
#include "base/result.h"
#include "base/utf8.h"
#include "statemachine/access/records.h"
#include "tls/jws.h"

// These functions read the public keys of an issuer from a JWK Set (RFC 7517), and download that
// from the address that an administrator has registered.
namespace gavel::api::signin {

// Returns an empty text if the field is missing or is not a string.
inline std::string_view text_field(const JsonFields& fields, std::string_view name) {
    const JsonField* field = find_field(fields, name);
    return field != nullptr ? std::string_view(field->text) : std::string_view();
}

// Returns whether the field is a string that is safe to store, list and log.
inline bool is_plain_text(const JsonField& field, std::size_t bytes_max) {
    if (field.kind != JsonField::Kind::text || field.text.size() > bytes_max) return false;
    for (std::string_view rest = field.text; !rest.empty(); rest.remove_prefix(1)) {
        if (begins_with_control(rest)) return false;
    }
    return true;
}

inline constexpr std::size_t keys_per_issuer_max = 64;

struct IssuerKey {
    std::string id{};         // If this is empty, the key is tried for every key ID.
    std::string algorithm{};  // If this is empty, the key's type decides.
    tls::JwsKey key{};
};

struct KeySet {
    std::string
        text{};  // This has only the usable keys, and the parameters that verification needs.
    std::vector<std::string>
        ignored{};  // Each entry names another key, and says why it is unusable.
};

// Validates a JWK Set. Unusable keys are ignored (RFC 7517, section 5), but a private key is an
// error. No message shows the content of a key.
Result<KeySet, Unfit> normalise_key_set(std::string_view json);

// Reads the text of a KeySet.
std::vector<IssuerKey> read_key_set(std::string_view stored);

std::optional<Unfit> check_keys_url(std::string_view url);
std::optional<Unfit> check_keys_ca(std::string_view pem);

// The URL may have a JWK Set, or an OpenID discovery document that names one. The call blocks for
// up to 10 s, or until `interrupt_fd` becomes readable.
Result<KeySet, Unfit> fetch_key_set(const statemachine::Issuer& issuer, int interrupt_fd);

}  // namespace gavel::api::signin
