#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "alarms/alarm.h"

// Versions 0.1.0 and 0.2.0 know alarms only as English text, and recognise them by their wording.
// This adapter holds that wording, and is the only code that matches on it. It serves the `alarms`
// array of the API, and the messages to and from members of those versions.
namespace gavel::legacy {

// An alarm without a released text gets its current message.
std::string released_text(const Alarm& alarm);

// A text that no release produces gives an alarm with the code `unknown`.
Alarm parse_released_text(std::string_view text);

// Members of 0.2.0 list a peer among their alarms as soon as they do not reach it.
std::string briefly_unreachable_text(std::uint16_t member);
std::optional<std::uint16_t> parse_briefly_unreachable(std::string_view text);

}  // namespace gavel::legacy
