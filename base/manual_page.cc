#include "base/manual_page.h"

#include <absl/strings/ascii.h>

namespace gavel {

namespace {

// A backslash would begin an escape, a dot or an apostrophe at the start of a line a request. A
// hyphen of a literal is to be a minus, so that it can be copied.
std::string escape(std::string_view text, bool literal) {
    std::string escaped;
    for (std::size_t i = 0; i < text.size(); ++i) {
        const char c = text[i];
        const bool begins = i == 0 || text[i - 1] == '\n';
        if (begins && (c == '.' || c == '\'')) escaped += "\\&";
        if (c == '\\') {
            escaped += "\\e";
        } else if (c == '-' && (literal || i + 1 == text.size() || text[i + 1] == '-' ||
                                (i > 0 && text[i - 1] == '-'))) {
            escaped += "\\-";
        } else if (text.compare(i, 3, "…") == 0) {
            escaped += begins ? "\\&..." : "...";
            i += 2;
        } else {
            escaped += c;
        }
    }
    return escaped;
}

// As one argument of a request.
std::string in_quotes(std::string_view text) {
    std::string escaped;
    for (const char c : escape(text, true)) {
        if (c == '"') {
            escaped += "\\(dq";
        } else {
            escaped += c == '\n' ? ' ' : c;
        }
    }
    return "\"" + escaped + "\"";
}

}  // namespace

ManualPage::ManualPage(const Title& title) {
    const std::string upper = absl::AsciiStrToUpper(std::string(title.name));
    text_ = ".TH " + in_quotes(upper) + " " + std::to_string(title.section) + " " + "\"" +
            std::string(title.date) + "\" " + in_quotes(title.version) + " \"Gavel\"\n.SH NAME\n" +
            escape(title.name, true) + " \\- " + escape(title.summary, false) + "\n";
}

void ManualPage::section(std::string_view heading) { text_ += ".SH " + in_quotes(heading) + "\n"; }

void ManualPage::subsection(std::string_view heading) {
    text_ += ".SS " + in_quotes(heading) + "\n";
}

void ManualPage::command(std::string_view line) {
    if (!text_.ends_with(".SH \"SYNOPSIS\"\n")) text_ += ".br\n";
    text_ += ".B " + in_quotes(line) + "\n";
}

void ManualPage::paragraph(std::string_view text) {
    begin_paragraph();
    text_ += escape(text, false) + "\n";
}

void ManualPage::item(std::string_view term, std::string_view text) {
    text_ += ".TP\n.B " + in_quotes(term) + "\n" +
             (text.empty() ? std::string("\\&") : escape(text, false)) + "\n";
}

void ManualPage::lines(std::string_view text) {
    begin_paragraph();
    // An empty line is written as a zero-width character, because roff tools warn of empty input
    // lines.
    std::string escaped = escape(text, true);
    for (auto at = escaped.find("\n\n"); at != std::string::npos; at = escaped.find("\n\n", at))
        escaped.insert(at + 1, "\\&");
    text_ += ".nf\n.RS 4\n" + escaped + (text.ends_with('\n') ? "" : "\n") + ".RE\n.fi\n";
}

// A heading begins one by itself.
void ManualPage::begin_paragraph() {
    const auto line = text_.rfind('\n', text_.size() - 2) + 1;
    const bool after_heading =
        text_.compare(line, 4, ".SH ") == 0 || text_.compare(line, 4, ".SS ") == 0;
    if (!after_heading) text_ += ".PP\n";
}

}  // namespace gavel
