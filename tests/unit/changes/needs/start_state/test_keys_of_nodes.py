"""The corosync key of each node, and the nodes from which a fix copies the usual key."""

from dataclasses import replace

import pytest

from _mcast_site.changes.needs.start_state.cluster_keys import ClusterKeys
from support.tables import row
from tests.unit.changes.needs.collected_nodes import archive, key_record, working_cards
from tests.unit.changes.needs.three_nodes import NODES, totem

ARCHIVES = (
    archive("n1", key_record("aa")),
    archive("n2"),
    archive("n3", working_cards(3), key_record("bb"), host="pve3"),
    archive("spare", key_record("cc")),
)


@pytest.mark.parametrize(
    ("copies", "fingerprints", "sources"),
    [
        row("no key is copied", {}, {"n1": "aa", "n3": "bb"}, {}),
        row("a node has another key", {"pve3": "n1"}, {"n1": "aa", "n3": "bb"}, {"n3": "n1"}),
        row(
            "a further node has no key",
            {"n1": "pve3", "n2": "pve3"},
            {"n1": "aa", "n2": "", "n3": "bb"},
            {"n1": "n3", "n2": "n3"},
        ),
    ],
)
def test_keys_are_stored_by_the_names_of_the_nodes(cached_cluster, copies, fingerprints, sources):
    old = cached_cluster.site(ARCHIVES)
    keys = ClusterKeys.of(old, replace(old, key_sources=copies), NODES)
    assert (keys.fingerprints, keys.sources) == (fingerprints, sources)


@pytest.fixture(scope="module")
def encrypted(cached_cluster):
    return cached_cluster.state(totem("crypto_cipher: aes256\ncrypto_hash: sha256")).config


@pytest.mark.parametrize(
    ("fingerprints", "sources", "usual", "distinct_keys"),
    [
        row("all keys are equal", {"n1": "a", "n2": "a", "n3": "a"}, {}, ["n1", "n2", "n3"], 1),
        row("an unknown key counts as the usual one", {"n1": "a", "n2": "b"}, {}, ["n1", "n3"], 2),
        row("all keys differ", {"n1": "a", "n2": "b", "n3": "c"}, {}, ["n1"], 3),
        row(
            "the keys that a fix replaces have no vote",
            {"n1": "a", "n2": "a", "n3": "b"},
            {"n1": "n3", "n2": "n3"},
            ["n3"],
            2,
        ),
        row("a missing key is not the usual one", {"n1": "", "n2": "a"}, {"n1": "n2"}, ["n2", "n3"], 2),
    ],
)
def test_nodes_share_a_key_number_if_they_share_a_key(encrypted, fingerprints, sources, usual, distinct_keys):
    keys = ClusterKeys(fingerprints=fingerprints, sources=sources)
    configs = {node: keys.with_own_key(node, encrypted) for node in NODES}
    assert [node for node in NODES if configs[node] is encrypted] == usual
    assert len({config.knet.key_number for config in configs.values()}) == distinct_keys
