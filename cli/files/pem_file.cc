#include "cli/files/pem_file.h"

#include <string_view>

#include "cli/files/input.h"

namespace gavel::cli {
namespace {

template <class T>
Result<T, Complaint> read_pem_file(const std::string& file,
                                   Result<T, ConfigError> (*read)(std::string_view)) {
    // An error message would print the text, which may be a private key.
    if (tls::holds_pem(file)) return Complaint{"expected a file name, not PEM data"};
    Complaint complaint;
    const auto bytes = read_input(file, complaint);
    if (!bytes) return complaint;
    const std::string name = file.empty() || file == "-" ? "standard input" : file;
    const auto text = tls::pem_text_of(*bytes);
    if (!text) return Complaint{name + ' ' + text.error().what};
    const auto found = read(*text);
    if (!found) return Complaint{name + ' ' + found.error().what};
    return *found;
}

}  // namespace

Result<std::vector<tls::Certificate>, Complaint> read_certificates(const std::string& file) {
    return read_pem_file(file, &tls::Certificate::read_all);
}

Result<std::vector<tls::PemBlock>, Complaint> read_pem_blocks(const std::string& file) {
    return read_pem_file(file, &tls::read_pem);
}

Result<tls::Key, Complaint> read_private_key(const std::string& file) {
    return read_pem_file(file, &tls::Key::read);
}

}  // namespace gavel::cli
