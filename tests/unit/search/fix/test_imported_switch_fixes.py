"""Each common switch fault is imported, has a narrow candidate change, and yields commands."""

import pytest
import yaml

from _mcast.plan.build import build
from _mcast_site.case.forecast import load_draft
from _mcast_site.emit.hosts import commands_between
from _mcast_site.ingest.load import load_site
from _mcast_site.ingest.valid_draft import draft_site, valid_draft
from _mcast_site.search.fix.candidates import candidate_changes
from _mcast_site.search.fix.search import apply_changes
from multicast_harness import diagnose_case

IOS, NXOS, EOS = "ios", "nxos", "eos"
HEADERS = {
    IOS: "Current configuration : 900 bytes\n!\nversion 15.2\nvtp mode transparent\n",
    NXOS: "!Command: show running-config\nversion 9.3(10) Bios:version 05.45\nfeature interface-vlan\n",
    EOS: "! Command: show running-config\n! device: sw1 (DCS-7050TX-64, EOS-4.28.3M)\n!\n",
}
PORTS = {IOS: "GigabitEthernet1/0/{}", NXOS: "Ethernet1/{}", EOS: "Ethernet{}"}
ACCESS = ["switchport mode access", "switchport access vlan 30"]
TRUNK = ["switchport mode trunk", "switchport trunk native vlan 30", "switchport trunk allowed vlan 50"]
ACL = " 10 deny udp any any eq 5405\n 20 permit ip any any\n"


def switch_text(platform, *, every=(), last=None, others=(), extra="", vlans=(30, 50)):
    """Return a switch with three nodes. ``last`` replaces the settings of the third node's port."""
    text = f"{HEADERS[platform]}hostname sw1\n!\n" + "".join(f"vlan {vlan}\n!\n" for vlan in vlans) + extra
    for number in (1, 2, 3):
        own = [*ACCESS, *others] if number < 3 else last or ACCESS
        lines = [f"description n{number}", *["switchport"] * (platform == NXOS), *own, *every]
        text += f"interface {PORTS[platform].format(number)}\n" + "".join(f"  {line}\n" for line in lines)
    return text + "!\nend\n"


def corosync_text(settings="transport: udp"):
    nodes = "".join(f" node {{\n name: n{n}\n nodeid: {n}\n ring0_addr: 10.0.0.{n}\n }}\n" for n in (1, 2, 3))
    return (
        "totem {\n version: 2\n cluster_name: site\n crypto_cipher: none\n crypto_hash: none\n"
        f" {settings}\n}}\n"
        f"nodelist {{\n{nodes}}}\nquorum {{\n provider: corosync_votequorum\n}}\n"
    )


def write_site(folder, switch, settings="transport: udp", mtu=None):
    (folder / "sw1.cfg").write_text(switch)
    (folder / "corosync.conf").write_text(corosync_text(settings))
    for n in (1, 2, 3) if mtu else ():
        text = f"auto eth0\niface eth0 inet static\n    address 10.0.0.{n}/24\n    mtu {mtu}\n"
        (folder / f"n{n}.interfaces").write_text(text)
    return [str(path) for path in sorted(folder.iterdir())]


STORM = {"every": ["storm-control multicast level pps 10"]}
NO_STORM = "no storm-control multicast"
CASES = [
    *((platform, "storm_control", STORM, NO_STORM, 3) for platform in (IOS, NXOS, EOS)),
    (IOS, "protected", {"every": ["switchport protected"]}, "no switchport protected", 3),
    (NXOS, "protected", {"every": ["switchport isolated"]}, "no switchport isolated", 3),
    (IOS, "mtu", {"extra": "system mtu jumbo 4000\n"}, "system mtu jumbo 9000", 1),
    (IOS, "mtu", {"others": ["mtu 9198"]}, "mtu 9198", 1),
    (NXOS, "mtu", {"others": ["mtu 9216"]}, "mtu 9216", 1),
    (EOS, "mtu", {"last": [*ACCESS, "l2 mtu 1518"]}, "l2 mtu 9214", 1),
]
for platform in (IOS, NXOS, EOS):
    acl = f"ip access-list {'extended ' * (platform == IOS)}EDGE\n{ACL}"
    applied = f"ip {'port ' * (platform == NXOS)}access-group EDGE in"
    CASES += [
        (platform, "state", {"last": [*ACCESS, "shutdown"]}, "no shutdown", 1),
        (
            platform,
            "vlan",
            {"last": [ACCESS[0], "switchport access vlan 50"]},
            "switchport access vlan 30",
            1,
        ),
        (platform, "vlans", {"last": TRUNK}, "switchport trunk allowed vlan add 30", 1),
        (platform, "30", {"vlans": (50,)}, "vlan 30", 1),
        (
            platform,
            "EDGE",
            {"last": [*ACCESS, applied], "extra": acl},
            "permit udp any any range 5404 5412",
            1,
        ),
        (platform, "querier", {}, "ip igmp snooping", 1),
    ]


@pytest.mark.parametrize(("platform", "key", "fault", "command", "count"), CASES)
def test_switch_fault_has_a_narrow_change_with_commands(tmp_path, platform, key, fault, command, count):
    site = load_site(write_site(tmp_path, switch_text(platform, **fault), mtu=9000 if key == "mtu" else None))
    variant = load_draft(valid_draft(draft_site(site, None, ()), site.devices))
    found = []
    for candidate in candidate_changes(variant, build(variant)):
        places = [place for place, _ in candidate.changes]
        if all(place[:3] == ("network", "switches", "sw1") and key in place for place in places):
            (part,) = commands_between(variant.scenario, apply_changes(variant, [candidate]).scenario)
            steps = [step for step in part.steps.steps if any(command in line for line in step.lines)]
            found.append((len(steps), part.steps.without))
    assert (count, ()) in found


def write_stall(folder):
    """Write the status and log of a node whose complete ring retransmits until the status is taken."""
    log = "".join(
        f"Mar  3 11:59:{second} n1 corosync[7]:   [TOTEM ] Retransmit List: 2f 34\n"
        for second in range(10, 60)
    )
    (folder / "n1.txt").write_text(
        "root@n1:~# corosync-quorumtool -s\nQuorum information\n------------------\n"
        "Date:             Mon Mar  3 12:00:00 2025\nNodes:            3\nQuorate:          Yes\n"
        f"root@n1:~# journalctl -u corosync\n{log}"
    )


@pytest.mark.slow
@pytest.mark.parametrize(
    ("fault", "settings", "mtu", "key", "command"),
    [
        ({"others": ["mtu 9216"]}, "transport: udpu\n netmtu: 8982", 9000, "size-limit", " mtu 9216"),
        ({}, "transport: udp", None, "snooping-without-querier", " ip igmp snooping querier 10.0.0.253"),
    ],
)
def test_predicted_stall_counts_as_reproduced(tmp_path, fault, settings, mtu, key, command):
    write_stall(tmp_path)
    files = write_site(tmp_path, switch_text(NXOS, **fault), settings, mtu)
    case = diagnose_case(files, lab=False, within_s=120)
    assert (case.report.causes[0].key, case.report.fix.is_verified) == (key, True)
    (step,) = case.report.fix.steps
    assert command in step.commands
    (expectation,) = yaml.safe_load(case.as_scenario(shrink=False))["variants"]["fault"]["expect"]
    assert "at_least" in expectation["longest_pause"]
