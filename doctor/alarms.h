#pragma once

#include <cstdint>
#include <string>

namespace gavel::doctor {

// Members tell their alarms as text, those of released programs too. So the meaning of an alarm is
// read from its words.

bool is_alarm_of_silence(const std::string& alarm, std::uint64_t of_member);
// The member that tells it cannot write to its disk.
bool is_alarm_of_own_disk(const std::string& alarm);
bool is_alarm_of_disk(const std::string& alarm, std::uint64_t of_member);
// The member that tells it talks to nobody meanwhile.
bool is_alarm_of_installing(const std::string& alarm);
bool is_alarm_of_catching_up(const std::string& alarm);    // Of the member that tells it.
bool is_alarm_of_damaged_log(const std::string& alarm);    // Likewise.
bool is_alarm_of_damaged_state(const std::string& alarm);  // Likewise.
// It tells of a step on the way to TLS, which `gavel doctor` explains.
bool is_alarm_of_plain(const std::string& alarm);

std::string advice_on_alarm(const std::string& alarm);

}  // namespace gavel::doctor
