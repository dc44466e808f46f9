"""Parser for FASTPATH snooping and querier commands, in Netgear and Dell N-series syntax.

The two syntaxes have the same features but order the keywords differently: ``set igmp fast-leave 44`` is
equivalent to ``ip igmp snooping vlan 44 immediate-leave``. MLD uses the same commands with ``set mld`` and
``ipv6 mld snooping``.
"""

from _mcast_site.model.devices import Groups, state
from _mcast_site.model.vlan_ranges import vlans
from .interfaces import is_address, parse_integer, parse_numeric_setting

_QUERIER: dict[tuple[str, ...], str] = {
    ("query-interval",): "interval",
    ("timer", "expiry"): "other_querier_interval",
    ("version",): "version",
}
_VLAN_SETTINGS = {
    "fast-leave": "fast_leave",
    "immediate-leave": "fast_leave",
    "report-suppression": "report_suppression",
    "flood-report": "report_flooding",
}
_TIMES = {
    "groupmembership-interval": "membership_interval",
    "maxresponse": "max_response",
    "last-member-query-interval": "last_member_interval",
    "mcrtrexpiretime": "router_port_interval",
}
_SWITCHES = {
    "header-validation": "header_validation",
    "exclude-mrouter-intf": "exclude_router_ports",
    "fast-leave": "fast_leave",
    "flood-report": "report_flooding",
    "router-alert-check": "router_alert_check",
}


def parse_snooping(groups: Groups, rest: tuple[str, ...], *, is_no: bool) -> bool:
    """Parse the arguments of ``set igmp`` or ``ip igmp snooping``.

    Return False if the arguments are unknown.
    """
    words = _in_order(rest)
    match words:
        case ():
            groups.snooping.state = state(not is_no)
        case ("querier", *querier):
            return _take_querier(groups, tuple(querier), is_no=is_no)
        case ("unregistered", "floodall"):
            groups.snooping.settings["flood_unregistered"] = not is_no
        case (name, vlan, value) if name in _TIMES and (numbers := vlans(vlan)) and value.isdecimal():
            for number in numbers:
                groups.snooping.of(number).settings[_TIMES[name]] = parse_integer((value,)) or 0
            return not is_no
        case (name, vlan) if name in _VLAN_SETTINGS and (numbers := vlans(vlan)) is not None:
            for number in numbers:
                groups.snooping.of(number).settings[_VLAN_SETTINGS[name]] = not is_no
        case (name, *auto) if name in _SWITCHES and auto in ([], ["auto-assignment"]):
            groups.snooping.settings[_SWITCHES[name]] = not is_no
        case (vlan,) if (numbers := vlans(vlan)) is not None:
            groups.named.update(numbers)
            for number in numbers:
                groups.snooping.of(number).state = state(not is_no)
        case _:
            return False
    return True


def _in_order(rest: tuple[str, ...]) -> tuple[str, ...]:
    """Convert Dell's keyword order to Netgear's: ``vlan 44 immediate-leave`` to ``immediate-leave 44``."""
    words = tuple(word for word in rest if word != "vlan")
    if rest[:1] == ("vlan",) and len(words) > 1:
        return words[1], words[0], *words[2:]
    return words


def _take_querier(groups: Groups, rest: tuple[str, ...], *, is_no: bool) -> bool:
    """Parse ``querier``, ``querier 44`` or ``querier 44 address A``.

    An address without a VLAN applies to all VLANs.
    """
    match rest:
        case ():
            groups.querier.state = state(not is_no)
        case ("address", address) if is_address(address) and not is_no:
            groups.querier.settings["address"] = address
        case ("election", "participate", vlan) if (numbers := vlans(vlan)) is not None:
            for number in numbers:
                groups.querier.of(number).settings["election"] = not is_no
        case (vlan, *address) if (numbers := vlans(vlan)) is not None:
            groups.named.update(numbers)
            for querier in map(groups.querier.of, numbers):
                if not address:
                    querier.state = state(not is_no)
                elif address[:-1] == ["address"] and is_address(address[-1]) and not is_no:
                    querier.settings["address"] = address[-1]
                elif is_no and address == ["address"]:
                    querier.settings.pop("address", None)
                else:
                    return False
        case _:
            return parse_numeric_setting(groups.querier.settings, _QUERIER, rest, is_no=is_no)
    return True
