"""Header checks by which strict hosts and routers detect forged queries (RFC 9776 section 9.1)."""

from __future__ import annotations

from ipaddress import ip_interface
from typing import assert_never

from ..wire.membership import Address, ControlFrame
from .host_config import IgnoredQuery


def is_suspicious(frame: ControlFrame, doubt: IgnoredQuery, own: Address, prefix_length: int) -> bool:
    """Return whether a query shows a particular sign of forgery, such as a wrong TTL.

    ``doubt`` selects the sign to check for. ``own`` and ``prefix_length`` define the subnet of the receiving
    device.
    """
    match doubt:
        case IgnoredQuery.FROM_ZERO:
            return frame.source.is_unspecified
        case IgnoredQuery.WITHOUT_ROUTER_ALERT:
            return not frame.router_alert
        case IgnoredQuery.HOPS:
            return frame.hops != 1
        case IgnoredQuery.OFF_SUBNET:
            return not frame.source.is_unspecified and is_off_subnet(frame.source, own, prefix_length)
        case _:
            assert_never(doubt)


def is_off_subnet(source: Address, own: Address, prefix_length: int) -> bool:
    """Return whether ``source`` is outside the device's subnet."""
    return source not in ip_interface((own, prefix_length)).network
