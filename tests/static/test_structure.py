"""The checkout follows rules.py, and each rule notices a breach."""
from static.rules import RULES
from support.checkout import read_texts

# A file, what is added to it, and what must be said of that.
BREACHES = [
    ('core/core.h', '#include "daemon/log.h"', 'may not include daemon/log.h'),
    ('cli/app.cc', '#include <api/http.h>', 'may not include api/http.h'),
    ('api/new/new.h', '', 'does not show its folder'),
    ('paxos/tally.cc', '#include <thread>', 'is not pure'),
    ('core/membership/roster.h', '#include "api/server/worker.h"', 'is not pure'),
    ('cli/lock/lease.h', '// See design.md.', 'cites design.md'),
    ('README.md', 'See `daemon/core.h`.', 'cites daemon/core.h'),
    ('cli/lock/lease.h', '// So (docs/paxos.md,\n// "Exactly twice").', 'no section'),
    ('cli/lock/lease.h', '// So (S99).', 'no rule'),
    ('cli/lock/lease.h', '// So (pitfall 3).', 'cites pitfall 3'),
    ('base/hash.cc', 'namespace {\nint hex(int);\n}  // namespace', 'hex is a name of base/hex.h'),
    ('statemachine/state.h', 'struct New {};', 'the hash does not count the fields of New'),
    ('statemachine/commands.h', 'struct Newer {};', 'do not both count the fields of Newer'),
    ('api/router.cc', 'request.header("cookie");', 'does not keep the field cookie'),
]


def test_the_checkout_follows_the_rules():
    texts = read_texts()
    broken = [said for rule in RULES for said in rule(texts)]
    assert not broken, '\n'.join(broken)


def test_each_rule_notices_a_breach():
    texts = read_texts()
    for name, added, _ in BREACHES:
        texts[name] = texts.get(name, '') + added + '\n'
    broken = [said for rule in RULES for said in rule(texts)]
    for name, _, expected in BREACHES:
        assert any(said.startswith(name) and expected in said for said in broken), expected
