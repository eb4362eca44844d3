"""Rules that the compiler does not enforce. Each takes the files by path, and yields its violations."""

import os
import re
from collections.abc import Iterator
from fnmatch import fnmatch
from graphlib import CycleError, TopologicalSorter

Texts = dict[str, str]

PURE = ('alarms', 'paxos', 'statemachine', 'core')
IMPURE = re.compile(
    r'#include <(thread|\w*mutex|condition_variable|future|iostream|fstream|filesystem|ctime|cstdio|random'
    r'|unordered_\w+|sys/\S+|unistd\.h|boost/(asio|beast)\S*|lmdb\.h)>|_clock::now'
    r'|\brand\(\)|\btime\((nullptr|NULL|0)\)|#include "api/'
    r'|\b(clock_gettime|gettimeofday|random_device|mt19937|getrandom|getenv|fopen|printf|std::c(out|err))\b')


def module_of(name: str) -> str:
    return name.split('/')[0]


def sources(texts: Texts) -> Iterator[tuple[str, str]]:
    """Yields the C++ files of the product."""
    for name, text in texts.items():
        if name.endswith(('.cc', '.h')) and module_of(name) not in ('tests', 'cmake'):
            yield name, text


def includes(texts: Texts) -> Iterator[str]:
    """A module includes only what its row in docs/architecture.md allows."""
    rows = re.findall(r'^\| `(\w+)/` \|.*\|(.*)\|$', texts['docs/architecture.md'], re.M)
    allowed = {module: {module, *re.findall(r'\w+', others)} for module, others in rows}
    for name, text in sources(texts):
        if f'| `{os.path.dirname(name)}/` |' not in texts['docs/architecture.md']:
            yield f'{name}: docs/architecture.md does not show its folder'
        for other in re.findall(r'^\s*#\s*include\s*["<]([^">]+)', text, re.M):
            is_ours = other in texts or module_of(other) in allowed or '../' in other
            if is_ours and module_of(other) not in allowed.get(module_of(name), ()):
                yield f'{name}: may not include {other}'


def dependencies(texts: Texts) -> Iterator[tuple[str, str]]:
    """Yields each file of the product with each path that it includes or imports."""
    for name, text in sources(texts):
        for other in re.findall(r'^#include "(.+)"', text, re.M):
            yield name, other
    for name, text in texts.items():
        if not name.startswith(('clients/', 'api/ui/')):
            continue
        imported = []
        if name.endswith('.py'):
            for path, names in re.findall(r'^ *from \.(\w*) import (.+)', text, re.M):
                imported += [f'{each}.py' for each in ([path] if path else names.split(', '))]
        elif name.endswith('.js'):
            # Types that a comment imports do not affect the order in which modules load.
            code = re.sub(r'(?s)/\*\*.*?\*/', '', text)
            imported = re.findall(r"""\b(?:from |import[ (])['"](\.[^'"]+)""", code)
        for other in imported:
            yield name, os.path.normpath(os.path.join(os.path.dirname(name), other))


def cycles(texts: Texts) -> Iterator[str]:
    """No files include or import each other in a cycle. A header and its .cc file count as one."""
    graph: dict[str, list[str]] = {}
    for files in dependencies(texts):
        name, other = (re.sub(r'\.cc$', '.h', each) for each in files)
        if name != other:
            graph.setdefault(name, []).append(other)
    while True:
        try:
            TopologicalSorter(graph).prepare()
            return
        except CycleError as error:
            cycle = error.args[1][::-1]
        yield f'{min(cycle)}: is part of a cycle: {" -> ".join(cycle)}'
        graph[cycle[0]].remove(cycle[1])


def linked_modules(texts: Texts) -> Iterator[str]:
    """A test target links the library of a module, and does not compile its sources."""
    for name, text in texts.items():
        if module_of(name) != 'tests' or not name.endswith('CMakeLists.txt'):
            continue
        for path in re.findall(r'\w[\w/*]*\.cc\b', re.sub(r'#.*|\$\{\w+\}', '', text)):
            if any(fnmatch(source, path) for source, _ in sources(texts)):
                yield f'{name}: compiles {path} of the product'


def purity(texts: Texts) -> Iterator[str]:
    """The modules that the simulator runs use no clock, thread, I/O or entropy."""
    for name, text in sources(texts):
        if module_of(name) in PURE and (found := IMPURE.search(re.sub(r'//.*', '', text))):
            yield f'{name}: is not pure: {found[0]}'


NO_CITATIONS = {'sysexits.h', 'OUT.cc'}  # These are a header of the C library and a word in a usage line.


def prose_of(name: str, text: str) -> str:
    if name.endswith(('.cc', '.h', '.mjs')):
        text = ' '.join(re.findall(r'(?:^|\s)// ?(.*)', text))
    elif not name.endswith(('.md', '.yaml')):
        text = ' '.join(re.findall(r'(?:^|\s)# (.*)', text) + re.findall(r'"""(.*?)"""', text, re.S))
    return re.sub(r'https?://\S+', '', text)


