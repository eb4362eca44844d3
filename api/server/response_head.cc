#include "api/server/response_head.h"

#include "api/access/redaction.h"
#include "api/statuses.h"
#include "base/str_append.h"

namespace gavel::api {
namespace {

bool has_content(unsigned status) { return status != 204 && status != 304; }

// The response's own fields stand in `head` from `fields` on.
void keep_from_shared_caches(std::string& head, std::size_t fields) {
    constexpr std::string_view own = "Cache-Control: ";
    std::size_t at = head.find(own, fields);
    // A user's text in another field may read the same.
    while (at != std::string::npos && head[at - 1] != '\n') at = head.find(own, at + 1);
    if (at == std::string::npos) {
        head += "Cache-Control: no-store\r\n";
    } else if (head.compare(at + own.size(), 8, "no-store") != 0) {
        head.insert(at + own.size(), "private, ");
    }
}

}  // namespace

void append_head(std::string& out, const Response& response, const CommonFields& common) {
    str_append(out, "HTTP/1.1 ", response.status, " ", reason_phrase(response.status));
    if (common.part) {
        str_append(out, "\r\nGavel-Part: ", *common.part, "\r\n", response.fields);
    } else {
        str_append(out, "\r\nDate: ", common.date, "\r\n", response.fields);
    }
    if (common.depends_on_caller) keep_from_shared_caches(out, out.size() - response.fields.size());
    if (common.is_partial) out += partial_field;
    if (!common.streamed && has_content(response.status)) {
        str_append(out, "Content-Length: ", response.content().size(), "\r\n");
    }
    str_append(out, "Gavel-Revision: ", common.applied,
               "\r\nGavel-Leader: ", common.leader == 0 ? "none" : std::to_string(common.leader),
               "\r\nX-Request-Id: ", common.request_id, "\r\n");
    if (!common.cluster.empty()) str_append(out, "Gavel-Cluster: ", common.cluster, "\r\n");
    if (const auto& list = common.endpoints)
        str_append(out, "Gavel-Endpoints: ", list->tag, " ", list->urls, "\r\n");
    if (common.depends_on_origin) out += "Vary: Origin\r\n";
    if (!common.origin.empty()) {
        out.append("Access-Control-Allow-Origin: ").append(common.origin);
        out += "\r\nAccess-Control-Expose-Headers: *\r\n";
    }
    if (!common.keep_alive) {
        out += "Connection: close\r\n";
    } else if (common.http_1_0) {
        out += "Connection: keep-alive\r\n";
    }
    out += "\r\n";
}

}  // namespace gavel::api
