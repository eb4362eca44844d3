#pragma once

#include <cstdint>
#include <nlohmann/json_fwd.hpp>
#include <optional>
#include <string>

#include "base/result.h"
#include "cli/client/client.h"
#include "cli/client/failure.h"

namespace gavel::cli {

// The answer's body as JSON; an answer that is not JSON is a failure, too.
Result<nlohmann::json, Failure> call_json(Client& client, const Call& call);

// JSON can hold only UTF-8, and a name whose bytes were replaced would be another name.
void check_utf8(const nlohmann::json& body);

// All pages of a list, or as many as have `at_most` elements: the elements of `member` of each, in
// one array. `target` has a query.
Result<nlohmann::json, Failure> fetch_all(Client& client, const std::string& target,
                                          const std::string& member,
                                          std::optional<std::uint64_t> at_most = {});

// The same page by page.
using OnPage = std::function<void(const nlohmann::json& items)>;
std::optional<Failure> fetch_pages(Client& client, const std::string& target,
                                   const std::string& member, const OnPage& on_page,
                                   std::optional<std::uint64_t> at_most = {});

// Calls that several commands make.
Call create_session_call(const nlohmann::json& body);
Call end_session_call(const std::string& session);
Call release_lock_call(const std::string& lock, const std::string& session);

}  // namespace gavel::cli
