"""Derives node bonds from the host configurations, or else from the LAGs on the switches.

Neighbour tables and port descriptions determine where each member link ends. Mismatches between the host and
the switch are reported, because a bond without a matching LAG loses frames.
"""

from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass

from _mcast.net.protocols.link_aggregation import HashPolicy
from _mcast_site.model.cabling import Candidate
from _mcast_site.model.cards.uplinks import CLOSEST_BOND_MODES, kernel_mode
from _mcast_site.model.descriptions import contains_name
from _mcast_site.model.devices import Port, Settings
from _mcast_site.model.host_settings.defaults import USUAL_MIIMON_MS, bond_mode, resolve_bond
from _mcast_site.model.host_settings.tool_doubts import ignored_options
from _mcast_site.model.port_selection import PortLink, pair_cards, physical_links
from .hosts.uplinks import Uplink
from .model import ScenarioValue

HASHING_MODES = frozenset({"802.3ad", "balance-rr", "balance-xor"})
"""The bonding modes that need a LAG, with which the switch hashes its frames to the member links."""
BOND_LACP = {"802.3ad": "active", "balance-rr": "off", "balance-xor": "off"}
"""The LACP mode of each bonding mode that needs a LAG on the switch."""
OPTIONAL_MONITOR_MODES = frozenset({"active-backup", "balance-rr", "balance-xor"})
"""The bonding modes that can have an ARP monitor or no monitor. The others always use the MII monitor."""
_MAX_BOND_MEMBERS = 8
"""The maximum number of member links of a bond in a scenario."""


@dataclass(frozen=True, slots=True, kw_only=True)
class DraftBond:
    """A bond as it will be written to a draft scenario. ``ends`` lists the switch of each member link.

    If the bond requires a multi-chassis LAG, ``as_one`` lists the switches involved.
    """

    mode: str
    settings: dict[str, ScenarioValue]
    ends: tuple[str, ...]
    why: str
    as_one: tuple[str, ...] = ()
    remarks: tuple[str, ...] = ()
    has_guessed_ports: bool = False
    ports: tuple[tuple[str, str], ...] = ()
    """The switch and port to which each member link of the bond is connected.

    An unknown port is an empty string.
    """


def bond(
    name: str, way: Uplink | None, places: Sequence[Candidate], guesses: Sequence[str]
) -> DraftBond | None:
    """Return the bond of a node, or None if the node has no bond that differs from a plain link.

    ``places`` are the selected ports. ``guesses`` are the switches to use if there are none.
    """
    own = way.bond if way is not None else None
    members = list(own.members) if own is not None else []
    cables = physical_links(places)
    count = min(len(members) or len(cables), _MAX_BOND_MEMBERS)
    bundling = bond_mode(own) if own is not None else _switch_lag_mode(cables) if way is None else ""
    mode = CLOSEST_BOND_MODES.get(bundling)
    if mode is None or count < (1 if members and mode == "802.3ad" else 2):
        return None
    paired = pair_cards(members, cables)[:count] if members else cables[:count]
    cables = [link for link in paired if link is not None]
    whys = [link.candidate.why for link in cables]
    has_guessed_ports = 0 < len(cables) < count
    if has_guessed_ports:
        whys.append("the switch ports of the other bond members are guessed")
    ports = _ends(paired, guesses)
    ends = tuple(switch for switch, _ in ports)
    remarks = [] if own is None else list(_lag_mismatches(f"{own.name} on {name}", mode, cables))
    as_one = tuple(sorted(set(ends))) if mode in HASHING_MODES and len(set(ends)) > 1 else ()
    return DraftBond(
        mode=mode,
        settings=dict(_settings(way, mode, members)),
        ends=as_one[:1] * count if as_one else ends,
        as_one=as_one if cables else (),
        why="; ".join(dict.fromkeys(whys)),
        remarks=tuple(remarks),
        has_guessed_ports=has_guessed_ports,
        ports=ports,
    )


def _ends(links: Sequence[PortLink | None], guesses: Sequence[str]) -> tuple[tuple[str, str], ...]:
    """Return the switch and port of each member link of a bond.

    Unknown links are assigned to the first known switch. If the input omits the member ports of a switch LAG,
    they are assigned to that LAG.
    """
    first = next(filter(None, links), None)
    if first is None:
        return tuple((guesses[number % len(guesses)], "") for number in range(len(links)))
    lag = first.candidate.lag
    unknown = first.candidate.switch, first.port if lag is not None and not lag.members else ""
    return tuple(unknown if link is None else (link.candidate.switch, link.port) for link in links)


