#pragma once

#include <algorithm>
#include <string_view>
#include <vector>

#include "api/json/json.h"
#include "base/utf8.h"

// These helpers read the JSON of JWTs, keys and issuers.
namespace gavel::api::signin {

using JsonFields = std::vector<JsonField>;

// Returns null if the object has no such field.
inline const JsonField* find_field(const JsonFields& fields, std::string_view name) {
    const auto found = std::ranges::find(fields, name, &JsonField::name);
    return found == fields.end() ? nullptr : &*found;
}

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

}  // namespace gavel::api::signin
