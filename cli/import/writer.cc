#include "cli/import/writer.h"

#include "base/base64.h"
#include "base/hex.h"
#include "cli/content_type.h"

namespace gavel::cli {

ImportWriter::ImportWriter(const Context& context, Note note, const std::optional<Endpoint>& consul)
    : context_(context), note_(std::move(note)), own_(context.endpoints) {
    if (consul) consul_.emplace(std::vector{*consul});
}

// Before anything is written: the old Consul may still listen at that address.
std::optional<Failure> ImportWriter::check_consul_endpoint() {
    if (!consul_) return std::nullopt;
    const auto answer = consul_->call({.target = "/"});
    if (!answer) return answer.error();
    if (answer->body == "Consul Agent") return std::nullopt;
    return Failure{.code = "not-gavel",
                   .detail = consul_->present().url() + " is not the --consul-listen of a gaveld"};
}

std::optional<Failure> ImportWriter::write(const ImportedKeys& keys) {
    constexpr std::size_t operations_max = 64;
    constexpr std::size_t operation_bytes = 100;
    for (const auto& [name, key] : keys) {
        if (key.value.size() > batched_bytes_max) {
            if (auto failure = write_alone(name, key)) return failure;
            continue;
        }
        const bool by_consul = needs_consul_api(name, key);
        Batch& batch = by_consul ? consul_batch_ : own_batch_;
        const std::size_t bytes = key.value.size() + 2 * name.size() + operation_bytes;
        if (batch.operations.size() == operations_max || batch.bytes + bytes > batched_bytes_max) {
            if (auto failure = send(batch)) return failure;
        }
        batch.bytes += bytes;
        const std::string value = base64(key.value);
        if (by_consul) {
            batch.operations.push_back(
                {{"KV", {{"Verb", "set"}, {"Key", name}, {"Value", value}, {"Flags", key.flags}}}});
        } else {
            batch.operations.push_back({{"put",
                                         {{"key", name},
                                          {"value", value},
                                          {"encoding", "base64"},
                                          {"content_type", default_content_type(key.value)}}}});
        }
    }
    if (auto failure = send(own_batch_)) return failure;
    return send(consul_batch_);
}

std::optional<Failure> ImportWriter::write_alone(const std::string& name, const ImportedKey& key) {
    const bool by_consul = needs_consul_api(name, key);
    const std::string target =
        by_consul ? "/v1/kv/" + percent_encode(name) + "?flags=" + std::to_string(key.flags)
                  : "/v1/config/" + percent_encode(name);
    return send({.method = "PUT",
                 .target = target,
                 .body = key.value,
                 .content_type = default_content_type(key.value)},
                by_consul, 1);
}

std::optional<Failure> ImportWriter::send(Batch& batch) {
    const bool by_consul = &batch == &consul_batch_;
    const nlohmann::json operations = std::exchange(batch, {}).operations;
    if (operations.empty()) return std::nullopt;
    if (by_consul)
        return send({.method = "PUT", .target = "/v1/txn", .body = operations.dump()}, true,
                    operations.size());
    return send({.method = "POST",
                 .target = "/v1/transactions",
                 .body = nlohmann::json{{"then", operations}}.dump()},
                false, operations.size());
}

std::optional<Failure> ImportWriter::send(Call call, bool by_consul, std::size_t keys) {
    call.needs_key = !by_consul;
    add_note(call, context_, note_);
    const auto answer = (by_consul ? consul_.value() : own_).call(call);
    if (!answer) {
        Failure failure = answer.error();
        // Consul's API explains itself in plain text.
        if (by_consul && failure.detail.empty()) failure.detail = failure.body;
        return failure;
    }
    written_ += keys;
    return std::nullopt;
}

}  // namespace gavel::cli
