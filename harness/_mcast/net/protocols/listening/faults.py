"""Detect defects that may cause a switch, router or host to ignore an IGMP or MLD message.

Each defect is described by a sentence fragment that states what the RFCs require and is printed after the
name of the message. See RFC 2236 section 2 and RFC 9776 section 4 for IGMP, and RFC 2710 section 3 and RFC
9777 section 5 for MLD.
"""

from __future__ import annotations

from _mcast.net.wire import ethernet, igmp, mld
from _mcast.net.wire.membership import Address, ControlFrame, Query, default_destination
from ..dialect import Dialect
from .frames import ParsedFrame


def faults(frame: ParsedFrame, message: ControlFrame) -> tuple[str, ...]:
    """Return the reasons why a switch, router or host may ignore an IGMP or MLD message.

    The result is empty if the message conforms to the RFCs.
    """
    found = []
    if not message.router_alert and not _is_igmpv1(frame, message):
        found.append("has no Router Alert option, so some switches ignore it")
    if message.hops != 1:
        name = "TTL" if frame.dialect is Dialect.IGMP else "hop limit"
        found.append(f"has {name} {message.hops} instead of 1")
    expected = _destination(frame.dialect, message)
    if message.destination != expected:
        found.append(f"is addressed to {message.destination} instead of {expected}")
    elif frame.destination_mac != ethernet.multicast_mac(expected):
        found.append(
            f"is addressed to MAC address {frame.destination_mac.hex(':')}, which does not match {expected}"
        )
    if (
        frame.dialect is Dialect.MLD
        and not message.source.is_link_local
        and not _is_report_without_address(message)
    ):
        found.append(f"has the source address {message.source}, but MLD requires a link-local source")
    return tuple(found)


def _is_igmpv1(frame: ParsedFrame, message: ControlFrame) -> bool:
    """Return whether the message is IGMPv1, which has no Router Alert option (RFC 1112)."""
    return frame.dialect is Dialect.IGMP and getattr(message.message, "version", None) == 1


def _is_report_without_address(message: ControlFrame) -> bool:
    """Return whether a message is a report from :: by a host that has no address yet (RFC 3590 section 4)."""
    return message.source.is_unspecified and not isinstance(message.message, Query)


def _destination(dialect: Dialect, message: ControlFrame) -> Address:
    """Return the destination address that the RFCs require for an IGMP or MLD message.

    If the message's group field is not a multicast address, return the actual destination.
    """
    groups = igmp.DESTINATIONS if dialect is Dialect.IGMP else mld.DESTINATIONS
    expected = default_destination(message.message, groups)
    return expected if expected.is_multicast else message.destination