def _switch_lag_mode(cables: Sequence[PortLink]) -> str:
    """Return the LAG mode that the switches use for all member links of a bond.

    Return an empty string if the links have no LAG mode in common.
    """
    lags = (link.candidate.lag for link in cables)
    found = {"" if lag is None else lag.bundling or "static" for lag in lags}
    return found.pop() if len(found) == 1 else ""


def _settings(way: Uplink | None, mode: str, members: Sequence[str]) -> Iterator[tuple[str, ScenarioValue]]:
    """Yield the bond settings that differ from the defaults."""
    if way is None or way.bond is None:
        return
    found = resolve_bond(way.host.device, way.bond)
    if mode == "802.3ad" and found.get("lacp_rate") == "fast":
        yield "lacp_rate", "fast"
    policy = str(found.get("xmit_hash_policy", "")).replace("encap", "layer")
    if mode in HASHING_MODES - {"balance-rr"} and policy in {
        HashPolicy.LAYER2_3.value,
        HashPolicy.LAYER3_4.value,
    }:
        yield "xmit_hash_policy", policy
    if mode not in HASHING_MODES and found.get("primary") in members:
        yield "primary", f"eno{members.index(str(found['primary'])) + 1}"
        if "primary_reselect" in found:
            yield "primary_reselect", found["primary_reselect"]
    if (mode not in HASHING_MODES or mode == "balance-rr") and "resend_igmp" in found:
        yield "resend_igmp", found["resend_igmp"]
    has_ignored_monitor = "arp_interval" in way.bond.settings and "arp_interval" not in found
    yield from _link_monitor(found, mode, is_specified="miimon" in way.bond.settings or has_ignored_monitor)


def _link_monitor(found: Settings, mode: str, *, is_specified: bool) -> Iterator[tuple[str, ScenarioValue]]:
    """Yield the settings of the ARP monitor or of the MII monitor.

    A bond without a monitor is assumed to use the usual interval, unless its files specify a monitor.
    """
    is_optional = mode in OPTIONAL_MONITOR_MODES
    if is_optional and "arp_interval" in found and "arp_ip_target" in found:
        yield "arp_interval", f"{found['arp_interval']}ms"
        yield "arp_ip_target", tuple(str(found["arp_ip_target"]).split(","))
        if "arp_validate" in found:
            yield "arp_validate", found["arp_validate"]
        return
    miimon = found.get("miimon")
    if is_specified and not miimon and is_optional:
        yield "miimon", "0ms"
        return
    if miimon and miimon != USUAL_MIIMON_MS:
        yield "miimon", f"{miimon}ms"
    for key in ("updelay", "downdelay"):
        if key in found:
            yield key, f"{found[key]}ms"


def _lag_mismatches(called: str, mode: str, cables: Sequence[PortLink]) -> Iterator[str]:
    """Yield a warning for each member link whose LAG settings on the switch do not match the node's bond."""
    for link in cables:
        switch, port, lag = link.candidate.switch, link.candidate.port, link.candidate.lag
        if port is None and lag is None:
            continue
        where = f"{(port or lag or Port(name='')).name} on {switch}"
        if lag is None and mode in HASHING_MODES:
            yield f"{called} uses {mode} mode, which requires a LAG, but {where} is not in a LAG"
        elif lag is not None and mode not in HASHING_MODES:
            yield f"{called} uses {mode} mode, but {where} is in {lag.name}, so half the frames may be lost"
        elif (
            lag is not None
            and lag.bundling
            and BOND_LACP.get(CLOSEST_BOND_MODES.get(lag.bundling, "")) != BOND_LACP[mode]
        ):
            yield f"{called} uses {mode} mode, but {lag.name} on {switch} uses {lag.bundling} mode"


def ignored_option_remarks(uplinks: Mapping[str, Uplink | None]) -> Iterator[str]:
    """Yield a remark for each bond option that the network tool of a node ignores."""
    for node, uplink in uplinks.items():
        if uplink is not None:
            yield from (f"{node}: {option.reason}" for option in ignored_options(uplink.host.device))


def is_bond_port(place: Candidate, way: Uplink | None) -> bool:
    """Return whether a port is known to belong to a node's bond, by interface name or LAG membership."""
    own = way.bond if way is not None else None
    if own is None:
        return False
    named = any(contains_name(place.said, name) for name in (own.name, *own.members))
    return named or (place.lag is not None and kernel_mode(own) in HASHING_MODES)
