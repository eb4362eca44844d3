"""docs/openapi.yaml is valid, and members respond as it says."""
from support.run import check


def test_the_document_follows_its_standard():
    check('node', 'tests/e2e/openapi/lint.mjs')


def test_the_validator_rejects_wrong_events():
    check('node', '--test', 'tests/e2e/openapi/judge_test.mjs')


def test_generated_requests_get_the_documented_responses(run):
    check('node', 'tests/e2e/openapi/drive.mjs', run.programs / 'gavel')
