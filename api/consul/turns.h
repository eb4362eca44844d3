#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <memory>

#include "api/call.h"

namespace gavel::api::consul {

// One change wakes all who wait for a large tree, and each would copy it. Only a few may do so at
// once; the others wait here without a copy. Of one HTTP thread.
class Turns {
public:
    using Turn = std::shared_ptr<void>;  // The next one's comes when it goes.

    // Those that found no room for their answers stand aside, so that they hold up nobody else.
    enum class Where : std::uint8_t { in_line, aside };

    void take(Mailbox& mailbox, Where where, std::function<void(Turn)> then);

private:
    static constexpr std::size_t at_once = 4;
    struct Line {
        std::deque<std::function<void(Turn)>> waiting{};
        std::size_t under_way{};
    };

    static void go_on(Mailbox& mailbox, const std::shared_ptr<Line>& line);

    std::shared_ptr<Line> line_ = std::make_shared<Line>();
    std::shared_ptr<Line> aside_ = std::make_shared<Line>();
};

}  // namespace gavel::api::consul
