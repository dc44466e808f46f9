"""Derives node bonds from the host configurations, or else from the LAGs on the switches.

Neighbour tables and port descriptions determine where each member link ends. Mismatches between the host and
the switch are reported, because a bond without a matching LAG loses frames.
"""

from __future__ import annotations

import re
from collections.abc import Iterator, Sequence
from dataclasses import dataclass

from multicast_harness.ingest.configs.base.model import Port
from multicast_harness.ingest.draft.attachment_points import Place
from multicast_harness.ingest.draft.model import GUESSED_BOND_MEMBERS, Written
from multicast_harness.ingest.draft.names import speaks_of
from multicast_harness.ingest.draft.uplinks import Uplink
from multicast_harness.net.protocols.link_aggregation import HashPolicy

_MODES = {
    "active-backup": "active-backup",
    "balance-alb": "balance-alb",
    "balance-rr": "balance-xor",
    "balance-slb": "balance-tlb",
    "balance-tcp": "802.3ad",
    "balance-tlb": "balance-tlb",
    "balance-xor": "balance-xor",
    "broadcast": "active-backup",
    "lacp": "802.3ad",
    "static": "balance-xor",
}
"""Maps Linux, Open vSwitch and switch bonding modes to the closest mode that scenarios support."""
_BY_HASH = frozenset({"802.3ad", "balance-xor"})
_MOST_CABLES = 8
"""The maximum number of member links of a bond in a scenario."""
_INTERFACE = re.compile(r"(?<![\w.-])(?:en[opsx]\w+|eth\d+|em\d+|nic\d+|p\d+p\d+|bond\d+)(?![\w-])")
_MIIMON_MS = 100


@dataclass(frozen=True, slots=True, kw_only=True)
class DraftBond:
    """A bond in scenario terms. ``ends`` lists the switch of each member link.

    If the bond requires several switches to act as one, ``as_one`` lists them.
    """

    mode: str
    settings: dict[str, Written]
    ends: tuple[str, ...]
    why: str
    as_one: tuple[str, ...] = ()
    remarks: tuple[str, ...] = ()


@dataclass(frozen=True, slots=True, kw_only=True)
class _Cable:
    """A member link at a switch. ``interface`` is the host's member interface, if the input names it."""

    place: Place
    interface: str = ""


def bond(name: str, way: Uplink | None, places: Sequence[Place], guesses: Sequence[str]) -> DraftBond | None:
    """Return the bond of a node, or None if it has no bond with at least two links.

    ``guesses`` are the switches to use for links whose far end is unknown.
    """
    own = way.bond if way is not None else None
    members = list(own.members) if own is not None else []
    cables = tuple(_cables(places, own))
    count = min(len(members) or len(cables), _MOST_CABLES)
    bundling = own.bundling if own is not None else _at_switch(cables) if way is None else ""
    mode = _MODES.get(bundling or ("balance-rr" if own is not None else ""))
    if mode is None or count < 2:
        return None
    cables = tuple(sorted(cables, key=lambda one: _rank(members, one.interface)))[:count]
    whys = [one.place.why for one in cables]
    if 0 < len(cables) < count:
        whys.append(GUESSED_BOND_MEMBERS)
    ends = _ends(members, cables, guesses, count)
    remarks = [] if own is None else list(_at_odds(f"{own.name} on {name}", mode, cables))
    as_one = tuple(sorted(set(ends))) if mode in _BY_HASH and len(set(ends)) > 1 else ()
    return DraftBond(
        mode=mode,
        settings=dict(_settings(own, mode, members)),
        ends=as_one[:1] * count if as_one else ends,
        as_one=as_one if cables else (),
        why="; ".join(dict.fromkeys(whys)),
        remarks=tuple(remarks),
    )


def _ends(
    members: Sequence[str], cables: Sequence[_Cable], guesses: Sequence[str], count: int
) -> tuple[str, ...]:
    """Return the switch of each link, in member order. Unknown links go to the first known switch."""
    if not cables:
        return tuple(guesses[number % len(guesses)] for number in range(count))
    named = {one.interface: one.place.switch for one in cables if one.interface}
    others = iter([one.place.switch for one in cables if not one.interface])
    names = (*members, *("" for _ in range(count)))[:count]
    return tuple(named.get(name) or next(others, cables[0].place.switch) for name in names)


