#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>

#include "cli/client/client.h"
#include "cli/client/failure.h"
#include "cli/common/json_view.h"

namespace gavel::cli {

struct ListRequest {
    std::string target;  // It must have a query, which may be empty.
    std::string member;  // This member of each page has the items.
    std::optional<std::uint64_t> items_max{};
    // This is called before the items of each page. The response no longer has its body.
    std::function<void(const HttpResponse&, JsonView page)> on_page{};
};

// Passes the items of all pages to `on_item`, in order, and returns their number. A view is valid
// only during the call. Another thread fetches the next page meanwhile, so `on_item` must not use
// the client.
Result<std::uint64_t, Failure> read_list(Client& client, const ListRequest& list,
                                         const std::function<void(JsonView)>& on_item);

}  // namespace gavel::cli
