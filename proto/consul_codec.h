#pragma once

#include <optional>

#include "proto/consul.pb.h"
#include "proto/wire.h"
#include "statemachine/commands.h"
#include "statemachine/state.h"

// These functions convert the Consul parts of commands, outcomes and rows. Only the codecs in
// proto/ use them.
namespace gavel::proto {

void put_consul(const statemachine::KeyMarks& from, schema::KeyMarks& to);
void put_consul(const statemachine::KeyDelay& from, schema::KeyDelay& to);
void put_consul(const statemachine::ConsulTerms& from, schema::ConsulTerms& to);
void put_consul(const statemachine::ConsulTransact& from, schema::ConsulTransact& to);
void put_consul(const statemachine::ConsulTransacted& from, schema::ConsulTransacted& to);

statemachine::KeyMarks take_consul(schema::KeyMarks& from, Check& check);
statemachine::KeyDelay take_consul(schema::KeyDelay& from, Check& check);
statemachine::ConsulTerms take_consul(schema::ConsulTerms& from, Check& check);
statemachine::ConsulTransact take_consul(schema::ConsulTransact& from, Check& check);
statemachine::ConsulTransacted take_consul(schema::ConsulTransacted& from, Check& check);

template <class M>
std::optional<statemachine::ConsulTerms> take_consul_terms(M& from, Check& check) {
    if (!from.has_consul()) return std::nullopt;
    return take_consul(check.known(*from.mutable_consul()), check);
}

}  // namespace gavel::proto
