#include "proto/consul_codec.h"

#include "base/exhaustive.h"
#include "statemachine/limits.h"

namespace gavel::proto {

using namespace statemachine;  // NOLINT(google-build-using-namespace)

void put_consul(const KeyMarks& from, schema::KeyMarks& to) {
    static_assert(fields_of<KeyMarks> == 3);
    to.set_flags(from.flags);
    to.set_lock_index(from.lock_index);
    to.set_holder(from.holder);
}

void put_consul(const KeyDelay& from, schema::KeyDelay& to) {
    static_assert(fields_of<KeyDelay> == 4);
    to.set_key(from.key);
    to.set_begun(from.begun);
    to.set_delay(from.delay);
    to.set_owner(from.owner);
}

void put_consul(const ConsulTerms& from, schema::ConsulTerms& to) {
    static_assert(fields_of<ConsulTerms> == 5);
    to.set_node(from.node);
    to.set_member(from.member);
    to.set_deletes_keys(from.deletes_keys);
    to.set_ttl(from.ttl);
    to.set_lock_delay_ns(from.lock_delay_ns);
}

void put_consul(const ConsulTransact& from, schema::ConsulTransact& to) {
    static_assert(fields_of<ConsulTransact> == 1);
    static_assert(fields_of<ConsulOperation> == 8);
    for (const ConsulOperation& operation : from.operations) {
        auto& listed = *to.add_operations();
        listed.set_verb(static_cast<std::uint32_t>(operation.verb));
        listed.set_key(operation.key);
        listed.set_value(operation.value.view().data(), operation.value.size());
        listed.set_content_type(operation.content_type);
        listed.set_flags(operation.flags);
        listed.set_index(operation.index);
        listed.set_session(operation.session);
        listed.set_schema(operation.schema);
    }
}

void put_consul(const ConsulTransacted& from, schema::ConsulTransacted& to) {
    static_assert(fields_of<ConsulTransacted> == 1);
    static_assert(fields_of<ConsulTransacted::Judged> == 2);
    for (const auto& operation : from.operations) {
        auto& listed = *to.add_operations();
        listed.set_verdict(static_cast<std::uint32_t>(operation.verdict));
        listed.set_number(operation.number);
    }
}

KeyMarks take_consul(schema::KeyMarks& from, Check& check) {
    static_assert(fields_of<KeyMarks> == 3);
    const KeyMarks marks{from.flags(), from.lock_index(), from.holder()};
    check.that(marks != KeyMarks{});
    return marks;
}

KeyDelay take_consul(schema::KeyDelay& from, Check& check) {
    static_assert(fields_of<KeyDelay> == 4);
    return {check.text(from.mutable_key(), key_name_bytes_max), from.begun(),
            check.duration(from.delay()), from.owner()};
}

ConsulTerms take_consul(schema::ConsulTerms& from, Check& check) {
    static_assert(fields_of<ConsulTerms> == 5);
    return {.node = check.text(from.mutable_node(), label_bytes_max),
            .member = check.member(from.member()),
            .deletes_keys = from.deletes_keys(),
            .ttl = check.text(from.mutable_ttl(), label_bytes_max),
            .lock_delay_ns = from.lock_delay_ns()};
}

ConsulTransact take_consul(schema::ConsulTransact& from, Check& check) {
    static_assert(fields_of<ConsulTransact> == 1);
    static_assert(fields_of<ConsulOperation> == 8);
    check.that(static_cast<std::size_t>(from.operations_size()) <= consul_operations_max);
    ConsulTransact command;
    for (auto& listed : *from.mutable_operations()) {
        const auto verb = static_cast<int>(check.known(listed).verb());
        command.operations.push_back(
            {.verb = check.alternative<ConsulOperation::Verb::unknown>(verb),
             .key = check.text(listed.mutable_key(), key_name_bytes_max),
             .value = check.bytes(listed.mutable_value(), value_bytes_max),
             .content_type = check.text(listed.mutable_content_type(), label_bytes_max),
             .flags = listed.flags(),
             .index = listed.index(),
             .session = listed.session(),
             .schema = listed.schema()});
    }
    return command;
}

ConsulTransacted take_consul(schema::ConsulTransacted& from, Check& check) {
    static_assert(fields_of<ConsulTransacted> == 1);
    static_assert(fields_of<ConsulTransacted::Judged> == 2);
    check.that(static_cast<std::size_t>(from.operations_size()) <= consul_operations_max);
    ConsulTransacted outcome;
    for (auto& listed : *from.mutable_operations()) {
        const auto verdict = static_cast<int>(check.known(listed).verdict());
        outcome.operations.push_back(
            {check.alternative<ConsulTransacted::Verdict::unknown_verb>(verdict), listed.number()});
    }
    return outcome;
}

}  // namespace gavel::proto
