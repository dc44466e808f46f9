"""The daemons, the copies of corosync.conf and the absent nodes that the archives of a site show."""

import pytest

from _mcast_site.changes.needs.running_state import with_absent_nodes, with_daemons, with_observed_quorum
from support.tables import row
from tests.unit.changes.needs.collected_nodes import (
    STOPPED,
    WITHOUT_SWITCH,
    archive,
    key_record,
    neighbours,
    state_of,
    status,
    working_cards,
)
from tests.unit.changes.needs.three_nodes import (
    COROSYNC,
    NODE,
    NODES,
    SECOND_LINK,
    add_to_port,
    firewall,
    remove,
    totem,
    transport,
)

CONF = "/etc/corosync/corosync.conf"
USUAL = COROSYNC.strip()
OTHER_NAME = USUAL.replace("cluster_name: lab", "cluster_name: old")
OTHER_TOKEN = USUAL.replace("cluster_name: lab", "cluster_name: lab\ntoken: 9000")
WITHOUT_N3 = USUAL.replace(NODE.format(3), "")
WITH_LOGGING = USUAL + "\nlogging {\ndebug: on\n}\n"


def with_copies(cluster, *texts: str):
    """Return the state of a site in which each node has its own copy of corosync.conf."""
    archives = [archive(node, {CONF: text}) for node, text in zip(NODES, texts, strict=True)]
    site = cluster.site([WITHOUT_SWITCH, remove("corosync.conf"), remove("n?"), *archives])
    return with_daemons(state_of(site), site)


@pytest.mark.parametrize(
    ("copies", "running"),
    [
        row("logging may differ", [USUAL, USUAL, WITH_LOGGING], [USUAL] * 3),
        row("the first copy differs", [OTHER_NAME, USUAL, USUAL], [OTHER_NAME, USUAL, USUAL]),
        row("all copies differ", [USUAL, OTHER_NAME, OTHER_TOKEN], [USUAL, OTHER_NAME, OTHER_TOKEN]),
    ],
)
def test_each_daemon_runs_with_the_file_of_its_node(cluster, copies, running):
    state = with_copies(cluster, *copies)
    assert [state.running[node].text for node in NODES] == running
    assert [state.files[node].text for node in NODES] == running
    assert state.config.text == USUAL


def test_daemon_cannot_run_with_a_file_that_lacks_its_node(cluster):
    state = with_copies(cluster, USUAL, USUAL, WITHOUT_N3)
    assert (set(state.running), set(state.files)) == ({"n1", "n2"}, set(NODES))


def test_file_of_a_host_outside_the_cluster_is_ignored(cluster):
    site = cluster.site([WITHOUT_SWITCH, archive("spare", {CONF: OTHER_NAME})])
    state = with_daemons(state_of(site), site)
    assert {node: config.text for node, config in state.files.items()} == dict.fromkeys(NODES, USUAL)


def test_differing_file_is_resolved_with_the_addresses_of_the_hosts(cluster):
    unnamed = OTHER_NAME.replace("name: n1\n", "")
    archives = [
        archive("n1", working_cards(1), {CONF: USUAL}),
        archive("n2", {CONF: USUAL}),
        archive("n3", {CONF: unnamed}),
    ]
    site = cluster.site([WITHOUT_SWITCH, remove("corosync.conf"), *archives])
    config = with_daemons(state_of(site), site).running["n3"]
    assert [node.name for node in config.nodes] == list(NODES)


def test_daemon_does_not_run_if_the_tools_cannot_reach_it(cluster):
    archives = [archive("n2", status(1, 2)), archive("n3", working_cards(3), STOPPED, host="pve3")]
    site = cluster.site([WITHOUT_SWITCH, *archives])
    assert with_daemons(state_of(site), site).running.keys() == {"n1", "n2"}


ENCRYPTION = totem("crypto_cipher: aes256\ncrypto_hash: sha256")


@pytest.mark.parametrize(
    ("keys", "deviating"),
    [row("the first node has another key", "baa", "n1"), row("the last node has another key", "aab", "n3")],
)
def test_daemon_runs_with_the_key_of_its_node(cluster, keys, deviating):
    archives = [archive(node, key_record(key)) for node, key in zip(NODES, keys, strict=True)]
    site = cluster.site([WITHOUT_SWITCH, remove("n?"), ENCRYPTION, *archives])
    state = with_daemons(state_of(site), site)
    assert [node for node in NODES if state.running[node].knet.key_number] == [deviating]
    assert state.config.knet.key_number == 0


