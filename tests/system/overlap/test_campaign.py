"""Runs the overlap campaign: for two minutes, or with --long for --seconds."""
import dataclasses
import shutil
from collections import Counter
from pathlib import Path

import pytest

from support.checkout import ROOT
from support.levels import COMMITS, released_file, unpack
from support.namespaces import HOSTS
from support.run import Run
from system.overlap.campaign import CLIENTS, CLUSTER_FAULTS, HOLDER_FAULTS, JOBS, Campaign
from system.overlap.deployment import ROUTES, Deployment
from system.overlap.journal import Journal

pytestmark = [pytest.mark.namespace(HOSTS), pytest.mark.serial,
              pytest.mark.unsanitized('jobs must keep their locks with the default TTL')]

SHORT_S = 90
LEVEL_OF_0_3_0 = 8


def run_campaign(run: Run, source: Path, restore_options: list[str], name: str) -> Journal:
    """Prints a summary, and keeps it with the journal and the logs in build/overlap/NAME."""
    kept = ROOT / 'build/overlap' / name
    shutil.rmtree(kept, ignore_errors=True)
    with Deployment(run, restore_options) as cluster:
        cluster.start()
        campaign = Campaign(cluster, source)
        try:
            journal = campaign.run(run.seconds if run.long else SHORT_S)
        finally:
            kept.mkdir(parents=True)
            for file in [campaign.file, *cluster.folder.glob('*.log'), *campaign.folder.glob('*.log')]:
                shutil.copy(file, kept)
        violations = journal.violations()
        lines = [f'{len(journal.holders())} spans of work, {journal.completed().total()} completed',
                 f'faults: {dict(Counter(fault for fault, _ in journal.applied.elements()))}',
                 f'violations: {dict(Counter(each.rule for each in violations))}',
                 *(f'{each}\n    {campaign.output_of(each.jobs[0])[-400:]!r}' for each in violations)]
    (kept / 'summary').write_text('\n'.join(lines) + '\n')
    print(*lines[:40], f'The journal and the logs are in {kept}.', sep='\n')
    return journal


def test_no_two_jobs_work_under_one_lock(run: Run) -> None:
    # The default pause would take half of the short form. No job has a TTL above 15 s.
    journal = run_campaign(run, ROOT, [] if run.long else ['--lock-pause=15s'], 'current')
    assert not [str(each) for each in journal.violations()]
    minutes = int(run.seconds // 60) if run.long else 0
    assert not journal.gaps(HOLDER_FAULTS + CLUSTER_FAULTS, CLIENTS, ROUTES, jobs_each=max(1, minutes))
    if minutes >= 20:
        assert not [(fault, client) for fault in HOLDER_FAULTS for client in CLIENTS
                    if not journal.applied[fault, client]]


@pytest.mark.long
def test_the_campaign_finds_overlaps_in_0_3_0(run: Run, tmp_path: Path) -> None:
    source, programs = tmp_path / 'source', released_file(LEVEL_OF_0_3_0, 'gavel').parent
    unpack(COMMITS[LEVEL_OF_0_3_0], source)
    shutil.copytree(ROOT / JOBS, source / JOBS)
    journal = run_campaign(dataclasses.replace(run, programs=programs), source, [], '0.3.0')
    assert 'overlap' in [each.rule for each in journal.violations()]
