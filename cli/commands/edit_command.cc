#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include <CLI/CLI.hpp>
#include <memory>
#include <nlohmann/json.hpp>
#include <optional>
#include <ostream>

#include "base/hex.h"
#include "cli/arguments/author.h"
#include "cli/client/api_call.h"
#include "cli/commands.h"
#include "cli/common/content_type.h"
#include "cli/common/text.h"
#include "cli/exit_code.h"
#include "cli/files/edited_file.h"
#include "cli/files/saved_json.h"
#include "cli/lock/supervisor.h"
#include "cli/output/render.h"
#include "cli/process/child.h"
#include "cli/process/signals.h"
#include "tls/text_encoding.h"

namespace gavel::cli {

namespace {

struct EditOptions {
    std::string key{};
    std::string content_type{};
    Note note{};
};

// What was there when the editing began.
struct Original {
    std::string value{};
    std::string content_type{};
    std::string etag{};     // Empty: there was no such key.
    std::string session{};  // Of an ephemeral key.
};

std::string editor_of(const char* variable) {
    const char* value = ::getenv(variable);
    return value == nullptr ? "" : value;
}

// The command of the one who edits, for a shell: it may have options. None without a terminal,
// unless it was chosen: nobody could leave it.
std::string choose_editor() {
    for (const char* variable : {"VISUAL", "EDITOR"}) {
        const std::string editor = editor_of(variable);
        if (!editor.empty()) return editor;
    }
    return ::isatty(STDIN_FILENO) == 1 ? "vi" : "";
}

class Edit {
public:
    Edit(const Context& context, const EditOptions& options)
        : context_(context), options_(options), client_(context.endpoints) {}

    int run() {
        const std::string editor = choose_editor();
        if (editor.empty()) {
            return context_.fail(
                "cannot start the default editor without a terminal; set VISUAL or EDITOR");
        }
        if (const auto failure = fetch()) return context_.fail(*failure);
        auto file = EditedFile::make(is_json_type(content_type()) ? "value.json" : "value.txt",
                                     original_.value);
        if (!file) return complain(file.error().text);
        const int code = start(editor, file->path());
        const auto left = file->read();
        if (code != 0) {
            if (!left ? file->is_there() : *left != original_.value) keep(*file);
            return code;
        }
        if (!left) {
            complain(left.error().text);
            return file->is_there() ? keep(*file) : exit_error;
        }
        return take(*file, as_before(*left));
    }

private:
    std::string target() const { return "/v1/config/" + percent_encode(options_.key); }
    const std::string& content_type() const {
        return options_.content_type.empty() ? original_.content_type : options_.content_type;
    }

    std::optional<Failure> fetch() {
        const auto answer = client_.call({.target = target()});
        if (!answer) {
            if (answer.error().code == "key-not-found") return std::nullopt;
            return answer.error();
        }
        original_ = {.value = answer->body,
                     .content_type = std::string(answer->header("content-type")),
                     .etag = std::string(answer->header("etag")),
                     .session = std::string(answer->header("gavel-session"))};
        if (original_.etag.empty()) {
            return Failure{.code = "bad-answer",
                           .detail = "the response has no ETag header",
                           .request_id = std::string(answer->header("x-request-id"))};
        }
        return std::nullopt;
    }

    // 0 once the editor has ended well; else the exit code, and the complaint is made.
    int start(const std::string& editor, const std::filesystem::path& file) const {
        SignalQueue signals{SIGINT, SIGTERM, SIGHUP, SIGQUIT, SIGCHLD, SIGCONT, SIGTTOU};
        auto child = Child::start({.command = {"/bin/sh", "-c", editor + " \"$1\"", editor, file},
                                   .signal_mask = signals.mask_before(),
                                   .signal_when_parent_dies = SIGTERM,
                                   .take_terminal = true});
        if (!child)
            return complain("cannot run /bin/sh: " + std::string(::strerror(child.error().error)));
        int signalled = 0;
        const int code = wait_for(*child, signals, signalled);
        child->take_terminal_back();
        // An editor may save and exit with 0 when it is told to end. That is no wish to put.
        if (signalled == SIGTERM || signalled == SIGHUP) return exit_by_signal(signalled);
        if (code == 0) return exit_success;
        if (signalled != 0) return exit_by_signal(signalled);
        return complain("the editor exited with code " + std::to_string(code) +
                        "; the key was not changed");
    }

