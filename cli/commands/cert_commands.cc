#include "cli/commands/cert_commands.h"

#include <fcntl.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <chrono>
#include <cstdlib>
#include <deque>
#include <nlohmann/json.hpp>
#include <string_view>
#include <utility>

#include "base/append_all.h"
#include "base/descriptor.h"
#include "cli/arguments/command.h"
#include "cli/commands.h"
#include "cli/common/rfc3339.h"
#include "cli/common/text.h"
#include "cli/files/atomic_file.h"
#include "cli/files/files.h"
#include "cli/files/input.h"
#include "cli/output/render.h"
#include "cli/runner.h"
#include "tls/pem.h"

namespace gavel::cli {
namespace {

constexpr std::uint64_t cert_days_max = 36'500;
// Backdating lets a machine whose clock is behind accept a new certificate at once.
constexpr std::chrono::hours cert_backdating{1};

struct CertFiles {
    explicit CertFiles(const std::filesystem::path& stem)
        : certificate(stem.string() + ".crt"), key(stem.string() + ".key") {}

    std::string certificate;
    std::string key;
};

using FileToWrite = std::pair<std::string, std::string>;  // This is a name and its text.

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
    struct stat found{};
    return ::lstat(file.c_str(), &found) == 0;
}

template <class Content>
Content read_pem_file(const std::string& file,
                      Result<Content, ConfigError> (*read)(std::string_view)) {
    // An error message would print the text, which may be a private key.
    if (tls::holds_pem(file)) throw CommandFailure("expected a file name, not PEM data");
    const auto text = tls::pem_text_of(read_input(file));
    if (!text) throw CommandFailure(input_name(file) + ' ' + text.error().what);
    const auto found = read(*text);
    if (!found) throw CommandFailure(input_name(file) + ' ' + found.error().what);
    return *found;
}

// All files are written before the first is renamed, so that a full disk leaves none of them.
void write_together(const std::vector<FileToWrite>& files) {
    std::deque<AtomicFile> written;
    for (const auto& [name, text] : files) written.emplace_back(name).write(text);
    for (AtomicFile& file : written) file.finish();
}

tls::Authority load_authority(const CertFiles& files, tls::Date now) {
    if (::access(files.certificate.c_str(), F_OK) != 0 && errno == ENOENT) {
        throw CommandFailure(
            "cannot find " + files.certificate +
            "; create the CAs with gavel cert ca, or use --dir to select their directory");
    }
    const auto certificates = read_certificates(files.certificate);
    const auto key = read_pem_file(files.key, &tls::Key::read);
    const tls::Certificate& certificate = certificates.front();
    if (certificates.size() > 1) {
        throw CommandFailure(
            files.certificate +
            " contains several certificates; keep only the CA's own certificate in it");
    }
    if (!certificate.is_authority())
        throw CommandFailure(files.certificate + " is not a CA certificate");
    if (!certificate.belongs_to(key)) {
        throw CommandFailure(files.key + " does not match the certificate " + files.certificate);
    }
    const auto [begins, ends] = certificate.validity();
    if (now < begins || now > ends) {
        throw CommandFailure(files.certificate + " is valid from " + write_rfc3339(begins) +
                             " to " + write_rfc3339(ends) + ", but the local time is " +
                             write_rfc3339(now));
    }
    return tls::Authority{certificate, key};
}

std::vector<std::string> hosts_of(const std::string& file) {
    tls::Names names = read_certificates(file).front().names();
    std::vector<std::string> hosts = std::move(names.dns);
    hosts.insert(hosts.end(), names.ips.begin(), names.ips.end());
    if (hosts.empty()) throw CommandFailure(file + " contains no host names or IP addresses");
    for (std::string& host : hosts) {
        const auto read = tls::read_host(host);
        if (!read) throw CommandFailure(file + ": " + read.error().what);
        host = *read;
    }
    return hosts;
}

// A renewal may overwrite only a file that holds just an older certificate for this key.
void check_replaceable(const CertFiles& files, const tls::Key& key) {
    if (read_pem_file(files.certificate, &tls::read_pem).size() > 1)
        throw CommandFailure(files.certificate + " contains more than a single certificate");
    const tls::Certificate old = read_certificates(files.certificate).front();
    if (old.is_authority()) throw CommandFailure(files.certificate + " is a CA certificate");
    if (!old.belongs_to(key))
        throw CommandFailure(files.certificate + " does not match the key " + files.key);
}

tls::Key key_for(const CertFiles& files, bool renew) {
    const bool has_key = path_exists(files.key);
    if (renew && has_key) return read_pem_file(files.key, &tls::Key::read);
    if (has_key)
        throw CommandFailure(
            files.key + " already exists; use --renew to issue a new certificate for this key");
    if (path_exists(files.certificate)) {
        throw CommandFailure(files.certificate + " exists but its key is missing; restore " +
                             files.key +
                             " and use --renew, or remove the certificate and try again");
    }
    if (renew)
        throw CommandFailure("cannot find " + files.key + "; omit --renew to create a new key");
    return tls::Key::generate();
}

constexpr std::size_t cert_name_bytes_max = 63;    // A member's name has the same limit.
constexpr std::size_t cert_cell_columns_max = 64;  // The widest cell pads every row.

struct CertOptions {
    std::string folder = "certs";
    std::optional<std::uint64_t> days{};
    std::uint64_t default_days{};
    std::string name{};
    std::vector<std::string> hosts{};
    bool renew{};
};

tls::Validity validity_from(tls::Date now, const CertOptions& options) {
    return validity_for(now, options.days.value_or(options.default_days));
}

nlohmann::json describe_certificate(const tls::Certificate& certificate, tls::Date now) {
    const tls::Names names = certificate.names();
    const auto [begins, ends] = certificate.validity();
    const char* state = now < begins ? "not-yet-valid" : "current";
    return {{"name", names.common},
            {"dns_names", names.dns},
            {"ip_addresses", names.ips},
            {"uris", names.uris},
            {"is_ca", certificate.is_authority()},
            {"subject", certificate.subject()},
            {"issuer", certificate.issuer()},
            {"begins", write_rfc3339(begins)},
            {"ends", write_rfc3339(ends)},
            {"state", now > ends ? "expired" : state},
            {"serial", certificate.serial()},
            {"sha256", certificate.sha256()}};
}

std::string other_names_cell(const nlohmann::json& certificate) {
    std::vector<std::string> names;
    for (const char* kind : {"dns_names", "ip_addresses", "uris"})
        append_all(names, texts_in(certificate, kind));
    return shorten(join_list(names), cert_cell_columns_max);
}

std::string cert_name_cell(const nlohmann::json& certificate) {
    const std::string name = text_of(certificate, "name");
    return shorten(name.empty() ? text_of(certificate, "subject") : name, cert_cell_columns_max);
}

void print_issued(const Context& context, const std::vector<IssuedCert>& issued, tls::Date now) {
    auto items = nlohmann::json::array();
    for (const IssuedCert& each : issued) {
        items.push_back(describe_certificate(each.certificate, now));
        items.back().update({{"file", each.file}, {"key_file", each.key_file}});
    }
    print_list(
        context, items,
        {column("CERTIFICATE", "file"), column("KEY", "key_file"), column("EXPIRES", "ends")},
        "file");
}

void run_cert_ca(const Context& context, const CertOptions& options) {
    const tls::Date now = tls::date_now();
    print_issued(context, make_authorities(options.folder, validity_from(now, options)), now);
}

tls::Subject read_subject(CertRole role, const CertOptions& options) {
    const std::string& name = options.name;
    if (name.empty() || name.size() > cert_name_bytes_max ||
        name.find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789-") != std::string::npos) {
        throw exit_with(exit_usage,
                        "NAME: '" + name + "' must be 1 to 63 characters from a-z, 0-9 and '-'");
    }
    if (role == CertRole::member && options.hosts.empty() && !options.renew) {
        throw exit_with(exit_usage,
                        "--host is required: give the DNS names and IP addresses of the member");
    }
    if (options.hosts.size() > cert_hosts_max)
        throw exit_with(exit_usage, "--host: at most 100 hosts are allowed");
    tls::Subject subject{.name = name};
    for (const std::string& typed : options.hosts) {
        const auto host = tls::read_host(typed);
        if (!host) throw exit_with(exit_usage, "--host: " + host.error().what);
        if (std::ranges::count(subject.hosts, *host) == 0) subject.hosts.push_back(*host);
    }
    return subject;
}

void run_cert_signing(const Context& context, const CertOptions& options, CertRole role) {
    const auto subject = read_subject(role, options);
    const tls::Date now = tls::date_now();
    const tls::Validity wanted = validity_from(now, options);
    const auto issued =
        make_certificate(options.folder, {role, subject, wanted, options.renew}, now);
    if (const tls::Date ends = issued.certificate.validity().ends; ends < wanted.ends) {
        context.say("the certificate expires earlier than requested, together with its CA, at " +
                    write_rfc3339(ends));
    }
    print_issued(context, {issued}, now);
}

void run_cert_show(const Context& context, const std::string& file) {
    const auto certificates = read_certificates(file);
    const tls::Date now = tls::date_now();
    auto items = nlohmann::json::array();
    for (const auto& each : certificates) items.push_back(describe_certificate(each, now));
    const auto is_ca = [](const nlohmann::json& item) { return item.at("is_ca") ? "yes" : "no"; };
    const auto issuer = [](const nlohmann::json& item) {
        return shorten(text_of(item, "issuer"), cert_cell_columns_max);
    };
    const auto tone = [](const std::string& state) {
        return state == "current" ? Tone::plain : Tone::bad;
    };
    print_list(context, items,
               {{"NAME", cert_name_cell},
                {"OTHER NAMES", other_names_cell},
                {"CA", is_ca},
                column("EXPIRES", "ends"),
                column("STATE", "state", tone),
                {"ISSUER", issuer}},
               "sha256");
}

void add_cert_options(Command& command, CertOptions& options, std::uint64_t days) {
    options.default_days = days;
    command
        .add_name("--dir", options.folder,
                  "Directory for the CAs and certificates (default: certs)")
        ->type_name("DIR");
    add_days_option(command, options.days, "Validity", days);
}

CertOptions& add_cert_signing(Command& command, CertRole role) {
    auto& options = command.runs(run_cert_signing, role);
    add_cert_options(command, options, 365);
    command.add_argument("NAME", options.name,
                         "Name in the certificate: 1 to 63 characters from a-z, 0-9 and '-'");
    command.add_flag("--renew", options.renew,
                     "Replace the existing certificate and keep its private key");
    return options;
}

}  // namespace

