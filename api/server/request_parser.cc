#include "api/server/request_parser.h"

#include <algorithm>
#include <array>
#include <boost/asio/buffer.hpp>
#include <boost/beast/http/basic_parser.hpp>
#include <boost/beast/http/error.hpp>
#include <limits>
#include <optional>
#include <span>

#include "api/http.h"

namespace gavel::api {
namespace {

namespace beast = boost::beast;
namespace http = boost::beast::http;
using boost::system::error_code;

// Those that some part of Gavel looks at; the rest is parsed and forgotten.
constexpr std::array<std::string_view, 25> kept_fields{"host",
                                                       "content-type",
                                                       "content-encoding",
                                                       "content-range",
                                                       "if-match",
                                                       "if-none-match",
                                                       "if-unmodified-since",
                                                       "if-cluster",
                                                       "if-locks-held",
                                                       "keep-type",
                                                       "known-endpoints",
                                                       "expect",
                                                       "x-request-id",
                                                       "traceparent",
                                                       "last-event-id",
                                                       "origin",
                                                       "user-agent",
                                                       "prefer",
                                                       "queue-for",
                                                       "idempotency-key",
                                                       "authorization",
                                                       "sec-fetch-site",
                                                       "x-forwarded-for",
                                                       "x-consul-token",
                                                       "x-consul-namespace"};
constexpr std::string_view kept_prefix = "gavel-";

// What one of them says another one takes back.
constexpr std::array<std::string_view, 5> single_fields{
    "content-type", "idempotency-key", "gavel-author", "gavel-reason", "gavel-lock"};

constexpr std::size_t body_reserve_max = 64 * 1024;

bool is_kept(std::string_view field) {
    return std::ranges::any_of(kept_fields,
                               [field](auto kept) { return is_in_any_case(field, kept); }) ||
           is_in_any_case(field.substr(0, kept_prefix.size()), kept_prefix);
}

// Where a request line, be it complete or not, has its version; past its end when it has none yet.
std::size_t version_at(std::string_view bytes) {
    const auto line = bytes.substr(0, bytes.find("\r\n"));
    const auto target = line.find(' ');
    const auto version = target == line.npos ? line.npos : line.find(' ', target + 1);
    return version == line.npos ? bytes.size() : version + 1;
}

// "HTTP/2.0": a version after all, only not one of those that are served.
bool is_other_major(std::string_view version) {
    return version.size() >= 8 && version.starts_with("HTTP/") && is_digit(version[5]) &&
           version[5] != '1' && version[6] == '.' && is_digit(version[7]);
}

// "HTTP/1.2": RFC 9110, section 2.5, wants it taken for the highest minor version that is known.
bool is_later_minor(std::string_view version) {
    return version.size() >= 8 && version.starts_with("HTTP/1.") && version[7] >= '2' &&
           version[7] <= '9';
}

constexpr const char* bare_line_feed = "a line ends with LF instead of CRLF";

bool has_bare_line_feed(std::string_view bytes) {
    for (auto at = bytes.find('\n'); at != bytes.npos; at = bytes.find('\n', at + 1)) {
        if (at == 0 || bytes[at - 1] != '\r') return true;
    }
    return false;
}

// Null: the header's lines are well-formed. `bytes` start with one of them, or with its end.
const char* fault_of_lines(std::string_view bytes) {
    if (bytes.starts_with("\r\n")) return nullptr;
    const char* fault = nullptr;
    for (auto at = bytes.find('\n'); at != bytes.npos; at = bytes.find('\n', at + 1)) {
        const auto next = bytes.substr(at + 1);
        if (at == 0 || bytes[at - 1] != '\r') {
            // Beast would wait for the CRLF that ends the header.
            fault = bare_line_feed;
        } else if (next.starts_with(' ') || next.starts_with('\t')) {
            // RFC 9112, section 5.2. Beast joins such lines, others take them for fields.
            return "a header is folded over several lines, which is not supported";
        } else if (next.starts_with("\r\n")) {
            break;
        }
    }
    return fault;
}

// RFC 9112, section 3.2.2: "http://host/path". Leaves the path and the query in `target`.
std::optional<std::string> take_authority(std::string& target) {
    const auto scheme = target.starts_with('/') ? target.npos : target.find("://");
    if (scheme == target.npos) return std::nullopt;
    if (const auto name = lower(target.substr(0, scheme)); name != "http" && name != "https") {
        return std::nullopt;
    }
    const auto end = std::min(target.find_first_of("/?#", scheme + 3), target.size());
    std::string authority = target.substr(scheme + 3, end - scheme - 3);
    const bool has_host = !authority.empty() && authority.front() != ':';
    if (!has_host || authority.find_first_of("@,") != authority.npos) return std::nullopt;
    target.erase(0, end);
    if (!target.starts_with('/')) target.insert(0, 1, '/');
    return authority;
}

// The largest tree fits in Base64, with its names.
constexpr std::size_t apply_body_bytes_max = 32U << 20U;

Problem too_long(ProblemKind code, const char* what, std::size_t most) {
    return {code, std::string(what) + " is longer than " + std::to_string(most) + " bytes"};
}

// Newer versions of Beast deliver trailer fields to this function, and older ones do not declare
// it.
class ParserWithoutTrailers : public http::basic_parser<true> {
    [[maybe_unused]] void on_trailer_field_impl(http::field, beast::string_view, beast::string_view,
                                                error_code&) {}
};

}  // namespace

class RequestParser::Impl final : public ParserWithoutTrailers {
public:
    Impl(std::size_t header_bytes_max, std::size_t body_bytes_max,
         std::span<const std::string_view> ignored_fields)
        : header_bytes_max_(header_bytes_max),
          body_bytes_max_(body_bytes_max),
          ignored_fields_(ignored_fields) {
        header_limit(std::numeric_limits<std::uint32_t>::max());
        body_limit(body_bytes_max);
    }

