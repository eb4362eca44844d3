#include "statemachine/keys/packed_key.h"

#include <algorithm>
#include <limits>
#include <new>
#include <string>
#include <utility>

#include "base/invariant.h"
#include "statemachine/limits.h"

namespace gavel::statemachine {

bool KeyLabels::matches(const KeyView& key) const {
    return session == key.session && deleted_before == key.deleted_before && schema == key.schema &&
           content_type.view() == key.content_type && author.view() == key.author &&
           reason.view() == key.reason && identity.view() == key.identity && marks == key.marks &&
           has_ttl == (key.ttl != 0);
}

boost::intrusive_ptr<const KeyLabels> LabelCache::intern(const KeyView& key) {
    std::uint64_t hash = key.session + key.deleted_before + key.schema + key.marks.holder;
    if (key.ttl != 0) hash = ~hash;
    for (const std::string_view text : {key.content_type, key.author, key.reason, key.identity}) {
        if (!text.empty()) hash = hash * 31 + text.size() + static_cast<unsigned char>(text.back());
    }
    auto& cached = cache_[hash % cache_.size()];
    if (cached != nullptr && cached->matches(key)) return cached;

    auto labels = std::make_unique<KeyLabels>();
    labels->has_ttl = key.ttl != 0;
    labels->content_type = Bytes::common(key.content_type);
    labels->author = Bytes::common(key.author);
    labels->reason = Bytes::common(key.reason);
    labels->identity = Bytes::common(key.identity);
    labels->session = key.session;
    labels->deleted_before = key.deleted_before;
    labels->schema = key.schema;
    labels->marks = key.marks;
    cached = labels.release();
    return cached;
}

void PackedKey::Deleter::operator()(PackedKey* key) const noexcept {
    key->~PackedKey();
    ::operator delete(key);
}

PackedKey::Owned PackedKey::create(const KeyView& key, Bytes value, LabelCache& labels) {
    const std::string_view name = key.key;
    static_assert(key_name_bytes_max <= std::numeric_limits<std::uint16_t>::max());
    invariant(name.size() <= key_name_bytes_max, "the name of a key is within the limit");
    const auto size = static_cast<std::uint16_t>(name.size());
    const bool is_long = name.size() >= long_name;
    const std::size_t name_at = sizeof(PackedKey) + 1 + (is_long ? sizeof size : 0);
    const std::size_t expiry_bytes = key.ttl != 0 ? sizeof(Expiry) : 0;
    auto* memory = static_cast<char*>(::operator new(name_at + name.size() + expiry_bytes));
    memory[sizeof(PackedKey)] = static_cast<char>(std::min(name.size(), long_name));
    if (is_long) std::memcpy(memory + name_at - sizeof size, &size, sizeof size);
    name.copy(memory + name_at, name.size());
    Owned made(new (memory) PackedKey);
    made->set(key, std::move(value), labels);
    return made;
}

void PackedKey::set(const KeyView& key, Bytes value, LabelCache& labels) {
    static_assert(fields_of<KeyView> == 16);
    value_ = std::move(value);
    if (labels_ == nullptr || !labels_->matches(key)) {
        invariant(labels_ == nullptr || has_ttl() == (key.ttl != 0), "a key keeps its size");
        labels_ = labels.intern(key);
    }
    created_ = key.created;
    modified_ = key.modified;
    version_ = key.version;
    modified_at_ = key.modified_at;
    if (key.ttl == 0) return;
    const Expiry end{key.ttl, key.expires_at};
    std::memcpy(reinterpret_cast<char*>(this) + expiry_offset(), &end, sizeof end);  // NOLINT
}

std::ptrdiff_t PackedKey::expiry_offset() const {
    return name().data() + name().size() - reinterpret_cast<const char*>(this);  // NOLINT
}

PackedKey::Expiry PackedKey::expiry() const {
    Expiry end;
    if (!has_ttl()) return end;
    std::memcpy(&end, reinterpret_cast<const char*>(this) + expiry_offset(), sizeof end);  // NOLINT
    return end;
}

Ptr<KeyValue> PackedKey::copy() const {
    static_assert(fields_of<KeyValue> == 16);
    const auto [ttl, expires_at] = expiry();
    return std::make_shared<const KeyValue>(KeyValue{.key = std::string(name()),
                                                     .value = value_,
                                                     .content_type = labels_->content_type,
                                                     .author = labels_->author,
                                                     .created = created_,
                                                     .modified = modified_,
                                                     .version = version_,
                                                     .modified_at = modified_at_,
                                                     .session = labels_->session,
                                                     .reason = labels_->reason,
                                                     .deleted_before = labels_->deleted_before,
                                                     .schema = labels_->schema,
                                                     .identity = labels_->identity,
                                                     .marks = labels_->marks,
                                                     .ttl = ttl,
                                                     .expires_at = expires_at});
}

}  // namespace gavel::statemachine
