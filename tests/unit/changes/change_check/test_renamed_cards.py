"""A renamed network card needs a review in every host format, and so does a reference to its old name."""

import pytest

from _mcast.errors import ExitCode

IFUPDOWN = """\
auto {defined}
iface {defined} inet manual
auto bond0
iface bond0 inet static
	address 10.31.0.1/24
	bond-slaves {used}
	bond-mode active-backup
"""
IFUPDOWN_BRIDGE = """\
iface {defined} inet manual
auto vmbr0
iface vmbr0 inet static
	address 10.31.0.1/24
	bridge-ports {used}.31
"""
NETPLAN = """\
network:
  version: 2
  ethernets:
    {defined}:
      dhcp4: false
  bonds:
    bond0:
      interfaces: [{used}]
      addresses: [10.31.0.1/24]
"""
IFCFG = {
    "network-scripts/ifcfg-card": "DEVICE={defined}\nTYPE=Ethernet\nONBOOT=yes\nBOOTPROTO=none\n",
    "network-scripts/ifcfg-vlan31": (
        "DEVICE=vlan31\nVLAN=yes\nVLAN_ID=31\nPHYSDEV={used}\nONBOOT=yes\nIPADDR=10.31.0.1\nPREFIX=24\n"
    ),
}
KEYFILES = {
    "system-connections/card.nmconnection": (
        "[connection]\nid=card\ntype=ethernet\ninterface-name={defined}\n[ipv4]\nmethod=disabled\n"
    ),
    "system-connections/vlan.nmconnection": (
        "[connection]\nid=vlan\ntype=vlan\ninterface-name=vlan31\n[vlan]\nid=31\nparent={used}\n"
        "[ipv4]\nmethod=manual\naddress1=10.31.0.1/24\n"
    ),
}
NETWORKD = {"network/10-card.network": "[Match]\nName={defined}\n[Network]\nAddress=10.31.0.1/24\n"}
WITH_REFERENCE = [
    ({"interfaces": IFUPDOWN}, "new/interfaces:6"),
    ({"interfaces": IFUPDOWN_BRIDGE}, "new/interfaces:5"),
    ({"netplan/01-net.yaml": NETPLAN}, "new/netplan/01-net.yaml:8"),
    (IFCFG, "new/network-scripts/ifcfg-vlan31:4"),
    (KEYFILES, "new/system-connections/vlan.nmconnection:7"),
]
FORMATS = [*(files for files, _ in WITH_REFERENCE), NETWORKD]


def version(files, defined, used):
    return {name: text.format(defined=defined, used=used) for name, text in files.items()}


@pytest.mark.parametrize("files", FORMATS)
@pytest.mark.parametrize(
    ("name", "expected"), [("enp1s0np0", ExitCode.UNVERIFIED), ("enp2s0", ExitCode.FAILED)]
)
def test_card_counts_as_renamed_only_in_another_naming_scheme(check_hosts, files, name, expected):
    assert check_hosts(version(files, "enp1s0", "enp1s0"), version(files, name, name)).exit_code is expected


@pytest.mark.parametrize(("files", "place"), WITH_REFERENCE)
def test_reference_to_the_old_name_is_reported(check_hosts, files, place):
    report = check_hosts(version(files, "enp1s0", "enp1s0"), version(files, "enp1s0np0", "enp1s0"))
    assert report.exit_code is ExitCode.UNVERIFIED
    assert place in {f"{item.file}:{item.line}" for item in report.unverified}


def test_renaming_does_not_hide_another_loss(check_hosts):
    old, new = (IFUPDOWN.format(defined=name, used=name) for name in ("eth0", "eno1"))
    assert check_hosts(old, new.replace("10.31.0.1", "10.31.0.2")).exit_code is ExitCode.FAILED
