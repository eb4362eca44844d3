#!/usr/bin/env python3
"""usage: embed_ui.py OUT.cc FILE...

Writes a C++ source with the files of the web UI."""
import sys
from pathlib import Path

TYPES = {'.html': 'text/html', '.css': 'text/css', '.js': 'text/javascript'}


def row(file: Path) -> str:
    text = file.read_text(encoding='utf-8')
    return f'    {{"{file.name}", "{TYPES[file.suffix]}; charset=utf-8", R"ui({text})ui"}},\n'


def main(out: str, *files: str) -> None:
    rows = ''.join(row(Path(file)) for file in sorted(files))
    Path(out).write_text('#include "api/resources/web_ui_files.h"\n\nnamespace gavel::api {\n\n'
                         f'constexpr WebUiFile embedded_files[] = {{\n{rows}}};\n\n'
                         'std::span<const WebUiFile> web_ui_files() { return embedded_files; }\n\n'
                         '}  // namespace gavel::api\n', encoding='utf-8')


if __name__ == '__main__':
    main(*sys.argv[1:])
