#pragma once

#include "proto/peer.pb.h"
#include "proto/peer_message.h"
#include "proto/wire.h"

// These functions convert the messages in which members report their health and alarms. Only the
// peer codec uses them.
namespace gavel::proto {

void put_health(const Standing& from, schema::PeerMessage& to);
void put_health(const Condition& from, schema::PeerMessage& to);
void put_health(const MemberReport& from, schema::PeerMessage& to);

Standing take_health(schema::Standing& from, Check& check);
Condition take_health(schema::Condition& from, Check& check);
// A report from below format level 8 may decode to a BootstrapBase.
PeerMessage take_health(schema::MemberReport& from, Check& check);

}  // namespace gavel::proto
