#include "api/access/pass.h"

#include <algorithm>
#include <limits>
#include <string_view>

#include "api/access/words.h"
#include "api/server/door.h"
#include "statemachine/limits.h"

namespace gavel::api {
namespace {

// RFC 6750, section 2.1.
std::optional<tls::TokenProof> bearer_token(std::string_view field) {
    constexpr std::string_view scheme = "bearer ";
    if (lower(field.substr(0, scheme.size())) != scheme) return std::nullopt;
    field.remove_prefix(std::min(field.find_first_not_of(' ', scheme.size()), field.size()));
    return tls::proof_of(field);
}

statemachine::Caller caller_by_wire(const statemachine::AccessBook& book, const WireProofs& wire) {
    using By = statemachine::Caller::By;
    if (wire.is_operator_at_socket) return {.by = By::socket};
    if (wire.certificate == nullptr) return {};
    // The state that executes a command may list other names, so as many as fit go along.
    constexpr std::size_t most = statemachine::caller_names_max;
    const auto is_listed = [&](const std::string& name) {
        return book.certificates.contains(name);
    };
    const auto listed =
        static_cast<std::size_t>(std::ranges::count_if(*wire.certificate, is_listed));
    std::size_t room = most - std::min(most, listed);
    std::vector<std::string> names;
    for (const std::string& name : *wire.certificate) {
        if (names.size() == most) break;
        if (!is_listed(name)) {
            if (room == 0 || name.size() > statemachine::label_bytes_max) continue;
            --room;
        }
        names.push_back(name);
    }
    if (names.empty()) return {};
    return {.by = By::certificate, .names = std::move(names)};
}

WireProofs proofs_for(const Request& request, const WireProofs& wire) {
    if (wire == WireProofs{} || is_of_another_site(request)) return {};
    // Whoever can change packets can make a page of this host that comes without TLS.
    const auto* origin = request.header("origin");
    const bool is_plain_page =
        origin != nullptr && !with_lower_case_scheme(*origin).starts_with("https://");
    return wire.certificate != nullptr && is_plain_page ? WireProofs{} : wire;
}

std::optional<Problem> objection_to_rights(const statemachine::Ptr<statemachine::Rights>& rights,
                                           statemachine::Revision history_floor, const Pass& pass) {
    using statemachine::Denied;
    if (rights == nullptr) return problem_of(Denied{Denied::Why::unproved}, {});
    if (const auto denied = rights->denial(pass.needs, history_floor)) {
        return problem_of(*denied, rights->identity().name);
    }
    if (pass.still_fits && rights != pass.fitted && !pass.still_fits(*rights)) {
        return Problem{ProblemCode::rights_changed,
                       "the caller's permissions on the watched keys or locks have changed; start "
                       "the watch again"};
    }
    return std::nullopt;
}

}  // namespace

Shown shown_by(const Request& request, const WireProofs& wire) {
    Shown shown;
    if (const auto* field = request.header("authorization")) {
        shown.has_authorization = true;
        shown.token = bearer_token(*field);
    }
    shown.wire = proofs_for(request, wire);
    return shown;
}

bool shows_the_same(const Request& request, const WireProofs& wire, const Request& before,
                    const Shown& shown_before) {
    if (proofs_for(request, wire) != shown_before.wire) return false;
    const auto* field = request.header("authorization");
    if (field == nullptr) return !shown_before.has_authorization;
    const auto* field_before = before.header("authorization");
    // A proxy sends the requests of several clients over one connection.
    return field_before != nullptr && tls::is_same_secret(*field, *field_before);
}

Identified identify(const statemachine::AccessBook& book, const Shown& shown) {
    statemachine::Caller caller;
    if (book.is_on() && shown.has_authorization) {
        const auto known = shown.token ? book.tokens.find(shown.token->id) : book.tokens.end();
        if (known != book.tokens.end() && shown.token->has_digest(known->second->digest)) {
            caller = {.by = statemachine::Caller::By::token, .token = known->first};
        } else if (book.is_narrowed()) {
            return {};
        }
    }
    if (book.is_on() && caller.by == statemachine::Caller::By::nothing) {
        caller = caller_by_wire(book, shown.wire);
    }
    auto rights = book.rights_of(caller);
    return {std::move(caller), std::move(rights)};
}

bool are_of_an_outsider(const statemachine::Rights* rights) {
    return rights == nullptr ||
           (rights->id() == statemachine::anonymous_id && rights->identity().policies.empty());
}

void Pass::count_as_socket() {
    who.caller = {.by = statemachine::Caller::By::socket};
    book.reset();  // The connection's next request is identified anew.
}

void Pass::count_as(statemachine::Ptr<statemachine::Rights> rights) {
    if (rights == who.rights) return;
    who.rights = std::move(rights);
    book.reset();
}

bool Pass::is_outsider() const { return is_judged && are_of_an_outsider(who.rights.get()); }

std::optional<Problem> objection(const statemachine::Ptr<statemachine::AccessBook>& book,
                                 statemachine::Revision history_floor, const Pass& pass) {
    if (!book->is_on()) return std::nullopt;
    if (pass.is_identified_by(book))
        return objection_to_rights(pass.who.rights, history_floor, pass);
    return objection_to_rights(identify(*book, pass.shown).rights, history_floor, pass);
}

statemachine::Ptr<statemachine::AccessBook> book_without_objection(const Pass& pass) {
    constexpr auto highest_floor = std::numeric_limits<statemachine::Revision>::max();
    if (!pass.is_judged || objection_to_rights(pass.who.rights, highest_floor, pass))
        return nullptr;
    return pass.book.lock();
}

statemachine::Ptr<statemachine::Rights> rights_in(const statemachine::Machine& state,
                                                  const Pass& pass) {
    return identify(*state.access(), pass.shown).rights;
}

}  // namespace gavel::api
