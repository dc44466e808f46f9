"""Explanations for bonds: which member link carried a datagram, and how a failover contributed to a loss."""

from __future__ import annotations

from collections.abc import Iterable
from typing import TYPE_CHECKING

from multicast_harness.analysis.explanation._reasons import root_cause
from multicast_harness.analysis.observations.phrases import format_time
from multicast_harness.net.protocols.firewall.frames import EPHEMERAL_PORT
from multicast_harness.net.protocols.link_aggregation import datagram_headers
from multicast_harness.net.wire.membership import Address
from multicast_harness.plan.resolve.addresses import mac_bytes
from multicast_harness.plan.resolve.device_names import bond_name, owner_of
from multicast_harness.plan.types.model import ActionKind, Cast, End, PlanHost, PlanLink, PlanStream

if TYPE_CHECKING:
    from multicast_harness.analysis.explanation.network_state import Step


def is_standby(link: PlanLink, steps: Iterable[Step]) -> bool:
    """Return whether a bond's member link is on standby after these steps."""
    last = _last_change(link.a[0], steps)
    if last is None:
        return link.blocked
    carrying = last.action.ends
    return bool(carrying) and End(device=link.a[0], port=link.a[1]) not in carrying


def describe_active_interface(bond: str, interface: str, steps: Iterable[Step]) -> str:
    """Describe the interface that a bond has used since its last failover.

    Empty if it has not failed over.
    """
    last = _last_change(bond, steps)
    if last is None:
        return ""
    since = f"since {format_time(last.at_s)} (line {last.action.line})"
    return f"the bond on {owner_of(bond)} has been using {interface} {since}"


def last_failover(host: str, steps: Iterable[Step]) -> tuple[float, str] | None:
    """Return the time of a host's last bond failover and its effect on reports, or None if there was none."""
    done = tuple(steps)
    last = _last_change(bond_name(host), done)
    if last is None:
        return None
    reported = any(
        step.action.kind is ActionKind.REPORT_AGAIN and step.action.target == host and step.at_s >= last.at_s
        for step in done
    )
    silent = "" if reported else " without resending its membership reports (resend_igmp: 0)"
    return last.at_s, root_cause(
        f"the bond on {host} failed over at {last.when}{silent}",
        statement=f"the bond on {host} failed over at {format_time(last.at_s)}{silent}",
    )


def _last_change(bond: str, steps: Iterable[Step]) -> Step | None:
    found = None
    for step in steps:
        if step.action.kind is ActionKind.CHANGE_OVER and step.action.target == bond:
            found = step
    return found


def headers_of(stream: PlanStream, sender: PlanHost, receiver: PlanHost) -> bytes:
    """Return the headers that a bond hashes to select a member link for a stream's datagrams."""
    unicast, group = stream.cast is Cast.UNICAST, stream.group
    source = sender.unicast_for(group) if unicast else sender.address_for(group)
    before = 28 if group.version == 4 else 48
    return datagram_headers(
        (mac_bytes(sender.mac), mac_bytes(receiver.mac)),
        (source, receiver.unicast_for(group) if unicast else group),
        (EPHEMERAL_PORT, stream.port),
        fragmented=stream.size + before > sender.mtu,
    )


def message_headers(mac: bytes, source: Address, destination: Address) -> bytes:
    """Return the headers that a bond hashes for an IGMP or MLD message, which has no port numbers."""
    return datagram_headers((mac, mac), (source, destination), (0, 0), fragmented=False)
