#include "cli/commands/cert_directory.h"

#include <fcntl.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <optional>
#include <utility>

#include "base/descriptor.h"
#include "cli/common/rfc3339.h"
#include "cli/common/text.h"
#include "cli/files/atomic_file.h"
#include "cli/files/pem_file.h"

namespace gavel::cli {
namespace {

struct CertFiles {
    explicit CertFiles(const std::filesystem::path& stem)
        : certificate(stem.string() + ".crt"), key(stem.string() + ".key") {}

    std::string certificate;
    std::string key;
};

struct FileToWrite {
    std::string name{};
    std::string text{};
};

// Waits until no other command uses the directory. A file system without locks is used unlocked.
Descriptor lock_directory(const std::filesystem::path& folder) {
    Descriptor directory(::open(folder.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC));
    if (directory.get() >= 0) ::flock(directory.get(), LOCK_EX);
    return directory;
}

std::string cert_role_name(CertRole role) { return role == CertRole::member ? "member" : "client"; }

CertFiles files_of_authority(const std::filesystem::path& folder, CertRole role) {
    return CertFiles(folder / (cert_role_name(role) + "-ca"));
}

// A dangling symbolic link also counts.
bool path_exists(const std::string& file) {
    struct stat found {};
    return ::lstat(file.c_str(), &found) == 0;
}

std::optional<Complaint> make_private_folder(const std::filesystem::path& folder) {
    if (::mkdir(folder.c_str(), S_IRWXU) == 0 || errno == EEXIST) return std::nullopt;
    return Complaint{"cannot create " + folder.string() + ": " + std::strerror(errno)};
}

// All files are written before the first is renamed, so that a full disk leaves none of them.
std::optional<Complaint> write_together(const std::vector<FileToWrite>& files) {
    std::vector<AtomicFile> written;
    for (const auto& [name, text] : files) {
        auto file = AtomicFile::make(name);
        if (!file) return file.error();
        if (auto complaint = file->write(text)) return complaint;
        written.push_back(std::move(*file));
    }
    for (AtomicFile& file : written) {
        if (auto complaint = file.finish()) return complaint;
    }
    return std::nullopt;
}

Result<tls::Authority, Complaint> load_authority(const CertFiles& files, tls::Date now) {
    if (::access(files.certificate.c_str(), F_OK) != 0 && errno == ENOENT) {
        return Complaint{
            "cannot find " + files.certificate +
            "; create the CAs with gavel cert ca, or use --dir to select their directory"};
    }
    const auto certificates = read_certificates(files.certificate);
    if (!certificates) return certificates.error();
    const auto key = read_private_key(files.key);
    if (!key) return key.error();
    const tls::Certificate& certificate = certificates->front();
    if (certificates->size() > 1) {
        return Complaint{
            files.certificate +
            " contains several certificates; keep only the CA's own certificate in it"};
    }
    if (!certificate.is_authority())
        return Complaint{files.certificate + " is not a CA certificate"};
    if (!certificate.belongs_to(*key)) {
        return Complaint{files.key + " does not match the certificate " + files.certificate};
    }
    const auto [begins, ends] = certificate.validity();
    if (now < begins || now > ends) {
        return Complaint{files.certificate + " is valid from " + write_rfc3339(begins) + " to " +
                         write_rfc3339(ends) + ", but the local time is " + write_rfc3339(now)};
    }
    return tls::Authority{certificate, *key};
}

Result<std::vector<std::string>, Complaint> hosts_of(const std::string& file) {
    const auto error_for = [](const std::string& why) {
        return Complaint{why + "; specify the hosts with --host"};
    };
    const auto certificates = read_certificates(file);
    if (!certificates) return error_for(certificates.error().text);
    tls::Names names = certificates->front().names();
    std::vector<std::string> hosts = std::move(names.dns);
    hosts.insert(hosts.end(), names.ips.begin(), names.ips.end());
    if (hosts.empty()) return error_for(file + " contains no host names or IP addresses");
    for (std::string& host : hosts) {
        const auto read = tls::read_host(host);
        if (!read) return error_for(file + ": " + read.error().what);
        host = *read;
    }
    return hosts;
}

// A renewal may overwrite only a file that holds just an older certificate for this key.
std::optional<Complaint> check_replaceable(const CertFiles& files, const tls::Key& key) {
    const auto error_for = [](const std::string& why) {
        return Complaint{why + "; --renew does not replace such a file"};
    };
    const auto blocks = read_pem_blocks(files.certificate);
    if (!blocks) return error_for(blocks.error().text);
    if (blocks->size() > 1)
        return error_for(files.certificate + " contains more than a single certificate");
    const auto old = read_certificates(files.certificate);
    if (!old) return error_for(old.error().text);
    if (old->front().is_authority()) return error_for(files.certificate + " is a CA certificate");
    if (old->front().belongs_to(key)) return std::nullopt;
    return error_for(files.certificate + " does not match the key " + files.key);
}

Result<tls::Key, Complaint> key_for(const CertFiles& files, bool renew) {
    const bool has_key = path_exists(files.key);
    if (renew && has_key) return read_private_key(files.key);
    if (has_key)
        return Complaint{files.key +
                         " already exists; use --renew to issue a new certificate for this key"};
    if (path_exists(files.certificate)) {
        return Complaint{files.certificate + " exists but its key is missing; restore " +
                         files.key + " and use --renew, or remove the certificate and try again"};
    }
    if (renew) return Complaint{"cannot find " + files.key + "; omit --renew to create a new key"};
    return tls::Key::generate();
}

}  // namespace

Result<std::vector<IssuedCert>, Complaint> make_authorities(const std::filesystem::path& folder,
                                                            tls::Validity validity) {
    if (auto complaint = make_private_folder(folder)) return *complaint;
    const Descriptor directory_lock = lock_directory(folder);
    // During a rotation, old and new CAs are in one bundle, and operators must be able to tell them
    // apart.
    const std::string suffix = " CA " + random_id().substr(0, 8);
    std::vector<IssuedCert> issued;
    std::vector<FileToWrite> texts;
    for (const CertRole role : {CertRole::member, CertRole::client}) {
        const CertFiles files = files_of_authority(folder, role);
        for (const std::string& file : {files.key, files.certificate}) {
            if (path_exists(file))
                return Complaint{file + " already exists; use a different --dir for new CAs"};
        }
        const auto authority =
            tls::Authority::create("Gavel " + cert_role_name(role) + suffix, validity);
        texts.push_back({files.key, authority.key.pem()});
        texts.push_back({files.certificate, authority.certificate.pem()});
        issued.push_back({authority.certificate, files.certificate, files.key});
    }
    if (auto complaint = write_together(texts)) return *complaint;
    return issued;
}

Result<IssuedCert, Complaint> make_certificate(const std::filesystem::path& folder,
                                               CertRequest request, tls::Date now) {
    const Descriptor directory_lock = lock_directory(folder);
    const CertFiles ca_files = files_of_authority(folder, request.role);
    const auto authority = load_authority(ca_files, now);
    if (!authority) return authority.error();
    const std::filesystem::path role_folder = folder / (cert_role_name(request.role) + 's');
    const CertFiles files(role_folder / request.subject.name);
    const auto key = key_for(files, request.renew);
    if (!key) return key.error();
    if (path_exists(files.certificate)) {
        if (auto complaint = check_replaceable(files, *key)) return *complaint;
    }
    if (request.role == CertRole::member && request.subject.hosts.empty()) {
        const auto hosts = hosts_of(files.certificate);
        if (!hosts) return hosts.error();
        request.subject.hosts = *hosts;
    }
    request.validity.ends = std::min(request.validity.ends, authority->certificate.validity().ends);
    const auto certificate = authority->sign(request.subject, *key, request.validity);
    if (!certificate) {
        return Complaint{ca_files.certificate +
                         " cannot issue this certificate: " + certificate.error().what};
    }

    std::vector<FileToWrite> texts;
    if (!request.renew) texts.push_back({files.key, key->pem()});
    texts.push_back({files.certificate, certificate->pem()});
    if (auto complaint = make_private_folder(role_folder)) return *complaint;
    if (auto complaint = write_together(texts)) return *complaint;
    return IssuedCert{*certificate, files.certificate, files.key};
}

}  // namespace gavel::cli
