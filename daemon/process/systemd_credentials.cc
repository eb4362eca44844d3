#include "daemon/process/systemd_credentials.h"

#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <filesystem>
#include <string>

namespace gavel::daemon {
namespace {

bool is_hidden_credential(const std::string& path) {
    if (!path.starts_with("/run/credentials/")) return false;
    const auto directory = std::filesystem::path(path).parent_path();
    return ::access(directory.c_str(), X_OK) != 0 && errno == EACCES;
}

}  // namespace

bool uses_hidden_credentials(const TlsConfig& tls) {
    const std::array paths{tls.clients.certificate, tls.clients.key,       tls.clients.authorities,
                           tls.clients.revocations, tls.peers.certificate, tls.peers.key,
                           tls.peers.authorities,   tls.peers.revocations, tls.join_authorities};
    return std::ranges::any_of(paths, is_hidden_credential);
}

}  // namespace gavel::daemon