def _cables(places: Sequence[Place], own: Port | None) -> Iterator[_Cable]:
    """Yield each member link once. A LAG contributes all its members, even those that are not described."""
    members = own.members if own is not None else []
    found = _of_bond(places, own) if own is not None else places
    for one in found:
        if one.port is not None or one.lag is None:
            named = (name for name in members if speaks_of(one.said, name))
            yield _Cable(place=one, interface=next(named, ""))
    groups = {(one.switch, one.lag.name): (one, one.lag) for one in found if one.lag is not None}
    for one, lag in groups.values():
        known = sum(other.lag is lag and other.port is not None for other in found)
        yield from (_Cable(place=one) for _ in range(max(1, len(lag.members)) - known))


def _of_bond(places: Sequence[Place], own: Port) -> Sequence[Place]:
    """Drop the places that belong to other interfaces, provided the input uses the node's interface names."""
    mine = {own.name, *own.members}
    named = [(one, set(_INTERFACE.findall(one.said))) for one in places]
    if not any(names & mine for _, names in named):
        return places
    return [one for one, names in named if not names or names & mine]


def _at_switch(cables: Sequence[_Cable]) -> str:
    """Return the LAG mode that the switches use for all these links, or an empty string if there is none."""
    found = {one.place.lag.bundling or "static" if one.place.lag is not None else "" for one in cables}
    return found.pop() if len(found) == 1 else ""


def _rank(members: Sequence[str], interface: str) -> int:
    return members.index(interface) if interface in members else len(members)


def _settings(own: Port | None, mode: str, members: Sequence[str]) -> Iterator[tuple[str, Written]]:
    """Yield the bond settings that differ from the defaults."""
    found = own.settings if own is not None else {}
    if mode == "802.3ad" and found.get("lacp_rate") == "fast":
        yield "lacp_rate", "fast"
    policy = str(found.get("xmit_hash_policy", "")).replace("encap", "layer")
    if mode in _BY_HASH and policy in {HashPolicy.LAYER2_3.value, HashPolicy.LAYER3_4.value}:
        yield "xmit_hash_policy", policy
    if mode not in _BY_HASH and found.get("primary") in members:
        yield "primary", f"eno{members.index(str(found['primary'])) + 1}"
    if mode not in _BY_HASH and found.get("resend_igmp", 1) != 1:
        yield "resend_igmp", found["resend_igmp"]
    miimon = found.get("miimon", _MIIMON_MS)
    if miimon != _MIIMON_MS and (miimon or mode in {"active-backup", "balance-xor"}):
        yield "miimon", f"{miimon}ms"


def _at_odds(called: str, mode: str, cables: Sequence[_Cable]) -> Iterator[str]:
    """Yield a remark for each link whose LAG settings on the switch do not match the node's bond."""
    for one in cables:
        port, lag = one.place.port, one.place.lag
        if port is None and lag is None:
            continue
        where = f"{(port or lag or Port(name='')).name} on {one.place.switch}"
        if lag is None and mode in _BY_HASH:
            yield f"{called} uses {mode} mode, which requires a LAG, but {where} is not in a LAG"
        elif lag is not None and mode not in _BY_HASH:
            yield f"{called} uses {mode} mode, but {where} is in {lag.name}, so half the frames may be lost"
        elif lag is not None and lag.bundling and _MODES.get(lag.bundling) != mode:
            yield f"{called} uses {mode} mode, but {lag.name} on {one.place.switch} uses {lag.bundling} mode"


def is_of_bond(place: Place, way: Uplink | None) -> bool:
    """Return whether a port is known to belong to a node's bond, by interface name or LAG membership."""
    own = way.bond if way is not None else None
    if own is None:
        return False
    named = any(speaks_of(place.said, name) for name in (own.name, *own.members))
    return named or (place.lag is not None and _MODES.get(own.bundling) in _BY_HASH)
