#include "cli/tree/deployment.h"
#include "cli/arguments/point_option.h"

#include <array>
#include <chrono>
#include <ostream>
#include <utility>

#include "base/base64.h"
#include "base/utf8.h"
#include "cli/arguments/command.h"
#include "cli/arguments/help.h"
#include "cli/client/api_call.h"
#include "cli/client/points.h"
#include "cli/common/json_view.h"
#include "cli/common/text.h"
#include "cli/runner.h"

namespace gavel::cli {
namespace {

constexpr std::size_t apply_body_bytes_max = 32U << 20U;

// Text stays text unless its escapes take more space than base64, so 16 MiB always fit the body.
void append_apply_value(std::string& body, const std::string& bytes) {
    const std::size_t begin = body.size();
    if (valid_utf8(bytes)) {
        append_json_string(body, bytes);
        if (body.size() - begin <= bytes.size() * 4 / 3 + 32) return;
        body.resize(begin);
    }
    body += '"';
    append_base64(body, bytes);
    body += R"(","encoding":"base64")";
}

std::string apply_body(const Tree& tree, const DeployOptions& options,
                       std::optional<std::uint64_t> if_as_at) {
    std::size_t estimate = 0;
    for (const auto& [name, value] : tree.values)
        estimate += name.size() + value.bytes.size() * 4 / 3 + value.content_type.size() + 96;
    std::string body = R"({"prefix":)";
    body.reserve(estimate + options.prefix.size() + 96);
    append_json_string(body, options.prefix);
    if (options.prunes) body += R"(,"prune":true)";
    if (if_as_at) body += R"(,"if_as_at":)" + std::to_string(*if_as_at);
    body += R"(,"keys":[)";
    for (const auto& [name, value] : tree.values) {
        body += body.ends_with('[') ? R"({"key":)" : R"(,{"key":)";
        append_json_string(body, name);
        body += R"(,"value":)";
        append_apply_value(body, value.bytes);
        if (!value.content_type.empty()) {
            body += R"(,"content_type":)";
            append_json_string(body, value.content_type);
        }
        body += '}';
    }
    body += "]}";
    if (body.size() > apply_body_bytes_max) {
        throw CommandFailure("too-much-at-once: the names and values take more than " +
                                 size_text(apply_body_bytes_max) +
                                 " in one request; divide them among several prefixes",
                             exit_limit);
    }
    return body;
}

Call apply_call(std::string body, bool is_dry_run) {
    // The cluster validates and replicates all of the body before it responds.
    const std::chrono::seconds longer(body.size() >> 19U);
    Call call{.method = "POST",
              .target = is_dry_run ? "/v1/apply?dry_run=true" : "/v1/apply",
              .body = std::move(body),
              .needs_key = !is_dry_run};
    call.attempt_limit += longer;
    call.patience += 2 * longer;
    return call;
}

// Shows the response to an apply in each output format.
class DeploymentReport {
public:
    DeploymentReport(const Context& context, const Deployment& deployment,
                     const DeployOptions& options, JsonView response)
        : context_(context), deployment_(deployment), options_(options), response_(response) {}

    bool has_changes() const {
        return response_["created"].number() + response_["changed"].number() +
                   response_["deleted"].number() >
               0;
    }

    void print() const {
        if (context_.prints_json()) return print_as_json();
        if (context_.format == Format::value) {
            context_.out << field("revision") << '\n';
            return;
        }
        for (const JsonView change : response_["changes"].elements())
            context_.out << change["kind"].text() << "  " << printable(change["key"].text())
                         << '\n';
        context_.out << summary() << '\n';
        if (!has_changes()) return;
        if (options_.is_dry_run)
            context_.out << "to write exactly this, replace --dry-run with: " << pins() << '\n';
        else
            context_.out << "to undo: " << undo_command() << '\n';
    }

private:
    std::string field(std::string_view name) const { return response_[name].text(); }

