#include "cli/pem_file.h"

#include <string_view>

#include "cli/input.h"
#include "cli/saved_json.h"

namespace gavel::cli {
namespace {

// DER begins with a sequence and its long length, which no text does.
bool looks_like_der(std::string_view bytes) {
    return bytes.starts_with("\x30\x81") || bytes.starts_with("\x30\x82");
}

bool holds_pem(std::string_view bytes) {
    return bytes.find("-----BEGIN") != std::string_view::npos;
}

template <class T>
Result<T, Complaint> read_pem_file(const std::string& file,
                                   Result<T, ConfigError> (*read)(std::string_view)) {
    // A complaint would print it, and it may be a key.
    if (holds_pem(file)) return Complaint{"give the name of a file, not its content"};
    Complaint complaint;
    const auto bytes = read_input(file, complaint);
    if (!bytes) return complaint;
    const std::string name = file.empty() || file == "-" ? "standard input" : file;
    if (looks_like_der(*bytes)) {
        return Complaint{name + " is DER or PKCS #12: convert it to PEM with openssl"};
    }
    if (holds_pem(*bytes) && bytes->find('\0') != std::string::npos) {
        return Complaint{name + " mixes ASCII with UTF-16 or zero bytes: save it as UTF-8"};
    }
    const auto text = as_utf8(*bytes);
    if (!text) return Complaint{name + " is no text in UTF-8 or UTF-16, so it is not PEM"};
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
