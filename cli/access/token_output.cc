#include "cli/access/token_output.h"

#include <nlohmann/json.hpp>
#include <ostream>
#include <utility>

#include "cli/common/text.h"
#include "cli/output/render.h"

namespace gavel::cli {

Result<TokenOutput, Complaint> TokenOutput::open(const std::string& path, Readers readers) {
    TokenOutput output;
    output.path_ = path;
    if (!path.empty() && path != "-") {
        auto opened = AtomicFile::make(path);
        if (!opened) return opened.error();
        if (readers == Readers::unchanged) {
            if (auto complaint = opened->keep_permissions()) return *std::move(complaint);
        }
        output.file_.emplace(*std::move(opened));
    }
    return {boost::system::in_place_value, std::move(output)};
}

int TokenOutput::deliver(const Context& context, nlohmann::json created) {
    const std::string id = text_of(created, "id");
    if (file_) {
        auto complaint = file_->write(text_of(created, "token") + '\n');
        if (!complaint) complaint = file_->finish();
        if (complaint)
            return context.fail(complaint->text + "; token " + id +
                                " was created, but its secret could not be saved");
        created.erase("token");
    }
    if (context.format == Format::json || context.format == Format::jsonl) {
        print_json(context, created);
    } else if (!file_) {
        context.out << printable(text_of(created, "token")) << '\n';
    } else {
        context.out << printable(context.format == Format::value
                                     ? id
                                     : "wrote token " + id + " to " + path_)
                    << '\n';
    }
    return exit_success;
}

Failure lost_secret_failure(const nlohmann::json& created) {
    return {
        .code = "bad-answer",
        .detail = "the response with the secret of token " + text_of(created, "id") + " was lost"};
}

}  // namespace gavel::cli