    std::string summary() const {
        const std::string prefix = printable(options_.prefix);
        if (!has_changes())
            return "nothing to change: " + prefix + " is up to date at revision " +
                   field("revision");
        const std::string counts = field("created") + " created, " + field("changed") +
                                   " changed, " + field("deleted") + " deleted, " +
                                   field("unchanged") + " unchanged";
        if (options_.is_dry_run) return "would update " + prefix + ", " + counts;
        return "updated " + prefix + ", " + counts + ": revision " + field("revision");
    }

    // These options make a real run fail or write what the dry run showed.
    std::string pins() const {
        const std::uint64_t source = deployment_.tree.revision;
        return (source != 0 ? "--revision " + std::to_string(source) + ' ' : "") + "--if-as-at " +
               field("revision");
    }

    // Without the condition, the rollback would also discard every later change to the tree.
    std::string undo_command() const {
        std::vector<std::string> words{"rollback", "--to", field("previous_revision"), "--if-as-at",
                                       field("revision")};
        if (options_.prefix.starts_with('-'))
            words.insert(words.end(), {"--", options_.prefix});
        else
            words.insert(words.begin() + 1, options_.prefix);
        return suggested_command(context_, words);
    }

    void print_as_json() const {
        std::string undo;
        if (has_changes() && !options_.is_dry_run) append_json_string(undo, undo_command());
        std::string skipped = "[";
        for (const std::string& name : deployment_.skipped) {
            if (skipped.size() > 1) skipped += ',';
            append_json_string(skipped, printable(name));
        }
        skipped += ']';
        const std::uint64_t source = deployment_.tree.revision;
        const std::string source_revision = source != 0 ? std::to_string(source) : "";
        const std::array<JsonMember, 3> more{
            {{"skipped", skipped}, {"source_revision", source_revision}, {"undo", undo}}};
        std::string text;
        response_.write(text, {.indent = context_.format == Format::json ? 2U : 0U}, more);
        context_.out << text << '\n';
    }

    const Context& context_;
    const Deployment& deployment_;
    const DeployOptions& options_;
    JsonView response_;
};

}  // namespace

void add_deploy_options(Command& command, DeployOptions& options) {
    command.add_flag(
        "--prune", options.prunes,
        "Delete the keys that the source lacks, except ephemeral ones and those with a TTL");
    command.add_flag("--dry-run", options.is_dry_run,
                     "Show what would change, and fail if the real run would");
    command.add_flag("--exit-code", options.exits_on_difference,
                     "Exit with 1 if anything changed or would change");
    add_point(command, "--if-as-at", options.if_as_at,
              "Write only if the tree is unchanged since this revision, time or tag");
    add_write_options(command, options.write);
}

int deploy(const Context& context, const Deployment& deployment, const DeployOptions& options) {
    auto if_as_at = resolve_point_if_given(context, options.if_as_at, options.prefix, true);
    if (!if_as_at) if_as_at = deployment.target_read_at;
    Call call = apply_call(apply_body(deployment.tree, options, if_as_at), options.is_dry_run);
    apply_write_options(call, options.write, context);
    auto response = context.client().call(call);
    if (!response) {
        DeploymentFailure failure(response.error());
        if (if_as_at && response.error().code == "precondition-failed") {
            failure.advice = {"to see what has changed, run: " +
                              suggested_command(context, {"diff", options.prefix, "--from",
                                                          std::to_string(*if_as_at)})};
        }
        if (response.error().code == "value-not-json")
            failure.advice = {"gavel apply stores such a file as text with --as-text GLOB"};
        throw failure;
    }
    const JsonDocument document(std::move(response->body));
    if (!document.root().is_object()) throw CommandFailure(not_json_failure(*response));
    const DeploymentReport report(context, deployment, options, document.root());
    report.print();
    return options.exits_on_difference && report.has_changes() ? exit_else : exit_success;
}

}  // namespace gavel::cli
