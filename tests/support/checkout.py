"""Finds the files of a checkout without git, because an unpacked archive has no repository."""

import os
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
# Compilers and linters chase pointers through gigabytes, and are quicker on huge pages.
HUGE_PAGES = {'GLIBC_TUNABLES': 'glibc.malloc.hugetlb=1'}
NOT_OURS = {'.git', '.cache', '.mypy_cache', '__pycache__', 'node_modules', 'build'}


def read_texts(root: Path = ROOT) -> dict[str, str]:
    """Returns the content of every text file, keyed by its path from the root."""
    texts = {}
    for at, folders, names in os.walk(root):
        folders[:] = [name for name in folders
                      if name not in NOT_OURS and not Path(at, name, 'CMakeCache.txt').exists()]
        for path in (Path(at, name) for name in names if name not in NOT_OURS):
            try:
                texts[str(path.relative_to(root))] = path.read_text(encoding='utf-8')
            # The file is a picture, or a dangling link of an editor.
            except (UnicodeDecodeError, FileNotFoundError):
                continue
    return dict(sorted(texts.items()))
