"""Linux bridges with one querier state for all VLANs, compared with measurements on Linux 6.1.

Three hypervisors have their address in VLAN 20 and a guest in each of VLANs 10 and 20. Their switch is a
Linux bridge with per-VLAN snooping, which floods every VLAN that has no querier.
"""

import itertools
import random

import pytest

from _mcast.analysis.explanation import explain
from _mcast.analysis.observations.history import History
from _mcast.analysis.observations.model import Arrived, Igmp, TableUpdate
from _mcast.engine.model.report_refresh import RefreshCache
from _mcast.net.protocols.causes import CauseKind
from support.scenarios.predicted import plan_of, records_of

HYPERVISORS = (1, 2, 3)
SHARED = "vlan_snooping: off"
PLAIN = "vlan_aware: off"


def network(folder, bridge, queriers=(), *, family=4, steps="", untagged=False):
    """Plan the network. With ``untagged``, each bridge sits on top of a device for VLAN 20."""
    kinds = {"host": ", vlan: 20, tagged: on", "twenty": ", vlan: 20", "ten": ", vlan: 10"}
    if untagged or PLAIN in bridge:
        kinds = {"host": "" if untagged else kinds["host"]}
    querier = "{querier: on}"
    vlans = ", ".join(f"{vlan}: {querier if vlan in queriers else '{}'}" for vlan in (1, 10, 20))
    own = "" if untagged or "vlans" in bridge else "vlans: [1, 10, 20], "
    group = "239.192.0.{}" if family == 4 else "ff15::{}"
    lines = [
        "scenario: hypervisors\nsource: measured\nduration: 600s\nnetwork:",
        f"  switches: {{sw: {{vlan_snooping: on, vlans: {{{vlans}}}}}}}\n  bridges:",
        *(f"    br{number}: {{{own}{bridge}}}" for number in HYPERVISORS),
        "  nodes:",
        *(f"    {kind}{n}: {{on: br{n}{place}}}" for kind, place in kinds.items() for n in HYPERVISORS),
        "  links:",
        *(f"    - {{between: [br{n}, sw]{', vlan: 20' * untagged}}}" for n in HYPERVISORS),
        "traffic:",
    ]
    for index, kind in enumerate(kinds, 1):
        nodes = f"[{kind}1, {kind}2, {kind}3]"
        lines.append(
            f"  {kind}: {{group: '{group.format(index)}', senders: {nodes}, receivers: {nodes}, rate: 1/s}}"
        )
    return plan_of(folder, "\n".join([*lines, f"timeline: [{steps}]\n"]))


def pairs(plan, records, at_s):
    """Return, for each stream, how many of the six pairs receive the datagram sent at ``at_s``."""
    found = {stream.number: set() for stream in plan.streams}
    for record in records:
        if isinstance(record, Arrived) and record.at_s - 1 < at_s <= record.at_s + record.count - 1:
            found[record.stream] |= {(record.sender, host) for host in record.hosts if host != record.sender}
    return tuple(len(received) for received in found.values())


MEASURED = [
    (SHARED, (), (6, 6, 6)),
    (SHARED, (10, 20), (6, 6, 6)),
    (SHARED, (10,), (0, 0, 6)),
    (f"{SHARED}, querier: on", (), (0, 2, 2)),
    ("snooping: on", (10,), (0, 0, 6)),
    ("querier: on", (), (0, 2, 2)),
    (PLAIN, (10,), (0,)),
    (f"{PLAIN}, querier: on", (), (0,)),
    (SHARED, (20,), (6, 6, 0)),
    (f"{SHARED}, querier: on", (20,), (6, 6, 0)),
    ("vlan_snooping: on", (10,), (6, 6, 6)),
    (f"{SHARED}, snooping: off", (10,), (6, 6, 6)),
    ("vlans: {1: {}, 10: {}, 20: {querier: on}}", (), (6, 6, 6)),
]


@pytest.mark.parametrize(("bridge", "queriers", "delivered"), MEASURED)
def test_delivery_matches_measurements(tmp_path, bridge, queriers, delivered):
    plan = network(tmp_path, bridge, queriers)
    records = records_of(plan)
    assert set(pairs(plan, records, 240)) == {6}
    assert {pairs(plan, records, at_s) for at_s in (280, 400, 590)} == {delivered}


@pytest.mark.parametrize(("bridge", "queriers"), [("snooping: on", (10,)), ("querier: on", ())])
def test_a_bridge_on_a_vlan_device_is_not_affected(tmp_path, bridge, queriers):
    plan = network(tmp_path, bridge, queriers, untagged=True)
    assert pairs(plan, records_of(plan), 590) == (6,)


