#pragma once

#include <string>

namespace gavel::api::consul {

// An error of Consul's API. Its response body is the plain text.
struct ErrorReply {
    unsigned status{};
    std::string text{};
};

}  // namespace gavel::api::consul
