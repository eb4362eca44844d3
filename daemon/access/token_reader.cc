#include "daemon/access/token_reader.h"

#include <filesystem>

#include "daemon/process/stop_signals.h"
#include "tls/token.h"

namespace gavel::daemon {

const TokenReader::Token& TokenReader::read(const std::string& path) const {
    std::optional<Token>& token = *token_;
    if (token) return *token;
    std::optional<ExitOnStopSignal> stop;
    std::error_code unknown;
    if (std::filesystem::is_other(path, unknown) && are_stop_signals_blocked()) stop.emplace();
    return token.emplace(tls::read_token_file(option_, path));
}

}  // namespace gavel::daemon
