#include "cli/client/destination.h"

#include <sys/stat.h>
#include <toml++/toml.h>
#include <unistd.h>

#include <algorithm>
#include <fstream>
#include <sstream>

#include "base/utf8.h"
#include "cli/command_failure.h"
#include "cli/common/text.h"
#include "cli/files/input.h"
#include "tls/pem.h"
#include "tls/token.h"

namespace gavel::cli {
namespace {

constexpr std::size_t advertised_max = 64;

std::optional<std::string> unless_empty(const std::string& text) {
    return text.empty() ? std::nullopt : std::optional(text);
}

// The command may change its working directory.
std::optional<std::string> absolute_path(const std::string& path) {
    std::error_code ignored;
    return path.empty() ? std::nullopt
                        : std::optional(std::filesystem::absolute(path, ignored).string());
}

namespace fs = std::filesystem;

struct DirectoryTrust {
    bool has_trusted_owner{};  // Root or the caller owns it.
    bool is_owner_only{};      // Only its owner can write to it.
    bool is_sticky{};          // No user can replace another user's entry.
};

// All three flags are false if the path is missing or is not a directory.
DirectoryTrust inspect_directory(const fs::path& path) {
    struct stat found{};
    if (::lstat(path.c_str(), &found) != 0 || !S_ISDIR(found.st_mode)) return {};
    return {.has_trusted_owner = found.st_uid == 0 || found.st_uid == ::geteuid(),
            .is_owner_only = (found.st_mode & (S_IWGRP | S_IWOTH)) == 0,
            .is_sticky = (found.st_mode & S_ISVTX) != 0};
}

// The service's user may own the directory, provided that only root or the caller can have created
// it.
bool is_trusted_directory(const fs::path& folder) {
    const DirectoryTrust last = inspect_directory(folder);
    if (!last.is_owner_only ||
        !(last.has_trusted_owner || inspect_directory(folder.parent_path()).is_owner_only))
        return false;
    for (fs::path above = folder; above != above.root_path();) {
        above = above.parent_path();
        const DirectoryTrust each = inspect_directory(above);
        if (!each.has_trusted_owner || !(each.is_owner_only || each.is_sticky)) return false;
    }
    return true;
}

// Returns the path gavel/gaveld.sock under `runtime_folder`, even if no process listens there,
// because a member that is down is no reason to use another cluster. Returns nothing if another
// user could have created the socket, because that user would receive the caller's values and grant
// its locks.
std::optional<std::string> find_default_socket(const std::string& runtime_folder) {
    std::error_code error;
    const fs::path folder = fs::canonical(runtime_folder, error) / "gavel";
    if (error || !is_trusted_directory(folder)) return std::nullopt;
    const fs::path path = folder / "gaveld.sock";
    return fs::is_socket(fs::symlink_status(path, error)) ? std::optional(path) : std::nullopt;
}

constexpr std::size_t file_bytes_max = 64 << 10;
// The TOML parser recurses for each part of a dotted name, and has no limit of its own.
constexpr std::ptrdiff_t dots_max = 4'096;
constexpr std::size_t shown_characters_max = 64;

CommandFailure syntax_error(const std::string& file, const toml::parse_error& error) {
    std::string what(error.description());
    if (what.ends_with("could not determine value type"))
        what = "invalid value; strings need straight quotes, such as \"this\"";
    return CommandFailure(file + ':' + std::to_string(error.source().begin.line) + ": " + what);
}

// Converts the parsed file into clusters. Each error names its line.
class ClustersReader {
public:
    ClustersReader(std::string file, std::string home)
        : file_(std::move(file)), home_(std::move(home)) {}

    NamedClusters read(const toml::table& all) const {
        check_settings(all, {"default", "clusters"});
        NamedClusters found;
        if (const toml::node* clusters = all.get("clusters")) {
            for (const auto& [name, node] : table_at(*clusters))
                found.by_name.emplace(name.str(), read_cluster(std::string(name.str()), node));
        }
        if (const toml::node* name = all.get("default")) {
            found.default_name = name->value_or(std::string());
            if (!found.by_name.contains(found.default_name))
                throw at(*name, "default must name a cluster that is defined in this file");
        }
        return found;
    }

private:
    CommandFailure at(const toml::node& node, const std::string& what) const {
        return CommandFailure(file_ + ':' + std::to_string(node.source().begin.line) + ": " + what);
    }

    const toml::table& table_at(const toml::node& node) const {
        if (!node.is_table()) throw at(node, "expected a [clusters.NAME] table");
        return *node.as_table();
    }

