"""Plan each VLAN of a switch as a separate broadcast domain, and each trunk as one link per VLAN.

A snooping switch has separate tables, timers and a querier for each VLAN, and VLANs are isolated from each
other (IEEE 802.1Q). A plan therefore needs no VLAN tags. sw1 with VLANs 10 and 20 is planned as two switches,
sw1.10 and sw1.20, whose ports keep the numbers they have on the physical switch. This module resolves the
names in a scenario file (sw1, sw1.20) to broadcast domains and collects errors.
"""

from collections.abc import Iterable
from ipaddress import IPv4Address

from _mcast.scenario.sections.switches import Switch, SwitchSettings
from _mcast.text import join_names
from ..resolve.device_names import chassis_of, domain_name
from ..resolve.names import ErrorCollector, Loc, Names

VlanLink = tuple[str, str]
"""The two broadcast domains that a link connects in one VLAN."""


def describe_vlans(switch: str, names: Names) -> str:
    """Describe a switch's VLANs, e.g. ``sw1 has VLANs 10 and 20`` or ``sw1 has no VLANs``."""
    vlans = names.vlans.get(switch, ())
    if not vlans:
        return f"{switch} has no VLANs"
    numbers = join_names([str(vlan) for vlan in vlans])
    return f"{switch} has VLANs {numbers}" if len(vlans) > 1 else f"{switch} has only VLAN {numbers}"


def settings_of(switch: Switch, vlan: int | None, loc: Loc) -> tuple[tuple[SwitchSettings, Loc], ...]:
    """Return the settings for a switch or one of its VLANs, each with its location in the scenario file.

    The switch-wide settings come first, followed by the per-VLAN settings.
    """
    whole: tuple[SwitchSettings, Loc] = (switch, loc)
    if vlan is None or switch.vlans is None or vlan not in switch.vlans:
        return (whole,)
    return whole, (switch.vlans[vlan], (*loc, "vlans", str(vlan)))


def written_address(
    switch: Switch, vlan: int | None, index: int, planned: tuple[int, ...] = ()
) -> tuple[IPv4Address | None, int]:
    """Return the base IP address that the scenario file sets for a switch's VLAN, and the offset to add.

    If a definition creates several switches with ``count``, ``index`` is this switch's zero-based position
    among those switches. An address set for the whole switch is assigned to the first VLAN, and the other
    VLANs get the following addresses. ``planned`` holds the switch's VLANs in the plan, and defaults to the
    VLANs in the scenario file.
    """
    vlans: tuple[int | None, ...] = planned or tuple(switch.vlans or (vlan,))
    entry = (switch.vlans or {}).get(vlan or 0)
    own = None if entry is None else entry.address
    return (own, index) if own is not None else (switch.address, index * len(vlans) + vlans.index(vlan))


def is_svi_down(switch: Switch, vlan: int | None) -> bool:
    """Return whether the switch virtual interface (SVI) of a VLAN is down.

    If the SVI is down, the switch has no IP address in that VLAN.
    """
    entry = (switch.vlans or {}).get(vlan or 0)
    return entry is not None and entry.svi == "down"


# --- references ---------------------------------------------------------------------------------------------


def domains(
    name: str,
    names: Names,
    loc: Loc,
    errors: ErrorCollector,
    *,
    kind: str = "switch",
    others: tuple[str, ...] = (),
) -> tuple[str, ...]:
    """Resolve ``sw1`` (all of its VLANs) or ``sw1.20`` to broadcast domains.

    Names in ``others`` resolve to themselves. Return an empty tuple on error.
    """
    if names.canonical(name) in others or name in names.domains:
        return (names.canonical(name),)
    if name in names.switches:
        return names.domains_of(name)
    report_unknown_switch(name, names, loc, errors, kind=kind, others=others)
    return ()


def one_domain(name: str, names: Names, loc: Loc, errors: ErrorCollector) -> str | None:
    """Resolve a name to a single broadcast domain. Naming a switch with several VLANs is an error."""
    found = domains(name, names, loc, errors)
    if len(found) == 1:
        return found[0]
    if found:
        errors.add(
            loc,
            f"{describe_vlans(name, names)}, each with separate tables; specify {join_names(found, ' or ')}",
        )
    return None


def report_unknown_switch(
    name: str,
    names: Names,
    loc: Loc,
    errors: ErrorCollector,
    *,
    kind: str = "switch",
    others: Iterable[str] = (),
) -> None:
    """Report a name that is neither a switch nor a VLAN of a switch."""
    switch = chassis_of(name)
    if switch != name and switch in names.switches:
        errors.add(loc, f'unknown VLAN "{name}": {describe_vlans(switch, names)}')
    else:
        dotted = names.domains if switch != name else ()
        known = dict.fromkeys((*names.switches, *others, *dotted))
        errors.add_unknown(loc, kind, name, known)


