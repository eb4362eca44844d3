#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include <cerrno>
#include <filesystem>
#include <nlohmann/json.hpp>
#include <optional>

#include "base/hex.h"
#include "base/utf8.h"
#include "base/value_syntax.h"
#include "cli/arguments/author.h"
#include "cli/client/api_call.h"
#include "cli/commands.h"
#include "cli/commands/key_calls.h"
#include "cli/common/content_type.h"
#include "cli/common/text.h"
#include "cli/exit_code.h"
#include "cli/files/files.h"
#include "cli/files/input.h"
#include "cli/lock/supervisor.h"
#include "cli/process/child.h"
#include "cli/process/signals.h"
#include "cli/runner.h"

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
    std::string ttl{};
};

// The command of the one who edits, for a shell: it may have options. None without a terminal,
// unless it was chosen: nobody could leave it.
std::string choose_editor() {
    for (const char* variable : {"VISUAL", "EDITOR"}) {
        const char* editor = ::getenv(variable);
        if (editor != nullptr && *editor != '\0') return editor;
    }
    return ::isatty(STDIN_FILENO) == 1 ? "vi" : "";
}

class Edit {
public:
    Edit(const Context& context, const EditOptions& options)
        : context_(context), options_(options) {}

    void run() {
        const std::string editor = choose_editor();
        if (editor.empty())
            throw CommandFailure(
                "cannot start the default editor without a terminal; set VISUAL or EDITOR");
        fetch();
        std::error_code error;
        const auto parent = std::filesystem::temp_directory_path(error);
        TemporaryFolder folder((error ? std::filesystem::path("/tmp") : parent) /
                               "gavel-edit-XXXXXX");
        if (!folder.exists())
            throw CommandFailure("cannot create " + folder.path().string() + ": " +
                                 ::strerror(errno));
        // The name is ours, never the key: keys are anybody's bytes.
        const std::string file = folder.path() / file_name();
        write_private_file(file, original_.value);
        std::optional<std::string> edited;
        try {
            start(editor, file);
            edited = read_input(file);
            take(as_before(*edited));
        } catch (CommandFailure& failure) {
            if (!edited && !has_edits(file)) throw;
            folder.keep();
            failure.advice.push_back("your edits are saved in " + file);
            throw;
        }
    }

private:
    std::string target() const { return key_target(options_.key); }
    const std::string& content_type() const {
        return options_.content_type.empty() ? original_.content_type : options_.content_type;
    }

    // The extension lets the editor choose its mode.
    const char* file_name() const {
        const auto syntax =
            content_type().empty() ? syntax_of_name(options_.key) : syntax_of_type(content_type());
        if (syntax == ValueSyntax::yaml) return "value.yaml";
        if (syntax == ValueSyntax::toml) return "value.toml";
        return syntax == ValueSyntax::json ? "value.json" : "value.txt";
    }

    void fetch() {
        const auto answer = context_.client().call({.target = target()});
        if (!answer && answer.error().code == "key-not-found") return;
        if (!answer) throw CommandFailure(answer.error());
        original_ = {.value = answer->body,
                     .content_type = std::string(answer->header("content-type")),
                     .etag = std::string(answer->header("etag")),
                     .session = std::string(answer->header("gavel-session")),
                     .ttl = std::string(answer->header("gavel-ttl"))};
        if (original_.etag.empty()) {
            throw CommandFailure(
                Failure{.code = "bad-answer",
                        .detail = "the response has no ETag header",
                        .request_id = std::string(answer->header("x-request-id"))});
        }
    }

    // Fails unless the editor ends well.
    void start(const std::string& editor, const std::string& file) const {
        SignalQueue signals{SIGINT, SIGTERM, SIGHUP, SIGQUIT, SIGCHLD, SIGCONT, SIGTTOU};
        auto child = Child::start({.command = {"/bin/sh", "-c", editor + " \"$1\"", editor, file},
                                   .signal_mask = signals.mask_before(),
                                   .signal_when_parent_dies = SIGTERM,
                                   .take_terminal = true});
        if (!child) throw CommandFailure(child.error().message);
        int signalled = 0;
        const int code = wait_for(*child, signals, signalled);
        child->take_terminal_back();
        // An editor may save and exit with 0 when it is told to end. That is no wish to put.
        if (signalled == SIGTERM || signalled == SIGHUP) throw exit_with(exit_by_signal(signalled));
        if (code == 0) return;
        if (signalled != 0) throw exit_with(exit_by_signal(signalled));
        throw CommandFailure("the editor exited with code " + std::to_string(code) +
                             "; the key was not changed");
    }