def citations(texts: Texts) -> Iterator[str]:
    """Comments and pages cite only files, sections and rules that are in the repository."""
    suffixes = {name.split('/', depth)[-1] for name in texts for depth in range(name.count('/') + 1)}
    for name, text in texts.items():
        prose = prose_of(name, text)
        for cited in re.findall(r'(?<![\w*/.<-])(?:\.\./)*(\w[\w/-]*\.(?:md|cc|h|py|mjs))\b', prose):
            if cited not in suffixes and cited not in NO_CITATIONS:
                yield f'{name}: cites {cited}, which is not there'
        for page, section in re.findall(r'\((docs/[\w-]+\.md), "?([\w ]+)"?\)', prose):
            if not re.search(rf'^#+ {section}$', texts.get(page, ''), re.M | re.I):
                yield f'{name}: cites "{section}", which is no section of {page}'
        for rule in re.findall(r'\bS\d\d\b', prose):
            if rule not in texts['docs/paxos.md']:
                yield f'{name}: cites {rule}, which is no rule of docs/paxos.md'
        for cited in re.findall(r'\b(?:pitfall|finding|issue)s? #?\d+', prose, re.I):
            yield f'{name}: cites {cited} of a list that is not there'


PRIVATE = re.compile(r'^namespace \{\n(.*?)^\}  // namespace$', re.M | re.S)


def declared(code: str) -> set[str]:
    """Returns the names of the types, functions and constants that are declared in the first column."""
    names = set(re.findall(r'^(?:struct|class|enum class) (\w+)[^;\n]*\{', code, re.M))
    for line in re.findall(r'^(?!using|template|namespace|struct|class|enum)[\w\[].*', code, re.M):
        while (shorter := re.sub(r'<[^<>]*>', '', line)) != line:
            line = shorter
        names.update(re.findall(r'^[^({=]*?[ &*](\w+)(?:\[\w*\])? ?[({=;]', line))
    return names


def private_names(texts: Texts) -> Iterator[str]:
    """Private names are unique in a module. In its unity build, one could hide or overload another."""
    first: dict[tuple[str, ...], str] = {}
    for name, text in sorted(sources(texts), key=lambda source: source[0].endswith('.cc')):
        space = (module_of(name), *re.findall(r'^namespace (gavel\S*) \{', text, re.M)[-1:])
        if name.endswith('.h'):
            first.update({(*space, public): name for public in declared(text)})
            continue
        code = ''.join(PRIVATE.findall(text))
        for private in sorted(declared(code)):
            other = first.setdefault((*space, private), name)
            # A file may overload a public function that it defines itself.
            if other != name and private not in declared(PRIVATE.sub('', text)):
                yield f'{name}: {private} is a name of {other}, too'


ROWS = ['statemachine/types.h', 'statemachine/state.h', 'statemachine/outcomes.h',
        'statemachine/access/records.h']
NEVER_HASHED = {'Row'}


def counted_fields(texts: Texts) -> Iterator[str]:
    """The hash counts the fields of each struct (base/exhaustive.h). The codec does that by itself."""
    for header in ROWS:
        for struct in sorted(set(re.findall(r'^ *struct (\w+) \{', texts[header], re.M)) - NEVER_HASHED):
            count = re.compile(rf'static_assert\(fields_of<[\w:]*\b{struct}> ==')
            if not count.search(texts['statemachine/rows/row_hash.cc']):
                yield f'{header}: the hash does not count the fields of {struct}'


def kept_header_fields(texts: Texts) -> Iterator[str]:
    """Handlers read only header fields that the parser keeps. Tests without a connection bypass it."""
    kept = texts['api/server/request_parser.cc']
    for name, text in sources(texts):
        for field in re.findall(r'request\.header\("(?!gavel-)([^"]+)"\)', text):
            if module_of(name) == 'api' and f'"{field}"' not in kept:
                yield f'{name}: the parser does not keep the field {field}'


# Each pattern finds hand-written plumbing, and comes with what to use instead.
PLUMBING = {
    r'(?i)\\xff\\xfe|\\xfe\\xff|utf-?16-?[lb]e|unicode/utf16': 'UTF-8 only, as in as_utf8()',
    r'\b(gmtime(_r)?|str[fp]time|year_month_day|hh_mm_ss)\b': 'format_utc() or parse_utc()',
    r'0123456789\+/"|\bEVP_(En|De)codeBlock\b': 'base/base64.h',
    r'"-----(BEGIN|END) ': 'the PEM functions of a library',
}
# Java 17 has no function that reads a private key in PEM. These are its parser and that parser's test.
PEM_IN_JAVA = ('clients/java/src/main/java/gavel/Pem.java',
               'clients/java/src/test/java/gavel/ParserTest.java')


def plumbing(texts: Texts) -> Iterator[str]:
    """The product does not detect encodings, and leaves calendars, Base64 and PEM to libraries."""
    libraries = [(name, text) for name, text in texts.items() if module_of(name) == 'clients']
    for name, text in [*sources(texts), *libraries]:
        for pattern, replacement in PLUMBING.items():
            if (found := re.search(pattern, text)) and not (name in PEM_IN_JAVA and '-----' in found[0]):
                yield f'{name}: has {found[0]}; use {replacement}'


RULES = [includes, cycles, linked_modules, purity, citations, private_names, counted_fields,
         kept_header_fields, plumbing]
