#pragma once

#include <functional>

#include "api/consul/wishes.h"
#include "api/watch/watch_filter.h"
#include "statemachine/machine.h"

// Blocking queries: a read that is held until its result has changed since an index.
namespace gavel::api::consul {

struct Indexes {
    statemachine::Revision told{};     // X-Consul-Index. It never goes back.
    statemachine::Revision changed{};  // The result is the same ever since; not above `told`.
};

struct Done {
    std::function<void(Response)> answer{};  // It adds the index.
    std::function<void()> lacks_room{};      // Instead of that. None: the answer waits for room.
};
// On the HTTP thread.
using Answering = std::function<void(const CallPtr& call, const Done& done)>;

// Its functions run on the core thread.
struct Question {
    // What can change the result. Without any name the state is looked at four times a second.
    WatchFilter filter{};
    bool is_a_list = true;  // Other rights then show other entries, so they raise the index.
    std::function<bool(const statemachine::Machine&)> is_large{};  // None: never.
    std::function<Indexes(const statemachine::Machine&)> indexes{};
    std::function<Answering(const statemachine::Machine&)> take{};
};

// `render` makes an answer of about so many bytes.
Answering rendered(std::size_t bytes, std::function<Response(const Call&)> render);

void answer_blocking(const CallPtr& call, const ReadWish& wish, Question question);

// None: the query is wrong, and the call is answered.
std::optional<ReadWish> wish_or_refuse(const CallPtr& call);
// Consul sends the fields of a query with these errors, too.
void refuse_query(const CallPtr& call, const Refusal& refusal);

}  // namespace gavel::api::consul
