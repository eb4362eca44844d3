#pragma once

#include <cstdint>
#include <nlohmann/json_fwd.hpp>
#include <optional>
#include <string>

#include "cli/context.h"
#include "cli/files/atomic_file.h"

namespace gavel::cli {

// Saves or prints the secret of a new token. A command opens it before it sends its request, so
// that no token is created that cannot be saved.
class TokenOutput {
public:
    // Says who may read the file. `unchanged` keeps the permissions of the file that is replaced.
    enum class Readers : std::uint8_t { owner, unchanged };

    // An empty path, or "-", selects standard output.
    static Result<TokenOutput, Complaint> open(const std::string& path, Readers readers);

    // Takes the member's response, and returns the exit code.
    int deliver(const Context& context, nlohmann::json created);

private:
    std::string path_;
    std::optional<AtomicFile> file_;
};

// Describes the response to a repeated request, which names the token but lacks its secret.
Failure lost_secret_failure(const nlohmann::json& created);

}  // namespace gavel::cli
