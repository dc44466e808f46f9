"""A fault that the diagnosis finds in command output is in the imported scenario or its assumptions."""

import pytest

from _mcast.assumptions import AssumptionCode
from _mcast.cli import execute
from _mcast.errors import ExitCode
from _mcast_site.ingest.load import load_site
from multicast_harness import diagnose_case, import_configurations
from support.sites.pasted_sessions import CONF, NODES, interfaces, status, write
from tests.model.importing.interface_listings import NO_CARRIER, PROMPT, SITE, link, tagged
from tests.model.importing.missing_device import NO_DEVICE

SHELL = "root@n1:~# "
BRIEF = SHELL + "ip -br address\nlo    UNKNOWN    127.0.0.1/8\neno1    {}    10.0.0.1/24\n"
RULES = SHELL + "iptables-save\n*filter\n:INPUT ACCEPT [0:0]\n-A INPUT -p udp --dport {} -j DROP\nCOMMIT\n"
STATUS = f"{SHELL}pvecm status\n{status(1)}"
FAULTS = {
    "prefix": PROMPT + tagged(20).replace("/24", "/32") + SHELL + "ip route\nblackhole 10.0.0.0/24\n",
    "route": PROMPT
    + tagged(20)
    + SHELL
    + "ip route\n10.0.0.0/24 dev eno1.20 scope link\nblackhole 10.0.0.2\n",
    "adapter": PROMPT + tagged(20) + SHELL + "ethtool eno1\nSettings for eno1:\n\tLink detected: no\n",
    "unused listing": PROMPT + link("vmbr0", "10.0.0.1", NO_CARRIER),
}
HEALTHY = {
    "unused card without carrier": PROMPT + tagged(20) + link("eno2", flags=NO_CARRIER),
    "brief listing": BRIEF.format("UP") + STATUS,
    "unrelated rule": STATUS + RULES.format(23),
    "no quorum device": f"{STATUS}{SHELL}corosync-qdevice-tool -s\n{NO_DEVICE}",
}


@pytest.mark.parametrize("text", FAULTS.values(), ids=FAULTS)
def test_fault_in_pasted_state_is_an_observed_fault(tmp_path, text):
    (fault,) = load_site([write(tmp_path, SITE | {"paste.txt": text})]).faults
    assert (fault.code, fault.file) == (AssumptionCode.NODE_FAULT, str(tmp_path / "paste.txt"))


@pytest.mark.parametrize("text", HEALTHY.values(), ids=HEALTHY)
def test_healthy_state_has_no_observed_fault(tmp_path, text):
    assert load_site([write(tmp_path, SITE | {"paste.txt": text})]).faults == []


@pytest.mark.parametrize(
    "text",
    [
        BRIEF.format("DOWN"),
        STATUS + "sw1#show interfaces status\nGi1/0/1   n1   err-disabled 20   auto   auto\n",
    ],
    ids=["host", "switch"],
)
def test_abnormal_state_without_a_known_cause_is_an_assumption(tmp_path, text):
    (fault,) = load_site([write(tmp_path, SITE | {"paste.txt": text})]).faults
    assert (fault.code, fault.file) == (AssumptionCode.UNEXPLAINED_STATE, str(tmp_path / "paste.txt"))


def test_shut_uplink_is_an_assumption_if_a_node_has_a_port_on_both_switches(tmp_path):
    uplink = "interface Gi1/0/9\n description sw{}\n switchport mode trunk\n"
    near = access_ports(20, 20, 20) + uplink.format(2) + " shutdown\n"
    far = access_ports(20).replace("sw1", "sw2").replace("description n1", "description n3") + uplink.format(
        1
    )
    scenario = import_configurations(write(tmp_path, SITE | {"sw1.cfg": near, "sw2.cfg": far})).scenario
    assert any("Gi1/0/9" in entry.reason and "n3" in entry.reason for entry in scenario.assumptions)


def test_imported_firewall_rule_is_left_to_the_model(tmp_path):
    folder = write(tmp_path, SITE | {"paste.txt": RULES.format(5405)})
    assert diagnose_case(folder, within_s=0).reading.faults
    assert load_site([folder]).faults == []


def test_fix_is_unverified_if_a_node_has_a_host_prefix(tmp_path):
    files = {}
    for node, length in zip(NODES, (24, 32, 24), strict=True):
        files[f"n{node}.txt"] = f"root@n{node}:~# ip a\n" + tagged(20).replace(".1/24", f".{node}/{length}")
    assert execute(["fix", "--no-lab", write(tmp_path, SITE | files)]) is ExitCode.UNVERIFIED


@pytest.mark.parametrize(
    "unknown", ["", f"{SHELL}frobnicate\neno1 is frobnicated\n"], ids=["parsed", "unknown"]
)
def test_only_unknown_output_beside_a_rule_listing_is_reported_as_not_parsed(tmp_path, unknown):
    folder = write(tmp_path, {"corosync.conf": CONF, "paste.txt": STATUS + RULES.format(23) + unknown})
    codes = [entry.code for entry in import_configurations(folder).scenario.assumptions]
    assert (AssumptionCode.LINE_NOT_PARSED in codes) is bool(unknown)


def access_ports(*vlans):
    text = "hostname sw1\nvlan 20\nvlan 30\n"
    for node, vlan in enumerate(vlans, 1):
        text += f"interface Gi1/0/{node}\n description n{node}\n switchport access vlan {vlan}\n"
    return text


@pytest.mark.parametrize(
    ("files", "key"),
    [
        ({"corosync.conf": CONF.replace("nodeid: 3", "nodeid: 2")}, "corosync-config-invalid"),
        ({"sw1.cfg": access_ports(20, 30, 20)}, "vlan-mismatch"),
        ({f"n{n}.interfaces": interfaces(n, 30 if n == 2 else 20) for n in NODES}, "vlan-mismatch"),
        ({"sw1.cfg": access_ports(20, 30)}, None),
    ],
    ids=["duplicate node ID", "access VLAN", "VLAN tag", "guessed port"],
)
def test_configuration_fault_is_named_without_a_status_unless_it_depends_on_a_guess(tmp_path, files, key):
    faults = diagnose_case(write(tmp_path, {"corosync.conf": CONF} | files)).reading.faults
    assert next((cause.key for cause in faults), None) == key
