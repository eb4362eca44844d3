"""The limit on access tokens refuses new workloads, but not the renewals of those that it has admitted."""
from support.access import AccessCluster, Caller
from support.jwt import JwtIssuer
from support.run import Run


def test_a_renewal_passes_at_the_limit_on_any_member_up_to_four_times_the_limit(run: Run) -> None:
    with AccessCluster(run) as cluster:
        cluster.deny_by_default()
        stranger = cluster.enrol('stranger')
        cluster.root.call('PUT', 'access/identities/jobs', {'limits': {'tokens': 1}}, If_None_Match='*')
        issuer = JwtIssuer(cluster.folder)
        cluster.root.call('PUT', 'access/issuers/ci', issuer.document('jobs'))
        token = cluster.anonymous.call('POST', 'access/sign-in', {'jwt': issuer.mint()})['token']

        for member in cluster.members:
            for newcomer in Caller(member), stranger.at(member):
                assert newcomer.ask('POST', 'access/sign-in', {'jwt': issuer.mint()}).status == 429
            renewed = Caller(member, token).call('POST', 'access/sign-in', {'jwt': issuer.mint()})['token']
            assert renewed != token
            token = renewed

        assert Caller(cluster.members[0], token).ask(
            'POST', 'access/sign-in', {'jwt': issuer.mint()}).status == 429
