"""The quickstart and the web UI work."""
import re

import pytest

from support.cluster import Cluster
from support.run import check

pytestmark = pytest.mark.smoke


def test_the_quickstart_completes_its_tours(run):
    check('tests/e2e/docs/tour', run.programs)


def test_a_member_serves_the_web_ui_with_its_scripts_and_styles(run):
    with Cluster(run, 1) as cluster:
        cluster.start()
        member, = cluster.members
        index = member.ask('GET', '/', headers={'Accept': 'text/html'})
        assert index.ok and index.headers['Content-Type'].startswith('text/html')
        files = re.findall(r'(?:src|href)="\.?/?([^"]+\.(?:js|css))"', index.body.decode())
        assert files and all(member.ask('GET', f'/{file}').ok for file in files)
