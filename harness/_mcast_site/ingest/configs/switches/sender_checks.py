"""Read the ARP inspection and the port security of IOS, NX-OS and EOS, whose effect depends on the hosts."""

from dataclasses import dataclass, field

from _mcast_site.model.vlan_ranges import vlans
from .setting_index import CISCO_LIKE, SettingIndex

_STATIC_BINDING = r"(?:ip source binding|ip arp inspection filter|ip dhcp snooping binding) .*"
_ONLY_COUNTS = (
    r"switchport port-security(?P<option> (?:mac-address )?maximum (?P<limit>\d{1,5})| violation .*| aging .*"
    r"| mac-address sticky)?"
)


@dataclass(slots=True)
class AddressLimit:
    """The number of MAC addresses that a port learns, and the lines that configure its port security."""

    maximum: int = 1
    is_enabled: bool = False
    lines: list[int] = field(default_factory=list)


def read_address_limits(index: SettingIndex) -> dict[str, AddressLimit]:
    """Return the limit of each port whose port security only counts addresses."""
    if index.device.platform not in CISCO_LIKE:
        return {}
    limits: dict[str, AddressLimit] = {}
    for port, setting, match in index.of_ports(_ONLY_COUNTS):
        limit = limits.setdefault(port.name, AddressLimit())
        limit.lines.append(setting.line.number)
        limit.is_enabled |= not match["option"]
        if match["limit"]:
            limit.maximum = int(match["limit"])
    for port, setting, _ in index.of_ports("switchport port-security.*"):
        if port.name in limits and (setting.is_no or setting.line.number not in limits[port.name].lines):
            del limits[port.name]
    return {name: limit for name, limit in limits.items() if limit.is_enabled}


def read_inspected_vlans(index: SettingIndex) -> dict[int, int]:
    """Return the line that enables ARP inspection in each VLAN, unless any static binding exists."""
    if index.device.platform not in CISCO_LIKE or index.find(_STATIC_BINDING):
        return {}
    lines: dict[int, int] = {}
    for setting, match in index.find(r"ip arp inspection vlan ([\d,-]+)"):
        for vlan in vlans(match[1]) or ():
            if setting.is_no:
                lines.pop(vlan, None)
            else:
                lines[vlan] = setting.line.number
    return lines