    // Editors end the last line of a file, and some add a byte-order mark. Where the value was not
    // so, that is no change.
    std::string as_before(std::string text) const {
        const std::string& before = original_.value;
        const bool is_new = original_.etag.empty();
        if (text.starts_with(utf8_byte_order_mark) && !before.starts_with(utf8_byte_order_mark)) {
            const std::string plain = text.substr(utf8_byte_order_mark.size());
            // Without a type only JSON is surely text.
            const bool is_text = content_type().empty() ? is_json_type(default_content_type(plain))
                                                        : is_utf8_type(content_type());
            if (is_text) text = plain;
        }
        // In another encoding, the last byte may be part of a character.
        const bool is_utf8 =
            valid_utf8(text) && lower(content_type()).find("utf-16") == std::string::npos;
        if (!is_utf8 && text != before + '\n') return text;
        if (before.ends_with('\n') || !text.ends_with('\n')) return text;
        if (before.empty() && (is_new || text.find_first_not_of('\r') + 1 != text.size()))
            return text;
        text.pop_back();
        const bool is_text = text.find('\0') == std::string::npos;
        if (is_text && text.ends_with('\r') && !before.ends_with('\r')) text.pop_back();
        return text;
    }

    void take(const std::string& value) {
        const bool other_type = !original_.etag.empty() && content_type() != original_.content_type;
        if (value == original_.value && !other_type) return context_.say("no changes");
        const std::string type =
            content_type().empty() ? default_content_type(value) : content_type();
        // Bare text/plain may hold any encoding, so only a change of the encoding is refused.
        if (is_utf8_type(type) && as_utf8(original_.value) && !as_utf8(value))
            throw CommandFailure("the edited file is not UTF-8 text; the key was not changed");
        const auto complaint = is_json_type(type) ? json_complaint(value) : "";
        if (!complaint.empty()) throw CommandFailure(complaint + "; the key was not changed");
        Call put = write_call("PUT", target(), value, type);
        if (content_type().empty()) put.headers.emplace_back(keep_type_header, "true");
        // It stays as ephemeral as it is; a put without a session would make it an ordinary key.
        if (!original_.session.empty())
            put.target += "?session=" + percent_encode(original_.session);
        if (!original_.ttl.empty()) put.target += "?ttl=" + percent_encode(original_.ttl);
        if (original_.etag.empty()) {
            put.headers.emplace_back("If-None-Match", "*");
        } else {
            put.headers.emplace_back("If-Match", original_.etag);
        }
        add_note(put, context_, options_.note);
        const auto answer = call_json(context_.client(), put);
        if (answer) return print_put(context_, *answer, printable(options_.key));
        if (answer.error().code != "precondition-failed") throw CommandFailure(answer.error());
        throw CommandFailure(
            answer.error(),
            {options_.key + " was modified by another client while you were editing it"});
    }

    // What cannot be read may be edits, too.
    bool has_edits(const std::string& file) const try {
        return read_input(file) != original_.value;
    } catch (const CommandFailure&) {
        std::error_code ignored;
        return std::filesystem::exists(std::filesystem::symlink_status(file, ignored));
    }

    const Context& context_;
    const EditOptions& options_;
    Original original_{};
};

}  // namespace

void add_edit_command(Command& app) {
    auto& command = app.add_command(
        "edit", "Edit the value of a key in a text editor",
        {.group = HelpGroup::keys,
         .listed_before = "txn",
         .examples = "gavel edit app/db",
         .footer = "The editor is $VISUAL, $EDITOR or vi, in that order.",
         .manual = "Copies the value to a private temporary file, starts the editor, and stores "
                   "the result only if the key has not been modified in the meantime. If the write "
                   "fails, gavel keeps the file and prints its name. A value with a JSON content "
                   "type must be valid JSON."});
    auto& options = command.runs<Edit, EditOptions>();
    command.add_argument("KEY", options.key, "Key to edit; it is created if it does not exist");
    command
        .add_option("--content-type", options.content_type,
                    "Content type of the value (default: unchanged, or detected for a new key)")
        ->check(check_printable);
    add_note_options(command, options.note);
}

}  // namespace gavel::cli
