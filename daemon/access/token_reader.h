#pragma once

#include <memory>
#include <optional>
#include <string>

#include "base/address.h"
#include "base/result.h"

namespace gavel::daemon {

// Reads the token file of an option only once, because it may be a pipe. Copies share the result.
class TokenReader {
public:
    using Token = Result<std::string, ConfigError>;

    explicit TokenReader(const char* option) : option_(option) {}

    // SIGTERM and SIGINT terminate the process while it waits for a pipe here.
    const Token& read(const std::string& path) const;

private:
    const char* option_;
    std::shared_ptr<std::optional<Token>> token_ = std::make_shared<std::optional<Token>>();
};

}  // namespace gavel::daemon
