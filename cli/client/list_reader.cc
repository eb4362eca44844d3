#include "cli/client/list_reader.h"

#include <algorithm>
#include <future>
#include <limits>
#include <string_view>
#include <utility>

#include "base/hex.h"
#include "cli/client/api_call.h"

namespace gavel::cli {
namespace {

constexpr std::uint64_t page_items_max = 1'000;

// Only the cursor is taken from the link, because a proxy may have changed the path.
std::string linked_cursor(const HttpResponse& page) {
    constexpr std::string_view name = "cursor=";
    std::string_view link = page.header("link");
    link = link.substr(0, link.find(">; rel=\"next\""));
    const std::size_t at = link.rfind(name);
    return std::string(at == std::string_view::npos ? "" : link.substr(at + name.size()));
}

}  // namespace

Result<std::uint64_t, Failure> read_list(Client& client, const ListRequest& list,
                                         const std::function<void(JsonView)>& on_item) {
    const auto fetch = [&](const std::string& cursor, std::uint64_t wanted) {
        Call call{.target =
                      list.target + "&limit=" + std::to_string(std::min(wanted, page_items_max))};
        if (!cursor.empty()) call.target += "&cursor=" + percent_encode(cursor);
        return client.call(call);
    };
    const std::uint64_t wanted = list.items_max.value_or(std::numeric_limits<std::uint64_t>::max());
    std::uint64_t count = 0;
    auto response = fetch("", wanted);
    while (response) {
        // The size of the last page depends on how many items this one has.
        const std::string linked =
            wanted - count >= 2 * page_items_max ? linked_cursor(*response) : "";
        std::future<Result<HttpResponse, Failure>> next;
        if (!linked.empty()) next = std::async(fetch, linked, page_items_max);

        const JsonDocument page(std::move(response->body));
        if (!page.root().exists()) return not_json_failure(*response);
        if (list.on_page) list.on_page(*response, page.root());
        for (const JsonView item : page.root()[list.member].elements()) {
            on_item(item);
            ++count;
        }
        const std::string cursor = page.root()["next_cursor"].text();
        if (cursor.empty() || count >= wanted) return {boost::system::in_place_value, count};
        // The body decides, in case a proxy has changed the link.
        if (next.valid()) response = next.get();
        if (cursor != linked) response = fetch(cursor, wanted - count);
    }
    return response.error();
}

}  // namespace gavel::cli
