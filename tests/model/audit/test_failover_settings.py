"""``audit`` and ``fix`` take the failover settings of imported bonds and switches into account."""

import json
from pathlib import Path

import pytest

from _mcast.cli import execute
from _mcast.plan.build import build
from _mcast.scenario.loader import load
from _mcast_site.search.fix.search import find_fixes
from tests.model.audit.catalyst_site import CATALYST, COROSYNC, FAST, HOST, NODE, PORT

pytestmark = pytest.mark.slow
NUMBERS = (1, 2, 3)
ARP_MONITOR = " bond-miimon 0\n bond-arp-interval 200\n bond-arp-ip-target 10.44.0.254\n"


@pytest.fixture(autouse=True)
def _in_a_temporary_folder(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)


def two_switches(commands=FAST):
    files = {}
    for name, peer, nic in (("left", "right", "eno1"), ("right", "left", "eno2")):
        ports = "".join(PORT.format(number, nic, commands) for number in NUMBERS)
        files[f"{name}.cfg"] = CATALYST.format(name, ports, peer)
    return files


def audited(capsys, others, host=HOST, tool="ifupdown"):
    """Return the report, and its findings by the kind of their first failure."""
    files = {"corosync.conf": COROSYNC.format("".join(map(NODE.format, NUMBERS)))}
    files |= {f"n{number}.interfaces": host.format(number) for number in NUMBERS}
    files |= others
    for name, text in files.items():
        Path(name).write_text(text, encoding="utf-8")
    execute(
        ["audit", *files, "--fencing", "proxmox", "--network-tool", tool, "--jobs", "1", "--format", "json"]
    )
    report = json.loads(capsys.readouterr().out)
    kinds = {failure["name"]: failure["kinds"][0] for failure in report["failures"]}
    return report, {kinds[finding["failures"][0]]: finding for finding in report["findings"]}


def added_lines(finding):
    """Return the commands of a remedy, and the lines that it adds to files."""
    change = finding["remedy_change"]
    assert change["writable"], change["obstacles"]
    lines = set()
    for edit in change["edits"]:
        lines.update(edit.get("commands", ()))
        for hunk in edit.get("hunks", ()):
            lines.update(hunk["added"])
    return {line.strip() for line in lines}


def test_arp_monitor_fails_over_and_fails_back(capsys):
    report, findings = audited(capsys, two_switches(), HOST + ARP_MONITOR)
    assert "switch-restart-left" in {failure["name"] for failure in report["failures"]}
    assert findings.keys().isdisjoint({"switch", "member-down", "switch-restart"})


def test_bond_never_fails_over_if_ifupdown2_ignores_its_arp_monitor(capsys):
    monitor = ARP_MONITOR.removeprefix(" bond-miimon 0\n")
    report, findings = audited(
        capsys, two_switches(), HOST.replace(" bond-miimon 100\n", monitor), "ifupdown2"
    )
    assert report["status"] == "failed"
    assert {"switch", "member-down"} <= findings.keys()


def test_finding_that_depends_on_an_ignored_option_is_unverified(capsys):
    report, findings = audited(capsys, two_switches(), HOST + ARP_MONITOR.partition(" bond-arp-ip")[0])
    assert report["status"] == "unverified"
    assert findings["switch"]["unverified"]
    assert not any(
        finding["remedy_simulated"] or "miimon" in finding["remedy"] for finding in findings.values()
    )


def test_long_carrier_delay_is_a_doubt(capsys):
    report, findings = audited(capsys, two_switches(FAST + " carrier-delay 30\n"))
    doubts = {entry.get("text") for entry in report["assumptions"] if entry["can_hide_failure"]}
    assert "carrier-delay 30" in doubts
    assert findings["member-silent"]["unverified"]


def test_portfast_remedy_has_tested_commands(capsys):
    _, findings = audited(capsys, two_switches(""))
    assert findings["link-flap"]["remedy_simulated"]
    assert "spanning-tree portfast" in added_lines(findings["link-flap"])


