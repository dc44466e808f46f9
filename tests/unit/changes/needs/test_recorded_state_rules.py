"""How the recorded state of a site corrects the state that its files describe."""

from dataclasses import replace
from types import SimpleNamespace

import pytest

from _mcast_site.changes.needs import lost_multicast, running_state
from _mcast_site.changes.needs.cablings import fault_conditions
from _mcast_site.changes.needs.start_state.cluster_keys import ClusterKeys
from _mcast_site.diagnosis.topics.hosts.link_directions import Delivery
from _mcast_site.model.changes import NO_CONDITIONS, FaultConditions, UnknownNetwork
from _mcast_site.site_options import MULTICAST_LOST, MULTICAST_WORKS
from support.sites.editing import sub
from support.tables import row
from tests.unit.changes.needs.health_patterns import evidence, names, neighbour, pattern
from tests.unit.changes.needs.three_nodes import NODES, add_to_port, interfaces, remove, totem, transport

UDP = transport("udp")
PAIR = ("n1", "n3")
RESOLVED = [neighbour(number, "REACHABLE") for number in (1, 2, 3)]
LOST_PROBE = {"probes": {PAIR: False, ("n1", "n2"): True}, "unicast_probes": frozenset({PAIR})}


def site(collected: str = "12", multicast: str = "", **fields) -> SimpleNamespace:
    """Return a stand-in for a site with the archives of some nodes."""
    snapshots = [SimpleNamespace(host=name) for name in names(collected)]
    options = SimpleNamespace(multicast=multicast)
    return SimpleNamespace(
        inputs=SimpleNamespace(snapshots=snapshots), aliases={}, options=options, arguments=(), **fields
    )


def traced_only(state):
    return replace(state, setting=replace(state.setting, simulates_snooping=False))


@pytest.mark.parametrize(
    ("found", "expected"),
    [
        row("no evidence", None, False),
        row("a healthy ring", evidence("123", RESOLVED, starved=("n3",)), False),
        row("a probe loses only multicast", evidence(**LOST_PROBE), True),
        row("a probe loses unicast too", evidence(probes={PAIR: False}), False),
        row(
            "another test loses unicast",
            evidence(**LOST_PROBE, directions={(0, "n2", "n1"): Delivery.ALL, (0, *PAIR): Delivery.NONE}),
            False,
        ),
        row("a node gets the token, but no messages", evidence("12 3", starved=("n3",)), True),
        row("a stalled ring misses messages", evidence("123", is_stalled=True, loses_multicast=True), True),
        row("a paused node explains the split", evidence("12 3", starved=("n3",), paused=("n3",)), False),
        row("ARP fails too", evidence("12 3", [RESOLVED[1], neighbour(3, "FAILED")], starved=("n3",)), False),
        row(
            "ARP fails for another device", evidence("12 3", [neighbour(7, "FAILED")], starved=("n3",)), True
        ),
        row("all nodes are alone, although ARP works", evidence("1 2 3", RESOLVED), True),
        row("too few entries show that ARP works", evidence("1 2 3", RESOLVED[:2]), False),
        row("one node is alone", evidence("12 3", RESOLVED), False),
        row("only one node has a status", evidence("3", RESOLVED), False),
    ],
)
def test_evidence_shows_that_only_multicast_is_lost(cluster, monkeypatch, found, expected):
    monkeypatch.setattr(lost_multicast, "read_evidence", lambda _: found)
    assert lost_multicast.shows_lost_multicast(cluster.state(UDP), site()) is expected


STARVED = evidence("12 3", starved=("n3",))


@pytest.mark.parametrize(
    ("old", "new", "stated", "found", "is_avoided"),
    [
        row("the user reports the loss", "udp", "udpu", MULTICAST_LOST, None, True),
        row("no loss is known", "udp", "knet", "", None, False),
        row("NEW still needs multicast", "udp", "udp", MULTICAST_LOST, None, False),
        row("OLD does not use multicast", "udpu", "knet", MULTICAST_LOST, None, False),
        row(
            "a small probe rules out the MTU",
            "udp",
            "udpu",
            "",
            evidence(**LOST_PROBE, starved=("n3",)),
            True,
        ),
        row("udpu would not avoid a small MTU", "udp", "udpu", "", STARVED, False),
        row("kronosnet would", "udp", "knet", "", STARVED, True),
        row("no node has missed messages", "udp", "udpu", "", evidence("1 2 3", RESOLVED), True),
    ],
)
def test_change_to_unicast_avoids_the_loss(cluster, monkeypatch, old, new, stated, found, is_avoided):
    monkeypatch.setattr(lost_multicast, "read_evidence", lambda _: found)
    states = cluster.versions(
        [transport(old)], [sub("corosync.conf", "transport: .*", f"transport: {new}")]
    ).states
    states = lost_multicast.with_lost_multicast(
        [traced_only(state) for state in states], site(multicast=stated)
    )
    assert [state.setting.drops_multicast for state in states] == [is_avoided, is_avoided]


