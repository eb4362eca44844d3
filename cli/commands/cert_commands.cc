#include <CLI/CLI.hpp>
#include <algorithm>
#include <chrono>
#include <cstdint>
#include <cstdlib>
#include <memory>
#include <nlohmann/json.hpp>
#include <optional>

#include "cli/arguments/options.h"
#include "cli/commands.h"
#include "cli/commands/cert_directory.h"
#include "cli/common/rfc3339.h"
#include "cli/common/text.h"
#include "cli/exit_code.h"
#include "cli/files/pem_file.h"
#include "cli/output/render.h"

namespace gavel::cli {
namespace {

constexpr std::uint64_t cert_days_max = 36'500;
constexpr std::size_t cert_hosts_max = 100;
constexpr std::size_t cert_name_bytes_max = 63;    // A member's name has the same limit.
constexpr std::size_t cert_cell_columns_max = 64;  // The widest cell pads every row.
// Backdating lets a machine whose clock is behind accept a new certificate at once.
constexpr std::chrono::hours cert_backdating{1};

struct CertOptions {
    std::string folder = "certs";
    std::optional<std::uint64_t> days{};
    std::uint64_t default_days{};
    std::string name{};
    std::vector<std::string> hosts{};
    bool renew{};
};

// add_number() rejects input that is not a number.
std::string check_cert_days(const std::string& typed) {
    return std::strtoull(typed.c_str(), nullptr, 10) > cert_days_max ? "must be at most 36500" : "";
}

tls::Validity validity_from(tls::Date now, const CertOptions& options) {
    const std::chrono::days days(options.days.value_or(options.default_days));
    return {now - cert_backdating, now + days};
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
    std::string cell;
    for (const char* kind : {"dns_names", "ip_addresses", "uris"}) {
        for (const auto& name : certificate.at(kind)) {
            cell += (cell.empty() ? "" : ", ") + name.get<std::string>();
        }
    }
    return shorten(cell, cert_cell_columns_max);
}

std::string cert_name_cell(const nlohmann::json& certificate) {
    const std::string name = text_of(certificate, "name");
    return shorten(name.empty() ? text_of(certificate, "subject") : name, cert_cell_columns_max);
}

int print_issued(const Context& context, const std::vector<IssuedCert>& issued, tls::Date now) {
    auto items = nlohmann::json::array();
    for (const IssuedCert& each : issued) {
        items.push_back(describe_certificate(each.certificate, now));
        items.back().update({{"file", each.file}, {"key_file", each.key_file}});
    }
    print_list(
        context, items,
        {column("CERTIFICATE", "file"), column("KEY", "key_file"), column("EXPIRES", "ends")},
        "file");
    return exit_success;
}

int run_cert_ca(const Context& context, const CertOptions& options) {
    const tls::Date now = tls::date_now();
    const auto issued = make_authorities(options.folder, validity_from(now, options));
    return issued ? print_issued(context, *issued, now) : context.fail(issued.error().text);
}

Result<tls::Subject, Complaint> read_subject(CertRole role, const CertOptions& options) {
    const std::string& name = options.name;
    if (name.empty() || name.size() > cert_name_bytes_max ||
        name.find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789-") != std::string::npos) {
        return Complaint{"NAME: '" + name + "' must be 1 to 63 characters from a-z, 0-9 and '-'"};
    }
    if (role == CertRole::member && options.hosts.empty() && !options.renew) {
        return Complaint{"--host is required: give the DNS names and IP addresses of the member"};
    }
    if (options.hosts.size() > cert_hosts_max)
        return Complaint{"--host: at most 100 hosts are allowed"};
    tls::Subject subject{.name = name};
    for (const std::string& typed : options.hosts) {
        const auto host = tls::read_host(typed);
        if (!host) return Complaint{"--host: " + host.error().what};
        if (std::ranges::count(subject.hosts, *host) == 0) subject.hosts.push_back(*host);
    }
    return subject;
}

int run_cert_signing(const Context& context, CertRole role, const CertOptions& options) {
    const auto subject = read_subject(role, options);
    if (!subject) {
        context.say(subject.error().text, Tone::bad);
        return exit_usage;
    }
    const tls::Date now = tls::date_now();
    const tls::Validity wanted = validity_from(now, options);
    const auto issued =
        make_certificate(options.folder, {role, *subject, wanted, options.renew}, now);
    if (!issued) return context.fail(issued.error().text);
    if (const tls::Date ends = issued->certificate.validity().ends; ends < wanted.ends) {
        context.say("the certificate expires earlier than requested, together with its CA, at " +
                    write_rfc3339(ends));
    }
    return print_issued(context, {*issued}, now);
}

int run_cert_show(const Context& context, const std::string& file) {
    const auto certificates = read_certificates(file);
    if (!certificates) return context.fail(certificates.error().text);
    const tls::Date now = tls::date_now();
    auto items = nlohmann::json::array();
    for (const auto& each : *certificates) items.push_back(describe_certificate(each, now));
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
    return exit_success;
}

std::shared_ptr<CertOptions> add_cert_options(CLI::App& command, std::uint64_t days) {
    auto options = std::make_shared<CertOptions>();
    options->default_days = days;
    add_name(command, "--dir", options->folder,
             "Directory for the CAs and certificates (default: certs)")
        ->type_name("DIR");
    add_number(command, "--days", options->days,
               "Validity in days, at most 36500 (default: " + std::to_string(days) + ")", 1)
        ->check(CLI::Validator(check_cert_days, ""));
    return options;
}

std::shared_ptr<CertOptions> add_cert_signing(CLI::App& command, Action& action, CertRole role) {
    auto options = add_cert_options(command, 365);
    command
        .add_option("NAME", options->name,
                    "Name in the certificate: 1 to 63 characters from a-z, 0-9 and '-'")
        ->required();
    command.add_flag("--renew", options->renew,
                     "Replace the existing certificate and keep its private key");
    command.callback([&action, options, role] {
        action = [options, role](Context& context) {
            return run_cert_signing(context, role, *options);
        };
    });
    return options;
}

}  // namespace

void add_cert_commands(CLI::App& app, Action& action) {
    auto* group = app.add_subcommand("cert", "Create and inspect TLS certificates");
    group->require_subcommand(1);

    auto* ca = group->add_subcommand("ca", "Create one CA for members and one for clients");
    ca->callback([&action, options = add_cert_options(*ca, 3650)] {
        action = [options](Context& context) { return run_cert_ca(context, *options); };
    });

    auto* member =
        group->add_subcommand("member", "Create a private key and certificate for a member");
    member
        ->add_option("--host", add_cert_signing(*member, action, CertRole::member)->hosts,
                     "DNS name or IP address of the member; repeatable or comma-separated")
        ->type_name("HOST")
        ->delimiter(',')
        ->allow_extra_args(false);

    auto* client =
        group->add_subcommand("client", "Create a private key and certificate for a client");
    add_cert_signing(*client, action, CertRole::client);

    auto file = std::make_shared<std::string>();
    auto* show = group->add_subcommand("show", "Show the names and expiry dates of certificates");
    show->add_option("FILE", *file, "PEM file, or '-' for standard input")->required();
    show->callback([&action, file] {
        action = [file](Context& context) { return run_cert_show(context, *file); };
    });
}

}  // namespace gavel::cli
