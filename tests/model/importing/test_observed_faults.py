"""Faults that a bundle shows must not disappear when the bundle is imported."""

import io
import json
import tarfile
from pathlib import Path

import pytest

import multicast_harness as mcast
from _mcast.cli import execute
from _mcast.errors import ExitCode
from _mcast_site.api.importing import read_inputs
from tests.model.importing.missing_device import NO_DEVICE

NODES = (1, 2, 3)
QUORUM, LINKS = "corosync-quorumtool -s", "corosync-cfgtool -s"
NFT, SYSCTL, HOSTS = "nft list ruleset", "sysctl -a", "cat /etc/hosts"
LINK_DOWN = (
    "Local node ID 1, transport knet\nLINK ID 0 udp\n\taddr\t= 10.0.0.1\n\tstatus:\n"
    "\t\tnodeid: 1:\tlocalhost\n\t\tnodeid: 2:\tconnected\n\t\tnodeid: 3:\tdisconnected\n"
)


def status(members=NODES, *, expected=3, flags="Quorate"):
    rows = "".join(f"         {number}          1 n{number}\n" for number in members)
    return (
        f"Quorum information\n------------------\nNodes:            {len(members)}\n"
        f"Quorate:          {'Yes' if len(members) > 1 else 'No'}\n\n"
        f"Votequorum information\n----------------------\nExpected votes:   {expected}\n"
        f"Total votes:      {len(members)}\nFlags:            {flags}\n\n"
        f"Membership information\n----------------------\n    Nodeid      Votes Name\n{rows}"
    )


def interfaces(address, vlan):
    card = {"ifname": "eth0", "flags": ["MULTICAST", "UP"], "mtu": 1500, "addr_info": []}
    tagged = card | {"ifname": f"eth0.{vlan}", "link": "eth0"}
    tagged["linkinfo"] = {"info_kind": "vlan", "info_data": {"id": vlan}}
    tagged["addr_info"] = [{"family": "inet", "local": address, "prefixlen": 24, "scope": "global"}]
    return json.dumps([card, tagged])


def bundle(folder: Path, outputs=None, *, vlans=(50, 50, 50), subnets=(0, 0, 0), transport="knet") -> str:
    """Write the archives of a healthy cluster. ``outputs`` overrides command outputs by node number."""
    addresses = [f"10.0.{subnet}.{number}" for number, subnet in zip(NODES, subnets, strict=True)]
    nodes = "".join(
        f" node {{\n  name: n{number}\n  nodeid: {number}\n  ring0_addr: {addresses[number - 1]}\n }}\n"
        for number in NODES
    )
    crypto = " crypto_cipher: none\n crypto_hash: none\n"
    conf = (
        f"totem {{\n version: 2\n cluster_name: site\n transport: {transport}\n{crypto}}}\n"
        f"nodelist {{\n{nodes}}}\nquorum {{\n provider: corosync_votequorum\n}}\n"
    )
    folder.mkdir(exist_ok=True)
    for number in NODES:
        listing = interfaces(addresses[number - 1], vlans[number - 1])
        texts = {"cat /etc/corosync/corosync.conf": conf, QUORUM: status(), "iptables-save -c": ""}
        texts |= {"ip -j -d -s -s link show": listing, "ip -j address show": listing}
        write_archive(folder, f"n{number}", texts | (outputs or {}).get(number, {}))
    return str(folder)


def write_archive(folder, host, texts):
    items = [
        {"path": f"files{command[4:]}", "file": command[4:], "status": "ok"}
        if command.startswith("cat ")
        else {"path": f"commands/{command.replace(' ', '_')}", "command": command, "status": "ok"}
        for command in texts
    ]
    manifest = {"format": "mcast-collect", "version": 1, "host": host, "items": items}
    paths = ["manifest.json", *(item["path"] for item in items)]
    with tarfile.open(folder / f"{host}.tar.gz", "w:gz") as archive:
        for path, text in zip(paths, (json.dumps(manifest), *texts.values()), strict=True):
            entry = tarfile.TarInfo(f"{host}/{path}")
            entry.size = len(text.encode())
            archive.addfile(entry, io.BytesIO(text.encode()))


def faults(*paths):
    return [item.reason for item in read_inputs(paths).assumptions if item.kind == "observed-fault"]


@pytest.mark.parametrize(
    ("outputs", "expected"),
    [
        ({QUORUM: status((1, 2))}, "nodes are missing"),
        ({QUORUM: status((1, 2), expected=2)}, "nodes are missing"),
        ({QUORUM: status(expected=4)}, "lacks some of its votes"),
        ({QUORUM: status(expected=4, flags="Qdevice"), "corosync-qdevice-tool -s": NO_DEVICE}, "vote"),
        ({LINKS: LINK_DOWN}, "link 0 is down"),
        ({QUORUM: "Cannot initialize CMAP service\n"}, "corosync is not running"),
    ],
)
def test_a_fault_in_the_status_is_an_assumption(tmp_path, outputs, expected):
    reasons = faults(bundle(tmp_path, {1: outputs}))
    assert any(expected in reason for reason in reasons)


