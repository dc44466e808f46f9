"""Builds forged frames, which a host's own network stack would not send. This module has no side effects."""

from dataclasses import replace
from typing import assert_never

from _mcast.net.protocols.dialect import Dialect
from _mcast.net.wire.membership import Leave, Message, Query, RecordReport, Report
from _mcast.net.wire.pim import Hello, hello_frame
from _mcast.plan.resolve.addresses import mac_bytes
from _mcast.plan.types.model import Forgery


def frame_of(forgery: Forgery, speed: float = 1.0) -> bytes:
    """Build the frame for a forged packet, dividing its timer fields by ``speed``."""
    message = _scale_timers(forgery.message, speed)
    if isinstance(message, Hello):
        return hello_frame(message, source_mac=mac_bytes(forgery.source_mac))
    mac = forgery.destination_mac
    dialect = Dialect.of(forgery.source)
    return dialect.frame(
        message,
        source_mac=mac_bytes(forgery.source_mac),
        source=forgery.source,
        destination=forgery.destination,
        destination_mac=None if mac is None else mac_bytes(mac),
        hops=forgery.hops,
        router_alert=forgery.router_alert,
    )


def _scale_timers(message: Message | Hello, speed: float) -> Message | Hello:
    """Scale the timer fields of a message for a lab that runs ``speed`` times faster."""
    match message:
        case Query():
            return replace(
                message,
                max_response_s=message.max_response_s / speed,
                query_interval_s=message.query_interval_s / speed,
            )
        case Hello():
            return replace(message, hold_time_s=message.hold_time_s / speed)
        case Report() | RecordReport() | Leave():
            return message
        case _:
            assert_never(message)
