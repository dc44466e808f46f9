"""The passes that depend on a bond's timers, on merged MLAG settings or on path MTU discovery."""

import pytest

from _mcast.analysis.observations.history import History
from _mcast.analysis.verdicts.model import Status
from _mcast.assumptions import AssumptionCode as Code
from _mcast.engine.runner.predict import predict
from _mcast.review.bond_cases import lacp_cases
from _mcast.review.excess_losses import find_excess_losses
from _mcast.review.other_runs import with_failing_run
from _mcast.review.variations import Variations
from tests.unit.review.small_runs import planned, reviewed_outcome

MESH = {"mesh": ["n1", "n2"], "group": "239.1.1.1", "interval": "1s", "ttl": 4}
CODES = {Code.RANDOM_OUTCOME, Code.MLAG_PORT, Code.ROUTER_FORWARDING}


def withholding_codes(network, expectation, traffic=MESH, **keys):
    """Return the codes of the counterexamples to an expectation that is met, by default for unicast."""
    expect = [{"deliver": "feed", "by": "unicast", "senders": "n1", **expectation}]
    keys["accept"] = [{"code": "lasting-harm", "subject": "feed", "why": "only one direction is checked"}]
    variant, plan = planned(network=network, traffic={"feed": traffic}, expect=expect, **keys)
    outcome = reviewed_outcome(predict(plan), variant)
    assert outcome.status is Status.PASSED
    return {item.code for item in outcome.counterexamples} & CODES


def lacp_codes(rate, link, restore_s, window, result):
    """Return the codes for a link that is silent from 10 s on."""
    bond = {"mode": "802.3ad", "on": ["sw", "sw"], "lacp_rate": rate}
    network = {
        "switches": {"sw": {"profile": "unmanaged"}},
        "nodes": {"n1": {"bond": bond}, "n2": {"on": "sw"}},
    }
    between = {"between": [link, "sw"]}
    timeline = [{"at": "10s", "silence": between}, {"at": f"{restore_s}s", "restore": between}]
    expectation = {"from": f"{window[0]}s", "until": f"{window[1]}s", "result": result}
    traffic = MESH | {"interval": "100ms"} if rate == "fast" else MESH
    return withholding_codes(network, expectation, traffic, timeline=timeline, duration=f"{restore_s + 40}s")


@pytest.mark.slow
@pytest.mark.parametrize(
    ("rate", "window", "result", "is_withheld"),
    [
        ("slow", (11, 69), "none", False),
        ("slow", (11, 75), "none", True),
        ("slow", (101, 120), "all", True),
        ("slow", (110, 120), "all", False),
        ("fast", (10.1, 11.9), "none", False),
        ("fast", (10.1, 12.5), "none", True),
        ("fast", (13.1, 15), "all", True),
        ("fast", (13.4, 15), "all", False),
    ],
)
def test_silent_member_can_be_removed_one_interval_early_or_a_tenth_late(rate, window, result, is_withheld):
    codes = lacp_codes(rate, "n1.eno2", 120 if rate == "slow" else 15, window, result)
    assert codes == ({Code.RANDOM_OUTCOME} if is_withheld else set())


@pytest.mark.slow
@pytest.mark.parametrize(
    ("window", "result", "is_withheld"),
    [((111, 130), "none", True), ((137, 150), "all", True), ((145, 150), "all", False)],
)
def test_suspended_bond_can_recover_at_any_time_within_an_interval(window, result, is_withheld):
    codes = lacp_codes("slow", "n1", 110, window, result)
    assert codes == ({Code.RANDOM_OUTCOME} if is_withheld else set())


