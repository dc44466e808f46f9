"""Host configurations in the style of Proxmox VE, for the tests of a rehearsal's hosts."""

from _mcast_site.ingest.configs.read import read
from _mcast_site.ingest.site_network.hosts import Host

LACP = "lacp=active bond_mode=balance-tcp"


def parse_host(text: str, name: str = "pve1") -> Host:
    configuration = read(text, f"{name}/interfaces")
    return Host(name=name, device=configuration.device, configuration=configuration)


def stanza(name: str, *options: str, address: str = "") -> str:
    lines = [f"auto {name}", f"iface {name} inet {'static' if address else 'manual'}"]
    if address:
        lines.append(f"\taddress {address}")
    return "\n".join([*lines, *(f"\t{option}" for option in options)]) + "\n\n"


def ovs_host(number: int = 1, *, tag: int = 50, bond: str = LACP, bridge: tuple[str, ...] = ()) -> str:
    """Return a bridge with a bond of eno1 and eno2, and with the internal port "cluster"."""
    internal = ("ovs_type OVSIntPort", "ovs_bridge vmbr0", f"ovs_options tag={tag}")
    bonding = ("ovs_bonds eno1 eno2", "ovs_type OVSBond", "ovs_bridge vmbr0", f"ovs_options {bond}")
    return (
        stanza("cluster", *internal, address=f"10.0.50.{number}/24")
        + stanza("bond0", *bonding)
        + stanza("vmbr0", "ovs_type OVSBridge", "ovs_ports bond0 cluster", *bridge)
    )


def linux_bridge(*options: str, address: str = "10.0.50.1/24") -> str:
    """Return a bridge on eno1."""
    return stanza("vmbr0", "bridge-ports eno1", "bridge-stp off", *options, address=address)


def rstp_host(number: int, *, rstp: str = "true") -> str:
    """Return a bridge with the two uplinks eno1 and eno2."""
    port = ("ovs_type OVSPort", "ovs_bridge vmbr1", "ovs_options other_config:rstp-path-cost=150")
    hook = f"up ovs-vsctl set Bridge ${{IFACE}} rstp_enable={rstp}"
    bridge = stanza(
        "vmbr1", "ovs_type OVSBridge", "ovs_ports eno1 eno2", hook, address=f"10.0.50.{number}/24"
    )
    return stanza("eno1", *port) + stanza("eno2", *port) + bridge
