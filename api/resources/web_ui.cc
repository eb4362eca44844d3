// These handlers serve the web UI at /. Its files are in api/ui/, and it gets all of its data from
// the API.

#include <algorithm>

#include "api/resources/resources.h"
#include "api/resources/web_ui_files.h"

namespace gavel::api {
namespace {

// The policy keeps users' text from becoming script or markup, keeps requests on this host, and
// prevents clickjacking.
constexpr std::string_view content_security_policy =
    "default-src 'none'; script-src 'self'; style-src 'self'; connect-src 'self'; img-src data:; "
    "base-uri 'none'; form-action 'none'; frame-ancestors 'none'; "
    "require-trusted-types-for 'script'";

void respond_with_file(const CallPtr& call, std::string_view name) {
    const auto files = web_ui_files();
    const auto file = std::ranges::find(files, name, &WebUiFile::name);
    if (file == files.end())
        return respond(call, {ProblemCode::not_found, "the web UI has no such file"});
    Response response;
    // A browser must not use cached modules of the previous version with an upgraded member.
    response.add("Content-Type", file->type).add("Cache-Control", "no-cache");
    response.add("Content-Security-Policy", content_security_policy)
        .add("X-Content-Type-Options", "nosniff");
    response.body = file->text;
    call->respond(std::move(response));
}

}  // namespace

void get_page(const CallPtr& call) { respond_with_file(call, "index.html"); }

void get_page_file(const CallPtr& call) { respond_with_file(call, call->name); }

}  // namespace gavel::api