@pytest.mark.slow
@pytest.mark.parametrize(
    ("restore_s", "window", "result", "is_withheld"),
    [
        (13.5, (10.1, 15), "none", True),
        (13.5, (15.6, 30), "all", False),
        (15.5, (18, 30), "all", True),
        (30, (10.1, 44.9), "none", False),
        (30, (10.1, 47), "none", True),
        (30, (49.5, 60), "all", True),
        (30, (50.7, 60), "all", False),
        (47, (50.7, 60), "all", True),
        (50, (10.1, 74), "none", True),
        (52, (10.1, 74), "none", False),
        (52, (83.7, 90), "all", False),
    ],
)
def test_suspended_fast_bond_recovers_within_a_window(restore_s, window, result, is_withheld):
    """The bond sends LACPDUs between 45 s and 50.6 s, and again between 75 s and 83.6 s."""
    codes = lacp_codes("fast", "n1", restore_s, window, result)
    assert codes == ({Code.RANDOM_OUTCOME} if is_withheld else set())


@pytest.mark.parametrize(
    ("restore_s", "window", "is_withheld"),
    [
        (35, (36, 75), False),
        (55, (56, 69), False),
        (55, (80, 88), True),
        (71, (95, 104), True),
        (71, (106, 110), False),
    ],
)
def test_third_lacpdu_can_arrive_just_after_the_timeout(restore_s, window, is_withheld):
    """Linux then drops the frames of 0.2 s, up to 33 s after the repair."""
    codes = lacp_codes("slow", "n1", restore_s, window, "all")
    assert codes == ({Code.RANDOM_OUTCOME} if is_withheld else set())


@pytest.mark.parametrize(("repaired_s", "is_withheld"), [(2, True), (34, False)])
def test_brief_repair_does_not_restart_the_timeout_in_every_phase(repaired_s, is_withheld):
    """Each silence lasts 50 s. After a repair of 2 s, Linux suspends the bond in seven of eight phases."""
    network = {
        "switches": {"sw": {"profile": "unmanaged"}},
        "nodes": {"n1": {"bond": {"mode": "802.3ad", "on": ["sw", "sw"]}}, "n2": {"on": "sw"}},
    }
    timeline = []
    for from_s in (10, 60 + repaired_s):
        timeline.append({"at": f"{from_s}s", "silence": {"between": ["n1", "sw"]}})
        timeline.append({"at": f"{from_s + 50}s", "restore": {"between": ["n1", "sw"]}})
    expectation = {"from": f"{112 + repaired_s}s", "result": {"loss": {"at_most": "2%"}}}
    codes = withholding_codes(network, expectation, timeline=timeline, duration="200s")
    assert codes == ({Code.RANDOM_OUTCOME} if is_withheld else set())


@pytest.mark.slow
@pytest.mark.parametrize(("from_s", "is_withheld"), [(0, True), (111, False)])
def test_removal_of_one_silent_member_can_move_a_stream_to_another(from_s, is_withheld):
    """The stream uses the intact member while the bond has three members or one, but not with two."""
    bond = {"mode": "802.3ad", "on": ["a"] * 3, "lacp_rate": "slow", "xmit_hash_policy": "layer3+4"}
    network = {
        "switches": {"a": {"profile": "unmanaged"}},
        "nodes": {"n1": {"bond": bond}, "n2": {"on": "a"}},
    }
    feed = {"group": "239.1.1.1", "port": 5010, "senders": "n1", "receivers": "n2", "rate": "1/s"}
    timeline = [
        {"at": f"{9 + number}s", "silence": {"between": [f"n1.eno{number}", "a"]}} for number in (1, 2)
    ]
    expectation = {"by": "multicast", "from": f"{from_s}s", "result": "all"}
    codes = withholding_codes(network, expectation, feed, timeline=timeline, duration="130s")
    assert codes == ({Code.RANDOM_OUTCOME} if is_withheld else set())


@pytest.mark.slow
@pytest.mark.parametrize(("from_s", "is_withheld"), [(0, True), (112, False)])
def test_any_of_three_silent_members_can_be_removed_first(from_s, is_withheld):
    """The stream uses the intact member if the members are removed in the order of the steps."""
    bond = {"mode": "802.3ad", "on": ["a"] * 4, "lacp_rate": "slow", "xmit_hash_policy": "layer3+4"}
    network = {
        "switches": {"a": {"profile": "unmanaged"}},
        "nodes": {"n1": {"bond": bond}, "n2": {"on": "a"}},
    }
    feed = {"group": "239.1.1.1", "port": 5004, "senders": "n1", "receivers": "n2", "rate": "1/s"}
    timeline = [
        {"at": f"{at_s}s", "silence": {"between": [f"n1.eno{number}", "a"]}}
        for at_s, number in ((10, 1), (11, 3), (12, 4))
    ]
    expectation = {"by": "multicast", "from": f"{from_s}s", "result": "all"}
    codes = withholding_codes(network, expectation, feed, timeline=timeline, duration="130s")
    assert codes == ({Code.RANDOM_OUTCOME} if is_withheld else set())