    void check_settings(const toml::table& table, const std::vector<std::string>& known) const {
        for (const auto& [key, node] : table) {
            if (std::ranges::count(known, key.str()) > 0) continue;
            const std::string name = shorten(key.str(), shown_characters_max);
            // TOML assigns a line at the end of the file to the last table.
            if (name == "default")
                throw at(node, "default must come before the first [clusters.NAME] table");
            const std::string suggestion = nearest(lower(name), known);
            throw at(node, "'" + name + "' is not a valid setting here" +
                               (suggestion.empty() ? "" : "; did you mean '" + suggestion + "'?"));
        }
    }

    NamedCluster read_cluster(const std::string& name, const toml::node& node) const {
        if (!is_cluster_name(name))
            throw at(node, "a cluster name must be 1 to 63 letters, digits, '-' or '_'");
        const toml::table& table = table_at(node);
        check_settings(table, {"endpoints", "ca", "cert", "cert-key", "token-file", "jwt-file"});
        NamedCluster cluster;
        TlsFiles& files = cluster.tls;
        for (const auto& [key, file] : tls_file_names) {
            const toml::node* given = table.get(key);
            if (given == nullptr) continue;
            files.*file = path_of(given->value_or(std::string()));
            if ((files.*file).empty()) throw at(*given, std::string(key) + " must be a file name");
        }
        if (files.certificate.empty() && !files.key.empty())
            throw at(node, "cert-key requires cert");
        if (!files.token.empty() && !files.jwt.empty())
            throw at(node, "token-file and jwt-file cannot be combined");
        const toml::node* listed = table.get("endpoints");
        if (listed == nullptr) throw at(node, "this cluster has no endpoints");
        cluster.endpoints = read_endpoints(*listed);

        std::error_code ignored;
        const std::string saved_token = token_file_of(file_, name);
        if (files.token.empty() && files.jwt.empty() && fs::exists(saved_token, ignored))
            files.token = saved_token;
        const std::string saved = fingerprint_file_of(file_, name);
        std::ifstream(saved) >> cluster.fingerprint;
        if (!cluster.fingerprint.empty() && !is_cluster_fingerprint(cluster.fingerprint))
            throw CommandFailure(saved + " does not contain a fingerprint; delete it");
        return cluster;
    }

    std::vector<std::string> read_endpoints(const toml::node& node) const {
        std::vector<const toml::node*> texts;
        if (const toml::array* list = node.as_array()) {
            for (const toml::node& each : *list) texts.push_back(&each);
        }
        if (texts.empty()) texts.push_back(&node);
        std::vector<std::string> endpoints;
        for (const toml::node* text : texts) {
            const auto entries = split_endpoints(text->value_or(std::string()));
            if (entries.empty())
                throw at(*text, "endpoints must be a string or a non-empty list of strings");
            for (const std::string& each : entries) {
                if (const auto read = parse_endpoint(each); !read)
                    throw at(*text, read.error().text);
                endpoints.push_back(each);
            }
        }
        return endpoints;
    }

    // Returns an empty string if `text` is not a file name. It may be a pasted key, which a later
    // error message would print.
    std::string path_of(const std::string& text) const {
        if (text.empty() || tls::holds_pem(text) || tls::redact_secrets(text) != text ||
            looks_like_jwt(text) || text.contains('\0'))
            return {};
        if (text.starts_with("~/") && !home_.empty()) return home_ + text.substr(1);
        return fs::path(file_).parent_path() / text;
    }

