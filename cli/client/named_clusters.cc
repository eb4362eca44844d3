#include "cli/client/named_clusters.h"

#include <toml++/toml.h>

#include <algorithm>
#include <filesystem>
#include <optional>
#include <sstream>
#include <string_view>
#include <utility>

#include "cli/client/jwt_file.h"
#include "cli/common/text.h"
#include "cli/files/atomic_file.h"
#include "cli/files/input.h"
#include "tls/pem.h"
#include "tls/text_encoding.h"
#include "tls/token.h"

namespace gavel::cli {
namespace {

namespace fs = std::filesystem;

constexpr std::size_t file_bytes_max = 64 << 10;
// The TOML parser recurses for each part of a dotted name, and has no limit of its own.
constexpr std::ptrdiff_t dots_max = 4'096;
constexpr std::size_t shown_characters_max = 64;

Complaint complaint_of(const std::string& file, const toml::parse_error& error) {
    const std::string what(error.description());
    const bool lacks_quotes = what.ends_with("could not determine value type");
    return {
        file + ':' + std::to_string(error.source().begin.line) + ": " +
        (lacks_quotes ? "invalid value; strings need straight quotes, such as \"this\"" : what)};
}

// Converts the parsed file into clusters. Each error names its line.
class ClustersReader {
public:
    ClustersReader(std::string file, std::string home)
        : file_(std::move(file)), home_(std::move(home)) {}

    Result<NamedClusters, Complaint> read(const toml::table& all) const {
        if (auto invalid = find_unknown(all, {"default", "clusters"})) return *std::move(invalid);
        NamedClusters found;
        if (const toml::node* clusters = all.get("clusters")) {
            if (!clusters->is_table()) return at(*clusters, "expected a [clusters.NAME] table");
            for (const auto& [name, node] : *clusters->as_table()) {
                if (!is_cluster_name(name.str())) {
                    return at(node, "a cluster name must be 1 to 63 letters, digits, '-' or '_'");
                }
                auto cluster = read_cluster(node);
                if (!cluster) return cluster.error();
                std::error_code ignored;
                const std::string saved_token = token_file_of(file_, std::string(name.str()));
                if (cluster->tls.token.empty() && cluster->tls.jwt.empty() &&
                    fs::exists(saved_token, ignored))
                    cluster->tls.token = saved_token;
                found.by_name.emplace(name.str(), *std::move(cluster));
            }
        }
        if (const toml::node* name = all.get("default")) {
            found.default_name = name->value_or(std::string());
            if (!found.by_name.contains(found.default_name)) {
                return at(*name, "default must name a cluster that is defined in this file");
            }
        }
        return found;
    }

private:
    Complaint at(const toml::node& node, const std::string& what) const {
        return {file_ + ':' + std::to_string(node.source().begin.line) + ": " + what};
    }

    std::optional<Complaint> find_unknown(const toml::table& table,
                                          const std::vector<std::string>& known) const {
        for (const auto& [key, node] : table) {
            if (std::ranges::count(known, key.str()) > 0) continue;
            const std::string name = shorten(key.str(), shown_characters_max);
            // TOML assigns a line at the end of the file to the last table.
            if (name == "default")
                return at(node, "default must come before the first [clusters.NAME] table");
            const std::string suggestion = nearest(lower(name), known);
            return at(node, "'" + name + "' is not a valid setting here" +
                                (suggestion.empty() ? "" : "; did you mean '" + suggestion + "'?"));
        }
        return std::nullopt;
    }

    Result<NamedCluster, Complaint> read_cluster(const toml::node& node) const {
        const toml::table* table = node.as_table();
        if (table == nullptr) return at(node, "expected a [clusters.NAME] table");
        if (auto invalid = find_unknown(
                *table, {"endpoints", "ca", "cert", "cert-key", "token-file", "jwt-file"})) {
            return *std::move(invalid);
        }
        NamedCluster cluster;
        for (const auto& [key, path] : {std::pair("ca", &cluster.tls.authorities),
                                        {"cert", &cluster.tls.certificate},
                                        {"cert-key", &cluster.tls.key},
                                        {"token-file", &cluster.tls.token},
                                        {"jwt-file", &cluster.tls.jwt}}) {
            const toml::node* given = table->get(key);
            if (given == nullptr) continue;
            *path = path_of(given->value_or(std::string()));
            if (path->empty()) return at(*given, std::string(key) + " must be a file name");
        }
        if (cluster.tls.certificate.empty() && !cluster.tls.key.empty()) {
            return at(node, "cert-key requires cert");
        }
        if (!cluster.tls.token.empty() && !cluster.tls.jwt.empty())
            return at(node, "token-file and jwt-file cannot be combined");
        const toml::node* listed = table->get("endpoints");
        if (listed == nullptr) return at(node, "this cluster has no endpoints");
        auto endpoints = read_endpoints(*listed);
        if (!endpoints) return endpoints.error();
        cluster.endpoints = *std::move(endpoints);
        return cluster;
    }

