// These are the hand-written scripts for the long key names of level 8. Sizes are literals because
// they belong to the level.
#include <string>

#include "script.h"

namespace gavel::levels {
namespace {

using namespace statemachine;  // NOLINT(google-build-using-namespace)

std::string long_key(char last, std::size_t size = 2'048) {
    return "k/" + std::string(size - 3, 'x') + last;
}

void print_key_names_at_their_limit(FormatLevel level) {
    Script script("long-names", {}, 1, level);
    const SessionId session = script.run(OpenSession{.lock_delay = 900, .consul = ConsulTerms{}});
    for (const std::size_t size : {2'049U, 2'048U}) {
        const std::string key = long_key('a', size);
        const Revision put = script.run(PutKey{.key = key, .value = "1"});
        script.run(Transact{.compares = {{Compare::Kind::exists, key}},
                            .then = {GetOperation{key}, DeleteOperation{key}}});
        script.run(RollBack{.target = key, .to = put});
        script.run(ErasePast{key});
        script.run(SetSchema{.prefix = long_key('s', size), .text = "{}"});
        script.run(SetQuota{.prefix = long_key('q', size), .bounds = {.keys = 0}});
        script.run(PutKey{.key = long_key('q', size)});
        script.run(ConsulTransact{
            {{.verb = ConsulOperation::Verb::lock, .key = key, .session = session}}});
    }
    script.run(Transact{.compares = {{Compare::Kind::token, std::string(401, 'l'), 1}}});
    script.run(EndSession{session});
    Script::restart();
}

// A name counts once for every 400 bytes. The histories are so small that they get gaps.
void print_deletes_of_long_names(FormatLevel level) {
    Script script("long-deletes",
                  {.deleted_at_once = 9,
                   .history_changes = 2,
                   .version_bytes = 12'000,
                   .retained_history_bytes = 12'000},
                  1, level);
    for (const Command& command :
         {Command(DeletePrefix{.key = "k"}),
          Command(Transact{.then = {DeleteOperation{"k", true}}}),
          Command(ConsulTransact{{{.verb = ConsulOperation::Verb::prune, .key = "k/"}}})}) {
        for (const std::size_t size : {2'048U, 401U, 400U, 3U})
            script.run(PutKey{.key = long_key('a', size)});
        script.run(command);
        script.run(DeleteKey{.key = "k/a"});
        script.run(command);
        Script::restart();
    }
}

}  // namespace

void print_long_name_scripts(FormatLevel level) {
    print_key_names_at_their_limit(level);
    print_deletes_of_long_names(level);
}

}  // namespace gavel::levels
