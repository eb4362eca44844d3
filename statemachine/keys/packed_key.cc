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
           reason.view() == key.reason && identity.view() == key.identity && marks == key.marks;
}

boost::intrusive_ptr<const KeyLabels> LabelCache::intern(const KeyView& key) {
    std::uint64_t hash = key.session + key.deleted_before + key.schema + key.marks.holder;
    for (const std::string_view text : {key.content_type, key.author, key.reason, key.identity}) {
        if (!text.empty()) hash = hash * 31 + text.size() + static_cast<unsigned char>(text.back());
    }
    auto& cached = cache_[hash % cache_.size()];
    if (cached != nullptr && cached->matches(key)) return cached;

    auto labels = std::make_unique<KeyLabels>();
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

PackedKey::Owned PackedKey::create(std::string_view name) {
    static_assert(key_name_bytes_max <= std::numeric_limits<std::uint16_t>::max());
    invariant(name.size() <= key_name_bytes_max, "the name of a key is within the limit");
    const auto size = static_cast<std::uint16_t>(name.size());
    const bool is_long = name.size() >= long_name;
    const std::size_t name_at = sizeof(PackedKey) + 1 + (is_long ? sizeof size : 0);
    auto* memory = static_cast<char*>(::operator new(name_at + name.size()));
    memory[sizeof(PackedKey)] = static_cast<char>(std::min(name.size(), long_name));
    if (is_long) std::memcpy(memory + name_at - sizeof size, &size, sizeof size);
    name.copy(memory + name_at, name.size());
    return Owned(new (memory) PackedKey);
}

void PackedKey::set(const KeyView& key, Bytes value, LabelCache& labels) {
    static_assert(fields_of<KeyView> == 14);
    value_ = std::move(value);
    if (labels_ == nullptr || !labels_->matches(key)) labels_ = labels.intern(key);
    created_ = key.created;
    modified_ = key.modified;
    version_ = key.version;
    modified_at_ = key.modified_at;
}

Ptr<KeyValue> PackedKey::copy() const {
    static_assert(fields_of<KeyValue> == 14);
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
                                                     .marks = labels_->marks});
}

}  // namespace gavel::statemachine
