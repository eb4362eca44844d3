#include "api/signin/person_name.h"

#include <absl/strings/ascii.h>
#include <absl/strings/escaping.h>
#include <algorithm>

#include "api/access/documents.h"
#include "statemachine/limits.h"
#include "tls/token.h"

namespace gavel::api::signin {
namespace {

constexpr char name_hash_mark = '~';
constexpr std::size_t name_hash_bytes = 10;

// A slash would let ${identity} in a rule reach into the prefix of another person.
bool is_plain_in_name(char c) {
    return absl::ascii_isalnum(static_cast<unsigned char>(c)) ||
           std::string_view("-_.@+|'").contains(c);
}

}  // namespace

std::string person_name(std::string_view issuer, std::string_view value) {
    const std::string prefix = std::string(issuer) + ':';
    const std::size_t bytes_max = statemachine::access_name_bytes_max - prefix.size();
    std::string name(value);
    if (name.size() <= bytes_max && std::ranges::all_of(name, is_plain_in_name))
        return prefix + name;
    const std::string hash =
        name_hash_mark + absl::BytesToHexString(tls::digest_jwt(value).substr(0, name_hash_bytes));
    name.resize(std::min(name.size(), bytes_max - hash.size()));
    std::ranges::replace_if(name, [](char c) { return !is_plain_in_name(c); }, '_');
    return prefix + name + hash;
}

std::optional<Unfit> check_identity_name(std::string_view name) {
    const auto colon = name.find(':');
    if (colon == std::string_view::npos) return check_access_name(name);
    const std::string_view person = name.substr(colon + 1);
    const auto is_allowed = [](char c) { return is_plain_in_name(c) || c == name_hash_mark; };
    if (name.size() <= statemachine::access_name_bytes_max &&
        !check_access_name(name.substr(0, colon)) && !person.empty() &&
        std::ranges::all_of(person, is_allowed)) {
        return std::nullopt;
    }
    return Unfit{"a person's name must have the form ISSUER:NAME, as 'gavel identity ls' shows it"};
}

}  // namespace gavel::api::signin
