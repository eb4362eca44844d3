// `gavel token rotate` replaces the caller's own access token.

#include <CLI/CLI.hpp>
#include <memory>
#include <nlohmann/json.hpp>
#include <optional>

#include "cli/access/access_call.h"
#include "cli/access/token_output.h"
#include "cli/arguments/options.h"
#include "cli/client/api_call.h"
#include "cli/commands.h"
#include "cli/common/duration.h"

namespace gavel::cli {
namespace {

struct RotateOptions {
    std::string file{};
    std::optional<std::chrono::milliseconds> grace{};
};

int rotate_own_token(const Context& context, const RotateOptions& options) {
    Credentials& credentials = *context.endpoints.front().credentials;
    if (credentials.sign_in() != nullptr)
        return context.fail("an access token from --jwt-file is renewed automatically");
    if (!credentials.token().is_given())
        return context.fail("there is no access token to rotate; specify its --token-file");
    const bool is_in_place = options.file.empty();
    auto output = TokenOutput::open(
        is_in_place ? credentials.token().path() : options.file,
        is_in_place ? TokenOutput::Readers::unchanged : TokenOutput::Readers::owner);
    if (!output) {
        return context.fail(output.error().text +
                            (is_in_place ? "; use --file to write the new token elsewhere" : ""));
    }
    auto body = nlohmann::json::object();
    if (options.grace) body["grace"] = format_duration(*options.grace);
    const Call call{
        .method = "POST", .target = "/v1/access/rotate", .body = body.dump(), .needs_key = true};
    Client client(context.endpoints);
    auto rotated = call_json(client, call);
    // Only the first response contains the secret. Another rotation replaces the lost token.
    if (rotated && !rotated->contains("token")) rotated = call_json(client, call);
    if (!rotated) return fail_access_call(context, rotated.error());
    if (!rotated->contains("token")) return context.fail(lost_secret_failure(*rotated));
    return output->deliver(context, *rotated);
}

}  // namespace

void add_rotate_command(CLI::App& tokens, Action& action) {
    auto options = std::make_shared<RotateOptions>();
    auto* command =
        tokens.add_subcommand("rotate", "Replace your own access token and update its file");
    command->footer(
        "This needs no permission. The new token expires when the old one would have. If the\n"
        "command fails, run it again within the grace period.");
    add_name(*command, "--file", options->file,
             "Write the new token to this file, or - to print it (default: the token file in use)")
        ->type_name("FILE");
    add_duration(*command, "--grace", options->grace,
                 "Time for which the old token stays valid (default: 10m)", std::chrono::seconds(0),
                 std::chrono::hours(24));
    command->callback([&action, options] {
        action = [options](Context& context) { return rotate_own_token(context, *options); };
    });
}

}  // namespace gavel::cli
