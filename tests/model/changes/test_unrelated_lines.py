"""An ignored line changes a verdict if, and only if, the change depends on it."""

import json
import random
import re
import shutil

import pytest

from multicast_harness import check_change, rehearse
from support.changes.layout_changes.generator import generate
from support.sites.layouts import LAYOUTS, NAMES

CISCO_QOS = """\
class-map match-all BACKUP
 match access-group name BACKUP
policy-map SLOW
 class BACKUP
  police 8000000 8000 exceed-action drop
"""
IOS = f"""\
ip access-list extended BACKUP
 permit tcp any any eq 873
{CISCO_QOS}interface GigabitEthernet1/0/40
 description backup server
 switchport access vlan 50
 switchport mode access
 service-policy input SLOW

interface GigabitEthernet1/0/41
 description printer
 switchport access vlan 10
 switchport mode access
 switchport port-security
 authentication port-control auto

vlan 900
ip dhcp snooping vlan 900
ip arp inspection vlan 900

interface GigabitEthernet1/0/42
 description probe
monitor session 1 destination interface Gi1/0/42

ntp server 192.0.2.1
mls qos
"""
NXOS = f"""\
ip access-list BACKUP
  10 permit tcp any any eq 873
{CISCO_QOS}interface Ethernet1/40
  description backup server
  switchport access vlan 20
  service-policy type qos input SLOW

interface Ethernet1/41
  description printer
  switchport access vlan 20
  switchport port-security

vlan 900
ip arp inspection vlan 900

ntp server 192.0.2.1
"""
JUNOS = """\
set interfaces ge-0/0/40 description "printer"
set interfaces ge-0/0/40 unit 0 family ethernet-switching
set protocols dot1x authenticator interface ge-0/0/40.0 supplicant single

set interfaces ge-0/0/41 description "camera"
set interfaces ge-0/0/41 unit 0 family ethernet-switching
set class-of-service interfaces ge-0/0/41 shaping-rate 10m

set system ntp server 192.0.2.1
"""
AOS_CX = """\
interface 1/1/20
    no shutdown
    description printer
    no routing
    vlan access 10
    port-access port-security
        enable

interface 1/1/21
    no shutdown
    description camera
    no routing
    vlan access 10
    rate-limit multicast 1000 kbps

ntp server 192.0.2.1
qos trust dscp
"""
PROCURVE = """\
interface 20
   name "printer"
   rate-limit all in percent 10
   exit

sntp server priority 1 192.0.2.1
qos type-of-service diff-services
"""
UNRELATED = {
    "cat1.cfg": IOS,
    "tor.cfg": NXOS,
    "core.cfg": NXOS,
    "ex1.conf": JUNOS,
    "ex2200.conf": JUNOS,
    "cx1.cfg": AOS_CX,
    "cx2.cfg": AOS_CX,
    "rack1.cfg": PROCURVE,
    "office.cfg": "interface 1/0/20\ndescription 'printer'\nport-security\nexit\n\nsntp server 192.0.2.1\n",
    "crs.rsc": "/interface dot1x server\nadd interface=sfp-sfpplus7\n\n/snmp\nset enabled=yes\n",
}
"""The ports, services and policies that each switch may gain, as blocks between blank lines."""
UNRELATED_HOST_PORT = "\niface eno9 inet manual\n\tbridge-learning off\n"
UNKNOWN_SWITCH_LINES = {".cfg": "frobnicate\n", ".conf": "set frobnicate\n", ".rsc": "/frobnicate\nadd x=1\n"}


def append(path, text):
    """Add lines to a file, before the line that ends a configuration."""
    before, end, _ = path.read_text().partition("\nend\n")
    path.write_text(before + "\n" + text + end)


def add_unrelated_lines(folder, rng):
    for name, text in UNRELATED.items():
        if (folder / name).exists():
            blocks = text.rstrip().split("\n\n")
            chosen = rng.sample(blocks, rng.randint(1, len(blocks)))
            append(folder / name, "\n".join(chosen) + "\n")
    for path in sorted(folder.glob("*/etc/network/interfaces")):
        append(path, UNRELATED_HOST_PORT)


def verdicts(old, new):
    """Return the status of the check, and the status and the number of doubts of the prediction."""
    prediction = rehearse(old, new, lab=False)
    doubts = 0 if prediction.failure else len(prediction.open_doubts)
    return check_change(old, new, lab=False).status, prediction.status, doubts


