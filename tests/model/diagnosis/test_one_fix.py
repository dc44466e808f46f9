"""The action, the written patch and the scenario's variant ``fix`` contain the same change."""

import json
import os
import random
import shutil
from pathlib import Path

import pytest

from _mcast.plan.build import build
from _mcast.scenario.loader import load
from _mcast.testing.scenario_data import scenario_sections, variant_changes
from _mcast.testing.trial import TimedBatch
from _mcast_site.case.fix_variant import fixed_variant
from _mcast_site.case.forecast import SHORT_S, import_site, load_draft, until, without_guessed_snooping
from _mcast_site.case.presentation.content import LineKind
from _mcast_site.changes.change_check.inputs.snapshot_files import read_snapshots
from _mcast_site.changes.planned.apply import apply_change
from _mcast_site.ingest.load import load_site
from _mcast_site.model.changes import FilePatch, HostCommands, SiteChange, SwitchCommands
from _mcast_site.search.fix.search import is_healthy
from multicast_harness import diagnose_case, write_fix
from support.changes.labelled_edits.cases import make_case
from support.changes.labelled_edits.sites import PLATFORMS
from support.sites.collected_sites import DOWN, NODES, corosync_conf, listings, write_site
from support.sites.layouts import LAYOUTS
from support.sites.symptom_sites import PHASES, Evidence, Fault, switch_file, write_case
from tests.model.diagnosis.generated_sites import NODE_FAULTS, UPLINK_FAULTS, generate

pytestmark = pytest.mark.slow

SEED = int(os.environ.get("ONE_FIX_SEED", "0"))
"""Selects the generated sites, the faulty nodes and the times of the collections."""
AMPLE_S = 3600
INTERFACES = "etc/network/interfaces"


@pytest.fixture(autouse=True)
def _in_temporary_folder(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)


def diagnose():
    return diagnose_case(["old"], lab=False, within_s=AMPLE_S)


def write_files(files):
    for name, text in files.items():
        path = Path("old", name)
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_text(text)


def without_lines(data):
    if isinstance(data, dict):
        return {key: without_lines(value) for key, value in data.items() if key not in {"line", "lines"}}
    return [without_lines(item) for item in data] if isinstance(data, list) else data


def settings(variant):
    """Return the network and the traffic of a variant, without the references to input lines."""
    sections = scenario_sections(variant)
    return without_lines({key: sections[key] for key in ("network", "traffic")})


def imported(site, replays):
    return settings(load_draft(without_guessed_snooping(import_site(site)), replays=replays))


def variants(case):
    """Return the variants of the scenario. Without a symptom, none is written, so they are derived here."""
    if case.simulation.shows_symptom or case.simulation.filtered or case.simulation.replayed:
        scenario = load(Path("case.scenario.yaml"), text=case.as_scenario(shrink=False))
        return scenario.variant("fault"), scenario.variant("fix")
    fault = case.simulation.forecast.variant
    fix = fixed_variant(fault, case.fix, case.site)
    assert is_healthy(build(until(fix, build(fix), SHORT_S)), TimedBatch(AMPLE_S, lambda _: None))
    return fault, fix


def assert_one_fix(case):
    """Compare the outputs of a case, and return the change of its scenario."""
    written = write_fix(case.change, "new")
    _, new = read_snapshots(written.old, written.new)
    fault, fix = variants(case)
    change = variant_changes(settings(fault), settings(fix))
    assert change
    replays = case.simulation.replayed is not None
    assert change == variant_changes(imported(load_site(["old"]), replays), imported(new, replays))

    action = case.report.fix.text
    assert action in case.report.summary.action or case.report.distinguish
    edited = {edit.device for edit in case.change.edits if isinstance(edit, FilePatch | SwitchCommands)}
    assert all(device in action for device in edited) or "all three nodes" in action
    return change


def first_site_with(fault):
    seeds = random.Random(f"{fault} {SEED}").sample(range(10_000), 500)
    return next(site for site in map(generate, seeds) if site.fault == fault)