    // Beast's own limit holds for one call, and not for chunks. So it sees no more than may be.
    std::size_t feed(std::string_view bytes) {
        std::size_t taken = 0;
        while (taken < bytes.size() && !problem && !is_done()) {
            const bool in_header = !header_complete;
            const bool in_body = !in_header && (!chunked() || chunk_left_ > 0);
            const auto most =
                in_body ? bytes.npos : header_bytes_max_ - (in_header ? header_bytes_ : 0);
            const auto seen = bytes.substr(taken, most);
            error_code error;
            const auto step = in_header ? put_header(seen, error) : put(as_buffer(seen), error);
            taken += step;
            if (in_header) header_bytes_ += step;
            if (error && !problem) note(error, seen, seen.size() == most);
            if (error) break;
        }
        return taken;
    }

    Request request{};
    std::optional<Problem> problem{};
    bool header_complete{};
    bool expects_continue{};

private:
    const std::size_t header_bytes_max_;
    std::size_t body_bytes_max_;
    const std::span<const std::string_view> ignored_fields_;
    std::size_t header_bytes_{};  // That Beast has taken.
    std::uint64_t chunk_left_{};
    bool line_complete_{};
    std::optional<std::string> authority_{};  // Of the target.

    static boost::asio::const_buffer as_buffer(std::string_view bytes) {
        return {bytes.data(), bytes.size()};
    }

    std::size_t put_header(std::string_view bytes, error_code& error) {
        // A refusal has no body then, however early it comes.
        if (!line_complete_ && bytes.starts_with("HEAD ")) request.method = Method::head;
        if (const char* fault = fault_of_lines(bytes)) {
            problem = {ProblemCode::malformed_request, fault};
            return 0;
        }
        if (line_complete_ || !is_later_minor(bytes.substr(version_at(bytes)))) {
            return put(as_buffer(bytes), error);
        }
        std::string as_1_1(bytes);  // Beast would refuse it.
        as_1_1[version_at(bytes) + 7] = '1';
        return put(as_buffer(as_1_1), error);
    }

    void note(error_code error, std::string_view seen, bool is_all_that_may_be) {
        if (error == http::error::need_more && header_complete && has_bare_line_feed(seen)) {
            // Beast would wait for the CRLF that ends the header of a chunk, or the trailer.
            problem = {ProblemCode::malformed_request, bare_line_feed};
        } else if (error == http::error::need_more) {
            if (!is_all_that_may_be) return;
            const char* what =
                header_complete ? "the chunk header or trailer" : "the header section";
            problem = too_long(ProblemCode::header_too_large, what, header_bytes_max_);
            if (line_complete_ || seen.find("\r\n") != seen.npos) return;
            problem = too_long(ProblemCode::target_too_long, "the request line", header_bytes_max_);
        } else if (error == http::error::body_limit) {
            problem = too_long(ProblemCode::body_too_large, "the body", body_bytes_max_);
        } else if (error == http::error::bad_version &&
                   is_other_major(seen.substr(version_at(seen)))) {
            problem = {ProblemCode::http_version, "only HTTP/1.1 and HTTP/1.0 are supported"};
        } else {
            problem = {ProblemCode::malformed_request, error.message()};
        }
    }

