#include "api/consul/turns.h"

#include <utility>

namespace gavel::api::consul {

void Turns::take(Mailbox& mailbox, Where where, std::function<void(Turn)> then) {
    const auto& line = where == Where::aside ? aside_ : line_;
    line->waiting.push_back(std::move(then));
    go_on(mailbox, line);
}

void Turns::go_on(Mailbox& mailbox, const std::shared_ptr<Line>& line) {
    if (line->waiting.empty() || line->under_way == at_once) return;
    const auto then = std::move(line->waiting.front());
    line->waiting.pop_front();
    ++line->under_way;
    then({line.get(), [&mailbox, weak = std::weak_ptr(line)](void*) {
              const auto left = weak.lock();
              if (!left) return;
              // By mail, or a line of clients that have gone would be one deep recursion.
              mailbox.post([&mailbox, left] {
                  --left->under_way;
                  go_on(mailbox, left);
              });
          }});
}

}  // namespace gavel::api::consul