N2_FAILED, N3_FAILED = "10.0.10.12 dev eno1 FAILED", "10.0.10.13 dev eno1 FAILED"
N3_ANSWERS_ON_LINK_1 = "10.0.20.13 dev eno2 lladdr 02:00:00:00:03:02 REACHABLE"
N1_MISSES_N3 = archive("n1", status(1, 2), neighbours(N3_FAILED))
COUNT_ONLY = {"corosync-quorumtool -s": "Quorum information\n------------------\nNodes: 2\nQuorate: Yes\n"}
N3_CUT_OFF = add_to_port(13, "shutdown")


@pytest.mark.parametrize(
    ("edits", "off"),
    [
        row("the site has no archives", [], set()),
        row(
            "two nodes answer none",
            [archive("n1", status(1), neighbours(N2_FAILED, N3_FAILED))],
            {"n2", "n3"},
        ),
        row("a later archive is that of the node", [N1_MISSES_N3, archive("n3")], set()),
        row("a later membership contains the node", [N1_MISSES_N3, archive("n2", status(2, 3))], set()),
        row("another status does not name its members", [N1_MISSES_N3, archive("n2", COUNT_ONLY)], set()),
        row(
            "the node answers on its second link",
            [SECOND_LINK, archive("n1", status(1, 2), neighbours(N3_FAILED, N3_ANSWERS_ON_LINK_1))],
            set(),
        ),
        row("the files cut off only the first link", [SECOND_LINK, N3_CUT_OFF, N1_MISSES_N3], {"n3"}),
        row(
            "a filter for multicast does not affect ARP",
            [transport("udp"), firewall("n3", input="ip daddr 224.0.0.0/4 drop"), N1_MISSES_N3],
            {"n3"},
        ),
    ],
)
def test_node_that_has_disappeared_has_no_power(cluster, edits, off):
    site = cluster.site(edits)
    state = with_absent_nodes(state_of(site), site)
    assert (state.off, state.running.keys()) == (off, set(NODES) - off)


def log_of_lost_node(node: str) -> dict[str, str]:
    """Return the log of a node that has seen n3 leave the ring without an announcement."""
    entries = {
        "08:00:00": "[TOTEM ] A new membership (1.4) was formed. Members joined: 1 2 3",
        "08:00:01": "[QUORUM] Members[3]: 1 2 3",
        "10:00:00": "[TOTEM ] A processor failed, forming new configuration.",
        "10:00:02": "[TOTEM ] A new membership (1.8) was formed. Members left: 3",
        "10:00:03": "[QUORUM] Members[2]: 1 2",
    }
    lines = [f"Mar 02 {time} {node} corosync[90]:   {message}\n" for time, message in entries.items()]
    return {"/var/log/syslog": "".join(lines)}


def without_n3(*entries: str):
    """Return the archives of a multicast ring that n3 has left. The neighbour entries are those of n1."""
    return [
        transport("udp"),
        WITHOUT_SWITCH,
        archive("n1", status(1, 2), log_of_lost_node("n1"), neighbours(*entries)),
        archive("n2", status(1, 2), log_of_lost_node("n2")),
    ]


STALE, REACHABLE = (
    f"10.0.10.13 dev eno1 lladdr 02:00:00:00:03:01 {state}" for state in ("STALE", "REACHABLE")
)


@pytest.mark.parametrize(
    ("edits", "off"),
    [
        row("a stale entry does not show that the node answers", without_n3(STALE), {"n3"}),
        row(
            "a later entry shows that it answers", without_n3(STALE.replace("eno1", "eno2"), REACHABLE), set()
        ),
        row(
            "the filter of another node does not account for the loss",
            [firewall("n1", input="ip daddr 224.0.0.0/4 drop"), *without_n3(STALE)],
            {"n3"},
        ),
        row(
            "a filter for multicast accounts for the loss",
            [firewall("n3", input="ip daddr 224.0.0.0/4 drop"), *without_n3(STALE)],
            set(),
        ),
    ],
)
def test_node_that_has_left_a_multicast_ring_has_no_power(cluster, edits, off):
    site = cluster.site(edits)
    assert with_absent_nodes(state_of(site), site).off == off


def test_status_without_a_quorum_line_does_not_show_a_lack_of_quorum(cluster):
    members_only = "runtime.members.1.status (str) = joined\nruntime.members.2.status (str) = joined\n"
    site = cluster.site(
        [WITHOUT_SWITCH, archive("n1", {"corosync-cmapctl": members_only}), archive("n3", status(3))]
    )
    state = with_observed_quorum(state_of(site), site)
    assert (state.shows_quorum, state.seen_without_quorum) == (False, {"n3"})