@pytest.mark.slow
@pytest.mark.parametrize("seed", range(1, 30))
@pytest.mark.sweep(5)
def test_unrelated_ports_services_and_policies_do_not_change_a_verdict(seed, tmp_path):
    old, new = generate(seed).write(tmp_path)
    expected = verdicts(old, new)

    for folder in (old, new):
        add_unrelated_lines(folder, random.Random(seed))

    assert verdicts(old, new) == expected


def add_unknown_line(folder, rng):
    """Add an unknown line to a switch that the nodes use, or else to a node. Return the name of its file."""
    switches = [folder / name for name in UNRELATED if name != "core.cfg" and (folder / name).exists()]
    if switches:
        path = rng.choice(switches)
        append(path, UNKNOWN_SWITCH_LINES[path.suffix])
    elif (folder / "mcast-pve1").exists():
        return add_queue(folder / "mcast-pve1")
    else:
        path = rng.choice(sorted(folder.glob("*/etc/network/interfaces")))
        path.write_text(re.sub(r"(?m)^iface vmbr0 .*\n", r"\g<0>\tpost-up frobnicate\n", path.read_text()))
    return str(path.relative_to(folder))


def add_queue(archive):
    """Add a queue that the model lacks to a running state, which takes precedence over the host's files."""
    manifest = json.loads((archive / "manifest.json").read_text())
    item = {"path": "commands/tc.json", "command": "tc -j -s qdisc show", "status": "ok", "detail": ""}
    manifest["items"].append(item)
    (archive / "manifest.json").write_text(json.dumps(manifest))
    (archive / item["path"]).write_text(json.dumps([{"kind": "tbf", "dev": "vmbr0", "root": True}]))
    return "[running state]"


def edit_cluster(folder, totem_line, cman_attribute):
    for path in folder.glob("**/corosync.conf"):
        text = path.read_text().replace("totem {\n", f"totem {{\n  {totem_line}\n")
        path.write_text(re.sub(r"config_version: \d+", "config_version: 99", text))
    for path in folder.glob("cluster.conf"):
        text = path.read_text().replace("<cman ", f"<cman {cman_attribute} ")
        path.write_text(re.sub(r'config_version="\d+"', 'config_version="99"', text))


def change_port(folder):
    """Move the first link to another UDP port, which is new traffic on all of its paths."""
    if any("interface {" in path.read_text() for path in folder.glob("**/corosync.conf")):
        for path in folder.glob("**/corosync.conf"):
            text = path.read_text().replace("interface {\n", "interface {\n    mcastport: 5415\n", 1)
            path.write_text(re.sub(r"config_version: \d+", "config_version: 99", text))
    else:
        edit_cluster(folder, "interface {\n    linknumber: 0\n    mcastport: 5415\n  }", 'port="5415"')


def change_no_traffic(folder):
    edit_cluster(folder, "max_messages: 17", 'nodename=""')


def cites(findings, file):
    return any(item.file.endswith(file) and item.line and not item.change for item in findings)


LAYOUT_PARAMETERS = [
    name if name == "two-links-catalyst" else pytest.param(name, marks=pytest.mark.slow) for name in NAMES
]


@pytest.mark.slow
@pytest.mark.parametrize("layout", LAYOUT_PARAMETERS)
@pytest.mark.parametrize(
    ("change", "is_dependent"),
    [(change_port, True), pytest.param(change_no_traffic, False, marks=pytest.mark.sweep(4))],
)
def test_unknown_line_withholds_the_pass_only_on_a_path_with_new_traffic(
    layout, change, is_dependent, tmp_path
):
    old = shutil.copytree(LAYOUTS / layout, tmp_path / "old")
    file = add_unknown_line(old, random.Random(layout))
    new = shutil.copytree(old, tmp_path / "new")
    change(new)

    report, prediction = check_change(old, new, lab=False), rehearse(old, new, lab=False)

    assert cites(report.unverified, file) is is_dependent
    assert cites(prediction.open_doubts, file) is is_dependent
    if is_dependent:
        assert report.status != "passed"
    else:
        assert any(entry.file.endswith(file) and entry.line for entry in prediction.assumptions)
