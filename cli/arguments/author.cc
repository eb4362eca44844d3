#include "cli/arguments/author.h"

#include <pwd.h>
#include <unistd.h>

#include <array>

#include "base/utf8.h"
#include "cli/arguments/command.h"
#include "cli/common/text.h"

namespace gavel::cli {

namespace {

// It becomes a field of a request's header.
std::string check_note(const std::string& text) {
    if (!valid_utf8(text)) return "must be valid UTF-8";
    return check_printable(text);
}

std::string login_name() {
    passwd entry{};
    passwd* found = nullptr;
    std::array<char, 4096> texts{};
    std::string author = std::to_string(::geteuid());
    if (::getpwuid_r(::geteuid(), &entry, texts.data(), texts.size(), &found) == 0 &&
        found != nullptr) {
        author = found->pw_name;
    }
    return author;
}

}  // namespace

std::string author_of_this_process() {
    std::string author = login_name();
    std::array<char, 256> host{};
    if (::gethostname(host.data(), host.size() - 1) == 0) author.append("@").append(host.data());
    return author;
}

void add_note_options(Command& app, Note& note) {
    app.add_option("--reason", note.reason, "Reason to record in the history")->check(check_note);
    app.add_option("--author", note.author,
                   "Author to record in the history (default: GAVEL_AUTHOR, or USER@HOST)")
        ->check(check_note);
}

std::string author_of(const Context& context, const Note& note) {
    std::string author = note.author.empty() ? printable(context.author) : note.author;
    if (author.empty() && context.find_author != nullptr) author = printable(context.find_author());
    return author;
}

void add_note(Call& call, const Context& context, const Note& note) {
    const std::string author = author_of(context, note);
    if (!author.empty()) call.headers.emplace_back("Gavel-Author", author);
    if (!note.reason.empty()) call.headers.emplace_back("Gavel-Reason", note.reason);
}

}  // namespace gavel::cli