void add_days_option(Command& command, std::optional<std::uint64_t>& days,
                     const std::string& subject, std::uint64_t default_days) {
    const std::string help =
        subject + " in days, at most 36500 (default: " + std::to_string(default_days) + ")";
    // add_number() rejects input that is not a number.
    command.add_number("--days", days, help, 1)->check([](const std::string& typed) -> std::string {
        return std::strtoull(typed.c_str(), nullptr, 10) > cert_days_max ? "must be at most 36500"
                                                                         : "";
    });
}

std::vector<tls::Certificate> read_certificates(const std::string& file) {
    return read_pem_file(file, &tls::Certificate::read_all);
}

tls::Validity validity_for(tls::Date now, std::uint64_t days) {
    return {now - cert_backdating, now + std::chrono::days(days)};
}

std::vector<IssuedCert> make_authorities(const std::filesystem::path& folder,
                                         tls::Validity validity) {
    make_private_folder(folder);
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
                throw CommandFailure(file + " already exists; use a different --dir for new CAs");
        }
        const auto authority =
            tls::Authority::create("Gavel " + cert_role_name(role) + suffix, validity);
        texts.emplace_back(files.key, authority.key.pem());
        texts.emplace_back(files.certificate, authority.certificate.pem());
        issued.push_back({authority.certificate, files.certificate, files.key});
    }
    write_together(texts);
    return issued;
}

