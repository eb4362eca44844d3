#include "cli/import/writer.h"

#include <thread>
#include "base/base64.h"
#include "base/hex.h"
#include "cli/client/api_call.h"
#include "cli/common/content_type.h"
#include "cli/common/json.h"
#include "cli/import/consul_errors.h"
#include "cli/output/render.h"

namespace gavel::cli {

ImportWriter::ImportWriter(const Context& context, Note note, const std::optional<Endpoint>& consul)
    : context_(context), note_(std::move(note)), native_(context.endpoints) {
    if (consul) consul_.emplace(std::vector{*consul});
}

// This runs before anything is written, because the old Consul may still listen at that address.
std::optional<Failure> ImportWriter::check_consul_endpoint() {
    if (!consul_) return std::nullopt;
    const auto wrong_endpoint = [this](const std::string& why) {
        return Failure{.code = "wrong-endpoint", .detail = consul_->present().url() + ' ' + why};
    };
    const auto greeting = call_consul({.target = "/"});
    if (!greeting) return greeting.error();
    if (greeting->body != "Consul Agent")
        return wrong_endpoint("is not the --consul-listen address of a Gavel member");

    // Within one cluster, the revisions of successive reads never decrease.
    std::uint64_t latest = 0;
    for (const bool by_consul : {false, true, false}) {
        const auto read = by_consul ? call_consul({.target = "/v1/session/node/-"})
                                    : native_.call({.target = "/v1/config?keys_only=true&limit=1"});
        if (!read) return read.error();
        const std::uint64_t revision =
            std::strtoull(std::string(read->header("gavel-revision")).c_str(), nullptr, 10);
        if (revision == 0) {
            return Failure{.status = 403,
                           .code = "forbidden",
                           .detail =
                               "--consul-endpoint requires an access token or a certificate; the "
                               "privileges of the Unix socket do not apply there"};
        }
        if (revision < std::exchange(latest, revision))
            return wrong_endpoint("belongs to a different cluster");
    }
    return std::nullopt;
}

// This function retries by itself, because Client recognises only the transient errors of Gavel's
// own API.
Result<HttpResponse, Failure> ImportWriter::call_consul(const Call& call,
                                                        const nlohmann::json& operations) {
    for (const auto end = std::chrono::steady_clock::now() + call.patience;;) {
        // The Consul API has no sign-in, so a request to Gavel's own API renews the access token.
        const auto& credentials = native_.present().credentials;
        if (credentials && credentials->sign_in() != nullptr) {
            if (const auto caller = native_.call({.target = "/v1/access"}); !caller)
                return caller.error();
        }
        auto response = consul_.value().call(call);
        if (response) return response;
        Failure failure = translate_consul_error(response.error(), operations);
        if (failure.status == 0 || !failure.retryable || std::chrono::steady_clock::now() >= end)
            return failure;
        std::this_thread::sleep_for(std::chrono::milliseconds(200));
    }
}

std::optional<Failure> ImportWriter::load_schemas() {
    const auto response = call_json(native_, {.target = "/v1/schemas"});
    if (!response) return response.error();
    for (const auto& schema : response->value("schemas", nlohmann::json::array()))
        prefixes_with_schemas_.push_back(text_of(schema, "prefix"));
    return std::nullopt;
}

// A schema accepts only JSON, so under a schema even a bare number is stored as JSON.
std::string ImportWriter::type_of(const std::string& name, const std::string& value) const {
    const bool has_schema =
        std::ranges::any_of(prefixes_with_schemas_,
                            [&](const std::string& prefix) { return name.starts_with(prefix); });
    return has_schema && !find_json_error(value) ? "application/json" : default_content_type(value);
}

// Long names go first, so that a cluster that rejects them gets no key at all.
std::optional<Failure> ImportWriter::write(const ImportedKeys& keys) {
    if (auto failure = load_schemas()) return failure;
    if (auto failure = write_keys(keys, true)) return failure;
    return write_keys(keys, false);
}

std::optional<Failure> ImportWriter::write_keys(const ImportedKeys& keys, bool of_long_names) {
    constexpr std::size_t operations_max = 64;
    constexpr std::size_t operation_bytes = 100;
    for (const auto& [name, key] : keys) {
        if ((name.size() > short_name_bytes_max) != of_long_names) continue;
        if (key.value.size() > batched_bytes_max) {
            if (auto failure = write_unbatched(name, key)) return failure;
            continue;
        }
        const bool by_consul = needs_consul_api(name, key);
        Batch& batch = by_consul ? consul_batch_ : native_batch_;
        const std::size_t bytes = key.value.size() + 4 * name.size() + operation_bytes;
        if (batch.operations.size() == operations_max || batch.bytes + bytes > batched_bytes_max) {
            if (auto failure = send(batch)) return failure;
        }
        batch.bytes += bytes;
        const std::string value = base64(key.value);
        if (by_consul) {
            batch.operations.push_back({{"KV",
                                         {{"Verb", "cas"},
                                          {"Index", key.replaces},
                                          {"Key", name},
                                          {"Value", value},
                                          {"Flags", key.flags}}}});
        } else {
            batch.conditions.push_back({{"key", name}, {"revision", key.replaces}});
            batch.operations.push_back({{"put",
                                         {{"key", name},
                                          {"value", value},
                                          {"encoding", "base64"},
                                          {"content_type", type_of(name, key.value)}}}});
        }
    }
    if (auto failure = send(native_batch_)) return failure;
    return send(consul_batch_);
}

std::optional<Failure> ImportWriter::write_unbatched(const std::string& name,
                                                     const ImportedKey& key) {
    const bool by_consul = needs_consul_api(name, key);
    Call call{.method = "PUT",
              .target = (by_consul ? "/v1/kv/" : "/v1/config/") + percent_encode(name),
              .body = key.value,
              .content_type = type_of(name, key.value)};
    const std::string replaced = std::to_string(key.replaces);
    if (by_consul) {
        call.target += "?flags=" + std::to_string(key.flags) + "&cas=" + replaced;
    } else if (key.replaces == 0) {
        call.headers.emplace_back("If-None-Match", "*");
    } else {
        call.headers.emplace_back("If-Match", '"' + replaced + '"');
    }
    const auto response = send(std::move(call), by_consul, {});
    if (!response) {
        Failure failure = response.error();
        failure.detail = name + ": " + failure.detail;
        return failure;
    }
    if (*response == false) return concurrent_change_failure(name);
    ++written_;
    return std::nullopt;
}

// Each write is conditional on the listed revision, because the listing may have hidden a key.
std::optional<Failure> ImportWriter::send(Batch& batch) {
    const bool by_consul = &batch == &consul_batch_;
    const Batch taken = std::exchange(batch, {});
    const nlohmann::json& operations = taken.operations;
    const nlohmann::json& conditions = taken.conditions;
    if (operations.empty()) return std::nullopt;
    Call call = by_consul
                    ? Call{.method = "PUT", .target = "/v1/txn", .body = operations.dump()}
                    : Call{.method = "POST",
                           .target = "/v1/transactions",
                           .body = nlohmann::json{{"if", conditions}, {"then", operations}}.dump()};
    const auto response = send(std::move(call), by_consul, operations);
    if (!response) return response.error();
    if (response->contains("failed"))
        return concurrent_change_failure(
            text_of(conditions.at(response->value("failed", 0U)), "key"));
    written_ += operations.size();
    return std::nullopt;
}

Result<nlohmann::json, Failure> ImportWriter::send(Call call, bool by_consul,
                                                   const nlohmann::json& operations) {
    call.needs_key = !by_consul;
    add_note(call, context_, note_);
    const auto response = by_consul ? call_consul(call, operations) : native_.call(call);
    if (!response) return response.error();
    return {boost::system::in_place_value, parse_json(response->body)};
}

}  // namespace gavel::cli
