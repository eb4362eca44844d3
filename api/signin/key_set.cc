#include "api/signin/key_set.h"

#include <algorithm>
#include <array>
#include <chrono>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "base/base64.h"
#include "net/http_client.h"
#include "statemachine/limits.h"
#include "tls/keyring.h"

namespace gavel::api::signin {
namespace {

constexpr std::array<std::string_view, 9> stored_key_parameters{"kty", "kid", "use", "alg", "crv",
                                                                "n",   "e",   "x",   "y"};
constexpr std::array<std::string_view, 8> secret_key_parameters{"k",  "d",  "p",  "q",
                                                                "dp", "dq", "qi", "priv"};

// The fields refer to `json`.
Result<std::vector<JsonFields>, Unfit> split_key_set(std::string_view json) {
    Unfit malformed{R"(must be a JWK Set of the form {"keys": [{"kty": …}, …]})"};
    const auto set = parse_json_object(json);
    const JsonField* list = set ? find_field(*set, "keys") : nullptr;
    if (list == nullptr || list->kind != JsonField::Kind::array) return malformed;
    const auto elements = parse_json_array(list->raw, keys_per_issuer_max);
    if (!elements) return elements.error();
    std::vector<JsonFields> keys;
    for (const JsonField& element : *elements) {
        auto fields = parse_json_object(element.raw);
        if (!fields) return malformed;
        std::erase_if(*fields,
                      [](const JsonField& field) { return field.kind == JsonField::Kind::null; });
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

bool is_secret_key(const JsonFields& fields) {
    return std::ranges::any_of(fields, [](const JsonField& field) {
        return std::ranges::count(secret_key_parameters, field.name) > 0;
    });
}

// Returns why the key cannot verify signatures.
std::optional<std::string> check_issuer_key(const JsonFields& fields) {
    for (const JsonField& field : fields) {
        if (std::ranges::count(stored_key_parameters, field.name) > 0 &&
            !is_plain_text(field, statemachine::issuer_keys_bytes_max)) {
            return "must have a string as its parameter " + field.name;
        }
    }
    if (!is_for_verification(fields)) return "is for another use or algorithm";
    const auto read = read_issuer_key(fields);
    if (!read) return "has an unsupported type or curve";
    if (!read->algorithm.empty() && !tls::is_jws_algorithm_for(read->algorithm, read->key.type))
        return "has the wrong type or curve for its algorithm " + read->algorithm;
    if (read->key.first.empty()) return "lacks its parameter n or x, or that is not base64url";
    return tls::check_jws_key(read->key);
}

std::string key_label(std::size_t number, const JsonFields& fields) {
    const JsonField* id = find_field(fields, "kid");
    const bool has_id = id != nullptr && is_plain_text(*id, statemachine::issuer_text_bytes_max);
    return "key " + std::to_string(number) + (has_id ? " (" + id->text + ") " : " ");
}

constexpr std::size_t key_download_bytes_max = 256 << 10;
constexpr std::chrono::seconds key_download_time{5};

struct HttpsUrl {
    Address address{};
    std::string authority{};
    std::string target{};
};

std::optional<HttpsUrl> parse_https_url(std::string_view url) {
    constexpr std::string_view scheme = "https://";
    const auto is_allowed = [](char c) { return c > ' ' && c <= '~' && c != '#'; };
    if (!url.starts_with(scheme) || url.size() > statemachine::issuer_text_bytes_max ||
        !std::ranges::all_of(url, is_allowed))
        return std::nullopt;
    url.remove_prefix(scheme.size());
    const std::string authority(url.substr(0, url.find('/')));
    const bool has_port = authority.contains(':') && !authority.ends_with(']');
    const auto address = parse_address(has_port ? authority : authority + ":443");
    if (!address || authority.find_first_of("@?") != std::string::npos) return std::nullopt;
    return HttpsUrl{*address, authority,
                    url == authority ? "/" : std::string(url.substr(authority.size()))};
}

// Without a CA, the system's CAs are trusted.
Result<std::shared_ptr<const tls::Keyring>, ConfigError> keyring_for_ca(std::string_view pem) {
    if (pem.empty()) return tls::Keyring::trusting({});
    auto authorities = tls::Certificate::read_all(pem);
    if (!authorities) return authorities.error();
    return tls::Keyring::trusting(*std::move(authorities));
}

Result<std::string, Unfit> download_document(const std::string& url, const std::string& ca,
                                             int interrupt_fd) {
    const auto parsed = parse_https_url(url);
    if (!parsed) return Unfit{"the address of the key set is not an https URL"};
    net::HttpClient client({.interrupt_fd = interrupt_fd,
                            .body_bytes_max = key_download_bytes_max,
                            .requires_revision = false,
                            .extends_deadline = false});
    auto response = client.send(
        {.address = parsed->address, .load_keyring = [ca] { return keyring_for_ca(ca); }},
        {.target = parsed->target,
         .headers = {{"Host", parsed->authority},
                     {"User-Agent", "gaveld"},
                     {"Connection", "close"}},
         .time_limit = key_download_time});
    if (!response) return Unfit{url + ": " + response.error().message};
    if (response->status != 200)
        return Unfit{url + " responded with status " + std::to_string(response->status)};
    return {boost::system::in_place_value, std::move(response->body)};
}

}  // namespace

Result<KeySet, Unfit> normalise_key_set(std::string_view json) {
    const auto keys = split_key_set(json);
    if (!keys) return keys.error();
    KeySet set;
    JsonWriter stored;
    stored.open('{').key("keys").open('[');
    std::size_t number = 0;
    for (const JsonFields& fields : *keys) {
        const std::string label = key_label(++number, fields);
        if (is_secret_key(fields))
            return Unfit{label + "is a private or symmetric key; give only public keys"};
        if (const auto unusable = check_issuer_key(fields)) {
            set.ignored.push_back(label + *unusable);
            continue;
        }
        stored.open('{');
        // The fixed order gives equal keys the same text.
        for (const std::string_view name : stored_key_parameters) {
            if (const JsonField* field = find_field(fields, name)) stored.text(name, field->text);
        }
        stored.close('}');
    }
    if (set.ignored.size() == keys->size()) {
        return Unfit{"must contain a public RSA, ECDSA or EdDSA key for signatures" +
                     (set.ignored.empty() ? "" : ", but " + set.ignored.front())};
    }
    if (stored.close(']').close('}').size() > statemachine::issuer_keys_bytes_max) {
        return Unfit{"must have at most " + std::to_string(statemachine::issuer_keys_bytes_max) +
                     " bytes"};
    }
    set.text = stored.take();
    return set;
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

std::optional<Unfit> check_keys_url(std::string_view url) {
    if (parse_https_url(url)) return std::nullopt;
    return Unfit{"must be an https URL of at most " +
                 std::to_string(statemachine::issuer_text_bytes_max) +
                 " bytes, without credentials"};
}

std::optional<Unfit> check_keys_ca(std::string_view pem) {
    if (pem.size() > statemachine::issuer_ca_bytes_max)
        return Unfit{"must have at most " + std::to_string(statemachine::issuer_ca_bytes_max) +
                     " bytes"};
    if (pem.contains("PRIVATE KEY")) return Unfit{"contains a private key; give only certificates"};
    const auto authorities = tls::Certificate::read_all(pem);
    if (!authorities) return Unfit{authorities.error().what};
    return std::nullopt;
}

Result<KeySet, Unfit> fetch_key_set(const statemachine::Issuer& issuer, int interrupt_fd) {
    std::string url = issuer.keys_url;
    auto document = download_document(url, issuer.keys_ca, interrupt_fd);
    if (!document) return document.error();
    if (const auto fields = parse_json_object(*document);
        fields && find_field(*fields, "jwks_uri") != nullptr) {
        // OpenID Connect Discovery, section 4.3, requires this check.
        if (text_field(*fields, "issuer") != issuer.issuer) {
            const JsonField* named = find_field(*fields, "issuer");
            const bool is_shown =
                named != nullptr && is_plain_text(*named, statemachine::issuer_text_bytes_max);
            return Unfit{url + " describes the issuer '" + (is_shown ? named->text : "") +
                         "', not '" + issuer.issuer + "'"};
        }
        url = text_field(*fields, "jwks_uri");
        document = download_document(url, issuer.keys_ca, interrupt_fd);
        if (!document) return document.error();
    }
    auto keys = normalise_key_set(*document);
    if (!keys) return Unfit{url + ": the key set is invalid: " + keys.error().why};
    return keys;
}

}  // namespace gavel::api::signin
