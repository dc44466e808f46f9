"""Describes the links between switches without port names, and reports trunks that lack a VLAN."""

from collections.abc import Iterator, Mapping, Sequence
from itertools import pairwise

from _mcast.algorithms import group_by
from _mcast_site.model.cabling import Cabling, SwitchLinkEnd
from _mcast_site.model.devices import Device
from _mcast_site.model.port_vlans import carries
from .model import DraftLink
from .mtus import link_mtus


def outline_links(cabling: Cabling, vlan: int | None) -> Iterator[DraftLink]:
    """Yield one link, without port names, for each pair of connected switches.

    Switches without any known link are connected in series as a guess.
    """
    found = group_by(cabling.link_ends, lambda end: frozenset((end.switch, end.other)))
    for ends in found.values():
        yield _draft_link(cabling.devices, ends, vlan)
    joined = frozenset().union(*found)
    for here, there in pairwise(cabling.devices):
        if here not in joined or there not in joined:
            yield DraftLink(between=(here, there))


def trunk_remarks(cabling: Cabling, vlan: int | None) -> Iterator[str]:
    """Yield a remark for each trunk between switches that does not carry the cluster's VLAN."""
    found = (
        f"{end.port.name} on {end.switch} connects to {end.other} but does not carry VLAN {vlan}"
        for end in cabling.link_ends
        if end.port is not None and not _passes(cabling.devices, end, vlan)
    )
    yield from dict.fromkeys(found)


def _draft_link(devices: Mapping[str, Device], ends: Sequence[SwitchLinkEnd], vlan: int | None) -> DraftLink:
    """Return the draft link between two switches.

    If either port does not carry the cluster's VLAN, the link gets another VLAN that both ports carry.
    """
    passing = [end for end in ends if _passes(devices, end, vlan)]
    first = next(iter(passing), ends[0])
    between = (first.switch, first.other)
    lacking = {
        end.switch: f"{end.port.name} on {end.switch}"
        for end in reversed(ends)
        if end.port is not None and end.switch not in {passing_end.switch for passing_end in passing}
    }
    mtu = link_mtus(devices, between, [(end.switch, end.port) for end in ends])
    if not lacking:
        return DraftLink(between=between, mtu=mtu, why=first.why)
    does = "does" if len(lacking) == 1 else "do"
    why = f"{' and '.join(sorted(lacking.values()))} {does} not carry VLAN {vlan}"
    return DraftLink(between=between, vlans=_carried(devices, ends), mtu=mtu, why=why)


def _carried(devices: Mapping[str, Device], ends: Sequence[SwitchLinkEnd]) -> tuple[int, ...]:
    """Return a tuple with one representative VLAN that both ends of a trunk carry.

    Return an empty tuple if the two ends have no VLAN in common.
    """
    named = [{*devices[name].vlans, *devices[name].named} for name in (ends[0].switch, ends[0].other)]
    for numbers in (set.intersection(*named), set.union(*named)):
        for number in sorted(numbers):
            if all(_passes(devices, end, number) for end in ends):
                return (number,)
    return ()


def _passes(devices: Mapping[str, Device], end: SwitchLinkEnd, vlan: int | None) -> bool:
    return end.port is None or carries(devices[end.switch], end.port, vlan)
