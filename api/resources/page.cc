// The page at /. Its files are in api/ui/, and it asks the API for all that it shows.

#include <algorithm>

#include "api/resources/page_files.h"
#include "api/resources/resources.h"

namespace gavel::api {
namespace {

// Users' text can become neither script nor markup, no request leaves the host, and no other site
// can put the buttons under its own.
constexpr std::string_view page_policy =
    "default-src 'none'; script-src 'self'; style-src 'self'; connect-src 'self'; img-src data:; "
    "base-uri 'none'; form-action 'none'; frame-ancestors 'none'; "
    "require-trusted-types-for 'script'";

void respond_with_file(const CallPtr& call, std::string_view name) {
    const auto files = page_files();
    const auto file = std::ranges::find(files, name, &PageFile::name);
    if (file == files.end())
        return respond(call, {ProblemCode::not_found, "the web UI has no such file"});
    Response response;
    // A member that was upgraded must not meet modules of the one before.
    response.add("Content-Type", file->type).add("Cache-Control", "no-cache");
    response.add("Content-Security-Policy", page_policy).add("X-Content-Type-Options", "nosniff");
    response.body = file->text;
    call->respond(std::move(response));
}

}  // namespace

void get_page(const CallPtr& call) { respond_with_file(call, "index.html"); }

void get_page_file(const CallPtr& call) { respond_with_file(call, call->name); }

}  // namespace gavel::api
