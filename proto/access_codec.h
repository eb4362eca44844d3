#pragma once

#include "proto/access.pb.h"
#include "proto/wire.h"
#include "statemachine/access/changes.h"
#include "statemachine/state.h"

// These functions convert the access control parts of commands, rows and messages. Only the codecs
// in proto/ use them.
namespace gavel::proto {

void put_access(const statemachine::Caller& from, schema::Caller& to);
statemachine::Caller take_access(schema::Caller& from, Check& check);

template <class M>
void put_caller(const statemachine::Caller& from, M& to) {
    if (from.by != statemachine::Caller::By::nothing) put_access(from, *to.mutable_caller());
}

template <class M>
statemachine::Caller take_caller(M& from, Check& check) {
    if (!from.has_caller()) return {};
    return take_access(check.known(*from.mutable_caller()), check);
}

void put_access(const statemachine::AccessChange& from, schema::AccessChange& to);
statemachine::AccessChange take_access(schema::AccessChange& from, Check& check);

void put_access(const statemachine::AccessSwitch& from, schema::AccessRow& to);
void put_access(const statemachine::Policy& from, schema::AccessRow& to);
void put_access(const statemachine::Identity& from, schema::AccessRow& to);
void put_access(const statemachine::AccessToken& from, schema::AccessRow& to);
void put_access(const statemachine::Issuer& from, schema::AccessRow& to);
statemachine::RowValue take_access(schema::AccessRow& from, Check& check);

}  // namespace gavel::proto
