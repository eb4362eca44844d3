"""The checkout follows rules.py, and each rule detects a violation."""
from static.rules import RULES
from support.checkout import read_texts

# Each entry has a file, a text that is appended to it, and part of the expected message.
VIOLATIONS = [
    ('core/core.h', '#include "daemon/logging/log.h"', 'may not include daemon/logging/log.h'),
    ('cli/app.cc', '#include <api/http.h>', 'may not include api/http.h'),
    ('api/new/new.h', '', 'does not show its folder'),
    ('tls/certificate.cc', '#include "tls/keyring.h"', 'is part of a cycle'),
    ('clients/python/gavel/context.py', 'from .session import Session', 'is part of a cycle'),
    ('clients/javascript/src/errors.js', "import {PATIENCE} from './members.js';", 'is part of a cycle'),
    ('tests/fuzz/CMakeLists.txt', 'add_library(x ${CMAKE_SOURCE_DIR}/cli/app.cc)', 'compiles cli/app.cc'),
    ('paxos/tally.cc', '#include <thread>', 'is not pure'),
    ('core/membership/roster.h', '#include "api/http.h"', 'is not pure'),
    ('cli/lock/lease.h', '// See missing.md.', 'cites missing.md'),
    ('README.md', 'See `daemon/core.h`.', 'cites daemon/core.h'),
    ('cli/lock/lease.h', '// So (docs/paxos.md,\n// "Exactly twice").', 'no section'),
    ('cli/lock/lease.h', '// So (S99).', 'no rule'),
    ('cli/lock/lease.h', '// So (pitfall 3).', 'cites pitfall 3'),
    ('base/hash.cc', 'namespace {\nint hex(int);\n}  // namespace', 'hex is a name of base/hex.h'),
    ('statemachine/state.h', 'struct New {};', 'the hash does not count the fields of New'),
    ('api/router.cc', 'request.header("cookie");', 'does not keep the field cookie'),
    ('api/durations.cc', 'std::chrono::year_month_day date;', 'use format_utc()'),
    ('clients/go/pem.go', 'import "unicode/utf16"', 'use UTF-8 only'),
    ('clients/java/src/main/java/gavel/TlsFiles.java', '"-----BEGIN X"', 'use the PEM functions'),
]


def test_the_checkout_follows_the_rules():
    texts = read_texts()
    messages = [message for rule in RULES for message in rule(texts)]
    assert not messages, '\n'.join(messages)


def test_each_rule_detects_a_violation():
    texts = read_texts()
    for name, added, _ in VIOLATIONS:
        texts[name] = texts.get(name, '') + added + '\n'
    messages = [message for rule in RULES for message in rule(texts)]
    for name, _, expected in VIOLATIONS:
        assert any(expected in message for message in messages
                   if message.startswith(name.removesuffix('.cc'))), expected