IssuedCert make_certificate(const std::filesystem::path& folder, CertRequest request,
                            tls::Date now) {
    const Descriptor directory_lock = lock_directory(folder);
    const CertFiles ca_files = files_of_authority(folder, request.role);
    const auto authority = load_authority(ca_files, now);
    const std::filesystem::path role_folder = folder / (cert_role_name(request.role) + 's');
    const CertFiles files(role_folder / request.subject.name);
    const auto key = key_for(files, request.renew);
    if (path_exists(files.certificate))
        explained("", "; --renew does not replace such a file",
                  [&] { check_replaceable(files, key); });
    if (request.role == CertRole::member && request.subject.hosts.empty()) {
        request.subject.hosts = explained("", "; specify the hosts with --host",
                                          [&] { return hosts_of(files.certificate); });
    }
    request.validity.ends = std::min(request.validity.ends, authority.certificate.validity().ends);
    const auto certificate = authority.sign(request.subject, key, request.validity);
    if (!certificate) {
        throw CommandFailure(ca_files.certificate +
                             " cannot issue this certificate: " + certificate.error().what);
    }

    std::vector<FileToWrite> texts;
    if (!request.renew) texts.emplace_back(files.key, key.pem());
    texts.emplace_back(files.certificate, certificate->pem());
    make_private_folder(role_folder);
    write_together(texts);
    return IssuedCert{*certificate, files.certificate, files.key};
}

void add_cert_commands(Command& app) {
    auto& group = app.add_command(
        "cert", "Create and inspect TLS certificates",
        {.group = HelpGroup::security,
         .reach = Reach::none,
         .examples = "gavel cert ca\n"
                     "gavel cert member n1 --host n1.example.com,10.0.0.1\n"
                     "gavel cert client alice",
         .manual =
             "Works on local files and does not contact a cluster. Members and clients have "
             "separate CAs, so a client certificate cannot be used as a member certificate. The "
             "files are readable only by their owner, and private keys are never overwritten."});

    auto& ca = group.add_command("ca", "Create one CA for members and one for clients");
    add_cert_options(ca, ca.runs(run_cert_ca), 3650);

    auto& member = group.add_command("member", "Create a private key and certificate for a member");
    member
        .add_list("--host", add_cert_signing(member, CertRole::member).hosts,
                  "DNS name or IP address of the member; repeatable or comma-separated")
        ->type_name("HOST")
        ->delimiter(',');

    auto& client = group.add_command("client", "Create a private key and certificate for a client");
    add_cert_signing(client, CertRole::client);

    auto& show = group.add_command("show", "Show the names and expiry dates of certificates");
    show.add_argument("FILE", show.runs(run_cert_show), "PEM file, or '-' for standard input");
}

}  // namespace gavel::cli
