"""Compare the size of a connection's packets with the MTUs on its path."""

from collections.abc import Sequence
from typing import NamedTuple

from .delivery import Connection, ConnectionOutcome, Health


class MtuLimit(NamedTuple):
    """The MTU of one place on a path."""

    mtu: int
    place: str
    is_hidden: bool = False
    """Whether the place is a switch port whose configuration may omit a larger MTU."""
    stand_in: str = ""
    """The name of the host if the place belongs to a stand-in, whose MTU is only a default."""


def size_outcome(connection: Connection, limits: Sequence[MtuLimit]) -> ConnectionOutcome:
    """Return whether the packets of a connection fit a path.

    ``limits`` leads from the sender to the receiver. A fault that depends on the default MTU of a stand-in
    is unknown.
    """
    sender, receiver = limits[0], limits[-1]
    # Without a fixed size, the connection uses the largest size on which both ends agree.
    requested_size = connection.size or receiver.mtu
    size = min(sender.mtu, requested_size) if connection.may_fragment else requested_size
    # Of several places with the smallest MTU, the place nearest to the receiver is reported.
    shown = sorted((limit for limit in reversed(limits) if not limit.is_hidden), key=lambda limit: limit.mtu)
    mtu = shown[0].mtu

    too_small = [limit for limit in shown if limit.mtu < size]
    for limit in too_small:
        # A stand-in that had the MTU of its receiver would send smaller packets.
        may_adapt = sender.stand_in and connection.may_fragment and limit.mtu >= receiver.mtu
        if not limit.stand_in and not may_adapt:
            reason = (
                f"{limit.place} has an MTU of {limit.mtu}, but {sender.place} sends packets of {size} bytes"
            )
            return ConnectionOutcome(Health.BROKEN, reason, mtu=mtu)
    if any(limit.mtu < size for limit in limits if limit.is_hidden):
        hidden = min(limit.place for limit in limits if limit.is_hidden)
        reason = (
            f"{sender.place} sends packets of {size} bytes, and the configuration does not show the MTU of "
            f'{hidden} (add the output of "show system mtu")'
        )
        return ConnectionOutcome(Health.UNKNOWN, reason, mtu=mtu)

    is_unequal = connection.needs_equal_mtus and receiver.mtu < sender.mtu
    stand_in = receiver.stand_in or sender.stand_in
    if stand_in and (too_small or is_unequal):
        known = receiver if sender.stand_in else sender
        reason = f"the input does not show the MTU of {stand_in}"
        if not known.stand_in:
            reason += f", whose peer {known.place} has {known.mtu}"
        return ConnectionOutcome(Health.UNKNOWN, reason, mtu=mtu)
    if is_unequal:
        reason = f"{receiver.place} has an MTU of {receiver.mtu}, but {sender.place} has {sender.mtu}"
        return ConnectionOutcome(Health.DEGRADED, reason, mtu=mtu)
    return ConnectionOutcome(mtu=mtu)
