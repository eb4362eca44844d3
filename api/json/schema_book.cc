#include "api/json/schema_book.h"

#include <algorithm>

#include "api/json/value_validation.h"
#include "statemachine/rows/row_measure.h"

namespace gavel::api {

using statemachine::Ptr;
using statemachine::Schema;

Ptr<Schema> SchemaBook::governing(const core::Gateway::Schemas& schemas, std::string_view key) {
    if (schemas == nullptr) return nullptr;
    const auto prefix_of = [](const Ptr<Schema>& one) -> std::string_view { return one->prefix; };
    // Each prefix of the key begins the last schema that sorts before the key, too.
    for (auto end = schemas->end();;) {
        end = std::ranges::upper_bound(schemas->begin(), end, key, {}, prefix_of);
        if (end == schemas->begin()) return nullptr;
        const std::string_view before = prefix_of(*--end);
        if (key.starts_with(before)) return *end;
        key = {key.begin(), std::ranges::mismatch(key, before).in1};
    }
}

std::vector<JsonSchema::Reason> SchemaBook::judge(const JsonSchema& schema,
                                                  std::string_view content_type,
                                                  std::string_view value, Effort& effort) {
    return validate_typed_value(schema, content_type, value, effort);
}

SchemaBook::Verdict SchemaBook::judge(const core::Gateway::Schemas& schemas, std::string_view key,
                                      std::string_view content_type, std::string_view value,
                                      Effort& effort) {
    Verdict verdict{.schema = governing(schemas, key), .reasons = {}};
    if (verdict.schema == nullptr) return verdict;
    auto ready = find(*verdict.schema);
    if (ready == nullptr) {
        using enum JsonSchema::Dialect;
        ready = std::make_shared<Read>(JsonSchema::compile(
            verdict.schema->text, verdict.schema->is_extended ? extended : basic));
        // About what it takes. A short pattern may have many steps.
        verdict.reading =
            20 * verdict.schema->text.size() + (ready->schema ? ready->schema->bytes() : 0);
        keep(schemas, *verdict.schema, ready);
    }
    if (ready->schema) {
        const std::uint64_t before = effort.left;
        verdict.reasons = judge(*ready->schema, content_type, value, effort);
        ready->last_effort = before - effort.left;
    } else {
        verdict.reasons = {{"", "cannot be validated: " + ready->schema.error().why}};
    }
    return verdict;
}

std::uint64_t SchemaBook::last_effort(const Schema& schema) const {
    const std::lock_guard guard(mutex_);
    const auto kept = kept_.find(schema.revision);
    return kept == kept_.end() ? 0 : kept->second.read->last_effort.load();
}

std::size_t SchemaBook::kept_bytes() const {
    const std::lock_guard guard(mutex_);
    return kept_bytes_;
}

std::shared_ptr<SchemaBook::Read> SchemaBook::find(const Schema& schema) {
    const std::lock_guard guard(mutex_);
    const auto kept = kept_.find(schema.revision);
    if (kept == kept_.end()) return nullptr;
    kept->second.last_use = ++uses_;
    return kept->second.read;
}

void SchemaBook::keep(const core::Gateway::Schemas& schemas, const Schema& schema,
                      const std::shared_ptr<Read>& read) {
    const std::size_t bytes =
        sizeof(Read) + (read->schema ? read->schema->bytes() : read->schema.error().why.size());
    std::size_t bytes_max = extra_bytes;
    for (const auto& one : *schemas)
        bytes_max += statemachine::compiled_bytes_per_schema_byte * one->text.size();
    const std::lock_guard guard(mutex_);
    if (kept_.contains(schema.revision)) return;  // Another thread was quicker.
    const auto newest =
        std::ranges::max(*schemas, {}, [](const auto& one) { return one->revision; })->revision;
    std::erase_if(kept_, [&](const auto& one) {
        const auto& [revision, kept] = one;
        if (revision > newest) return false;  // The caller may have held its list for long.
        const auto current = governing(schemas, kept.prefix);
        const bool is_replaced = current == nullptr || current->revision != revision;
        if (is_replaced) kept_bytes_ -= kept.bytes;
        return is_replaced;
    });
    while (!kept_.empty() && kept_bytes_ + bytes > bytes_max) {
        const auto idlest = std::ranges::min_element(
            kept_, {}, [](const auto& one) { return one.second.last_use; });
        kept_bytes_ -= idlest->second.bytes;
        kept_.erase(idlest);
    }
    kept_bytes_ += bytes;
    kept_.emplace(schema.revision, Kept{schema.prefix, read, bytes, ++uses_});
}

}  // namespace gavel::api