@pytest.mark.parametrize(
    ("bridge", "queriers", "delivered"),
    [(SHARED, (10,), (0, 0, 6)), (f"{SHARED}, querier: on", (), (0, 2, 2))],
)
def test_mld_has_the_same_faults(tmp_path, bridge, queriers, delivered):
    plan = network(tmp_path, bridge, queriers, family=6)
    assert pairs(plan, records_of(plan), 590) == delivered


def test_a_new_querier_stops_other_vlans_until_vlan_snooping_is_on(tmp_path):
    repairs = (f"{{at: 400s, set: {{switch: br{number}, vlan_snooping: on}}}}" for number in HYPERVISORS)
    plan = network(tmp_path, SHARED, steps=", ".join(("{at: 320s, start_querier: sw.10}", *repairs)))
    records = records_of(plan)
    hosts = [pairs(plan, records, at_s)[0] for at_s in (328, 332, 398, 402, 590)]
    assert hosts == [6, 0, 0, 6, 6]


def test_vlan_snooping_stops_the_bridge_wide_querier(tmp_path):
    repairs = (f"{{at: 300s, set: {{switch: br{number}, vlan_snooping: on}}}}" for number in HYPERVISORS)
    plan = network(tmp_path, f"{SHARED}, querier: on", steps=", ".join(repairs))
    history = History(records_of(plan), plan)
    assert pairs(plan, records_of(plan), 590) == (6, 6, 6)
    assert {history.switches.tables_at(f"br1.{vlan}", 590).querier for vlan in (1, 10, 20)} == {""}


@pytest.mark.parametrize(("bridge", "untagged"), [(f"{SHARED}, querier: on", False), ("querier: on", True)])
def test_the_first_of_several_bridges_is_elected(tmp_path, bridge, untagged):
    records = records_of(network(tmp_path, bridge, untagged=untagged))
    senders = {record.switch for record in records if isinstance(record, Igmp) and record.sent}
    assert {name.partition(".")[0] for name in senders} == {"br1"}


def test_a_restart_helps_only_until_the_next_query(tmp_path):
    restarts = (f"{{at: 300s, restart_switch: br{number}}}" for number in HYPERVISORS)
    plan = network(tmp_path, SHARED, (10,), steps=", ".join(restarts))
    records = records_of(plan)
    assert [pairs(plan, records, at_s)[0] for at_s in (298, 302, 450)] == [0, 6, 0]


def test_all_vlans_agree_on_the_querier_after_a_takeover(tmp_path):
    own = (
        f"{{at: 1s, set: {{switch: br{number}, querier: {{address: 10.77.9.{9 - number}}}}}}}"
        for number in HYPERVISORS
    )
    plan = network(tmp_path, SHARED, (10,), steps=", ".join((*own, "{at: 5s, stop_querier: sw.10}")))
    log = History(records_of(plan), plan).switches
    for number, at_s in itertools.product(HYPERVISORS, (100, 300, 590)):
        (querier,) = {log.tables_at(f"br{number}.{vlan}", at_s).querier for vlan in (1, 10, 20)}
        assert querier.startswith("10.77.9.") == (at_s > 260)


@pytest.mark.parametrize(("bridge", "delivered"), [(PLAIN, True), (SHARED, False)])
def test_a_bridge_that_is_not_vlan_aware_has_one_table(tmp_path, bridge, delivered):
    """The reports for the same group in VLAN 10 keep the trunk a member port in VLAN 20."""
    plan = plan_of(
        tmp_path,
        f"""\
        scenario: one table
        source: kernel
        duration: 600s
        network:
          switches: {{sw: {{profile: cisco-catalyst, snooping: off, vlans: [10, 20]}}}}
          bridges: {{br: {{vlans: [10, 20], {bridge}}}}}
          routers: {{r1: {{on: br, vlan: 10, querier: {{version: 3}}}}}}
          nodes: {{a: {{on: br, vlan: 20}}, b: {{on: sw, vlan: 20}}, c: {{on: sw, vlan: 10}}}}
          links: [[br, sw]]
        traffic:
          one: {{group: 239.1.1.1, senders: a, receivers: [b, c], rate: 1/s}}
        """,
    )
    assert pairs(plan, records_of(plan), 590) == (int(delivered),)


def test_table_changes_record_the_vlan_of_the_query(tmp_path):
    records = records_of(network(tmp_path, SHARED, (10,)))
    causes = {
        (record.switch, record.cause.vlan)
        for record in records
        if isinstance(record, TableUpdate)
        and record.switch[:3] == "br1"
        and record.cause.kind is CauseKind.QUERY
    }
    assert causes == {("br1.1", 10), ("br1.10", 0), ("br1.20", 10)}


