"""The most common authentication key counts as correct."""

import json

import pytest

from _mcast_site.ingest.bundles import Member
from _mcast_site.ingest.bundles.content import from_bytes
from _mcast_site.ingest.cluster_inputs.auth_keys import key_differences, key_source


def records(keys):
    """Return the records of the nodes n1, n2 and so on, with one letter as each fingerprint."""
    members = []
    for number, key in enumerate(keys, 1):
        opener = from_bytes(json.dumps({"authkey_fingerprint": key}).encode())
        members.append(Member(name=f"n{number}", host=f"n{number}", item="commands/node.json", opener=opener))
    return members


@pytest.mark.parametrize(
    ("keys", "reported"),
    [
        pytest.param("aaa", [], id="equal keys"),
        pytest.param("abb", ["n1"], id="minority"),
        pytest.param("ab", ["n2"], id="first key wins a tie"),
        pytest.param("", [], id="no fingerprints"),
    ],
)
def test_nodes_without_the_most_common_key_are_reported(keys, reported):
    assert [entry.file for entry in key_differences(records(keys))] == reported


@pytest.mark.parametrize(
    ("keys", "source"),
    [
        pytest.param("abcc", "n3", id="first peer of the majority"),
        pytest.param("aba", "n2", id="own key has no vote"),
        pytest.param("a", "", id="no peer"),
    ],
)
def test_key_is_copied_from_a_peer_with_the_most_common_key(keys, source):
    assert key_source(records(keys), "n1") == source
