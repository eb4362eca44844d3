#include "api/signin/key_set.h"

#include <algorithm>
#include <array>
#include <optional>
#include <utility>

#include "api/signin/json_fields.h"
#include "base/base64.h"
#include "statemachine/limits.h"

namespace gavel::api::signin {
namespace {

constexpr std::array<std::string_view, 9> stored_key_parameters{"kty", "kid", "use", "alg", "crv",
                                                                "n",   "e",   "x",   "y"};
constexpr std::array<std::string_view, 8> secret_key_parameters{"k",  "d",  "p",  "q",
                                                                "dp", "dq", "qi", "priv"};

// The fields refer to `json`.
Result<std::vector<JsonFields>, Unfit> split_key_set(std::string_view json) {
    const Unfit malformed{R"(must be a JWK Set of the form {"keys": [{"kty": …}, …]})"};
    const auto set = parse_json_object(json);
    const JsonField* list = set ? find_field(*set, "keys") : nullptr;
    if (list == nullptr || list->kind != JsonField::Kind::array) return malformed;
    const auto elements = parse_json_array(list->raw, keys_per_issuer_max);
    if (!elements) return elements.error();
    std::vector<JsonFields> keys;
    for (const JsonField& element : *elements) {
        auto fields = parse_json_object(element.raw);
        if (!fields || text_field(*fields, "kty").empty()) return malformed;
        keys.push_back(*std::move(fields));
    }
    return keys;
}

bool is_for_verification(const JsonFields& fields) {
    const std::string_view use = text_field(fields, "use");
    const std::string_view algorithm = text_field(fields, "alg");
    if (!use.empty() && use != "sig") return false;
    if (!algorithm.empty() && !tls::is_jws_algorithm(algorithm)) return false;
    const JsonField* listed = find_field(fields, "key_ops");
    if (listed == nullptr) return true;
    const auto operations = parse_json_array(listed->raw, listed->raw.size());
    return operations && std::ranges::count(*operations, "verify", &JsonField::text) > 0;
}

// Returns an empty text if the parameter is missing or invalid. Some issuers add padding.
std::string key_number(const JsonFields& fields, std::string_view name) {
    std::string_view text = text_field(fields, name);
    while (text.ends_with('=')) text.remove_suffix(1);
    return decode_base64url(text).value_or("");
}

// Returns nothing if the key's type is not supported.
std::optional<IssuerKey> read_issuer_key(const JsonFields& fields) {
    const auto type = tls::jws_key_type(text_field(fields, "kty"), text_field(fields, "crv"));
    if (!type) return std::nullopt;
    const bool is_rsa = *type == tls::JwsKeyType::rsa;
    return IssuerKey{.id = std::string(text_field(fields, "kid")),
                     .algorithm = std::string(text_field(fields, "alg")),
                     .key = {*type, key_number(fields, is_rsa ? "n" : "x"),
                             key_number(fields, is_rsa ? "e" : "y")}};
}

std::optional<std::string> check_key_parameters(const JsonFields& fields) {
    for (const JsonField& field : fields) {
        if (std::ranges::count(secret_key_parameters, field.name) > 0)
            return "is a private or symmetric key; give only public keys";
        if (std::ranges::count(stored_key_parameters, field.name) > 0 &&
            !is_plain_text(field, statemachine::issuer_keys_bytes_max)) {
            return "must have a string as its parameter " + field.name;
        }
    }
    return std::nullopt;
}

std::optional<std::string> check_issuer_key(const IssuerKey& read) {
    if (!read.algorithm.empty() && !tls::is_jws_algorithm_for(read.algorithm, read.key.type))
        return "has the wrong type or curve for its algorithm " + read.algorithm;
    if (read.key.first.empty()) return "lacks its parameter n or x, or that is not base64url";
    return tls::check_jws_key(read.key);
}

}  // namespace

Result<std::string, Unfit> normalise_key_set(std::string_view json) {
    const auto keys = split_key_set(json);
    if (!keys) return keys.error();
    JsonWriter stored;
    stored.open('{').key("keys").open('[');
    std::size_t number = 0;
    bool has_key = false;
    for (const JsonFields& fields : *keys) {
        const std::string label = "key " + std::to_string(++number) + ' ';
        if (const auto invalid = check_key_parameters(fields)) return Unfit{label + *invalid};
        const auto key = read_issuer_key(fields);
        if (!key || !is_for_verification(fields)) continue;
        if (const auto invalid = check_issuer_key(*key)) return Unfit{label + *invalid};
        has_key = true;
        stored.open('{');
        for (const JsonField& field : fields) {
            if (std::ranges::count(stored_key_parameters, field.name) > 0)
                stored.text(field.name, field.text);
        }
        stored.close('}');
    }
    if (!has_key) return Unfit{"must contain a public RSA, ECDSA or EdDSA key for signatures"};
    if (stored.close(']').close('}').size() > statemachine::issuer_keys_bytes_max) {
        return Unfit{"must have at most " + std::to_string(statemachine::issuer_keys_bytes_max) +
                     " bytes"};
    }
    return {boost::system::in_place_value, stored.take()};
}

std::vector<IssuerKey> read_key_set(std::string_view stored) {
    std::vector<IssuerKey> read;
    const auto keys = split_key_set(stored);
    if (!keys) return read;
    for (const JsonFields& fields : *keys) {
        if (auto key = read_issuer_key(fields)) read.push_back(*std::move(key));
    }
    return read;
}

}  // namespace gavel::api::signin
