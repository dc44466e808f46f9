"""``mcast diagnose`` repairs a node or a port with the settings of its peers."""

import shutil
from pathlib import Path

import pytest

from _mcast.errors import ExitCode
from _mcast.secrets import HIDDEN
from _mcast_site.case.choice import _as_verified_proposal, choose_fix, create_ranking
from _mcast_site.case.presentation.content import CaseFix
from _mcast_site.case.proposals import Proposal
from _mcast_site.case.site_needs import SiteNeeds
from _mcast_site.changes.planned.apply import apply_change
from _mcast_site.changes.planned.files import PlannedFiles
from _mcast_site.changes.planned.peer_files import peer_patches
from _mcast_site.ingest.load import load_site
from _mcast_site.model.changes import HostCommands, SiteChange
from _mcast_site.model.patches import apply_hunks
from multicast_harness import check_change, diagnose_case, rehearse, write_fix

pytestmark = pytest.mark.slow

LAYOUTS = Path(__file__).parents[3] / "support/layouts"
INTERFACES = "etc/network/interfaces"


@pytest.fixture(autouse=True)
def _in_temporary_folder(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.chdir(tmp_path)


def break_site(layout: str, file: str, right: str, wrong: str) -> Path:
    shutil.copytree(LAYOUTS / layout, "old")
    path = Path("old", file)
    assert right in path.read_text()
    path.write_text(path.read_text().replace(right, wrong))
    return path


@pytest.mark.parametrize(
    ("layout", "node", "right", "wrong"),
    [
        ("lacp-mikrotik", "pve1", "auto vmbr0.10\n", ""),
        ("lacp-mikrotik", "pve3", "bridge-ports bond0", "bridge-ports none"),
        ("homelab-single-nic", "pve1", "44.11/24", "45.11/24"),
    ],
)
def test_fix_restores_the_network_file(layout: str, node: str, right: str, wrong: str) -> None:
    path = break_site(layout, f"{node}/{INTERFACES}", right, wrong)
    case = diagnose_case(["old"], lab=False)
    assert case.exit_code is ExitCode.FAILED
    (patch,) = case.change.edits
    assert apply_hunks(path.read_text(), patch.hunks) == (LAYOUTS / layout / node / INTERFACES).read_text()


def test_port_gets_the_missing_line_of_its_peers() -> None:
    break_site("lacp-mikrotik", "crs.rsc", "add bridge=bridge interface=bond-pve2\n", "")
    change = diagnose_case(["old"], lab=False).change
    assert change.edits[0].commands == ("/interface bridge port add bridge=bridge interface=bond-pve2",)
    written = write_fix(change, "new")
    assert check_change(written.old, written.new).exit_code is not ExitCode.FAILED


@pytest.mark.parametrize(
    ("usual", "other"), [("bridge-fd 0", "bridge-fd 2"), ("bridge-ports eno1", "bridge-ports enp2s0")]
)
def test_difference_without_a_broken_need_is_not_a_fault(usual: str, other: str) -> None:
    break_site("homelab-single-nic", f"pve2/{INTERFACES}", usual, other)
    assert diagnose_case(["old"], lab=False).change is None


def test_access_list_is_opened_instead_of_being_detached() -> None:
    description = "  description db2 em1\n"
    path = break_site(
        "centos-multicast", "tor.cfg", description, f"{description}  ip port access-group DB in\n"
    )
    path.write_text(
        f"{path.read_text()}ip access-list DB\n  10 permit tcp any any\n  20 permit udp any any\n"
    )

    (edit,) = diagnose_case(["old"], lab=False).change.edits

    assert any("permit igmp" in command for command in edit.commands)


def test_ring_address_outside_the_subnet_of_its_link_is_corrected() -> None:
    path = break_site("two-links-catalyst", "corosync.conf", "10.51.10.13", "10.15.10.13")
    (patch,) = diagnose_case(["old"], lab=False).change.edits
    assert apply_hunks(path.read_text(), patch.hunks).count("ring1_addr: 10.51.10.13") == 1


def test_wrong_ring_address_is_corrected_with_a_full_stop() -> None:
    break_site("homelab-single-nic", "corosync.conf", "44.13", "44.31")
    change = diagnose_case(["old"], lab=False).change
    assert [patch.file for patch in change.edits] == ["old/corosync.conf"]
    written = write_fix(change, "new")
    rehearsal = rehearse(written.old, written.new, lab=False)
    assert not rehearsal.failure
    assert rehearsal.runbook.stopped_s


def test_node_with_another_cipher_gets_the_usual_corosync_conf() -> None:
    shutil.copytree(LAYOUTS / "netplan-aruba", "old")
    usual, own = Path("old/corosync.conf").read_text(), Path("old/db3/etc/corosync/corosync.conf")
    own.parent.mkdir()
    own.write_text(usual.replace("aes256", "aes128"))
    (patch,) = diagnose_case(["old"], lab=False).change.edits
    assert (patch.file, apply_hunks(own.read_text(), patch.hunks)) == (own.as_posix(), usual)


@pytest.mark.parametrize(
    ("layout", "file", "right", "wrong"),
    [
        ("centos-multicast", "core.cfg", "vlan configuration 20", "vlan configuration 30"),
        ("centos-multicast", "core.cfg", "allowed vlan 20", "allowed vlan 30"),
        ("pve5-multicast", "ex2200.conf", "vlan.20 version 2", "vlan.20 disable"),
        ("lacp-mikrotik", "crs.rsc", "vlan-ids=10\n", "vlan-ids=11\n"),
        ("mesh-routed", f"pve1/{INTERFACES}", "10.46.0.13/32", "10.46.0.23/32"),
    ],
)
def test_fix_changes_only_the_faulty_file(layout: str, file: str, right: str, wrong: str) -> None:
    path = break_site(layout, file, right, wrong)
    change = diagnose_case(["old"], lab=False).change
    assert not change.obstacles
    assert [edit.file for edit in change.edits] == [path.as_posix()]


def test_host_firewall_file_gets_a_rule_for_the_other_nodes() -> None:
    shutil.copytree(LAYOUTS / "homelab-single-nic", "old")
    Path("old/cluster.fw").write_text("[OPTIONS]\nenable: 1\n")
    own = Path("old/pve2/etc/pve/nodes/pve2/host.fw")
    own.parent.mkdir(parents=True)
    own.write_text("[RULES]\nOUT DROP -p udp\nIN DROP -p udp\n")
    (patch,) = diagnose_case(["old"], lab=False).change.edits
    match = "ACCEPT -source 192.168.44.11,192.168.44.12,192.168.44.13 -p udp -dport 5405"
    assert (patch.file, patch.hunks) == (own.as_posix(), ((1, (), (f"IN {match}", f"OUT {match}")),))


KEYFILE = "etc/NetworkManager/system-connections/extra.nmconnection"
PROFILE = "[connection]\nid=extra\ntype=ethernet\ninterface-name=eno9\n"


@pytest.mark.parametrize(
    ("file", "lines", "is_copied"),
    [
        (INTERFACES, "\tmtu 1400\n", True),
        (INTERFACES, "\tpost-up ip link set dev eno1 mtu 1400\n", True),
        (INTERFACES, "\twpa-psk swordfish\n", False),
        (INTERFACES, f"\twpa-psk {HIDDEN}\n", False),
        (INTERFACES, "\tpost-up /usr/local/bin/register swordfish\n", False),
        (INTERFACES, "\tpost-up /usr/local/bin/pve2-up.sh\n", False),
        (INTERFACES, "\thostname PVE3.example.org\n", False),
        (KEYFILE, "[ethernet]\nmtu=1400\n", True),
        (KEYFILE, "[802-1x]\npassword=swordfish\n", False),
        (KEYFILE, "[wireguard]\nprivate-key=c3dvcmRmaXNo\n", False),
        (KEYFILE, "[vpn-secrets]\nanything=swordfish\n", False),
    ],
)
def test_secrets_and_node_names_are_neither_copied_nor_removed(
    file: str, lines: str, *, is_copied: bool
) -> None:
    shutil.copytree(LAYOUTS / ("homelab-single-nic" if file == INTERFACES else "rhel-juniper"), "old")
    first, *peers = sorted(path.parent for path in Path("old").glob("*/etc"))
    for node in (first, *peers):
        path = node / file
        text = path.read_text() + "\niface eno9 inet manual\n" if file == INTERFACES else PROFILE
        path.write_text(text if node == first else text + lines)
    site = load_site(["old"])
    state, files = SiteNeeds(site).state, PlannedFiles(site)
    changed = []
    for node in state.files:
        for patch in peer_patches(state, files, node):
            for hunk in patch.hunks:
                changed += (*hunk.added, *hunk.removed)
    assert (lines.splitlines()[-1] in changed) is is_copied


def test_verified_fix_that_impairs_a_need_is_replaced() -> None:
    conf = break_site("homelab-single-nic", "corosync.conf", "44.13", "44.31")
    site, case = load_site(["old"]), diagnose_case(["old"], lab=False)
    # This address heals corosync, but the node's name then resolves to an address that the node lacks.
    commands = ("ip address del 192.168.44.13/24 dev vmbr0", "ip address add 192.168.44.31/24 dev vmbr0")
    change = SiteChange(edits=(HostCommands(device="pve3", commands=commands),))
    assert not apply_change(change, site).obstacles
    verified = Proposal(fix=CaseFix(text="", is_verified=True, change=change), causes=case.reading.faults)
    ranking = create_ranking(site, case.reading, may_search=True)
    fix, _ = choose_fix([verified], ranking, case.reading, case.simulation)
    assert [patch.file for patch in fix.change.edits] == [conf.as_posix()]


def test_fix_is_verified_if_its_parts_equal_a_verified_proposal() -> None:
    break_site("homelab-single-nic", f"pve1/{INTERFACES}", "44.11/24", "45.11/24")
    site, case = load_site(["old"]), diagnose_case(["old"], lab=False)
    ranking = create_ranking(site, case.reading, may_search=True)
    chosen = ranking.evaluate(case.fix.parts)
    equal = Proposal(fix=CaseFix(text="", is_verified=True, change=case.fix.parts[0].fix.change))
    commands = HostCommands(device="pve1", commands=("ip link set dev vmbr0 mtu 1400",))
    other = Proposal(fix=CaseFix(text="", is_verified=True, change=SiteChange(edits=(commands,))))
    assert _as_verified_proposal(chosen, [other, equal], ranking).parts == (equal,)
    assert _as_verified_proposal(chosen, [other], ranking) is chosen