    std::string file_;
    std::string home_;
};

std::string why_not_defined(const std::string& name, const NamedClusters& all,
                            const SearchPaths& places) {
    if (places.clusters_file.empty())
        return "HOME or XDG_CONFIG_HOME must be set to find gavel/config.toml, which defines named "
               "clusters";
    if (!all.missing_reason.empty())
        return "cannot read " + places.clusters_file + ": " + all.missing_reason;
    std::string names;
    for (const auto& each : all.by_name) names += (names.empty() ? "" : ", ") + each.first;
    return "cluster '" + shorten(name, 64) + "' is not defined in " + places.clusters_file +
           (names.empty() ? "" : "; defined clusters: " + shorten(names, 200));
}

std::vector<Endpoint> local_endpoints(const TlsFiles& files, const SearchPaths& places) {
    // A user who gives a certificate wants to authenticate with it.
    const auto socket = files.any() ? std::nullopt : find_default_socket(places.runtime_folder);
    return socket ? choose_endpoints({"unix:" + *socket}, files) : choose_endpoints({}, files);
}

}  // namespace

bool is_cluster_fingerprint(std::string_view text) {
    return text.size() == 8 && text.find_first_not_of("0123456789abcdef") == std::string_view::npos;
}

std::string ClusterView::fingerprint() const {
    const std::lock_guard lock(mutex_);
    return fingerprint_;
}

void ClusterView::add_headers(net::HttpHeaders& headers) const {
    const std::lock_guard lock(mutex_);
    if (!fingerprint_.empty()) headers.emplace_back("If-Cluster", fingerprint_);
    if (discovers_) headers.emplace_back("Known-Endpoints", tag_);
}

bool ClusterView::observe(const Endpoint& from, const net::HttpResponse& response) {
    const std::string_view seen = response.header("gavel-cluster");
    const std::lock_guard lock(mutex_);
    if (is_cluster_fingerprint(seen)) {
        if (fingerprint_.empty()) fingerprint_ = seen;
        if (seen != fingerprint_) return false;
        std::istringstream list{std::string(response.header("gavel-endpoints"))};
        if (std::string tag; discovers_ && list >> tag) {
            tag_ = tag;
            read_advertised(list);
            update_shared_file();
        }
    }
    if (response.status < 300) preferred_ = from.url();
    return true;
}

std::vector<Endpoint> ClusterView::candidates(const std::vector<Endpoint>& configured) const {
    const Endpoint& model = configured.front();
    const bool needs_tls = std::ranges::any_of(configured, &Endpoint::is_secure);
    const bool is_local = std::ranges::any_of(configured, &Endpoint::is_on_this_machine);
    const bool has_token = model.credentials && model.credentials->token().is_given();
    std::vector<Endpoint> all = configured;
    const std::lock_guard lock(mutex_);
    for (Endpoint endpoint : advertised_) {
        const bool is_loopback = endpoint.is_on_this_machine();
        if (is_loopback && !is_local) continue;
        if (!endpoint.is_secure && (needs_tls || (has_token && !is_loopback))) continue;
        if (std::ranges::count(all, endpoint) > 0) continue;
        endpoint.credentials = model.credentials;
        endpoint.cluster = model.cluster;
        endpoint.traceparent = model.traceparent;
        endpoint.is_discovered = true;
        all.push_back(std::move(endpoint));
    }
    return all;
}

std::string ClusterView::preferred() const {
    const std::lock_guard lock(mutex_);
    return preferred_;
}

Result<std::filesystem::path, Complaint> ClusterView::share(const Endpoint& first) {
    const std::lock_guard lock(mutex_);
    shared_url_ = first.url();
    update_shared_file();
    return shared_file_.path();
}

void ClusterView::inherit(const std::filesystem::path& file, const Endpoint& first) {
    // If the parent has exited, the path may name a pipe of another process.
    std::error_code unknown;
    if (!discovers_ || !std::filesystem::is_regular_file(file, unknown)) return;
    std::ifstream text(file);
    const std::lock_guard lock(mutex_);
    if (std::string line; std::getline(text, line) && line == heading(first.url()))
        read_advertised(text);
}

std::string ClusterView::heading(const std::string& first_url) const {
    return fingerprint_ + ' ' + first_url;
}

void ClusterView::read_advertised(std::istream& urls) {
    advertised_.clear();
    for (std::string url; advertised_.size() < advertised_max && urls >> url;) {
        const auto endpoint = parse_endpoint(url);
        if (endpoint && !endpoint->is_socket()) advertised_.push_back(*endpoint);
    }
}

void ClusterView::update_shared_file() {
    if (shared_url_.empty()) return;
    std::string text = heading(shared_url_);
    for (const Endpoint& endpoint : advertised_) text += '\n' + endpoint.url();
    shared_file_.set(text);
}

std::map<std::string, std::optional<std::string>> command_environment(
    const std::vector<Endpoint>& endpoints) {
    ClusterView& cluster = *endpoints.front().cluster;
    Credentials& credentials = *endpoints.front().credentials;
    // An advertised address is passed on only if it has proved to belong to the cluster.
    std::string urls;
    for (const Endpoint& endpoint : cluster.candidates(endpoints)) {
        if (!endpoint.is_discovered || endpoint.url() == cluster.preferred())
            urls += (urls.empty() ? "" : ",") + endpoint.url();
    }
    const auto token_file = credentials.token_file_for_command();
    // Without /proc, the command has only the endpoints above.
    const auto discovery_file = cluster.share(endpoints.front());
    const TlsFiles& files = credentials.files();
    std::map<std::string, std::optional<std::string>> variables{
        {"GAVEL_ENDPOINTS", urls},
        {"GAVEL_CLUSTER", std::nullopt},
        {"GAVEL_CLUSTER_FINGERPRINT", unless_empty(cluster.fingerprint())},
        {"GAVEL_DISCOVERY_FILE", unless_empty(discovery_file ? discovery_file->string() : "")},
        {"GAVEL_CA", absolute_path(files.authorities)},
        {"GAVEL_CERT", absolute_path(files.certificate)},
        {"GAVEL_CERT_KEY", absolute_path(files.key)},
        {"GAVEL_TOKEN_FILE", absolute_path(token_file.string())},
        {"GAVEL_JWT_FILE", std::nullopt}};
    if (!cluster.discovers()) variables["GAVEL_DISCOVER"] = "false";
    return variables;
}

bool is_cluster_name(std::string_view name) {
    constexpr std::string_view allowed = "abcdefghijklmnopqrstuvwxyz0123456789-_";
    return !name.empty() && name.size() < shown_characters_max && !name.starts_with('-') &&
           lower(std::string(name)).find_first_not_of(allowed) == std::string::npos;
}

std::string token_file_of(const std::string& file, const std::string& cluster) {
    return fs::path(file).parent_path() / "tokens" / cluster;
}

std::string fingerprint_file_of(const std::string& file, const std::string& cluster) {
    return fs::path(file).parent_path() / "fingerprints" / cluster;
}

void add_named_cluster(const std::string& file, const std::string& home, const std::string& name,
                       const NamedCluster& cluster) {
    std::error_code ignored;
    const std::string bytes = fs::exists(file, ignored) ? read_input(file) : std::string();
    toml::table table;
    toml::array endpoints;
    for (const auto& endpoint : cluster.endpoints) endpoints.push_back(endpoint);
    table.insert("endpoints", std::move(endpoints));
    for (const auto& [key, member] : tls_file_names) {
        const std::string& path = cluster.tls.*member;
        if (!path.empty()) table.insert(key, fs::absolute(path, ignored).string());
    }
    std::ostringstream text;
    text << as_utf8(bytes).value_or("") << (bytes.empty() ? "" : "\n") << "[clusters." << name
         << "]\n"
         << table << '\n';
    if (text.view().size() > file_bytes_max || std::ranges::count(text.view(), '.') > dots_max) {
        throw CommandFailure(file + " is too large to add another cluster");
    }
    // A file that defines all clusters in one inline table cannot be extended this way.
    try {
        ClustersReader(file, home).read(toml::parse(text.str()));
    } catch (const toml::parse_error&) {
        throw CommandFailure("cannot add [clusters." + name + "] to " + file + "; add it manually");
    }
    fs::create_directories(fs::path(file).parent_path(), ignored);
    write_private_file(file, text.str());
}

NamedClusters read_named_clusters(const std::string& file, const std::string& home) {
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
        throw CommandFailure("cannot read " + file + ": " + missing_reason.message());
    }
    if (!fs::is_regular_file(file, ignored)) throw CommandFailure(file + " is not a regular file");
    if (fs::file_size(file, ignored) > file_bytes_max) {
        throw CommandFailure(file + " is larger than " + size_text(file_bytes_max));
    }
    const auto text = as_utf8(read_input(file));
    if (!text) throw CommandFailure(file + ' ' + not_utf8_text);
    if (std::ranges::count(*text, '.') > dots_max) {
        throw CommandFailure(file + " is too complex: it contains more than " +
                             std::to_string(dots_max) + " dots");
    }
    try {
        return ClustersReader(file, home).read(toml::parse(*text));
    } catch (const toml::parse_error& error) {
        throw syntax_error(file, error);
    }
}