def test_cases_cover_every_pair_of_four_silent_members():
    bond = {"mode": "802.3ad", "on": ["a"] * 3}
    nodes = {"n1": {"bond": bond}, "n2": {"bond": bond}}
    members = ("n1.eno1", "n1.eno2", "n2.eno1", "n2.eno2")
    variant, plan = planned(
        network={"switches": {"a": {"profile": "unmanaged"}}, "nodes": nodes},
        traffic={"feed": MESH},
        timeline=[{"at": "10s", "silence": {"between": [member, "a"]}} for member in members],
        duration="130s",
    )
    opposite = {case.opposite_members for case in lacp_cases(Variations(variant, plan))}
    assert sorted(map(len, opposite)) == [0, *[1] * 4, *[2] * 6]


@pytest.mark.slow
@pytest.mark.parametrize(("at_most", "is_withheld"), [("49%", True), ("62%", False)])
def test_members_of_different_bonds_have_independent_phases(at_most, is_withheld):
    """Linux loses 52%. The loss is largest if n1:eno1 is removed early, and n2:eno1 late."""
    bond = {"mode": "802.3ad", "xmit_hash_policy": "layer3+4"}
    nodes = {"n1": {"bond": bond | {"on": ["a"] * 3}}, "n2": {"bond": bond | {"on": ["a"] * 2}}}
    network = {"switches": {"a": {"profile": "unmanaged"}}, "nodes": nodes}
    feed = {"group": "239.1.1.1", "port": 5010, "senders": "n1", "receivers": "n2", "rate": "1/s"}
    timeline = [
        {"at": f"{at_s}s", "silence": {"between": [member, "a"]}}
        for at_s, member in ((28, "n1.eno1"), (68, "n1.eno2"), (170, "n2.eno1"))
    ]
    expectation = {"by": "multicast", "result": {"loss": {"at_most": at_most}}}
    codes = withholding_codes(network, expectation, feed, timeline=timeline, duration="300s")
    assert codes == ({Code.RANDOM_OUTCOME} if is_withheld else set())


@pytest.mark.slow
@pytest.mark.parametrize("sender", ["n1", "n2"])
@pytest.mark.parametrize(
    ("fault", "repair_s", "window", "result", "is_withheld"),
    [
        ("silence", 20, (14, 60), "all", True),
        ("silence", 20, (46, 49), "all", True),
        ("silence", 20, (14, 44), "all", False),
        ("silence", 20, (51, 60), "all", False),
        ("silence", 20, (14, 60), {"loss": {"at_most": "1%"}}, False),
        ("silence", 20, (14, 60), {"loss": {"at_most": "0.5%"}}, True),
        ("silence", 11.9, (12, 60), "all", True),
        ("silence", 11.9, (14, 60), "all", False),
        ("silence", 10.9, (11, 60), "all", False),
        ("link_down", 15, (11, 60), "all", True),
        ("link_down", 15, (18.1, 60), "all", False),
    ],
)
def test_repaired_member_can_lose_frames_as_it_rejoins(sender, fault, repair_s, window, result, is_withheld):
    """Linux loses up to 0.2 s at 48.9 s, at 12.1 s and at 17.7 s after these repairs."""
    bond = {"mode": "802.3ad", "on": ["sw", "sw"], "lacp_rate": "fast"}
    nodes = {"n1": {"bond": bond}, "n2": {"on": "sw"}}
    network = {"switches": {"sw": {"profile": "unmanaged"}}, "nodes": nodes}
    feed = {"group": "239.1.1.1", "senders": sender, "receivers": ["n1", "n2"], "rate": "5/s"}
    expectation = {"by": "multicast", "senders": sender, "result": result}
    expectation |= {"from": f"{window[0]}s", "until": f"{window[1]}s"}
    codes = set()
    for member in ("n1.eno1", "n1.eno2"):  # the stream uses one of them
        link, repair = ({"between": [member, "sw"]}, "restore") if fault == "silence" else (member, "link_up")
        timeline = [{"at": "10s", fault: link}, {"at": f"{repair_s}s", repair: link}]
        codes |= withholding_codes(network, expectation, feed, timeline=timeline, duration="62s")
    assert codes == ({Code.RANDOM_OUTCOME} if is_withheld else set())