    void on_request_impl(http::verb verb, beast::string_view method, beast::string_view target,
                         int version, error_code& error) override {
        line_complete_ = true;
        request.method = api::parse_method({method.data(), method.size()});
        if (request.method == Method::other) request.other_method = std::string(method);
        request.target.assign(target.data(), target.size());
        request.http_1_0 = version == 10;
        authority_ = take_authority(request.target);
        if (request.method == Method::post && request.path() == "/v1/apply") {
            body_bytes_max_ = std::max(body_bytes_max_, apply_body_bytes_max);
            body_limit(body_bytes_max_);
        }
        if (verb == http::verb::unknown) {
            problem = {ProblemCode::unknown_method,
                       "the supported methods are GET, HEAD, PUT, POST, DELETE and OPTIONS"};
        }
        // The other forms of the target (RFC 9112, section 3.2) name no resource here.
        if (!request.target.starts_with('/')) {
            if (target != "*" || verb != http::verb::options) error = http::error::bad_target;
        }
        // A fragment is the client's own; one that comes here would become part of a name.
        if (target.find('#') != beast::string_view::npos) error = http::error::bad_target;
    }

    void on_field_impl(http::field field, beast::string_view name, beast::string_view value,
                       error_code& error) override {
        if (header_complete) return;  // A trailer: nothing that is looked at may come that late.
        if (field == http::field::transfer_encoding) {
            // Beast takes other codings for "no body", which a proxy before us may see otherwise.
            const bool plain = beast::iequals(value, "chunked") && !request.http_1_0;
            if (!plain) error = http::error::bad_transfer_encoding;
            return;
        }
        // Nearly every request has this field, but only a backup over HTTP/1.0 depends on it.
        if (field == http::field::user_agent && !request.http_1_0) return;
        if (!is_kept({name.data(), name.size()})) return;
        std::string known = lower({name.data(), name.size()});
        if (among(ignored_fields_, known)) return;
        if (field == http::field::expect) expects_continue = beast::iequals(value, "100-continue");
        for (auto& each : request.headers) {
            if (each.name != known) continue;
            if (among(single_fields, known)) {
                problem = {ProblemCode::malformed_request,
                           "the header field " + known + " is repeated; send it only once"};
                error = http::error::bad_field;
                return;
            }
            each.value.append(", ").append(value.data(), value.size());
            return;
        }
        if (request.headers.empty()) request.headers.reserve(4);
        request.headers.push_back({std::move(known), std::string(value.data(), value.size())});
    }

    void on_header_impl(error_code&) override {
        header_complete = true;
        request.keep_alive = keep_alive();
        if (!authority_) return;
        // It counts in place of the Host field. A request with two of them, or none, stays wrong.
        const auto host = std::ranges::find(request.headers, "host", &Header::name);
        if (host == request.headers.end()) {
            if (request.http_1_0) request.headers.push_back({"host", *authority_});
        } else if (host->value.find(',') == std::string::npos) {
            host->value = *authority_;
        }
    }

    void on_body_init_impl(const boost::optional<std::uint64_t>& length, error_code&) override {
        if (!length) return;
        request.body.reserve(std::min<std::size_t>(*length, body_reserve_max));
    }

    std::size_t on_body_impl(beast::string_view body, error_code&) override {
        request.body.append(body.data(), body.size());
        return body.size();
    }

    void on_chunk_header_impl(std::uint64_t size, beast::string_view, error_code&) override {
        chunk_left_ = size;
    }

    std::size_t on_chunk_body_impl(std::uint64_t, beast::string_view body, error_code&) override {
        request.body.append(body.data(), body.size());
        chunk_left_ -= body.size();
        return body.size();
    }

    void on_finish_impl(error_code&) override {}
    void on_response_impl(int, beast::string_view, int, error_code&) override {}
};

RequestParser::RequestParser(std::size_t header_bytes_max, std::size_t body_bytes_max,
                             std::span<const std::string_view> ignored_fields)
    : impl_(std::make_unique<Impl>(header_bytes_max, body_bytes_max, ignored_fields)) {}
RequestParser::~RequestParser() = default;

std::size_t RequestParser::feed(std::string_view bytes) { return impl_->feed(bytes); }

RequestParser::State RequestParser::state() const {
    if (impl_->problem) return State::failed;
    return impl_->is_done() ? State::complete : State::needs_more;
}

bool RequestParser::header_complete() const { return impl_->header_complete; }

std::size_t RequestParser::body_bytes() const { return impl_->request.body.size(); }

bool RequestParser::wants_continue() const {
    return impl_->expects_continue && impl_->header_complete && !impl_->request.http_1_0 &&
           state() == State::needs_more;
}

Problem RequestParser::problem() const { return *impl_->problem; }

Request RequestParser::take() { return std::move(impl_->request); }

}  // namespace gavel::api
