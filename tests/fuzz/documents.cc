// This target covers YAML and TOML values. Each input is read as both.

#include <string>

#include "api/json/document.h"
#include "api/json/json.h"
#include "base/utf8.h"
#include "tests/fuzz/target.h"

namespace gavel::fuzz {
namespace {

void read_documents(std::string_view input) {
    if (!valid_utf8(input)) return;
    for (const auto& document : {api::read_yaml(input), api::read_toml(input)}) {
        if (!document) {
            demand(valid_utf8(document.error().why), "an error is UTF-8");
            continue;
        }
        for (const auto& root : document->roots) {
            demand(api::is_json(document->to_json(root)), "a document converts to JSON");
            demand(document->line_of(root, "/a/0/~1") > 0, "every part has a line");
        }
    }
}

Inputs some_documents() {
    return {
        "%YAML 1.2\n---\na: &x [1, 0x1f, -.5e3, ~, !!str 2, \"\\u00e9\"]\nb: *x\n---\n- |\n  é\n",
        "a: &m {x: true}\nb:\n  <<: [*m, {y: 'z'}]\n  ? c\n  : !Ref d\n",
        "a = [1, 0x1f, -1_0.5e3, true, \"\\u00e9\", 'é']\nb.c = {d = \"\"\"x\\\n y\"\"\"}\n",
        "[[a.b]] # é\nc = 2027-01-08T22:00:00.5+01:00\n[a.\"d\"]\ne = 07:00:00\nf = '''x'''\n"};
}

Inputs extreme_documents() {
    return {repeated("[", mib),
            repeated("- ", mib / 2),
            "[" + repeated("1,", mib / 2) + "]",
            numbered("%TAG !a", "! x\n", 60'000),
            numbered("- &a", " 1\n", 60'000),
            "- &a [" + repeated("1,", 1000) + "]\n" + repeated("- *a\n", 100'000),
            repeated("{<<: ", 60) + "{" + numbered("k", ": 1,", 80'000) + repeated("}", 61),
            repeated("a.", mib / 2) + "a = 1",
            numbered("[[a", "]]\n", 8000) + repeated("[[a7999]]\n", 8000),
            numbered("a", ".b = 1\n", 60'000)};
}

}  // namespace

Target documents_target() {
    return {"documents", read_documents, some_documents, extreme_documents};
}

}  // namespace gavel::fuzz