def test_a_healthy_cluster_has_no_observed_fault(tmp_path):
    denied = {QUORUM: "Cannot initialize CMAP service\n"}
    denied[LINKS] = "Could not initialize corosync configuration API error 11\n"
    path = bundle(tmp_path, {1: {"corosync-qdevice-tool -s": NO_DEVICE}, 2: denied})
    write_archive(tmp_path, "qnetd", {QUORUM: "Cannot initialize CMAP service\n"})
    assert faults(path) == []


def test_fault_in_pasted_status_is_detected(tmp_path):
    (tmp_path / "status.txt").write_text(status((1,)), encoding="utf-8")
    assert len(faults(bundle(tmp_path / "site"), str(tmp_path / "status.txt"))) == 1


def test_different_tags_are_a_fault_only_within_a_subnet(tmp_path):
    (reason,) = faults(bundle(tmp_path / "flat", vlans=(50, 500, 50)))
    assert "uses VLAN 500" in reason
    assert faults(bundle(tmp_path / "routed", vlans=(50, 500, 50), subnets=(0, 1, 0))) == []


def test_fix_is_unverified_if_the_model_misses_the_fault(tmp_path, capsys):
    assert execute(["fix", bundle(tmp_path, {1: {LINKS: LINK_DOWN}}), "--no-lab"]) is ExitCode.UNVERIFIED
    conclusion = capsys.readouterr().out.splitlines()[0]
    assert "mcast diagnose" in conclusion
    assert "nothing to fix" not in conclusion


def test_check_change_shows_an_old_fault_and_does_not_pass_a_new_one(tmp_path, capsys):
    healthy, broken = bundle(tmp_path / "a"), bundle(tmp_path / "b", {1: {LINKS: LINK_DOWN}})
    # No file contains the fault, so the predicted start contradicts the archives.
    assert execute(["check-change", broken, broken]) is ExitCode.UNVERIFIED
    assert "link 0 is down" in capsys.readouterr().out
    assert execute(["check-change", healthy, broken]) is ExitCode.UNVERIFIED


@pytest.mark.parametrize(
    ("command", "old", "new"),
    [
        (HOSTS, "10.0.0.2 n2\n10.0.0.8 backup\n", "10.0.0.2 n2\n10.0.0.9 backup\n"),
        (SYSCTL, "net.bridge.bridge-nf-call-iptables = 0\n", "net.bridge.bridge-nf-call-iptables = 1\n"),
        (
            SYSCTL,
            "net.ipv4.igmp_max_memberships = 20\n",
            "net.ipv4.igmp_max_memberships = 20\nnet.bridge.bridge-nf-call-iptables = 1\n",
        ),
    ],
)
def test_a_changed_host_setting_is_unverified(tmp_path, command, old, new):
    before, after = bundle(tmp_path / "a", {1: {command: old}}), bundle(tmp_path / "b", {1: {command: new}})
    assert execute(["check-change", before, after]) is ExitCode.UNVERIFIED


def test_bridge_filtering_is_compared_without_a_running_state(tmp_path):
    for name, value in (("a", 0), ("b", 1)):
        (tmp_path / name).mkdir()
        texts = {"cat /etc/network/interfaces": "auto eth0\niface eth0 inet static\n address 10.0.0.1/24\n"}
        write_archive(
            tmp_path / name, "n1", texts | {SYSCTL: f"net.bridge.bridge-nf-call-iptables = {value}\n"}
        )
    assert execute(["check-change", str(tmp_path / "a"), str(tmp_path / "b")]) is ExitCode.UNVERIFIED


def test_a_guessed_switch_is_marked_and_is_not_evidence(tmp_path):
    views = {number: {QUORUM: status((number,))} for number in NODES}
    case = mcast.diagnose_case(bundle(tmp_path, views, transport="udp"), within_s=60, lab=False)
    assert case.report.reproduction.status == "not-reproduced"
    assert not case.simulation.findings
    assert ">guessed switch<" in case.as_html()


def test_a_missing_scenario_changes_the_exit_code(tmp_path):
    arguments = ["diagnose", bundle(tmp_path / "site"), "--within", "0"]
    assert execute([*arguments, "--scenario", str(tmp_path / "x.scenario.yaml")]) is ExitCode.NOTHING


@pytest.mark.slow
def test_a_closing_brace_is_never_blamed(tmp_path, capsys):
    chain = "\tchain input {{\n\t\ttype filter hook input priority filter; policy {};\n\t\t{}\n\t}}\n}}\n"
    members = "\tset peers {\n\t\ttype ipv4_addr\n\t\telements = { 10.0.9.1 }\n\t}\n\n"
    old = "table inet filter {\n" + chain.format("accept", "udp dport 5405 accept")
    new = "table inet filter {\n" + members + chain.format("drop", "ip saddr @peers udp dport 5405 accept")
    before, after = bundle(tmp_path / "a", {3: {NFT: old}}), bundle(tmp_path / "b", {3: {NFT: new}})
    assert execute(["check-change", before, after]) is ExitCode.FAILED
    blamed = [line for line in capsys.readouterr().out.splitlines() if "responsible:" in line]
    assert blamed
    assert all("; policy " in line or "dport 5405" in line for line in blamed)
