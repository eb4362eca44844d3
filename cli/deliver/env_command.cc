#include <CLI/CLI.hpp>
#include <algorithm>
#include <array>
#include <format>
#include <map>
#include <nlohmann/json.hpp>
#include <optional>
#include <ostream>
#include <string>
#include <string_view>
#include <vector>

#include "base/text_format.h"
#include "base/utf8.h"
#include "cli/commands.h"
#include "cli/deliver/exporter.h"
#include "cli/output/render.h"
#include "cli/process/child.h"

namespace gavel::cli {

namespace {

struct EnvOptions {
    std::vector<std::string> prefixes{};
    std::vector<std::string> required{};
    std::vector<std::string> allowed{};
    bool allows_empty = false;
};

// Linux refuses a longer NAME=VALUE, including its final NUL.
constexpr std::size_t variable_bytes_max = 128U << 10U;

// These variables choose the code that a program runs, or the servers that it trusts. A final '*'
// stands for any text. docs/delivery.md summarises the list.
constexpr auto protected_variables = std::to_array<std::string_view>(
    {// The loader and the C library.
     "PATH", "LD_*", "GCONV_PATH", "GLIBC_TUNABLES", "LOCPATH", "NLSPATH", "HOSTALIASES", "HOME",
     "TMPDIR", "XDG_*",
     // Shells, and the programs that others start.
     "BASH*", "SHELL", "SHELLOPTS", "IFS", "CDPATH", "PS0", "PS1", "PS2", "PS4", "PROMPT_COMMAND",
     "ZDOTDIR", "EDITOR", "VISUAL", "PAGER", "GIT_SSH*", "GIT_CONFIG*", "GIT_EXEC_PATH",
     "GIT_ASKPASS", "SSH_ASKPASS",
     // Interpreters.
     "PYTHONPATH", "PYTHONHOME", "PYTHONSTARTUP", "PYTHONUSERBASE", "PYTHONWARNINGS", "PERL5*",
     "PERLLIB", "RUBYOPT", "RUBYLIB", "GEM_PATH", "GEM_HOME", "NODE_OPTIONS", "NODE_PATH",
     "CLASSPATH", "JAVA_HOME", "JAVA_OPTS", "JAVA_TOOL_OPTIONS", "JDK_JAVA_OPTIONS",
     "_JAVA_OPTIONS", "DOTNET_STARTUP_HOOKS", "PHPRC", "PHP_INI_SCAN_DIR", "LUA_*",
     // Trust and routing.
     "OPENSSL_*", "SSL_CERT_FILE", "SSL_CERT_DIR", "SSLKEYLOGFILE", "CURL_CA_BUNDLE",
     "REQUESTS_CA_BUNDLE", "NODE_EXTRA_CA_CERTS", "NODE_TLS_REJECT_UNAUTHORIZED", "HTTP_PROXY",
     "HTTPS_PROXY", "ALL_PROXY", "NOTIFY_SOCKET", "GAVEL_*"});

bool is_protected_variable(std::string_view name) {
    return std::ranges::any_of(protected_variables, [name](std::string_view pattern) {
        return pattern.ends_with('*') ? name.starts_with(pattern.substr(0, pattern.size() - 1))
                                      : name == pattern;
    });
}

// Maps db/host to DB_HOST. Returns an empty string if the result would not be a valid name.
std::string variable_name_of(std::string name) {
    if (name.empty() || (name.front() >= '0' && name.front() <= '9')) return "";
    for (char& c : name) {
        if (static_cast<unsigned char>(c) >= 0x80) return "";
        if (c >= 'a' && c <= 'z') c = static_cast<char>(c - 'a' + 'A');
        if ((c < 'A' || c > 'Z') && (c < '0' || c > '9')) c = '_';
    }
    return name;
}

// Sets the variables of one tree, replacing those of earlier trees.
void add_tree_variables(Variables& variables, const std::string& prefix, const Tree& tree,
                        const EnvOptions& options) {
    std::map<std::string, std::string> key_of;
    for (const auto& [relative, stored] : tree.values) {
        if (is_folder_marker(relative, stored)) continue;
        const std::string key = prefix + relative;
        const auto refusal = [&key](const std::string& why) {
            return CommandFailure(std::format("key '{}' {}", key, why), exit_invalid);
        };
        const std::string name = variable_name_of(relative);
        const std::string_view value = without_final_line_end(stored.bytes);
        if (name.empty())
            throw refusal("cannot name a variable; use ASCII, and do not begin with a digit");
        if (const auto [other, is_new] = key_of.emplace(name, key); !is_new)
            throw refusal("and key '" + other->second + "' both set " + name + "; rename one");
        if (is_protected_variable(name) && !std::ranges::contains(options.allowed, name))
            throw refusal(std::format("would set {0}; rename the key, or pass --allow {0}", name));
        if (value.contains('\0') || !valid_utf8(value))
            throw refusal("is not UTF-8 text without NUL; deliver it with gavel export");
        if (name.size() + value.size() + 2 > variable_bytes_max)
            throw refusal("is too large for a variable; deliver it with gavel export");
        variables[name] = value;
    }
    if (key_of.empty() && !options.allows_empty)
        throw CommandFailure("no keys start with '" + prefix + "'; --allow-empty accepts that",
                             exit_not_found);
}

void print_variables(const Context& context, const Variables& variables) {
    if (context.prints_json()) {
        auto object = nlohmann::json::object();
        for (const auto& [name, value] : variables) object[name] = *value;
        print_json(context, object);
        return;
    }
    for (const auto& [name, value] : variables) {
        std::string line = "export " + name + "='";
        for (const char c : *value) line += c == '\'' ? R"('\'')" : std::string(1, c);
        context.out << line << "'\n";
    }
}

void run_env(const Context& context, const EnvOptions& options) {
    for (const std::string& prefix : options.prefixes) require_tree_name(prefix);
    Variables variables;
    std::optional<std::uint64_t> revision;
    for (const std::string& prefix : options.prefixes) {
        const Tree tree = read_tree(context, prefix, revision, {.with_held = true});
        revision = tree.revision;
        add_tree_variables(variables, prefix, tree, options);
    }
    std::vector<std::string> missing = options.required;
    std::erase_if(missing, [&](const std::string& name) { return variables.contains(name); });
    if (!missing.empty())
        throw CommandFailure(
            "no key under " + join_list(options.prefixes, " or ") + " sets " + join_list(missing),
            exit_not_found);
    if (context.command.empty()) return print_variables(context, variables);
    replace_process(context.command, variables);
}

}  // namespace

void add_env_command(Command& app) {
    auto& command = app.add_command(
        "env", "Run a command with environment variables from keys",
        {.group = HelpGroup::keys,
         .child_mark = "--",
         .is_child_optional = true,
         .reports_omissions = false,
         .examples = "gavel env prod/api/ -- ./server\n"
                     "gavel env common/ prod/api/ --require DB_HOST -- ./server\n"
                     "gavel env prod/api/ -o json",
         .footer = "The key PREFIX/db/host sets DB_HOST. A final line end of a value is removed.\n"
                   "Without a command, the variables are printed for a POSIX shell.",
         .manual = "All prefixes are read once, at one revision. gavel then replaces itself with "
                   "the command, which receives signals directly and is not restarted."});
    auto& options = command.runs(run_env);
    command
        .add_option("PREFIX", options.prefixes,
                    "Trees to read, each ending in a slash; later ones take precedence")
        ->required();
    command
        .add_list("--require", options.required, "Fail unless a key sets this variable; repeatable")
        ->type_name("VARIABLE");
    command
        .add_list("--allow", options.allowed,
                  "Let a key set this protected variable, such as PATH; repeatable")
        ->type_name("VARIABLE");
    command.add_flag("--allow-empty", options.allows_empty, "Accept a prefix that has no keys");
}

}  // namespace gavel::cli
