"""Changes to snooping, queriers and IGMP filters in the layouts whose clusters use multicast."""

from collections.abc import Iterator

from support.changes.layout_changes.host_changes import (
    ACCEPT_COROSYNC,
    ACCEPT_MULTICAST,
    ACCEPT_SERVICES,
    input_rules,
)
from support.changes.layout_changes.model import Change, Parameters, harmful, harmless, unlabelled
from support.changes.layout_changes.switch_changes import below, in_block
from support.sites.editing import Edit, append, sub

MULTICAST_LAYOUTS = ("centos-multicast", "pve3-cman", "pve5-multicast")


def multicast_changes(layout: str, values: Parameters) -> Iterator[Change]:
    """Yield the multicast changes of a layout."""
    yield from _igmp_rules(layout, values)
    if layout == "centos-multicast":
        yield from _nexus(values)
    else:
        yield from _junos(values)


def _igmp_rules(layout: str, values: Parameters) -> Iterator[Change]:
    def rules(*lines: str) -> Edit:
        return input_rules(layout, values.node, *ACCEPT_SERVICES, *lines)

    accept_igmp = rules(ACCEPT_COROSYNC, "-p igmp -j ACCEPT", "-j DROP")
    accept_multicast = rules(ACCEPT_COROSYNC, ACCEPT_MULTICAST, "-j DROP")
    misplaced_rule = rules(ACCEPT_COROSYNC, "-j DROP", ACCEPT_MULTICAST)
    yield harmless("accept-igmp", accept_igmp)
    yield harmless("accept-multicast", accept_multicast)
    yield harmful("igmp-not-accepted", rules(ACCEPT_COROSYNC, "-j DROP"), repair=[accept_igmp])
    yield harmful("multicast-rule-after-drop", misplaced_rule, repair=[accept_multicast])
    yield harmful("drop-multicast", rules("-d 224.0.0.0/4 -j DROP"), repair=[rules()])


def _nexus(values: Parameters) -> Iterator[Change]:
    no_querier = sub("core.cfg", r"^vlan configuration 20\n.*\n", "")
    uplink, port = "interface Ethernet1/48", f"interface Ethernet1/{values.node}"
    access_list = "ip access-list NODES\n  10 deny igmp any any\n  20 permit ip any any"

    def on_tor(line: str) -> Edit:
        return below("tor.cfg", "  name cluster", f"vlan configuration 20\n  {line}")

    querier_on_tor = on_tor(f"ip igmp snooping querier 10.50.20.{values.node + 2}")
    yield harmless("second-querier", querier_on_tor)
    yield harmless("move-querier", no_querier, querier_on_tor)
    yield harmless("disable-snooping", on_tor("no ip igmp snooping"))
    yield harmless("flood-without-querier", no_querier, on_tor("no ip igmp snooping"))
    yield harmless("igmp-version", below("core.cfg", "vlan configuration 20", "  ip igmp snooping version 2"))
    yield harmful("remove-querier", no_querier)
    yield harmful(
        "querier-in-wrong-vlan",
        sub("core.cfg", "^vlan 1,20$", f"vlan 1,20,{values.vlan}"),
        sub("core.cfg", "vlan configuration 20", f"vlan configuration {values.vlan}"),
    )
    yield harmful("prune-vlan-to-querier", in_block("tor.cfg", uplink, "(.*allowed vlan) 20", r"\2 1"))
    yield harmful("shut-down-uplink-to-querier", in_block("core.cfg", uplink, "no shutdown", "shutdown"))
    yield unlabelled(
        "acl-denies-igmp",
        below("tor.cfg", "feature lldp", access_list),
        below("tor.cfg", port, "  ip port access-group NODES in"),
    )


def _junos(values: Parameters) -> Iterator[Change]:
    file, interfaces = "ex2200.conf", f"pve{values.node}/etc/network/interfaces"
    no_querier = sub(file, r"^set protocols igmp interface .*\n", "")
    no_snooping = sub(file, "igmp-snooping vlan all$", r"\g<0> disable")

    def on_bridge(setting: str, value: int) -> Edit:
        line = f"\tpost-up ( echo {value} > /sys/devices/virtual/net/$IFACE/bridge/multicast_{setting} )"
        return below(interfaces, "\tbridge_ports eth0", line)

    bridge_querier = on_bridge("querier", 1), on_bridge("query_use_ifaddr", 1)
    yield harmless("disable-snooping", no_snooping)
    yield harmless("flood-without-querier", no_querier, no_snooping)
    yield harmless("igmp-version", sub(file, "vlan.20 version 2", "vlan.20 version 3"))
    yield harmless("query-interval", append(file, f"set protocols igmp query-interval {30 * values.node}\n"))
    yield harmless("querier-for-guests", append(file, "set protocols igmp interface vlan.30 version 2\n"))
    yield harmless("disable-bridge-snooping", on_bridge("snooping", 0))
    yield harmless("move-querier-to-bridge", no_querier, *bridge_querier, on_bridge("router", 2))
    yield harmful("remove-querier", no_querier)
    yield harmful("disable-querier", append(file, "set protocols igmp interface vlan.20 disable\n"))
    yield harmful("querier-in-wrong-vlan", sub(file, "igmp interface vlan.20", "igmp interface vlan.30"))
    yield harmful("querier-loses-address", sub(file, r"^set interfaces vlan unit 20 .*\n", ""))
    yield harmful(
        "snooping-disabled-in-wrong-vlan",
        no_querier,
        append(file, "set protocols igmp-snooping vlan guests disable\n"),
    )
    # The bridge sends its queries from 0.0.0.0, which switches treat differently.
    yield unlabelled("bridge-querier-without-address", no_querier, on_bridge("querier", 1))
