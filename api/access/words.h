#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "api/access/pass.h"
#include "api/problem.h"
#include "statemachine/access/records.h"
#include "statemachine/outcomes.h"

// What requests and answers call the things of access control.
namespace gavel::api {

std::string_view word_of(statemachine::Realm realm);
std::optional<statemachine::Realm> realm_called(std::string_view word);
std::vector<std::string_view> words_of(statemachine::Verbs verbs);
// 0: there is no such verb.
statemachine::Verbs verb_called(std::string_view word);
// "read, write or quota"
std::string any_of_words(statemachine::Verbs verbs);

// "write on config 'app/x'", of a denial for want of a right.
std::string missing_text(const statemachine::Denied& denied);

// "token 4f…", "certificate cn:alice", "socket" or "none".
std::string proof_text(const Identified& who);

// `identity` may be empty.
Problem problem_of(const statemachine::Denied& denied, std::string_view identity);
Problem problem_of(const statemachine::AccessRefused& refused);

}  // namespace gavel::api