SearchPaths search_paths_of(const std::string& home, const std::string& config_home) {
    SearchPaths places{.home = home, .runtime_folder = "/run"};
    // A relative path would let the working directory choose the cluster.
    if (home.starts_with('/')) places.clusters_file = home + "/.config/gavel/config.toml";
    if (config_home.starts_with('/')) places.clusters_file = config_home + "/gavel/config.toml";
    return places;
}

Destination find_destination(const Target& flags, const Target& variables,
                             const SearchPaths& places) {
    const bool flags_decide = !flags.endpoints.empty() || !flags.cluster.empty();
    const Target& given = flags_decide ? flags : variables;
    if (!flags_decide && !given.endpoints.empty() && !given.cluster.empty()) {
        throw CommandFailure("GAVEL_ENDPOINTS and GAVEL_CLUSTER are both set; unset one of them");
    }
    const TlsFiles files = choose_tls_files(flags.tls, variables.tls);
    if (given.cluster.empty() && !given.endpoints.empty())
        return {choose_endpoints(given.endpoints, files), {}, variables.fingerprint};

    const auto all = read_named_clusters(places.clusters_file, places.home);
    const std::string& name = given.cluster.empty() ? all.default_name : given.cluster;
    if (name.empty()) return {local_endpoints(files, places), {}, variables.fingerprint};
    const auto found = all.by_name.find(name);
    if (found == all.by_name.end()) throw CommandFailure(why_not_defined(name, all, places));
    // The files in the environment variables are ignored, because they may belong to another
    // cluster.
    const NamedCluster& cluster = found->second;
    const bool is_preset = flags.cluster.empty() && !variables.fingerprint.empty();
    const auto& endpoints = given.endpoints.empty() ? cluster.endpoints : given.endpoints;
    return {choose_endpoints(endpoints, choose_tls_files(flags.tls, cluster.tls)), name,
            is_preset ? variables.fingerprint : cluster.fingerprint};
}

}  // namespace gavel::cli
