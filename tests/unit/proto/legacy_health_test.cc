#include <gmock/gmock.h>

#include "proto/codec.h"
#include "tests/support/alarms.h"

namespace gavel::proto {
namespace {

using namespace std::string_view_literals;

PeerMessage through_level_7(const PeerMessage& message) {
    return decode_peer_message(encode_for(7, message)).value();
}

TEST(LegacyHealth, UsesTheFieldsThatReleasedMembersKnow) {
    const MemberReport report{.volume = VolumeState::unwritable, .needs_snapshot = true};
    const Condition condition{.alarms = {make_alarm(AlarmCode::snapshot_installing)}};

    // The bytes are field 18 with the hashes {4, 1} and {3, 2}, field 18 with {2, 5}, and field 26
    // with one text.
    EXPECT_EQ(encode_for(7, report),
              "\x92\x01\x1a\x22\x0b\x08\x04\x11\x01\0\0\0\0\0\0\0"
              "\x22\x0b\x08\x03\x11\x02\0\0\0\0\0\0\0"sv);
    EXPECT_EQ(encode_for(1, BootstrapBase{.is_decided = true, .base = 5}),
              "\x92\x01\x0d\x22\x0b\x08\x02\x11\x05\0\0\0\0\0\0\0"sv);
    EXPECT_EQ(encode_for(7, condition), "\xd2\x01\x17\x4a\x15installing a snapshot"sv);
}

TEST(LegacyHealth, IsNotSentToMembersOfLevel8) {
    const Condition condition{.alarms = {make_alarm(AlarmCode::snapshot_installing)}};

    EXPECT_THAT(encode_for(8, condition), testing::HasSubstr("snapshot-installing"));
}

TEST(LegacyHealth, FitsIntoAFullReportAndKeepsItsNewestHashes) {
    for (const auto volume :
         {VolumeState::roomy, VolumeState::short_of_room, VolumeState::unwritable}) {
        for (const bool needs_snapshot : {false, true}) {
            MemberReport sent{
                .applied = 20'000, .volume = volume, .needs_snapshot = needs_snapshot};
            for (std::uint64_t at = state_hashes_max; at > 0; --at)
                sent.hashes.push_back({at * 1'024, at});

            const PeerMessage received = through_level_7(sent);

            if (needs_snapshot) sent.hashes.pop_back();
            if (volume != VolumeState::roomy) sent.hashes.pop_back();
            EXPECT_EQ(received, PeerMessage(sent));
        }
    }
}

TEST(LegacyHealth, CarriesTheBootstrapBase) {
    for (const bool is_decided : {false, true}) {
        const PeerMessage sent = BootstrapBase{is_decided, 6'000, "n1:7400", "0.3.0"};

        EXPECT_EQ(through_level_7(sent), sent);
    }
}

TEST(LegacyHealth, CarriesUnreachableMembersWithAndWithoutAnAlarm) {
    const PeerMessage sent =
        Condition{.alarms = {make_alarm_about(2, AlarmCode::member_unreachable, {{"name", "n2"}})},
                  .unreachable = {2, 3}};

    EXPECT_EQ(through_level_7(sent), sent);
}

TEST(LegacyHealth, KeepsWithinTheLimitsOfReleasedMembers) {
    const Alarm longest =
        make_alarm(AlarmCode::crl_overdue, {{"file", std::string(alarm_bytes_max, 'x')}});
    const Condition sent{.alarms = std::vector(told_alarms_max, longest), .unreachable = {3}};

    const auto received = std::get<Condition>(through_level_7(sent));

    EXPECT_EQ(received.alarms.front().code, AlarmCode::more_alarms);
    EXPECT_EQ(received.unreachable, sent.unreachable);
}

TEST(PeerCodec, AcceptsAnAlarmCodeOfALaterVersion) {
    std::string bytes = encode(Condition{.alarms = {make_alarm(AlarmCode::disk_full)}});
    bytes.replace(bytes.find("disk-full"), 4, "tape");

    const Alarm alarm = std::get<Condition>(decode_peer_message(bytes).value()).alarms.at(0);

    EXPECT_EQ(alarm,
              (Alarm{AlarmCode::unknown, AlarmSeverity::critical, 0, {{"text", "tape-full"}}}));
}

}  // namespace
}  // namespace gavel::proto