@pytest.mark.parametrize(("from_s", "codes"), [(13.1, {Code.RANDOM_OUTCOME}), (13.4, set())])
def test_timers_are_reviewed_in_a_lab_that_the_model_cannot_run(from_s, codes):
    bond = {"mode": "802.3ad", "on": ["sw", "sw"], "lacp_rate": "fast"}
    nodes = {"n1": {"bond": bond}, "n2": {"on": "sw"}, "n3": {"on": "sw", "linux": {"commands": ["ip link"]}}}
    variant, plan = planned(
        network={"switches": {"sw": {"profile": "unmanaged"}}, "nodes": nodes},
        traffic={"feed": MESH | {"interval": "100ms"}},
        timeline=[{"at": "10s", "silence": {"between": ["n1.eno2", "sw"]}}],
        expect=[{"deliver": "feed", "by": "unicast", "senders": "n1", "from": f"{from_s}s", "result": "all"}],
        duration="15s",
    )
    variations = Variations(variant, plan)
    lab = predict(variations.for_model().plan)
    outcome = with_failing_run(lab.outcome, History(lab.records, plan), None, variations)
    assert outcome.status is Status.PASSED
    assert {item.code for item in outcome.counterexamples} == codes


RESTART = [{"at": "46.4s", "restart_node": "n1"}]
OUTAGE = [{"at": "41.4s", "link_down": ["n1", "sw"]}, {"at": "46.4s", "link_up": ["n1", "sw"]}]


@pytest.mark.parametrize(
    ("bond", "timeline", "from_s", "is_withheld"),
    [
        ({"mode": "balance-xor"}, RESTART, 47, True),
        ({"mode": "balance-xor"}, RESTART, 57, False),
        ({"mode": "balance-rr"}, OUTAGE, 57, True),
        ({"mode": "balance-rr", "resend_igmp": 2}, OUTAGE, 47, False),
    ],
)
def test_static_bond_can_lose_the_first_report_after_its_links_return(bond, timeline, from_s, is_withheld):
    network = {
        "switches": {"sw": {"profile": "class-c"}},
        "routers": {"r1": {"on": "sw", "querier": {"version": 2}}},
        "nodes": {"n1": {"bond": {"on": ["sw", "sw"], **bond}, "igmp_version": 2}, "n2": {"on": "sw"}},
    }
    expectation = {"by": "multicast", "senders": "n2", "from": f"{from_s}s", "result": "all"}
    codes = withholding_codes(network, expectation, timeline=timeline, duration="70s")
    assert codes == ({Code.RANDOM_OUTCOME} if is_withheld else set())


def mlag_network(first, second, *, vlans=(10, 20)):
    """Return an MLAG pair with a bond to n1. ``vlans`` are the VLANs that exist on the first peer."""
    switches = {}
    for name, peer, port, known in (("swa", "swb", first, vlans), ("swb", "swa", second, (10, 20))):
        channel = {"members": ["e1"], "lacp": "active", "mlag": 1, "vlan": 10, **port}
        ports = {"Po1": channel, "e2": {"vlan": 10}}
        switches[name] = {"profile": "unmanaged", "mlag_peer": peer, "vlans": list(known), "ports": ports}
    nodes = {"n1": {"bond": {"mode": "802.3ad", "on": ["swa:e1", "swb:e1"]}}, "n2": {"on": "swb:e2"}}
    return {"switches": switches, "nodes": nodes}


