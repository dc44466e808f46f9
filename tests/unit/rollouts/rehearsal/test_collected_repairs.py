"""Repairs of collected clusters, whose running state differs from their files or keeps changing."""

import json
import subprocess

import pytest

from _mcast.assumptions import AssumptionCode
from multicast_harness import rehearse
from support.sites.collected_sites import (
    DOWN,
    INTERFACES,
    NODES,
    WORKING,
    corosync_conf,
    interfaces_file,
    listings,
    write_fix,
    write_site,
)
from support.sites.routeros_repairs import write_short_membership

pytestmark = pytest.mark.slow

LINKS, ADDRESSES = "ip -j -d -s -s link show", "ip -j address show"
WITHOUT_N3 = [(1, 2), (3,)]


def predict(folder, partitions, overrides, new_interfaces):
    """Predict a change to the interfaces of n3."""
    old = write_site(folder / "old", partitions, overrides)
    return rehearse(old, write_fix(folder / "new", {f"n3{INTERFACES}": new_interfaces}), lab=False)


def codes(rehearsal):
    return {assumption.code for assumption in rehearsal.assumptions}


def first_slot(rehearsal):
    return rehearsal.runbook.trial.results[0].slot


def test_expiring_memberships_on_one_of_two_bridges_are_observed_for_a_query_interval(tmp_path):
    result = rehearse(*write_short_membership(tmp_path), lab=False)
    assert result.need_states[0] == ("quorum", "broken", "healthy")
    assert first_slot(result).cycle_s == 125
    assert result.runbook.trial.scenario.sections["traffic"]["cluster"]["size"] == 1500
    after_merge = result.runbook.steps[0].commands[-1]
    assert after_merge.devices == ("n1", "n2", "n3")
    assert any("systemctl start corosync" in line for line in after_merge.lines)
    assert AssumptionCode.START_MISMATCH not in codes(result)


@pytest.mark.parametrize(
    ("partitions", "is_mismatch"),
    [([(1, 3), (2,)], False), (WITHOUT_N3, False), ([(2, 3), (1,)], True), ([NODES], True)],
)
def test_duplicate_address_explains_the_exclusion_of_either_owner_only(tmp_path, partitions, is_mismatch):
    duplicate = {INTERFACES: interfaces_file(3) + " address 10.0.0.2/24\n"}
    result = predict(tmp_path, partitions, {3: duplicate}, interfaces_file(3))
    assert (AssumptionCode.START_MISMATCH in codes(result)) == is_mismatch


@pytest.mark.parametrize(
    ("line", "is_discarded"), [(" address 10.0.0.33/24\n", True), (" mtu 9000\n", False)]
)
def test_edited_host_starts_with_its_recorded_mtu(tmp_path, line, is_discarded):
    overrides = {}
    for number in NODES:
        cards = json.loads(listings(number)[LINKS])
        cards[1]["mtu"] = 9000
        overrides[number] = dict.fromkeys((LINKS, ADDRESSES), json.dumps(cards))

    result = predict(tmp_path, [NODES], overrides, interfaces_file(3) + line)

    assert first_slot(result).transition.after.hosts["n3"].tracer.mtu("eth1") == 9000
    assert (AssumptionCode.UNSAVED_SETTING in codes(result)) == is_discarded


def bridge_file(port):
    return interfaces_file(3).replace("eth1", "vmbr0") + f" bridge-ports {port}\n bridge-stp off\n"


@pytest.mark.parametrize(
    ("port", "master", "partitions", "health"),
    [("eth1", {}, WITHOUT_N3, "broken"), ("eth7", {"master": "vmbr0"}, [NODES], "healthy")],
)
def test_edited_host_starts_with_its_recorded_masters(tmp_path, port, master, partitions, health):
    cards = json.loads(listings(3)[LINKS])
    cards[1] |= {"ifname": "vmbr0", "linkinfo": {"info_kind": "bridge"}}
    cards.append({"ifname": "eth1", "flags": WORKING, "mtu": 1500, "addr_info": [], **master})
    node = {INTERFACES: bridge_file(port), **dict.fromkeys((LINKS, ADDRESSES), json.dumps(cards))}

    result = predict(tmp_path, partitions, {3: node}, bridge_file("eth1") + " bridge-fd 0\n")

    assert result.need_states[0] == ("quorum", health, "healthy")
    assert AssumptionCode.START_MISMATCH not in codes(result)


@pytest.mark.parametrize("changes_transport", [False, True])
def test_absent_node_withholds_the_pass_only_if_it_could_not_rejoin(tmp_path, changes_transport):
    unanswered = {"ip neighbour show": "10.0.0.3 dev eth1 FAILED\n"}
    old = write_site(tmp_path / "old", [(1, 2)], dict.fromkeys((1, 2), unanswered))
    files = {f"n1{INTERFACES}": interfaces_file(1) + " address 10.0.0.33/24\n"}
    if changes_transport:
        files = {f"n{number}/etc/corosync/corosync.conf": corosync_conf("udpu") for number in (1, 2)}

    result = rehearse(old, write_fix(tmp_path / "new", files), lab=False)

    assert first_slot(result).transition.after.off == {"n3"}
    assert (AssumptionCode.ABSENT_NODE in codes(result)) == changes_transport


@pytest.mark.parametrize(("flags", "cards"), [(DOWN, {"eth1"}), (WORKING, set())])
def test_carrier_of_a_disabled_card_is_an_assumption(tmp_path, flags, cards):
    node = {INTERFACES: interfaces_file(3, starts=False), **listings(3, flags)}
    result = predict(tmp_path, WITHOUT_N3, {3: node}, interfaces_file(3))
    guesses = [item for item in result.assumptions if item.code is AssumptionCode.LINK_PORTS]
    assert {item.parameter("card") for item in guesses} == cards


@pytest.fixture(scope="module")
def recovery_blocks(tmp_path_factory):
    missing_auto = {INTERFACES: interfaces_file(3, starts=False), **listings(3, DOWN)}
    result = predict(tmp_path_factory.mktemp("site"), WITHOUT_N3, {3: missing_auto}, interfaces_file(3))
    _repair, *blocks = result.runbook.steps[0].commands
    return blocks


@pytest.mark.parametrize(
    ("runs", "quorate", "verbs"),
    [("true", "Yes", []), ("false", "", ["stop", "start"]), ("true", "No", ["stop", "start"])],
)
def test_repaired_node_gets_a_new_corosync_only_if_it_needs_one(recovery_blocks, runs, quorate, verbs):
    script = [
        f"pidof() {{ {runs}; }}; sleep() {{ :; }}",
        f"corosync-quorumtool() {{ echo 'Quorate:          {quorate}'; }}",
        'systemctl() { echo "$*"; }',
    ]
    for block in recovery_blocks:
        assert block.devices == ("n3",)
        script += block.lines

    output = subprocess.check_output(["bash", "-c", "\n".join(script)], text=True)

    assert [line.split()[0] for line in output.splitlines() if line.endswith(" corosync")] == verbs
