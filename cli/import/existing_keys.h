#pragma once

#include <functional>
#include <span>
#include <string>

#include "cli/client/client.h"
#include "cli/common/json_view.h"

namespace gavel::cli {

// Passes each key of the cluster that has one of the sorted `names` to `on_item`, in order, with
// its value in base64. The cost depends on these names, and not on what else the cluster stores.
// `on_item` must not use the client. A failure ends the command.
void read_existing_keys(Client& client, std::span<const std::string> names,
                        const std::function<void(JsonView)>& on_item);

}  // namespace gavel::cli