# --- access ports and trunks --------------------------------------------------------------------------------


def access(
    place: str, vlan: int | None, names: Names, locs: tuple[Loc, Loc], errors: ErrorCollector
) -> str | None:
    """Return the broadcast domain of an access port, or None on error.

    ``place`` names the switch (sw1) or one of its VLANs (sw1.20), and ``vlan`` is the VLAN ID if specified
    separately. ``locs`` holds the locations of both values in the scenario file.
    """
    loc, vlan_loc = locs
    switch = chassis_of(place)
    vlans = names.vlans.get(switch, ())
    if place != switch:
        if vlan is None or domain_name(switch, vlan) == place:
            return place
        errors.add(vlan_loc, f'{place} conflicts with "vlan: {vlan}"; specify the VLAN only once')
    elif vlan is None:
        if not vlans:
            return place
        errors.add(
            loc,
            f"no VLAN is specified, but {describe_vlans(switch, names)}; "
            f'select one with "vlan: {vlans[0]}" or "on: '
            f'{place}.{vlans[0]}"',
        )
    elif vlan in vlans:
        return domain_name(switch, vlan)
    else:
        errors.add(vlan_loc, f"unknown VLAN {vlan}: {describe_vlans(switch, names)}")
    return None


def resolve_vlan_links(
    ends: tuple[str, str],
    vlan: int | None,
    allowed: tuple[int, ...] | None,
    names: Names,
    loc: Loc,
    errors: ErrorCollector,
) -> tuple[VlanLink, ...]:
    """Return the pairs of broadcast domains that a link connects, or an empty tuple on error.

    ``ends`` are names such as sw1 or sw1.20. A link between two switches with VLANs is a trunk, unless
    ``vlan`` or the ends select a single VLAN. ``allowed`` lists the VLANs of a trunk, and defaults to all
    VLANs that both ends have.
    """
    without = [end for end in ends if end not in names.vlans]
    if not without and vlan is None:
        return _trunk(ends, allowed, names, loc, errors)
    if allowed is not None:
        message = f"a trunk must connect two switches with VLANs, but {_why_not_trunk(without[0], names)}"
        errors.add((*loc, "vlans"), message)
        return ()
    if vlan is not None and set(without) >= set(ends) and set(ends) <= set(names.switches):
        errors.add(
            (*loc, "vlan"),
            (
                f'"vlan" cannot be set on this link: {describe_vlans(ends[0], names)}, '
                f"and {describe_vlans(ends[1], names)}"
            ),
        )
        return ()
    joined: list[str] = []
    for end in ends:
        plain = end in names.switches and end not in names.vlans
        if end in names.vlans and vlan is None:
            other = next(other for other in ends if other != end)
            message = (
                f"this link cannot be a trunk: {describe_vlans(end, names)}, "
                f"but {_why_not_trunk(other, names)}"
            )
            errors.add(loc, f'{message}; set an access VLAN, such as "vlan: {names.vlans[end][0]}"')
            continue
        domain = end if plain else access(end, vlan, names, (loc, (*loc, "vlan")), errors)
        joined += [] if domain is None else [domain]
    return ((joined[0], joined[1]),) if len(joined) == len(ends) else ()


def _why_not_trunk(end: str, names: Names) -> str:
    return describe_vlans(end, names) if end in names.switches else f"{end} is a single VLAN"


def _trunk(
    ends: tuple[str, str],
    allowed: tuple[int, ...] | None,
    names: Names,
    loc: Loc,
    errors: ErrorCollector,
) -> tuple[VlanLink, ...]:
    common = [vlan for vlan in names.vlans[ends[0]] if vlan in names.vlans[ends[1]]]
    if allowed is None and not common:
        both = f"{describe_vlans(ends[0], names)}, and {describe_vlans(ends[1], names)}"
        errors.add(loc, f"the ends of this trunk have no VLAN in common: {both}")
    for index, vlan in enumerate(allowed or ()):
        missing = next((end for end in ends if vlan not in names.vlans[end]), None)
        if missing is not None:
            errors.add((*loc, "vlans", index), f"unknown VLAN {vlan}: {describe_vlans(missing, names)}")
    carried = [vlan for vlan in common if allowed is None or vlan in allowed]
    return tuple((domain_name(ends[0], vlan), domain_name(ends[1], vlan)) for vlan in carried)
