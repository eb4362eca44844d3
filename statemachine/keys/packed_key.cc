#include "statemachine/keys/packed_key.h"

#include <algorithm>
#include <new>
#include <string>
#include <utility>

#include "base/invariant.h"
#include "statemachine/limits.h"

namespace gavel::statemachine {

bool KeyLabels::are_those_of(const KeyView& key) const {
    return session == key.session && deleted_before == key.deleted_before && schema == key.schema &&
           content_type.view() == key.content_type && author.view() == key.author &&
           reason.view() == key.reason && identity.view() == key.identity && marks == key.marks;
}

boost::intrusive_ptr<const KeyLabels> LatestLabels::of(const KeyView& key) {
    std::uint64_t place = key.session + key.deleted_before + key.schema + key.marks.holder;
    for (const std::string_view text : {key.content_type, key.author, key.reason, key.identity}) {
        if (!text.empty())
            place = place * 31 + text.size() + static_cast<unsigned char>(text.back());
    }
    auto& latest = latest_[place % latest_.size()];
    if (latest != nullptr && latest->are_those_of(key)) return latest;

    auto made = std::make_unique<KeyLabels>();
    made->content_type = Bytes::common(key.content_type);
    made->author = Bytes::common(key.author);
    made->reason = Bytes::common(key.reason);
    made->identity = Bytes::common(key.identity);
    made->session = key.session;
    made->deleted_before = key.deleted_before;
    made->schema = key.schema;
    made->marks = key.marks;
    latest = made.release();
    return latest;
}

void KeptKey::Free::operator()(KeptKey* key) const noexcept {
    key->~KeptKey();
    ::operator delete(key);
}

KeptKey::Owned KeptKey::named(std::string_view name) {
    static_assert(name_bytes_max <= 2 * long_name);
    invariant(name.size() <= name_bytes_max, "the name of a key is short");
    const bool is_long = name.size() >= long_name;
    const std::size_t name_at = sizeof(KeptKey) + (is_long ? 2 : 1);
    auto* room = static_cast<char*>(::operator new(name_at + name.size()));
    room[sizeof(KeptKey)] = static_cast<char>(std::min(name.size(), long_name));
    if (is_long) room[name_at - 1] = static_cast<char>(name.size() - long_name);
    name.copy(room + name_at, name.size());
    return Owned(new (room) KeptKey);
}

void KeptKey::set(const KeyView& key, Bytes value, LatestLabels& labels) {
    static_assert(fields_of<KeyView> == 14);
    value_ = std::move(value);
    if (labels_ == nullptr || !labels_->are_those_of(key)) labels_ = labels.of(key);
    created_ = key.created;
    modified_ = key.modified;
    version_ = key.version;
    modified_at_ = key.modified_at;
}

Ptr<KeyValue> KeptKey::copy() const {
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
