#include "statemachine/trees/tags.h"

#include <algorithm>
#include <memory>

#include "statemachine/rows/row_hash.h"

namespace gavel::statemachine {
namespace {

// Each tag counts this much more against a quota, so that a small quota allows only a few.
constexpr std::uint64_t tag_charge_bytes = 1'024;

std::string_view key_of_tagged(const Ptr<KeyValue>& value) { return value->key; }

std::uint64_t tagged_bytes(const Ptr<KeyValue>& value) {
    return value->key.size() + value->value.size();
}

std::uint64_t tagged_bytes(Tags::Values values) {
    std::uint64_t bytes = 0;
    for (const auto& value : values) bytes += tagged_bytes(value);
    return bytes;
}

std::uint64_t weight_of(const Tag& tag) { return tag.bytes + tag.keys * tagged_key_overhead_bytes; }

Tags::Values with_prefix(Tags::Values values, std::string_view prefix) {
    const auto first = std::ranges::lower_bound(values, prefix, {}, key_of_tagged);
    const auto has_prefix = [prefix](const auto& value) { return value->key.starts_with(prefix); };
    return {first, std::partition_point(first, values.end(), has_prefix)};
}

Row row_of(const Tag& tag, const Ptr<KeyValue>& value) {
    return {tagged_row(tag.id, value->key), std::make_shared<const TaggedValue>(tag.id, value)};
}

}  // namespace

Outcome Tags::set(Step& step, const SetTag& command, Revision revision,
                  std::vector<Ptr<KeyValue>> values) {
    const auto found = by_name_.find({command.name, command.prefix});
    const Entry* old = found != by_name_.end() ? found->second : nullptr;
    if (old != nullptr && !command.replaces)
        return TagRefused{TagRefused::Reason::exists, command.name, command.prefix};
    if (old == nullptr && tags_.size() >= limits_.tags)
        return LimitReached{LimitReached::What::tags};

    auto tag = std::make_shared<const Tag>(Tag{.id = step.revision,
                                               .name = command.name,
                                               .prefix = command.prefix,
                                               .revision = revision,
                                               .keys = values.size(),
                                               .bytes = tagged_bytes(values),
                                               .set_at = step.time,
                                               .author = command.author,
                                               .reason = command.reason,
                                               .identity = step.identity_name()});
    const std::uint64_t freed = old != nullptr ? weight_of(*old->tag) : 0;
    if (weight_ - freed + weight_of(*tag) > limits_.tagged_bytes)
        return LimitReached{LimitReached::What::tagged_bytes};
    std::vector<Quotas::Growth> growths;
    if (old == nullptr) growths.push_back({command.prefix, 0, tag_charge_bytes});
    for (const auto& value : values)
        growths.push_back({value->key, 0, static_cast<std::int64_t>(tagged_bytes(value))});
    for (const auto& value : old != nullptr ? Values(old->values) : Values())
        growths.push_back({value->key, 0, -static_cast<std::int64_t>(tagged_bytes(value))});
    if (auto exceeded = quotas_.forbids(growths)) return *std::move(exceeded);

    if (old != nullptr) erase(step, *old);
    step.rows.put(tag_row(tag->id), tag);
    quotas_.grew(tag->prefix, {0, tag_charge_bytes});
    for (const auto& value : values) {
        Row row = row_of(*tag, value);
        step.rows.put(std::move(row.key), std::move(row.value));
        quotas_.grew(value->key, {0, tagged_bytes(value)});
    }
    index(tags_[step.revision] = {tag, std::move(values)});
    return TagSet{tag->revision, tag->keys, tag->bytes, tag->set_at};
}

Outcome Tags::remove(Step& step, const RemoveTag& command) {
    const auto found = by_name_.find({command.name, command.prefix});
    if (found == by_name_.end()) return RuleNotFound{};
    erase(step, *found->second);
    return Done{};
}

void Tags::index(const Entry& entry) {
    by_name_[{entry.tag->name, entry.tag->prefix}] = &entry;
    by_revision_.emplace(entry.tag->revision, &entry);
    weight_ += weight_of(*entry.tag);
}

void Tags::erase(Step& step, const Entry& entry) {
    const Ptr<Tag> tag = entry.tag;
    for (const auto& value : entry.values) {
        const Row row = row_of(*tag, value);
        step.rows.erase(RowKey(row.key), measure_row(row.key, row.value));
        quotas_.shrank(value->key, {0, tagged_bytes(value)});
    }
    step.rows.erase(tag_row(tag->id), measure_row(tag_row(tag->id), tag));
    weight_ -= weight_of(*tag);
    quotas_.shrank(tag->prefix, {0, tag_charge_bytes});
    std::erase_if(by_revision_, [&entry](const auto& one) { return one.second == &entry; });
    by_name_.erase({tag->name, tag->prefix});
    tags_.erase(tag->id);
}

const Tag* Tags::named(std::string_view name, std::string_view scope) const {
    for (std::size_t slash = 0; (slash = scope.rfind('/')) != scope.npos;) {
        const auto found = by_name_.find({name, scope.substr(0, slash + 1)});
        if (found != by_name_.end()) return found->second->tag.get();
        scope = scope.substr(0, slash);
    }
    return nullptr;
}

std::vector<Ptr<Tag>> Tags::list(std::string_view prefix) const {
    std::vector<Ptr<Tag>> related;
    for (const auto& [id, entry] : tags_) {
        if (entry.tag->prefix.starts_with(prefix) || prefix.starts_with(entry.tag->prefix))
            related.push_back(entry.tag);
    }
    return related;
}

std::optional<Tags::Values> Tags::values_at(std::string_view prefix, Revision revision) const {
    const auto [first, last] = by_revision_.equal_range(revision);
    for (auto at = first; at != last; ++at) {
        const Entry& entry = *at->second;
        if (prefix.starts_with(entry.tag->prefix)) return with_prefix(entry.values, prefix);
    }
    return std::nullopt;
}

const Tag* Tags::keeping_old_value(std::string_view key, Revision current) const {
    for (const auto& [id, entry] : tags_) {
        const auto at = std::ranges::lower_bound(entry.values, key, {}, key_of_tagged);
        if (at != entry.values.end() && (*at)->key == key && (*at)->modified != current)
            return entry.tag.get();
    }
    return nullptr;
}

std::uint64_t Tags::bytes_under(std::string_view prefix) const {
    std::uint64_t bytes = 0;
    for (const auto& [id, entry] : tags_) {
        bytes += entry.tag->prefix.starts_with(prefix)
                     ? entry.tag->bytes + tag_charge_bytes
                     : tagged_bytes(with_prefix(entry.values, prefix));
    }
    return bytes;
}

void Tags::load(Ptr<Tag> tag) {
    Entry& entry = tags_[tag->id];
    entry.tag = std::move(tag);
}

void Tags::load(const TaggedValue& kept) { tags_[kept.tag].values.push_back(kept.value); }

bool Tags::finish_load() {
    for (auto& [id, entry] : tags_) {
        if (entry.tag == nullptr || entry.tag->keys != entry.values.size() ||
            entry.tag->bytes != tagged_bytes(entry.values)) {
            return false;
        }
        std::ranges::sort(entry.values, {}, key_of_tagged);
        index(entry);
    }
    return by_name_.size() == tags_.size();
}

void Tags::append_rows(std::vector<Row>& rows) const {
    for (const auto& [id, entry] : tags_) {
        rows.emplace_back(tag_row(id), entry.tag);
        for (const auto& value : entry.values) rows.push_back(row_of(*entry.tag, value));
    }
}

}  // namespace gavel::statemachine