@pytest.mark.parametrize(
    ("network", "size", "result", "is_withheld"),
    [
        (mlag_network({"vlan": 20}, {}), 100, "none", True),
        (mlag_network({}, {"vlan": 20}), 100, "none", True),
        (mlag_network({}, {}, vlans=(20,)), 100, "none", True),
        (mlag_network({"vlan": 20}, {"vlan": 20}), 100, "none", False),
        (mlag_network({"mtu": 1300}, {}), 1400, "none", True),
        (mlag_network({}, {"mtu": 1300}), 1400, "none", True),
        (mlag_network({"mtu": 1300}, {"mtu": 1350}), 1400, "none", False),
        (mlag_network({"mtu": 1300}, {}), 100, "all", False),
    ],
)
def test_expected_loss_must_hold_on_the_member_of_each_peer(network, size, result, is_withheld):
    codes = withholding_codes(network, {"result": result}, MESH | {"size": size})
    assert codes == ({Code.MLAG_PORT} if is_withheld else set())


@pytest.mark.parametrize(("vlan", "codes"), [(20, {Code.MLAG_PORT}), (10, set())])
def test_queries_and_data_can_take_the_members_of_different_peers(vlan, codes):
    network = mlag_network({"vlan": vlan}, {})
    network["switches"]["swb"]["ports"] |= {"e3": {"vlan": 10}, "e4": {"vlan": 10}}
    uplink = {"bond0": {"members": ["e1", "e2"], "lacp": "active"}}
    network["switches"]["br"] = {"profile": "linux-bridge", "ports": uplink}
    network["links"] = [["br:e1", "swa:e1"], ["br:e2", "swb:e1"]]
    network["routers"] = {"r1": {"on": "swb:e4"}}
    network["nodes"] = {"n1": {"on": "swb:e2"}, "n2": {"on": "swb:e3"}, "guest": {"on": "br"}}
    traffic = {"feed": {"group": "239.1.1.1", "senders": "n1", "receivers": "n2", "rate": "1/s"}}
    expect = [{"load": "non-members", "stream": "feed", "from": "300s", "at_most": "0%"}]
    variant, plan = planned(network=network, traffic=traffic, expect=expect, duration="400s")
    outcome = reviewed_outcome(predict(plan), variant)
    assert outcome.status is Status.PASSED
    assert {item.code for item in outcome.counterexamples} == codes


@pytest.mark.parametrize(("size", "result", "is_withheld"), [(1400, "none", True), (100, "all", False)])
def test_expected_loss_on_differing_peers_is_withheld_if_the_model_cannot_try_them(size, result, is_withheld):
    expect, traffic = [{"deliver": "feed", "result": result}], {"feed": MESH | {"size": size}}
    _, plan = planned(network=mlag_network({"mtu": 1300}, {}), traffic=traffic, expect=expect)
    run = predict(plan)
    assert bool(list(find_excess_losses(run.outcome, History(run.records, plan), None))) is is_withheld


@pytest.mark.parametrize(
    ("group", "size", "expectation", "is_withheld"),
    [
        ("239.1.1.1", 1400, {"result": "none"}, True),
        ("ff15::1", 1400, {"result": "none"}, True),
        ("ff15::1", 1400, {"by": "multicast", "result": "none"}, True),
        ("239.1.1.1", 1400, {"by": "multicast", "result": "none"}, False),
        ("239.1.1.1", 1200, {"result": "all"}, False),
    ],
)
def test_expected_loss_that_path_mtu_discovery_prevents_is_withheld(group, size, expectation, is_withheld):
    network = {
        "switches": {"a": {"profile": "unmanaged"}, "b": {"profile": "unmanaged"}},
        "nodes": {"n1": {"on": "a"}, "n2": {"on": "b"}},
        "routers": {"r1": {"nics": {"eth0": {"on": "a"}, "eth1": {"on": "b", "mtu": 1300}}, "routes": True}},
    }
    codes = withholding_codes(network, expectation, MESH | {"group": group, "size": size})
    assert codes == ({Code.ROUTER_FORWARDING} if is_withheld else set())