@pytest.mark.parametrize("fault", dict.fromkeys(NODE_FAULTS + UPLINK_FAULTS))
def test_generated_port_fault_has_one_fix(fault):
    write_files({name: text for name, text in first_site_with(fault).files.items() if text})
    change = assert_one_fix(diagnose())
    assert "traffic" not in change


@pytest.mark.parametrize(
    "fault", [Fault("no-querier"), Fault("querier-in-other-vlan"), Fault("wrong-vlan", 2)], ids=str
)
def test_observed_switch_fault_has_one_fix(fault):
    write_case(Path("old"), fault, Evidence(fault))
    change = assert_one_fix(diagnose())
    assert "sw1" in change["network"]["switches"]
    assert "traffic" not in change


@pytest.mark.parametrize("kind", ["igmp-dropped", "multicast-in-dropped", "multicast-out-dropped"])
def test_observed_firewall_fault_has_one_fix(kind):
    rng = random.Random(f"{kind} {SEED}")
    fault = Fault(kind, rng.choice(NODES))
    starved = rng.choice(sorted(receiver for _, receiver in fault.lost))
    write_case(Path("old"), fault, Evidence(fault, rng.choice(PHASES), starved))
    assert list(assert_one_fix(diagnose())["network"]["nodes"]) == [f"n{fault.node}"]


@pytest.mark.parametrize("draw", range(4))
@pytest.mark.sweep(1)
def test_generated_harmful_edit_has_one_fix(draw):
    """Use the first edit that breaks the cluster in the model, and whose fix can be written."""
    platform = random.Random(SEED).sample(sorted(PLATFORMS), 4)[draw]
    for number in range(0, 40, 2):
        shutil.rmtree("old", ignore_errors=True)
        write_files({name: text for name, text in make_case(SEED, platform, number).new.items() if text})
        case = diagnose()
        forecast = case.simulation.forecast
        if (
            forecast
            and forecast.failure
            and case.fix
            and not (case.change.obstacles or case.report.fix.remaining)
        ):
            break
    assert_one_fix(case)


def test_card_that_is_down_only_in_the_running_state_has_one_fix():
    outputs = listings(3)
    links = json.loads(outputs["ip -j address show"])
    links[1]["flags"] = DOWN
    outputs["ip -j address show"] = outputs["ip -j -d -s -s link show"] = json.dumps(links)
    write_site(Path("old"), [(1, 2), (3,)], {3: outputs})
    assert assert_one_fix(diagnose()) == {"network": {"nodes": {"n3": {"port": None}}}}
    assert Path("new/n3/running-network.commands").read_text() == "ip link set eth1 up\n"


def test_differing_cluster_file_has_one_fix():
    own = corosync_conf().replace(" version: 2\n", " version: 2\n interface {\n  mcastport: 5407\n }\n")
    write_site(Path("old"), [(1, 2), (3,)], {3: {"/etc/corosync/corosync.conf": own}})
    assert assert_one_fix(diagnose())["traffic"]["ring"]["except"] is None


def test_absent_node_is_off_in_both_variants_despite_an_icmp_limit():
    rules = "*filter\n:INPUT ACCEPT [0:0]\n-A INPUT -p icmp -m limit --limit 5/sec -j ACCEPT\n"
    rules += "-A INPUT -p udp --dport 5405 -j DROP\nCOMMIT\n"
    overrides = {1: {"ip neighbour show": "10.0.0.3 dev eth1 FAILED\n"}, 2: {"iptables-save -c": rules}}
    write_site(Path("old"), [(1,), (2,)], overrides)
    case = diagnose()
    assert case.simulation.shows_symptom
    assert list(assert_one_fix(case)["network"]["nodes"]) == ["n2"]
    for variant in variants(case):
        assert [step.shutdown for step in variant.scenario.timeline] == ["n3"]


