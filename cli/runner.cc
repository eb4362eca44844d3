#include "cli/runner.h"

#include <nlohmann/json.hpp>
#include <ostream>
#include <utility>

#include "cli/client/api_call.h"
#include "cli/output/render.h"

namespace gavel::cli {

int run_action(const Context& context, const std::function<int(const Context&)>& action) {
    try {
        return action(context);
    } catch (const CommandFailure& failure) {
        return context.report(failure);
    } catch (const UsageError& error) {
        context.say(error.message);
        return exit_usage;
    }
}

Call write_call(std::string method, std::string target, std::string body,
                std::string content_type) {
    return {.method = std::move(method),
            .target = std::move(target),
            .body = std::move(body),
            .content_type = std::move(content_type),
            .needs_key = true};
}

void add_condition(Call& call, std::uint64_t revision) {
    if (revision == 0) call.headers.emplace_back("If-None-Match", "*");
    if (revision != 0) call.headers.emplace_back("If-Match", '"' + std::to_string(revision) + '"');
}

nlohmann::json request(const Context& context, const Call& call) {
    return require(call_json(context.client(), call));
}

void print_result(const Context& context, const nlohmann::json& document, const std::string& value,
                  const std::string& sentence) {
    print_result(context, document, value, [&] { context.out << sentence << '\n'; });
}

void print_result(const Context& context, const nlohmann::json& document, const std::string& value,
                  const std::function<void()>& print_for_people) {
    if (context.prints_json()) {
        print_json(context, document);
    } else if (context.format == Format::value) {
        context.out << value << '\n';
    } else {
        print_for_people();
    }
}

void print_change(const Context& context, const nlohmann::json& response, const std::string& done) {
    const std::string revision = text_of(response, "revision");
    print_result(context, response, revision, done + ": revision " + revision);
}

void print_bytes(const Context& context, const std::string& bytes) {
    context.out << bytes;
    if (context.out_is_terminal && !bytes.ends_with('\n')) context.out << '\n';
}

}  // namespace gavel::cli
