"""Runbooks that are pasted into nodes with the real tools.

benchmarks/agreement/runbooks.py follows many more. Each rollout here combines several tools, because starting
a lab is expensive. The model supplies the steps, and they have the same commands as after a rehearsal.
"""

import pytest

from _mcast.engine.kernels import cache
from _mcast.errors import HostError
from _mcast_site.api.rehearsing import rehearse
from benchmarks.agreement import runbooks
from benchmarks.agreement.runbook_lab import machine
from support.changes.rollouts import layouts
from support.changes.rollouts.edits import append, insert_after, insert_before, remove, replace
from support.changes.rollouts.layouts import CONF
from support.changes.rollouts.rollouts import IPTABLES, NFTABLES, ROLLOUTS, Rollout

pytestmark = [pytest.mark.lab, pytest.mark.slow]

RULES = "pve1/etc/iptables/rules.v4"
PROXMOX = Rollout(
    layouts.QDEVICE,
    "ifupdown2-iptables-qdevice",
    base=(append(RULES, IPTABLES), replace(CONF, "tls: on", "tls: off")),
    new=(
        append("pve1/etc/network/interfaces", "auto eno2\niface eno2 inet static\n\taddress 10.45.0.11/24\n"),
        insert_before(RULES, "COMMIT", "-A INPUT -p udp -m udp --dport 161 -j ACCEPT\n"),
        insert_after(CONF, "model: net\n", "    timeout: 15000\n"),
    ),
)
PACEMAKER = Rollout(
    layouts.JUNIPER,
    "networkmanager-firewalld-pcs",
    base=(remove("db2/etc/firewalld"),),
    new=(
        replace("db2/etc/NetworkManager/system-connections/bond0.nmconnection", "miimon=100", "miimon=50"),
        insert_before("db1/etc/firewalld/zones/public.xml", "  <forward/>", '  <service name="https"/>\n'),
        layouts.totem("token: 5000"),
    ),
)
NETPLAN = Rollout(
    layouts.ARISTA,
    "netplan-nft-switch",
    base=(append("db1/etc/nftables.conf", NFTABLES),),
    new=(
        replace(
            "db1/etc/netplan/00-installer-config.yaml", "[10.48.10.11/24]", "[10.48.10.11/24, 10.48.11.11/24]"
        ),
        insert_before("db1/etc/nftables.conf", "\t\tdrop\n", "\t\ttcp dport 9100 accept\n"),
        insert_after("leaf1.cfg", "   name servers\n!\n", "vlan 50\n   name backup\n!\n"),
    ),
)


@pytest.fixture(autouse=True)
def require_lab():
    try:
        cache.find()
    except HostError as error:
        pytest.skip(str(error))
    if not machine.TOOLS.exists():
        pytest.skip(machine.MISSING_TOOLS)


def predict_runbook(rollout, folder, steps=None):
    rollout.write(folder)
    rehearsal = rehearse(
        folder / "old", folder / "new", steps=steps, fencing=rollout.layout.options[1], lab=False
    )
    runbook = rehearsal.as_data()["runbook"]
    assert runbook["is_safe"], rehearsal.verdict
    return runbook


@pytest.mark.parametrize(
    ("rollout", "programs"),
    [
        pytest.param(PROXMOX, ("ifreload", "iptables-restore", "corosync-qdevice"), id=PROXMOX.title),
        pytest.param(PACEMAKER, ("nmcli", "firewall-cmd", "pcs"), id=PACEMAKER.title),
        pytest.param(NETPLAN, ("netplan apply", "nft", "configure terminal"), id=NETPLAN.title),
    ],
)
def test_pasted_runbook_leads_to_the_new_state_and_back(rollout, programs, tmp_path):
    runbook = predict_runbook(rollout, tmp_path)
    commands = str([step["commands"] for step in runbook["steps"]])
    assert [program for program in programs if program not in commands] == []

    assert runbooks.follow(rollout, tmp_path, runbook, tmp_path / "lab") == []


def test_prepared_script_creates_a_bond_after_the_switch_has_cut_off_the_host(tmp_path):
    bond = "auto bond0\niface bond0 inet manual\n\tbond-slaves eno1 eno2\n"
    bond += "\tbond-mode 802.3ad\n\tbond-miimon 100\n"
    trunk = " switchport trunk allowed vlan 10,100\n switchport mode trunk\n spanning-tree portfast trunk\n"
    edits = (
        insert_after("cat1.cfg", "pve1 eno1\n", " channel-group 1 mode active\n"),
        replace("cat1.cfg", "pve1 eno2\n shutdown\n", f"pve1 eno2\n{trunk} channel-group 1 mode active\n"),
        insert_before("cat1.cfg", "interface GigabitEthernet1/0/1\n", f"interface Port-channel1\n{trunk}!\n"),
        replace("pve1/etc/network/interfaces", "bridge-ports eno1", "bridge-ports bond0"),
        insert_before("pve1/etc/network/interfaces", "auto vmbr0\n", bond),
    )
    rollout = Rollout(layouts.CATALYST, "bond-at-the-console", new=edits)
    steps = ["stop corosync on pve1", "apply cat1", "apply pve1", "start corosync on pve1"]
    (tmp_path / "steps").write_text("\n".join(steps))
    runbook = predict_runbook(rollout, tmp_path, tmp_path / "steps")
    assert [len(block["lines"]) for block in runbook["steps"][2]["commands"]] == [1]

    assert runbooks.follow(rollout, tmp_path, runbook, tmp_path / "lab") == []


def test_host_check_stops_the_operator_if_the_new_querier_is_silent(tmp_path):
    rollout = ROLLOUTS["nexus-missing-querier"]

    result = runbooks.disturb(rollout, tmp_path, predict_runbook(rollout, tmp_path), tmp_path / "lab")

    assert (len(result["stopped"]), result["problems"]) == (1, [])


def test_follower_reports_a_runbook_that_breaks_its_promises(tmp_path):
    def shell(node, line):
        return [{"kind": "shell", "devices": [node], "lines": [line], "expected": [], "unexpected": []}]

    step = {
        "number": 1,
        "step": "cut off pve1",
        "is_final_restart": False,
        "wait_s": 70,
        "without_quorum": [],
        "commands": shell("pve1", "ip link set eno1 down"),
        "check_commands": shell("pve1", "ip link show eno1"),
        "undo": shell("pve1", "true"),
    }
    PROXMOX.write(tmp_path)
    problems = machine.call(
        runbooks.follower.follow_rollout,
        tmp_path / "lab",
        case_folder=tmp_path,
        stack=PROXMOX.layout.stack,
        runbook={"steps": [step], "save": []},
        new_state={},
        is_repair=False,
    )

    kinds = {problem.partition(":")[0] for problem in problems}
    assert kinds >= {"check passes too early", "quorum lost", "fenced", "unhealthy", "differs from OLD"}
