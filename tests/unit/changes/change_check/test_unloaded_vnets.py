"""A VNet exists only on the nodes whose interfaces file includes the file that Proxmox VE generates."""

import pytest

from _mcast_site.changes.change_check.hosts.proxmox_sdn import sdn_findings
from _mcast_site.ingest.load import load_site

INTERFACES = "etc/network/interfaces"
BRIDGE = "auto vmbr0\niface vmbr0 inet static\n\taddress 192.0.2.11/24\n\tbridge-ports eno1\n"
SOURCE = "source /etc/network/interfaces.d/*"
ZONE = "vlan: lan\n\tbridge vmbr0\n"
SDN = {"etc/pve/sdn/zones.cfg": ZONE, "etc/pve/sdn/vnets.cfg": "vnet: web\n\tzone lan\n\ttag 30\n"}
GUEST = {"etc/pve/nodes/pve1/qemu-server/101.conf": "net0: virtio=02:00:00:00:00:01,bridge=web\n"}


def including(line):
    return {INTERFACES: f"{BRIDGE}\n{line}\n"}


@pytest.mark.parametrize(
    ("old", "new", "is_doubted"),
    [
        pytest.param({}, SDN, True, id="new-vnet"),
        pytest.param({}, SDN | {f"{INTERFACES}.d/sdn": "iface web\n"}, True, id="generated-file"),
        pytest.param({}, SDN | including(f"{SOURCE}.cfg"), True, id="other-pattern"),
        pytest.param({}, SDN | including(f"#{SOURCE}"), True, id="comment"),
        pytest.param(SDN | including(SOURCE), SDN, True, id="removed-line"),
        pytest.param(SDN, SDN | GUEST, True, id="new-guest"),
        pytest.param({}, SDN | including(SOURCE), False, id="usual-line"),
        pytest.param({}, SDN | including("source-directory interfaces.d"), False, id="directory"),
        pytest.param(SDN | GUEST, SDN | GUEST, False, id="unchanged"),
        pytest.param(including(SOURCE), {}, False, id="no-vnets"),
    ],
)
def test_change_is_unverified_if_it_relies_on_a_vnet_that_is_not_loaded(tmp_path, old, new, is_doubted):
    sites = []
    for version, files in {"old": old, "new": new}.items():
        for name, text in ({INTERFACES: BRIDGE, "etc/hostname": "pve1\n"} | files).items():
            path = tmp_path / version / "pve1" / name
            path.parent.mkdir(parents=True, exist_ok=True)
            path.write_text(text)
        sites.append(load_site([tmp_path / version]))

    files = [finding.file for finding in sdn_findings(*sites)]

    assert files == ([f"{tmp_path}/new/pve1/{INTERFACES}"] if is_doubted else [])