def test_loss_is_not_added_if_the_files_explain_the_split(cluster):
    state = traced_only(cluster.state(UDP, add_to_port(13, "shutdown")))
    state = state.with_conditions(FaultConditions(network=UnknownNetwork.DROPS))
    assert lost_multicast.with_lost_multicast([state, state], site()) == (state, state)


def incident(nodes: str, *, planned: bool = False, ongoing: bool = True) -> list[SimpleNamespace]:
    other = SimpleNamespace(nodes=("n9",), planned=False, ongoing=False)
    return [other, SimpleNamespace(nodes=names(nodes), planned=planned, ongoing=ongoing)]


NO_REPLY = [RESOLVED[1], neighbour(3, "FAILED")]


@pytest.mark.parametrize(
    ("edits", "collected", "found", "is_off"),
    [
        row("n3 answers no ARP request", [], "12", evidence("12", NO_REPLY), True),
        row("n3 has answered one", [], "12", evidence("12", [*NO_REPLY, neighbour(3, "STALE")]), False),
        row("nothing shows why n3 is missing", [], "12", evidence("12"), False),
        row("n3 has an archive", [], "123", evidence("12", NO_REPLY), False),
        row("n3 is in a membership", [], "12", evidence("1 23", NO_REPLY), False),
        row("no membership is known", [], "12", evidence("", NO_REPLY), False),
        row("the incident is over", [], "12", evidence("12", NO_REPLY, is_past=True), False),
        row(
            "the files explain the absence",
            [add_to_port(13, "shutdown")],
            "12",
            evidence("12", NO_REPLY),
            False,
        ),
        row(
            "n3 has announced its shutdown",
            [],
            "12",
            evidence("12", incidents=incident("3", planned=True)),
            True,
        ),
        row(
            "that shutdown is over",
            [],
            "12",
            evidence("12", incidents=incident("3", planned=True, ongoing=False)),
            False,
        ),
        row(
            "another node was shut down",
            [],
            "12",
            evidence("12", incidents=incident("23", planned=True)),
            False,
        ),
        row("n3 has left a kronosnet ring", [], "12", evidence("12", incidents=incident("3")), False),
        row("n3 has left a multicast ring", [UDP], "12", evidence("12", incidents=incident("3")), True),
        row("n3 still answers ARP requests", [UDP], "12", evidence("12", RESOLVED, incident("3")), False),
        row("no incident names n3", [UDP], "12", evidence("12", incidents=incident("2")), False),
        row("only a minority reports", [UDP], "12", evidence("1", incidents=incident("3")), False),
    ],
)
def test_missing_node_counts_as_off(cluster, monkeypatch, edits, collected, found, is_off):
    monkeypatch.setattr(running_state, "read_evidence", lambda _: found)
    state = running_state.with_absent_nodes(traced_only(cluster.state(*edits)), site(collected))
    assert (state.off, tuple(state.running)) == (({"n3"}, ("n1", "n2")) if is_off else (set(), NODES))


@pytest.mark.parametrize(
    ("found", "shows_quorum", "without_quorum"),
    [
        row("no evidence", None, False, ""),
        row("all nodes have quorum", evidence("123"), True, ""),
        row("one node has no status", evidence("12"), False, ""),
        row("two nodes lack quorum", evidence("2 3"), False, "23"),
        row("one node lacks quorum", evidence("12 3"), False, "3"),
    ],
)
def test_observed_quorum(cluster, monkeypatch, found, shows_quorum, without_quorum):
    monkeypatch.setattr(running_state, "read_evidence", lambda _: found)
    state = running_state.with_observed_quorum(cluster.state(), site())
    assert (state.shows_quorum, state.seen_without_quorum) == (shows_quorum, set(names(without_quorum)))


def test_stopped_daemons_do_not_run(cluster):
    state = running_state.with_daemons(cluster.state(), site(files=[], stopped_hosts=["n1", "n3"]))
    assert (list(state.running), tuple(state.files)) == (["n2"], NODES)


def listed(name: str = "eno2", *, is_enabled: bool = True, is_working: bool = True) -> SimpleNamespace:
    return SimpleNamespace(name=name, is_enabled=is_enabled, is_working=is_working, addresses=None, master="")


