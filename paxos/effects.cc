#include "paxos/effects.h"

#include <utility>

#include "base/append_all.h"

namespace gavel::paxos {

void append(Effects& to, Effects more) {
    append_all(to.records, std::move(more.records));
    append_all(to.once_durable, std::move(more.once_durable));
    append_all(to.at_once, std::move(more.at_once));
    append_all(to.chosen, std::move(more.chosen));
    append_all(to.reads, std::move(more.reads));
    append_all(to.log_reads, std::move(more.log_reads));
    if (more.role) to.role = more.role;
    if (more.snapshot_wanted) to.snapshot_wanted = more.snapshot_wanted;
}

}  // namespace gavel::paxos
