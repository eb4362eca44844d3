"""Defines the MkDocs hooks for scripts/docs."""
import re
from pathlib import Path


def on_page_markdown(markdown: str, **_context: object) -> str:
    """Replaces the placeholder page with CHANGELOG.md, which is outside the directory of the manual."""
    if not markdown.startswith('# Changelog\n'):
        return markdown
    changelog = (Path(__file__).resolve().parents[1] / 'CHANGELOG.md').read_text(encoding='utf-8')
    return re.sub(r'\]\(docs/', '](', changelog)
