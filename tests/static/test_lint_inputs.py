"""The linters' cache knows the dependencies of a C++ file."""
from lint.linters import included_by


def test_a_source_depends_on_its_headers_at_any_depth():
    texts = {'a/a.cc': '#include "a/a.h"\n#include <vector>\n#include "near.h"', 'a/near.h': '',
             'a/a.h': '#include "b/b.h"\n#include "a/a.h"', 'a/unused.h': '',
             'b/b.h': '#include "c/c.h"', 'c/c.h': ''}
    assert included_by('a/a.cc', texts) == texts.keys() - {'a/unused.h'}
