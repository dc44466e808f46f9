"""A host's configuration, and the lines that a check blames."""

HOST = """\
auto bond0
iface bond0 inet manual
  bond-slaves eno1 eno2
  bond-mode 802.3ad
  bond-miimon 100
  mtu 9000
auto vmbr0
iface vmbr0 inet manual
  bridge-ports bond0
  bridge-fd 0
  bridge-vlan-aware yes
  bridge-vids 10 20 44
  mtu 9000
auto vmbr0.44
iface vmbr0.44 inet static
  address 10.44.0.11/24
  gateway 10.44.0.1
"""


def blamed(report):
    return {f"{culprit.file}:{culprit.line}" for culprit in report.responsible}
