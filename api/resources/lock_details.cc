#include "api/resources/lock_details.h"

#include <string>
#include <utility>

#include "api/resources/resources.h"
#include "base/exhaustive.h"

namespace gavel::api {

std::optional<Problem> parse_lock_detail(const JsonField& field, std::string_view own_fields,
                                         statemachine::LockDetails& into) {
    static_assert(fields_of<statemachine::LockDetails> == 1);
    if (field.name == "metadata") {
        auto metadata = metadata_field(field);
        if (!metadata) return metadata.error();
        into.metadata = *std::move(metadata);
        return std::nullopt;
    }
    return bad_field(field.name,
                     "unknown field; valid fields: " + std::string(own_fields) + ", metadata");
}

void write_lock_details(JsonWriter& json, const statemachine::LockDetails& details) {
    static_assert(fields_of<statemachine::LockDetails> == 1);
    json.raw("metadata", details.metadata.empty() ? "{}" : details.metadata);
}

void write_dismissal(JsonWriter& json, const statemachine::Session& session) {
    if (session.dismissed == 0) return;
    json.key("asked_to_let_go").open('{').number("revision", session.dismissed);
    json.text("author", session.dismissed_by).text("reason", session.dismissed_for).close('}');
}

}  // namespace gavel::api