OWN = f"{SHARED}, querier: on"


@pytest.mark.parametrize(
    ("bridge", "queriers", "steps", "receiver", "phrases"),
    [
        (SHARED, (10,), "", "host1", ["br1 has one", "from sw in VLAN 10", "VLAN 20, which has no querier"]),
        (OWN, (), "", "host1", ["br1 sends its queries untagged", "never reach host1", "tag of VLAN 20"]),
        (OWN, (), "", "host3", ["from br1 in VLAN 1 silences", "br1 sends its queries untagged"]),
        (OWN, (10,), "", "host1", ["from sw in VLAN 10 silences its own querier"]),
        (SHARED, (10, 20), "{at: 9s, stop_querier: sw.20}", "host1", ["was stopped at 9.0 s", "in VLAN 10"]),
        (
            SHARED,
            (),
            "{at: 9s, set: {switch: br1, querier: {address: 10.77.9.9}}}",
            "host3",
            ["from br1 in VLAN 1", "br1 sends its queries untagged"],
        ),
    ],
)
def test_the_explanation_names_the_querier(tmp_path, bridge, queriers, steps, receiver, phrases):
    plan = network(tmp_path, bridge, queriers, steps=steps)
    found = explain(History(records_of(plan), plan), plan.streams[0], "host2", receiver, 500)
    assert found.delivered is False
    assert [phrase for phrase in phrases if phrase not in found.summary] == [], found.summary


def test_a_querier_that_loses_to_another_vlan_creates_no_router_port(tmp_path):
    """The reports of b go only to router ports, so they never reach the switch of the sender."""
    plan = plan_of(
        tmp_path,
        """\
        scenario: one election
        source: kernel
        duration: 600s
        network:
          switches: {sw: {vlans: [10, 20], vlan_snooping: on}}
          bridges: {br: {vlans: [10, 20], vlan_snooping: off}}
          routers:
            low: {on: br, vlan: 10, querier: {version: 2}}
            high: {on: sw, vlan: 20, querier: {version: 2}}
          nodes: {a: {on: sw, vlan: 20}, b: {on: br, vlan: 20}}
          links: [[br, sw]]
        traffic:
          one: {group: 239.1.1.1, senders: a, receivers: b, rate: 1/s}
        """,
    )
    found = explain(History(records_of(plan), plan), plan.streams[0], "a", "b", 500)
    assert found.delivered is False
    assert "one querier election for all VLANs, and low" in found.summary


def random_network(folder, seed):
    """Plan the network with random settings and a random timeline."""
    rng = random.Random(seed)
    bridge = rng.choice((SHARED, SHARED, PLAIN)) + rng.choice(("", ", querier: on"))
    steps = []
    for at_s in sorted(rng.sample(range(5, 500, 7), 5)):
        number, vlan = rng.choice(HYPERVISORS), rng.choice((1, 10, 20))
        choices = [
            f"restart_switch: br{number}",
            f"restart_node: host{number}",
            f"set: {{switch: br{number}, querier: {{address: 10.77.9.{rng.randint(1, 9)}}}}}",
            f"set: {{switch: br{number}, querier: off}}",
            f"set: {{switch: br{number}, snooping: {rng.choice(('on', 'off'))}}}",
            f"set: {{switch: sw.{vlan}, querier: {{address: 10.77.9.{rng.randint(10, 19)}}}}}",
            f"set: {{switch: sw.{vlan}, querier: off}}",
            f"link_down: [br{number}, sw]}}, {{at: {at_s + 5}s, link_up: [br{number}, sw]",
        ]
        steps.append(f"{{at: {at_s}s, {rng.choice(choices)}}}")
    queriers = rng.sample((1, 10, 20), rng.randint(0, 2))
    return network(folder, bridge, queriers, family=rng.choice((4, 6)), steps=", ".join(steps))


@pytest.mark.parametrize("seed", range(6))
def test_vlans_stay_consistent_and_fast_path_gives_same_results(tmp_path, monkeypatch, seed):
    plan = random_network(tmp_path, seed)
    records = records_of(plan)
    log = History(records, plan).switches
    for number, at_s, protocol in itertools.product(HYPERVISORS, range(1, 600, 21), ("igmp", "mld")):
        tables = [log.tables_at(f"br{number}.{vlan}", at_s, protocol) for vlan in (1, 10, 20)]
        uplink = plan.switch(f"br{number}.1").ports[-1].name
        states = {(each.mode and each.mode.snooping, uplink in each.router_ports) for each in tables}
        assert len(states) == 1, (number, at_s, protocol)
    monkeypatch.setattr(RefreshCache, "send", lambda _, end, frame: end.carry(frame))
    assert records_of(plan) == records
