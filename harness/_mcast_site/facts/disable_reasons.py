"""The reasons for which a switch disables a port by itself, and the remedy for each reason."""

from __future__ import annotations

from dataclasses import dataclass


@dataclass(frozen=True, slots=True, kw_only=True)
class DisableReason:
    """A feature that can put a port into the error-disabled state.

    ``keywords`` occur in the names that the platforms use for it, in lower case and without punctuation.
    ``feature`` is the subject of "disabled the port", and ``condition`` follows "because". The ``remedy``
    is a manual step, because no output shows which limit the port needs.
    """

    keywords: tuple[str, ...]
    feature: str
    condition: str
    remedy: str


DISABLE_REASONS = {
    "port-security": DisableReason(
        # The reason security-violation of IOS belongs to 802.1X instead.
        keywords=("psecure", "portsec", "secviol", "maclimit"),
        feature="port security",
        condition="it received frames from more MAC addresses than it allows, or from a foreign address",
        remedy="count the MAC addresses of the node and its guests, and raise the port's limit accordingly",
    ),
    "bpdu-guard": DisableReason(
        keywords=("bpdu",),
        feature="BPDU guard",
        condition="it received a spanning tree BPDU",
        remedy=(
            "stop the bridge or guest behind the port from sending BPDUs, or, if there is no loop, turn off "
            "BPDU guard on the port"
        ),
    ),
    "link-flap": DisableReason(
        keywords=("linkflap",),
        feature="link flap detection",
        condition="its link went down and up too often",
        remedy="replace the cable or the transceiver",
    ),
    "storm-control": DisableReason(
        keywords=("storm",),
        feature="storm control",
        condition="its broadcast, multicast or unknown unicast traffic exceeded the limit",
        remedy="remove the loop or the source of the traffic, or raise the port's storm control level",
    ),
    "udld": DisableReason(
        keywords=("udld",),
        feature="UDLD",
        condition="its link appeared to work in only one direction",
        remedy="check both fibres and transceivers, and use the same UDLD mode at both ends",
    ),
    "loop": DisableReason(
        keywords=("loop",),
        feature="loop detection",
        condition="it received its own frames",
        remedy="remove the loop behind the port",
    ),
    "lag-mismatch": DisableReason(
        keywords=("channelmisconfig", "portchannelguard", "pagpflap"),
        feature="the LAG consistency check",
        condition="the other end does not aggregate the same links",
        remedy="configure the same members and the same LACP mode at both ends",
    ),
    "arp-inspection": DisableReason(
        keywords=("arpinspection",),
        feature="dynamic ARP inspection",
        condition="it received ARP packets faster than the limit allows",
        remedy="raise the port's ARP rate limit",
    ),
    "dhcp-rate-limit": DisableReason(
        keywords=("dhcpratelim",),
        feature="DHCP snooping",
        condition="it received DHCP packets faster than the limit allows",
        remedy="raise the port's DHCP rate limit",
    ),
    "transceiver": DisableReason(
        keywords=("gbic", "sfp", "xcvr", "transceiver"),
        feature="the transceiver check",
        condition="its transceiver is faulty, unsupported or configured for another speed",
        remedy="install a supported transceiver that matches the settings of the port",
    ),
    "uplink-failure": DisableReason(
        keywords=("uplinkfailure",),
        feature="uplink failure detection",
        condition="the uplinks that it tracks were down",
        remedy="restore the uplinks of the switch",
    ),
}
"""The known reasons by key. The first entry with a matching keyword applies."""