NO_CARRIER, DISABLED = listed(is_working=False), listed(is_enabled=False, is_working=False)
NOT_STARTED, SHUT_DOWN = sub(interfaces("n3"), "auto eno2\n", ""), add_to_port(23, "shutdown")


@pytest.mark.parametrize(
    ("edits", "eno2", "is_unusable"),
    [
        row("the card works", [], listed(), False),
        row("the card is missing", [], None, True),
        row("the card has no carrier", [], NO_CARRIER, True),
        row("the switch accounts for the lost carrier", [SHUT_DOWN], NO_CARRIER, False),
        row("the switch does not account for a missing card", [SHUT_DOWN], None, True),
        row("the port is unknown", [remove("sw.cfg")], NO_CARRIER, True),
        row("the files start a disabled card", [], DISABLED, False),
        row("the files do not start it", [NOT_STARTED], DISABLED, True),
        row("something else has started it", [NOT_STARTED], listed(), False),
        row("the card works under an alternative name", [], listed("enp2s0"), False),
        row(
            "the tool ignores the alternative name",
            [],
            listed("enp2s0", is_enabled=False, is_working=False),
            True,
        ),
    ],
)
def test_listing_shows_an_unusable_card(cluster, edits, eno2, is_unusable):
    state = cluster.state(*edits)
    listing = {"eno1": listed("eno1")} | ({"eno2": eno2} if eno2 else {})
    assert running_state.unusable_interfaces(state.hosts["n3"], listing, state) == (
        {"eno2"} if is_unusable else set()
    )


@pytest.mark.parametrize(
    ("old", "new", "expected"),
    [
        row("the port is enabled", [SHUT_DOWN], [sub("sw.cfg", " shutdown\n", "")], {"n3"}),
        row("the port stays down", [SHUT_DOWN], [], set()),
        row("the port was not the cause", [], [], set()),
    ],
)
def test_host_regains_its_carrier(cluster, old, new, expected):
    cards = {"n2": ["eno2"], "n3": ["eno1", "eno2"]}
    assert running_state.hosts_that_regain_carrier(cards, *cluster.versions(old, new).states) == expected


ENCRYPTION = totem("crypto_cipher: aes256\ncrypto_hash: sha256")


@pytest.mark.parametrize(
    ("edits", "fingerprints", "sources", "deviating"),
    [
        row("most nodes have the usual key", [ENCRYPTION], {"n1": "a", "n2": "b", "n3": "b"}, {}, ["n1"]),
        row("the fix shows which key is wrong", [ENCRYPTION], {"n1": "a", "n2": "b"}, {"n1": "n2"}, ["n1"]),
        row("corosync does not use the key", [], {"n1": "a", "n2": "b", "n3": "b"}, {}, []),
    ],
)
def test_nodes_with_another_key(cluster, edits, fingerprints, sources, deviating):
    keys, config = ClusterKeys(fingerprints=fingerprints, sources=sources), cluster.state(*edits).config
    assert [node for node in NODES if keys.with_own_key(node, config).knet.key_number] == deviating


FIRST_NODE = FaultConditions(first_node="n1")
DROPS, SNOOPS = FaultConditions(network=UnknownNetwork.DROPS), FaultConditions(network=UnknownNetwork.SNOOPS)
TO_UDPU = sub("corosync.conf", "transport: udp", "transport: udpu")


@pytest.mark.parametrize(
    ("diagnosed", "old", "new", "observed", "stated", "applies"),
    [
        row("the fault is still there", FIRST_NODE, [], [], "-ring, peers 12", "", True),
        row("there is no newer evidence", FIRST_NODE, [], [], "", "", True),
        row("newer archives are healthy", FIRST_NODE, [], [], "ring", "", False),
        row("the user states that multicast works", FIRST_NODE, [], [], "", MULTICAST_WORKS, False),
        row("unicast avoids an unexplained loss", DROPS, [], [TO_UDPU], "", "", True),
        row("multicast does not", DROPS, [], [], "", "", False),
        row("the switch is still unknown", SNOOPS, [remove("sw.cfg")], [], "", "", True),
        row("the user has added the switch", SNOOPS, [], [], "", "", False),
    ],
)
def test_diagnosed_conditions_still_apply(
    cluster, monkeypatch, diagnosed, old, new, observed, stated, applies
):
    monkeypatch.setattr(fault_conditions, "observed_pattern", lambda *_: pattern(observed))
    chosen = fault_conditions.choose_conditions(
        cluster.versions([UDP, *old], new), site(multicast=stated), diagnosed
    )
    assert chosen == (diagnosed if applies else NO_CONDITIONS)
