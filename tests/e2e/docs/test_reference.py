"""The generated reference pages are up to date, and the site builds."""
import re

import pytest

from support.checkout import ROOT
from support.run import check


@pytest.mark.smoke
def test_the_reference_pages_match_the_programs(run):
    check('scripts/reference', '--check', run.programs)


def test_the_alarm_and_event_references_are_complete():
    def rows(page):
        return len(re.findall(r'^\| `', (ROOT / 'docs/reference' / page).read_text(), re.M))
    codes = re.search(r'enum class AlarmCode.*?\}', (ROOT / 'alarms/alarm.h').read_text(), re.S)[0]
    assert rows('alarms.md') == codes.count(',')
    events = (ROOT / 'daemon/logging/log_events.h').read_text()
    assert rows('log-events.md') == events.count('constexpr Event ')


def test_the_site_builds_with_every_page_and_loads_nothing_from_the_internet():
    assert 'not included in the "nav"' not in check('scripts/docs')
    pages = list((ROOT / 'build/site').rglob('*.html'))
    assert len(pages) > 30
    for page in pages:
        assert not re.findall(r'<(?:script|link|img)[^>]*(?:src|href)="(?:https?:)?//[^"]*', page.read_text())
