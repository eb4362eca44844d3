#pragma once

#include <cstddef>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "api/watch/history_piece.h"
#include "api/watch/watch_stream.h"

namespace gavel::api {

// First the history that begins with `piece`, read on as the client takes it, then what comes
// above. One that takes it more slowly than the history is forgotten is cut.
void begin_stream(NewStream stream, HistoryPiece piece);

// Catches up with the history: the next piece is read when the client has taken the last one.
//
// A piece may be large, and take its time to leave. What comes meanwhile is not held against the
// client: it is kept, or, when that is too much, read from the history in its turn.
class HistoryStream : public Stream {
public:
    HistoryStream(NewStream& given, HistoryPiece piece)
        : Stream(given), piece_(std::move(piece)), owes_bookmark_(given.is_far_behind) {}

protected:
    static constexpr std::size_t replay_bytes = 64U << 10U;  // Of history, rendered at a time.

    bool has_caught_up() const override;
    void begin() override { catch_up(); }
    void on_drained() final;
    void meanwhile(const Matched& matched) override;
    void on_passed_over() override;

    // Sends what comes next, when nothing is on its way.
    virtual void go_on();
    void send_own(std::string text);
    void send_own(std::shared_ptr<const std::string> text);

    // What there was up to that revision has been sent, or will be before anything else.
    void go_on_behind(statemachine::Revision revision) {
        piece_ = {.through = revision, .is_last = true};
    }

private:
    // Both fit into what may be on its way to the client.
    std::size_t room() const { return call()->services.options.stream_bytes_max / 2; }
    bool is_leaving() const { return leaving_bytes_ > room(); }

    // One revision may have thousands of events or megabytes, and thousands of streams may resume
    // over it.
    void await_turn(std::size_t weight);
    void catch_up();
    void forget_kept();
    void send_kept();
    void read_on();
    void read_now();

    HistoryPiece piece_;
    bool owes_bookmark_;
    std::size_t next_{};           // In the changes of piece_.
    bool reading_{};               // Or waiting for its turn.
    std::size_t turn_{};           // The weight that it has waited for.
    std::size_t leaving_bytes_{};  // Sent since the client had taken everything.
    // What came behind piece_.through, the last piece there was.
    std::vector<std::shared_ptr<const std::string>> kept_{};
    std::size_t kept_bytes_{};
};

}  // namespace gavel::api
