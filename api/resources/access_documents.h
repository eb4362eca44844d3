#pragma once

#include <iterator>
#include <optional>
#include <string_view>

#include "api/access/documents.h"
#include "api/etag.h"
#include "api/resources/resources.h"

// These functions serve the named documents of access control, such as policies and issuers.
namespace gavel::api {

template <class T>
using AccessDocuments = statemachine::AccessState::ByName<T> statemachine::AccessState::*;

// Responds with an error and returns false if the name in the path is invalid.
inline bool require_access_name(const CallPtr& call) {
    const auto invalid = check_access_name(call->name);
    if (invalid) respond(call, {ProblemCode::bad_name, invalid->why});
    return !invalid;
}

// Returns nothing if it has responded with an error.
inline std::optional<Page> require_access_page(const CallPtr& call) {
    const auto paging = page(*call);
    if (paging && (paging->after.empty() || !check_access_name(paging->after))) return *paging;
    respond(call, paging ? foreign_cursor() : paging.error());
    return std::nullopt;
}

inline Response access_document_response(JsonWriter& json, statemachine::Revision revision) {
    auto response = json_response(200, json.take());
    response.add("ETag", etag(revision));
    return response;
}

template <class T>
void list_access_documents(const CallPtr& call, AccessDocuments<T> table, std::string_view field) {
    const auto paging = require_access_page(call);
    if (!paging) return;
    read(
        call, [](const statemachine::Machine& state) { return state.access(); },
        [table, field, paging = *paging](const Call& back, const auto& access_state) {
            const auto& all = (*access_state).*table;
            JsonWriter json;
            json.open('{').number("revision", back.revision).key(field).open('[');
            auto at = all.upper_bound(paging.after);
            for (std::size_t count = 0;
                 at != all.end() && count < paging.limit && json.size() < page_bytes_max;
                 ++at, ++count) {
                write_document(json, *at->second);
            }
            return end_page(json, back, at == all.end() ? "" : std::prev(at)->first);
        });
}

template <class T>
void get_access_document(const CallPtr& call, AccessDocuments<T> table,
                         statemachine::AccessRefused::Reason missing) {
    if (!require_access_name(call)) return;
    read(
        call, [](const statemachine::Machine& state) { return state.access(); },
        [table, missing](const Call& back, const auto& access_state) {
            const auto& all = (*access_state).*table;
            const auto found = all.find(back.name);
            if (found == all.end()) {
                return problem_response(
                    back, problem_of(statemachine::AccessRefused{missing, back.name}));
            }
            JsonWriter json;
            write_document(json, *found->second);
            return access_document_response(json, found->second->revision);
        });
}

}  // namespace gavel::api
