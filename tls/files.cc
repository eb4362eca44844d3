#include "tls/files.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <system_error>
#include <utility>

#include "base/descriptor.h"
#include "base/hash.h"
#include "base/hex.h"
#include "tls/pem.h"

namespace gavel::tls {
namespace {

using Text = Result<std::string, ConfigError>;

ConfigError read_error() { return {"cannot be read: " + std::generic_category().message(errno)}; }

Text read_regular_file(int descriptor) {
    struct stat status {};
    if (::fstat(descriptor, &status) != 0) return read_error();
    if (!S_ISREG(status.st_mode)) return ConfigError{"is not a regular file"};
    std::string bytes;
    // UTF-16 needs twice as many bytes. read_pem() enforces the exact limit.
    for (std::array<char, 16'384> piece{}; bytes.size() <= 2 * pem_bytes_max + 2;) {
        const auto count = ::read(descriptor, piece.data(), piece.size());
        if (count == 0) return pem_text_of(bytes);
        if (count < 0 && errno != EINTR) return read_error();
        if (count > 0) bytes.append(piece.data(), static_cast<std::size_t>(count));
    }
    return ConfigError{"is larger than 1 MiB"};
}

Text read_pem_file(const File& file) {
    if (file.path.empty()) return {};
    // Any other error would print the path, which may be a pasted private key.
    if (holds_pem(file.path)) {
        return ConfigError{file.option + ": expected the path of a file, not its content"};
    }
    // Without O_NONBLOCK, opening a pipe would wait for its writer.
    const Descriptor opened(::open(file.path.c_str(), O_RDONLY | O_CLOEXEC | O_NONBLOCK));
    if (opened.get() < 0) return file_error(file, read_error().what);
    Text text = read_regular_file(opened.get());
    if (!text) return file_error(file, text.error().what);
    return text;
}

template <class T>
Result<T, ConfigError> parse(const File& file, const Text& text,
                             Result<T, ConfigError> (*read)(std::string_view)) {
    if (!text) return text.error();
    auto found = read(*text);
    if (!found) return file_error(file, found.error().what);
    return found;
}

std::string fingerprint_of(const File& file, const Text& text) {
    return hex(hash64(text ? *text : text.error().what, hash64(file.path)));
}

}  // namespace

std::string describe_file(const File& file) { return file.path + " (" + file.option + ')'; }

ConfigError file_error(const File& file, const std::string& rest) {
    return {file.option + ": " + file.path + ' ' + rest};
}

LoadedFiles::LoadedFiles(Setup setup)
    : setup_(std::move(setup)),
      certificate_(read_pem_file(setup_.certificate)),
      key_(read_pem_file(setup_.key)),
      authorities_(read_pem_file(setup_.authorities)),
      revocations_(read_pem_file(setup_.revocations)) {}

Result<std::shared_ptr<const KeyPair>, ConfigError> LoadedFiles::key_pair() const {
    if (setup_.certificate.path.empty()) return {};
    const auto chain = parse(setup_.certificate, certificate_, &Certificate::read_all);
    if (!chain) return chain.error();
    const bool has_key_file = !setup_.key.path.empty();
    const auto key = has_key_file ? parse(setup_.key, key_, &Key::read)
                                  : parse(setup_.certificate, certificate_, &Key::read);
    if (!key)
        return ConfigError{key.error().what + (has_key_file ? "" : "; see " + setup_.key.option)};
    if (!chain->front().belongs_to(*key)) {
        const std::string key_name = has_key_file ? "the key in " + setup_.key.path : "its key";
        return file_error(setup_.certificate,
                          "does not begin with the certificate that matches " + key_name);
    }
    if (!key->suits_tls()) {
        return file_error(setup_.certificate,
                          "has an unsupported key type; use RSA, P-256, P-384, P-521 or EdDSA");
    }
    if (setup_.rules.party == Party::client && !chain->front().may_serve()) {
        return file_error(setup_.certificate,
                          "has a key usage that does not permit use by a server");
    }
    return std::make_shared<const KeyPair>(KeyPair{*chain, *key});
}

Result<std::shared_ptr<const TrustStore>, ConfigError> LoadedFiles::trust() const {
    const bool verifies_servers = setup_.rules.party == Party::server;
    if (setup_.authorities.path.empty()) {
        if (!verifies_servers) return {};
        return std::make_shared<const TrustStore>(TrustStore({}, {}, setup_.rules));
    }
    const auto authorities = parse(setup_.authorities, authorities_, &Certificate::read_all);
    if (!authorities) return authorities.error();
    // A client may trust a single server's certificate directly.
    if (!verifies_servers && !std::ranges::all_of(*authorities, &Certificate::is_authority)) {
        return file_error(setup_.authorities,
                          "contains a certificate that is not a CA certificate");
    }
    if (!verifies_servers && std::ranges::any_of(*authorities, &Certificate::has_weak_key)) {
        return file_error(setup_.authorities, "contains a CA whose key is too small");
    }
    const auto revoked = lists();
    if (!revoked) return revoked.error();
    return std::make_shared<const TrustStore>(*authorities, *revoked, setup_.rules);
}

Result<std::vector<RevocationList>, ConfigError> LoadedFiles::lists() const {
    std::vector<RevocationList> all;
    for (const auto& [file, text] : {std::pair(&setup_.authorities, &authorities_),
                                     std::pair(&setup_.revocations, &revocations_)}) {
        if (file->path.empty()) continue;
        const auto found = parse(*file, *text, &RevocationList::read_all);
        if (!found) return found.error();
        if (found->empty() && file == &setup_.revocations) {
            return file_error(*file, "contains no PEM revocation list");
        }
        for (const RevocationList& list : *found) {
            all.push_back(list);
            all.back().origin = describe_file(*file);
        }
    }
    return all;
}

std::string LoadedFiles::key_pair_fingerprint() const {
    return fingerprint_of(setup_.certificate, certificate_) + fingerprint_of(setup_.key, key_);
}

std::string LoadedFiles::trust_fingerprint() const {
    std::string fingerprint = fingerprint_of(setup_.authorities, authorities_) +
                              fingerprint_of(setup_.revocations, revocations_) +
                              std::to_string(setup_.rules.grace.count());
    for (const std::string& name : setup_.rules.names) fingerprint += ',' + name;
    return fingerprint;
}

}  // namespace gavel::tls