    Result<std::vector<std::string>, Complaint> read_endpoints(const toml::node& node) const {
        std::vector<const toml::node*> texts;
        if (const toml::array* list = node.as_array()) {
            for (const toml::node& each : *list) texts.push_back(&each);
        }
        if (texts.empty()) texts.push_back(&node);
        std::vector<std::string> endpoints;
        for (const toml::node* text : texts) {
            const auto entries = split_endpoints(text->value_or(std::string()));
            if (entries.empty())
                return at(*text, "endpoints must be a string or a non-empty list of strings");
            for (const std::string& each : entries) {
                if (const auto read = parse_endpoint(each); !read)
                    return at(*text, read.error().text);
                endpoints.push_back(each);
            }
        }
        return endpoints;
    }

    // Returns an empty string if `text` is not a file name. It may be a pasted key, which a later
    // error message would print.
    std::string path_of(const std::string& text) const {
        if (text.empty() || tls::holds_pem(text) || tls::redact_secrets(text) != text ||
            looks_like_jwt(text) || text.find('\0') != std::string::npos)
            return {};
        if (text.starts_with("~/") && !home_.empty()) return home_ + text.substr(1);
        return fs::path(file_).parent_path() / text;
    }

    std::string file_;
    std::string home_;
};

}  // namespace

bool is_cluster_name(std::string_view name) {
    constexpr std::string_view allowed = "abcdefghijklmnopqrstuvwxyz0123456789-_";
    return !name.empty() && name.size() < shown_characters_max && !name.starts_with('-') &&
           lower(std::string(name)).find_first_not_of(allowed) == std::string::npos;
}

std::string token_file_of(const std::string& file, const std::string& cluster) {
    return fs::path(file).parent_path() / "tokens" / cluster;
}

std::optional<Complaint> add_named_cluster(const std::string& file, const std::string& home,
                                           const std::string& name, const NamedCluster& cluster) {
    Complaint complaint;
    std::error_code ignored;
    const auto bytes = fs::exists(file, ignored) ? read_input(file, complaint) : std::string();
    if (!bytes) return complaint;
    toml::table table;
    toml::array endpoints;
    for (const auto& endpoint : cluster.endpoints) endpoints.push_back(endpoint);
    table.insert("endpoints", std::move(endpoints));
    for (const auto& [key, path] : {std::pair("ca", cluster.tls.authorities),
                                    {"cert", cluster.tls.certificate},
                                    {"cert-key", cluster.tls.key},
                                    {"jwt-file", cluster.tls.jwt}}) {
        if (!path.empty()) table.insert(key, fs::absolute(path, ignored).string());
    }
    std::ostringstream text;
    text << tls::as_utf8(*bytes).value_or("") << (bytes->empty() ? "" : "\n") << "[clusters."
         << name << "]\n"
         << table << '\n';
    if (text.view().size() > file_bytes_max || std::ranges::count(text.view(), '.') > dots_max) {
        return Complaint{file + " is too large to add another cluster"};
    }
    // A file that defines all clusters in one inline table cannot be extended this way.
    try {
        if (auto read = ClustersReader(file, home).read(toml::parse(text.str())); !read)
            return read.error();
    } catch (const toml::parse_error&) {
        return Complaint{"cannot add [clusters." + name + "] to " + file + "; add it manually"};
    }
    fs::create_directories(fs::path(file).parent_path(), ignored);
    auto written = AtomicFile::make(file);
    if (!written) return written.error();
    if (auto failed = written->write(text.str())) return failed;
    return written->finish();
}

Result<NamedClusters, Complaint> read_named_clusters(const std::string& file,
                                                     const std::string& home) {
    // An inaccessible home directory counts as missing, because sudo and su leave such a HOME
    // behind. If only gavel's own directory is inaccessible, that is an error, because it may hide
    // a default cluster.
    std::error_code ignored;
    std::error_code missing_reason;
    const fs::path folder = fs::path(file).parent_path();
    const bool has_folder = fs::exists(fs::symlink_status(folder, ignored));
    if (!fs::exists(fs::symlink_status(file, missing_reason))) {
        const bool is_missing = missing_reason == std::errc::no_such_file_or_directory &&
                                fs::is_directory(folder, ignored);
        if (!has_folder || is_missing)
            return NamedClusters{.missing_reason = missing_reason.message()};
        return Complaint{"cannot read " + file + ": " + missing_reason.message()};
    }
    if (!fs::is_regular_file(file, ignored)) return Complaint{file + " is not a regular file"};
    if (fs::file_size(file, ignored) > file_bytes_max) {
        return Complaint{file + " is larger than " + size_text(file_bytes_max)};
    }
    Complaint complaint;
    const auto bytes = read_input(file, complaint);
    if (!bytes) return complaint;
    const auto text = tls::as_utf8(*bytes);
    if (!text) return Complaint{file + " is neither UTF-8 nor UTF-16; save it as UTF-8"};
    if (std::ranges::count(*text, '.') > dots_max) {
        return Complaint{file + " is too complex: it contains more than " +
                         std::to_string(dots_max) + " dots"};
    }
    try {
        return ClustersReader(file, home).read(toml::parse(*text));
    } catch (const toml::parse_error& error) {
        return complaint_of(file, error);
    }
}

}  // namespace gavel::cli
