#include "cli/client/api_call.h"

#include <algorithm>
#include <limits>
#include <nlohmann/json.hpp>
#include <utility>

#include "base/hex.h"
#include "base/utf8.h"
#include "cli/command_failure.h"
#include "cli/common/json.h"

namespace gavel::cli {

Result<nlohmann::json, Failure> call_json(Client& client, const Call& call) {
    auto answer = client.call(call);
    if (!answer) return answer.error();
    auto document = parse_json(answer->body);
    if (document.is_discarded()) {
        return Failure{
            .status = answer->status,
            .code = "bad-answer",
            .detail = "the response is not JSON; check that the endpoint is a Gavel server",
            .request_id = std::string(answer->header("x-request-id"))};
    }
    return Result<nlohmann::json, Failure>(boost::system::in_place_value, std::move(document));
}

void check_utf8(const nlohmann::json& body) {
    if (body.is_structured()) {
        for (const auto& item : body.items()) {
            check_utf8(item.key());
            check_utf8(item.value());
        }
    } else if (body.is_string() && !valid_utf8(body.get<std::string>())) {
        throw CommandFailure("bad-text: '" + body.get<std::string>() + "' is not valid UTF-8",
                             exit_invalid);
    }
}

std::optional<Failure> fetch_pages(Client& client, const std::string& target,
                                   const std::string& member, const OnPage& on_page,
                                   std::optional<std::uint64_t> at_most) {
    constexpr std::uint64_t page_max = 500;
    std::uint64_t left = at_most.value_or(std::numeric_limits<std::uint64_t>::max());
    std::string cursor;
    do {
        Call call{.target = target + "&limit=" + std::to_string(std::min(left, page_max))};
        if (!cursor.empty()) call.target += "&cursor=" + percent_encode(cursor);
        const auto page = call_json(client, call);
        if (!page) return page.error();
        const auto found = page->find(member);
        if (found != page->end()) {
            on_page(*found);
            left -= std::min<std::uint64_t>(left, found->size());
        }
        cursor = text_of(*page, "next_cursor");
    } while (!cursor.empty() && left > 0);
    return std::nullopt;
}

Result<nlohmann::json, Failure> fetch_all(Client& client, const std::string& target,
                                          const std::string& member,
                                          std::optional<std::uint64_t> at_most) {
    auto items = nlohmann::json::array();
    const auto gather = [&items](const nlohmann::json& page) {
        items.insert(items.end(), page.begin(), page.end());
    };
    if (auto failure = fetch_pages(client, target, member, gather, at_most))
        return *std::move(failure);
    return Result<nlohmann::json, Failure>(boost::system::in_place_value, std::move(items));
}

Call create_session_call(const nlohmann::json& body) {
    return {.method = "POST",
            .target = "/v1/sessions",
            .body = body.dump(),
            .needs_key = true,
            .outlasts_no_leader = true};
}

Call end_session_call(const std::string& session) {
    return {.method = "DELETE",
            .target = "/v1/sessions/" + percent_encode(session),
            .outlasts_no_leader = true};
}

Call release_lock_call(const std::string& lock, const std::string& session) {
    return {.method = "DELETE",
            .target = "/v1/locks/" + percent_encode(lock) + "?session=" + percent_encode(session),
            .outlasts_no_leader = true};
}

}  // namespace gavel::cli