    // Editors end the last line of a file, and some save a text with a byte-order mark or in
    // UTF-16. Where the value was not so, that is no change.
    std::string as_before(std::string text) const {
        const std::string& before = original_.value;
        const bool is_new = original_.etag.empty();
        const std::string_view mark = byte_order_mark(text);
        if (!mark.empty() && mark != byte_order_mark(before)) {
            const std::string plain = tls::as_utf8(text).value_or(text);
            // Without a type only JSON is surely text.
            const bool is_text = content_type().empty() ? is_json_type(default_content_type(plain))
                                                        : is_utf8_type(content_type());
            if (is_text) text = plain;
        }
        // In UTF-16 that byte is half a character.
        if (byte_order_mark(text).size() == 2 ||
            lower(content_type()).find("utf-16") != std::string::npos)
            return text;
        if (before.ends_with('\n') || !text.ends_with('\n')) return text;
        if (before.empty() && (is_new || text.find_first_not_of('\r') + 1 != text.size()))
            return text;
        text.pop_back();
        const bool is_text = text.find('\0') == std::string::npos;
        if (is_text && text.ends_with('\r') && !before.ends_with('\r')) text.pop_back();
        return text;
    }

    int take(EditedFile& file, const std::string& value) {
        const bool other_type = !original_.etag.empty() && content_type() != original_.content_type;
        if (value == original_.value && !other_type) {
            context_.say("no changes");
            return exit_success;
        }
        const std::string type =
            content_type().empty() ? default_content_type(value) : content_type();
        const auto complaint = is_json_type(type) ? json_complaint(value) : "";
        if (!complaint.empty()) {
            complain(complaint + "; the key was not changed");
            return keep(file);
        }
        Call put{.method = "PUT",
                 .target = target(),
                 .body = value,
                 .content_type = type,
                 .needs_key = true};
        // It stays as ephemeral as it is; a put without a session would make it an ordinary key.
        if (!original_.session.empty())
            put.target += "?session=" + percent_encode(original_.session);
        if (original_.etag.empty()) {
            put.headers.emplace_back("If-None-Match", "*");
        } else {
            put.headers.emplace_back("If-Match", original_.etag);
        }
        add_note(put, context_, options_.note);
        const auto answer = call_json(client_, put);
        if (answer) return print(*answer);
        context_.fail(answer.error());
        if (answer.error().code == "precondition-failed") {
            context_.say(options_.key +
                         " was modified by another client while you were editing it");
        }
        return keep(file);
    }

    int print(const nlohmann::json& answer) const {
        if (context_.format == Format::json || context_.format == Format::jsonl) {
            print_json(context_, answer);
        } else if (context_.format == Format::value) {
            context_.out << text_of(answer, "revision") << std::endl;
        } else {
            context_.out << "put " << printable(options_.key) << ": revision "
                         << text_of(answer, "revision") << ", version "
                         << text_of(answer, "version") << std::endl;
        }
        return exit_success;
    }

    int complain(const std::string& text) const { return context_.fail(text); }

    int keep(EditedFile& file) const {
        file.keep();
        context_.say("your edits are saved in " + file.path().string());
        return exit_error;
    }

    const Context& context_;
    const EditOptions& options_;
    Client client_;
    Original original_{};
};

}  // namespace

void add_edit_command(CLI::App& app, Action& action) {
    auto options = std::make_shared<EditOptions>();
    auto* command = app.add_subcommand("edit", "Edit the value of a key in a text editor");
    command->footer("The editor is $VISUAL, $EDITOR or vi, in that order.");
    command->add_option("KEY", options->key, "Key to edit; it is created if it does not exist")
        ->required();
    command
        ->add_option("--content-type", options->content_type,
                     "Content type of the value (default: unchanged, or detected for a new key)")
        ->check([](const std::string& text) {
            return text == printable(text) ? std::string() : "must not contain control characters";
        });
    add_note_options(*command, options->note);
    command->callback([&action, options] {
        action = [options](Context& context) { return Edit(context, *options).run(); };
    });
}

}  // namespace gavel::cli