def test_scenario_has_the_transport_that_the_patch_writes():
    write_case(Path("old"), Fault("provider"), Evidence(Fault("provider"), has_omping=True))
    case = diagnose()
    (cluster,) = assert_one_fix(case)["traffic"].values()
    (transport,) = (name for name in ("knet", "udpu") if f"transport: {name}" in cluster["config"])
    assert transport in case.report.fix.text


def test_faults_on_a_switch_and_in_a_firewall_have_one_fix():
    rules = "*filter\n:INPUT ACCEPT [0:0]\n-A INPUT -p udp --dport 5405 -j DROP\nCOMMIT\n"
    firewall = {"iptables-save -c": rules, "/etc/iptables/rules.v4": rules}
    write_site(Path("old"), partitions=[(1,), (2,), (3,)], overrides={3: firewall})
    write_files({"sw1.cfg": switch_file(Fault("wrong-vlan", 2))})
    case = diagnose()
    assert case.simulation.shows_symptom
    network = assert_one_fix(case)["network"]
    assert "sw1" in network["switches"]
    assert "firewall" in network["nodes"]["n3"]
    assert not case.report.fix.remaining


STORAGE_BRIDGE = "/interface bridge\nadd name=san\n/interface bridge port\nadd bridge=san interface=ether9\n"


def flat_routeros(options):
    text = f"# 2026-01-05 10:00:00 by RouterOS 7.15.3\n/interface bridge\nadd {options} name=lan\n"
    text += "/interface ethernet\n"
    text += "".join(f'set [ find default-name=ether{number} ] comment="n{number} eth1"\n' for number in NODES)
    text += "/interface bridge port\n"
    text += "".join(f"add bridge=lan edge=yes interface=ether{number}\n" for number in NODES)
    return text + "/ip address\nadd address=10.0.0.250/24 interface=lan\n/system identity\nset name=crs\n"


@pytest.mark.parametrize(
    ("timer", "restored"),
    [("membership-interval=1m", "membership-interval=4m20s"), ("query-interval=10m", "query-interval=2m5s")],
)
@pytest.mark.parametrize("other_bridge", ["", STORAGE_BRIDGE], ids=["one bridge", "two bridges"])
def test_wrong_timer_of_a_switch_without_vlans_is_restored(timer, restored, other_bridge):
    switch = flat_routeros(f"igmp-snooping=yes multicast-querier=yes {timer}") + other_bridge
    write_files({"crs.rsc": switch, "corosync.conf": corosync_conf("udp")})
    (edit,) = diagnose().change.edits
    (command,) = edit.commands
    assert restored in command
    assert "lan" in command


BRIDGED = """iface eno1 inet manual

auto vmbr0
iface vmbr0 inet static
\taddress 10.0.0.1/24
\tbridge-ports eno1
"""


@pytest.mark.parametrize("interfaces", [["eno1"], ["eno1", "vmbr0"], ["vmbr0", "eno1"]])
def test_bridge_gets_an_explicit_mtu_together_with_its_port(interfaces):
    write_files({f"n1/{INTERFACES}": BRIDGED, "corosync.conf": corosync_conf()})
    commands = tuple(f"ip link set dev {name} mtu 9000" for name in interfaces)
    proposed = SiteChange(edits=(HostCommands(device="n1", commands=commands),))
    on_host, patch = apply_change(proposed, load_site(["old"])).edits
    assert [line.strip() for hunk in patch.hunks for line in hunk.added] == ["mtu 9000"] * 2
    assert all(word in on_host.summary for word in ("eno1", "vmbr0", "n1", "9000"))


def test_confirming_commit_follows_its_checks():
    shutil.copytree(LAYOUTS / "pve5-multicast", "old")
    switch = Path("old/ex2200.conf")
    switch.write_text(switch.read_text().replace("vlan.20 version 2", "vlan.20 disable"))
    change, *checks, confirmation = diagnose().report.fix.outline
    assert {line.kind for line in change.lines} == {LineKind.RUN, LineKind.WAIT}
    assert {line.kind for check in checks for line in check.lines} == {LineKind.CHECK}
    assert {line.kind for line in confirmation.lines} == {LineKind.NOTE, LineKind.SAVE}