def test_updelay_is_the_remedy_for_a_blocking_link_between_switches(capsys):
    switches = {name: text.replace("rapid-pvst", "pvst") for name, text in two_switches().items()}
    other_primary = {"n3.interfaces": HOST.format(3).replace("primary eno1", "primary eno2")}
    _, findings = audited(capsys, switches | other_primary)
    assert findings["switch-restart"]["remedy_simulated"]
    commands = {"ip link set dev bond0 type bond updelay 35000", "bond-updelay 35000"}
    assert added_lines(findings["switch-restart"]) == commands


@pytest.mark.parametrize(
    ("updelay", "has_uplink", "is_doubt"), [(35000, True, True), (35000, False, False), (65000, True, False)]
)
def test_updelay_depends_on_the_timers_of_an_unknown_root(capsys, updelay, has_uplink, is_doubt):
    switches = two_switches("")
    if has_uplink:
        uplink = "interface GigabitEthernet1/0/40\n switchport mode trunk\n"
        switches["left.cfg"] = switches["left.cfg"].replace("interface ", f"{uplink}interface ", 1)
    report, _ = audited(capsys, switches, HOST + f" bond-updelay {updelay}\n")
    (timers,) = [entry for entry in report["assumptions"] if entry["code"] == "root-timers"]
    assert timers["can_hide_failure"] is is_doubt


def test_fast_lacp_rate_is_proposed_only_for_the_slow_side(capsys):
    text = "version 15.2\nhostname rack\nvtp mode transparent\nvlan 44\n"
    for number in NUMBERS:
        text += f"interface Port-channel{number}\n description n{number} bond0\n"
        text += f" switchport access vlan 44\n{FAST}"
        for member in (1, 2):
            text += f"interface GigabitEthernet1/0/{number}{member}\n channel-group {number} mode active\n"
    host = HOST.replace("active-backup", "802.3ad").replace("primary eno1", "lacp-rate 1")
    _, findings = audited(capsys, {"rack.cfg": text}, host)
    finding = findings["member-silent"]
    assert {edit["device"] for edit in finding["remedy_change"]["edits"]} == {"rack"}
    assert "lacp rate fast" in added_lines(finding)


def test_fix_proposes_portfast_and_updelay_for_a_fail_back():
    Path("a.scenario.yaml").write_text(
        """
scenario: a fail-back
source: a test
duration: 70s
network:
  switches: {sw1: {profile: class-d, ports: {g1: {portfast: off}}}, sw2: {profile: class-d}}
  links: chain
  nodes: {a: {bond: {mode: active-backup, on: ["sw1:g1", sw2], primary: eno1}}, b: {on: sw2}}
traffic: {ring: {corosync: all, transport: knet, two_node: on}}
timeline: [{at: 20s, link_down: "sw1:g1"}, {at: 21s, link_up: "sw1:g1"}]
expect: [{cluster: ring, since: 19s, at: 65s, new_rings: 0}]
""",
        encoding="utf-8",
    )
    variant = load(Path("a.scenario.yaml")).variants[0]
    fixes = find_fixes(variant, build(variant)).fixes
    assert {"portfast", "updelay"} <= {fix.moves[0].changes[0][0][-1] for fix in fixes}


@pytest.mark.parametrize(
    ("interval", "token", "is_doubt"), [(800, "", True), (200, "", False), (800, "token: 3000\n", False)]
)
def test_slow_failover_depends_on_the_default_token_timeout(capsys, interval, token, is_doubt):
    files = two_switches()
    files["corosync.conf"] = COROSYNC.format("".join(map(NODE.format, NUMBERS))).replace(
        "version", f"{token}version"
    )
    for number in NUMBERS:
        peers = " ".join(f"10.44.0.{peer}" for peer in NUMBERS if peer != number)
        monitor = f"bond-arp-interval {interval}\n bond-arp-ip-target {peers}"
        files[f"n{number}.interfaces"] = HOST.format(number).replace("bond-miimon 100", monitor)
    report, _ = audited(capsys, files)
    doubts = {entry["code"] for entry in report["assumptions"] if entry["can_hide_failure"]}
    assert ("corosync-version" in doubts) is is_doubt
