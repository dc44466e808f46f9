"""The copies of /etc/hosts vote on the address of a name."""

import pytest

from _mcast_site.ingest.bundles import Member
from _mcast_site.ingest.bundles.content import from_bytes
from _mcast_site.ingest.cluster_inputs.hosts_files import host_addresses, usual_addresses


@pytest.mark.parametrize(
    ("addresses", "unanimous", "usual"),
    [
        pytest.param(["10.0.0.1", "10.0.0.1"], "10.0.0.1", "10.0.0.1", id="agreement"),
        pytest.param(["10.0.0.9", "10.0.0.1", "10.0.0.1"], None, "10.0.0.1", id="majority"),
        pytest.param(["10.0.0.9", "10.0.0.1"], None, "10.0.0.9", id="first address wins a tie"),
        pytest.param(["fd00::1", "10.0.0.1"], "10.0.0.1", "10.0.0.1", id="IPv6 has no vote"),
    ],
)
def test_name_is_resolved_by_vote(addresses, unanimous, usual):
    members = [
        Member(name=f"copy{number}", path="/etc/hosts", opener=from_bytes(f"{address} n1\n".encode()))
        for number, address in enumerate(addresses)
    ]
    assert host_addresses(members).get("n1") == unanimous
    assert usual_addresses(members).get("n1") == usual
