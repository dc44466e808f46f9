"""Parser for the ``ifcfg-NAME`` files of Red Hat's initscripts and NetworkManager, and of SUSE's wicked.

Each file configures one interface. Red Hat stores the interface name in ``DEVICE``. On SUSE, the interface
name appears only in the file name, so input that combines several files needs each file name above that
file's contents. On Red Hat, ``BRIDGE`` names the bridge that a port belongs to. On SUSE, ``BRIDGE`` marks the
interface as a bridge. The keys are documented in initscripts' sysconfig.txt, nm-settings-ifcfg-rh(5) and
ifcfg(5). The files are parsed as text and never executed.
"""

import re
from collections.abc import Container, Iterator, Mapping, Sequence
from dataclasses import dataclass, field

from _mcast_site.ingest.outputs.base.text import Line
from _mcast_site.model.host_settings.tools import Omission
from ..base.line_coverage import LineStatus, worst_status
from .bridge_settings import parse_boolean, parse_unsigned
from .decisions import used_if
from .links import LinkKind, LinuxHost, LinuxLink
from .ovs_settings import parse_assignments, parse_vsctl_command
from .shared_rules import (
    bond_option,
    bridge_option,
    bridge_setting,
    mac_address,
    parse_vlan_list,
    require_lease,
)
from .static_routes import DEFAULT, UNKNOWN, add_route

_NAME = re.compile(r"ifcfg-(?P<name>[\w.:@-]*[\w@])")
_SETTING = re.compile(
    r"^\s*(?:export )?(?P<key>[A-Za-z_]\w*)="
    r"(?:\"(?P<double>(?:\\.|[^\"\\])*)\"|'(?P<single>[^']*)'|(?P<bare>[^\s#;]*))"
)
_ADDRESS = re.compile(r"IPADDR(?P<which>_?\w*)")
_MEMBER = re.compile(r"BONDING_SLAVE_?\d+")
_LISTS_MEMBERS = re.compile(r"BRIDGE_PORTS|BONDING_SLAVE|BOND_IFACES")
_REFERENCE = re.compile(r"(?:TEAM_)?MASTER(?:_UUID)?|BRIDGE(?:_UUID)?|PHYSDEV")
_TEAM = re.compile(r"runner\W+name\W+(?P<runner>\w+)")
_RUNNERS = {"activebackup": "active-backup", "loadbalance": "balance-xor", "roundrobin": "balance-rr"}
"""Maps the runner names of teamd to the equivalent kernel bonding modes."""
_VLAN_INTERFACE = re.compile(r"^(?P<over>.+)\.(?P<vlan>\d{1,4})$|^vlan(?P<named>\d{1,4})$", re.IGNORECASE)
_KINDS = {
    "bridge": LinkKind.BRIDGE,
    "bond": LinkKind.BOND,
    "vlan": LinkKind.VLAN,
    "ovsbridge": LinkKind.BRIDGE,
    "ovsbond": LinkKind.BOND,
    "team": LinkKind.BOND,
}
_FOR_ADDRESS = re.compile(r"(?:NETMASK|PREFIX|PREFIXLEN)(?:_?\w*)")
_HARMLESS = re.compile(
    r"(?:DNS\d*|DOMAIN|SEARCH|RES_OPTIONS|PEER(?:DNS|NTP|ROUTES)|GATEWAY\d*|DEFROUTE|METRIC|NETWORK\d*"
    r"|BROADCAST\w*|LABEL\w*|USERCTL|USERCONTROL|PROXY_METHOD|BROWSER_ONLY|NOZEROCONF|HOTPLUG|LINKDELAY|LLDP"
    r"|DHCP_(?:HOSTNAME|CLIENT_ID|FQDN)|DHCLIENT_SET_\w+|PERSISTENT_DHCLIENT|IPV4_(?:FAILURE_FATAL|ROUTE_METRIC)"
    r"|IPV6_(?:AUTOCONF|DEFROUTE|DEFAULTGW|FAILURE_FATAL|ADDR_GEN_MODE|PEERDNS|PEERROUTES|PRIVACY)"
    r"|AUTOCONNECT_(?:PRIORITY|SLAVES)|VLAN_(?:INGRESS|EGRESS)_PRIORITY_MAP)=.*"
    r"|REORDER_HDR=yes|[GM]VRP=no|VLAN_PROTOCOL=(?:ieee)?802[.-]1q|ETHTOOL_OPTS=autoneg on",
    re.IGNORECASE,
)
"""Matches the ifcfg settings that do not affect cluster traffic.

These are DNS, the default route, DHCP identifiers, labels, user permissions, and default values.
``_require_leases`` evaluates the ``FAILURE_FATAL`` keys together with the method.
"""
_PLAIN_TYPES = frozenset({"ethernet", "ovs", "ovsport", "ovsintport", "teamport"})
_STARTED = frozenset({"auto", "boot", "on", "onboot", "hotplug", "ifplugd", "nfsroot"})
_BOOT_PROTOCOL = re.compile(r"dhcp[46]?(?:\+autoip)?|bootp|(?i:static|none)")
_RED_HAT_KEYS = frozenset({"DEVICE", "ONBOOT", "TYPE", "UUID"})
_SIMPLE_TEAM = frozenset({"runner", "name", "link_watch", "ethtool"})
_REST = re.compile(r";?\s*(?:#.*)?")
_SUBSTITUTION = re.compile(r"`|\$(?!DEVICE\b)")


@dataclass(slots=True, kw_only=True)
class _File:
    """The contents of one ifcfg file: the interface name from the heading, the settings, and the line of each
    setting.
    """

    name: str = ""
    settings: dict[str, str] = field(default_factory=dict)
    lines: dict[str, Line] = field(default_factory=dict)

    @property
    def interface(self) -> str:
        """The interface name. An alias such as ``eth0:1`` adds an address to its base interface."""
        return (self.settings.get("DEVICE") or self.name or self.settings.get("NAME", "")).partition(":")[0]


def read(host: LinuxHost, lines: Sequence[Line]) -> None:
    """Parse all ifcfg files in the input. The files may refer to each other by UUID."""
    files = tuple(_files(host, lines))
    names = {file.settings["UUID"]: file.interface for file in files if "UUID" in file.settings}
    references = {
        value for file in files for key, value in file.settings.items() if _REFERENCE.fullmatch(key)
    }
    for file in files:
        _Reader(host, file, names, references).read(is_alone=len(files) == 1)


def _files(host: LinuxHost, lines: Sequence[Line]) -> Iterator[_File]:
    """Split the lines of concatenated ifcfg files into the individual files.

    A new file starts after a file name, or where a key is repeated after a blank line.
    """
    file = _File(name=_name_above(host, lines[0]) if lines else "")
    before, is_apart = lines[0].number if lines else 0, False
    for line in lines:
        setting = _SETTING.match(line.text)
        is_named = line.number > before + 1 and bool(_name_above(host, line))
        is_second = setting is not None and setting["key"] in file.settings
        if file.settings and (is_named or (is_second and (is_apart or line.text.startswith("DEVICE=")))):
            yield file
            file = _File(name=_name_above(host, line) if is_named else "")
        is_apart = not line.text.strip()
        before = line.number
        if setting is not None:
            file.settings[setting["key"]] = setting["double"] or setting["single"] or setting["bare"] or ""
            file.lines[setting["key"]] = line
            is_expanded = setting["single"] is None and _SUBSTITUTION.search(setting[0])
            is_plain = _REST.fullmatch(line.text, setting.end()) and not is_expanded
        else:
            is_plain = not line.text.strip() or line.text.lstrip().startswith("#")
        with host.parsing(line) as decision:
            if not is_plain:
                decision.doubt("shell code in an ifcfg file is not evaluated")
                decision.is_host_wide = True
    if file.settings:
        yield file


def _name_above(host: LinuxHost, line: Line) -> str:
    """Return the interface name from the heading line that precedes the contents of an ifcfg file.

    If there is no such heading, the interface name is taken from the name of the input file.
    """
    above = host.coverage.lines[line.number - 2].text if line.number > 1 else ""
    found = _NAME.search(above) or (_NAME.search(host.coverage.source) if line.number == 1 else None)
    return found["name"] if found else ""


class _Reader:
    """Parser for one ifcfg file."""

    def __init__(
        self, host: LinuxHost, file: _File, names: Mapping[str, str], references: Container[str]
    ) -> None:
        self._references = references
        self._host = host
        self._file = file
        self._names = names
        self._says = file.settings

    def read(self, *, is_alone: bool) -> None:
        name, says = self._file.interface, self._says
        if not name:
            for line in self._file.lines.values():
                note = "the interface name is unknown; add the file name on a line above the file's contents"
                self._host.doubt(line, note)
            return
        link = self._host.link(name, self._kind())
        link.is_declared = link.tells_addresses = True
        link.tells_members = not is_alone or any(map(_LISTS_MEMBERS.match, says))
        if says.get("TYPE", "").lower().startswith("ovs") or parse_boolean(says.get("OVS_BRIDGE", "")):
            link.as_ovs()
        link.is_internal = says.get("TYPE", "").lower() == "ovsintport"
        if link.kind is LinkKind.VLAN:
            self._vlan(link)
        if "STARTMODE" not in says and _RED_HAT_KEYS.isdisjoint(says):
            link.options["autostart"] = False  # SUSE's default start mode is manual
        if first := next((key for key in ("ONBOOT", "STARTMODE", "DEVICE") if key in says), ""):
            with self._host.parsing(self._file.lines[first], name) as decision:
                reason = "the file does not declare this interface as a bridge, a VLAN or a bond member"
                decision.doubt_if(lambda: self._lacks_declaration(link), reason)
        if self._lacks_device(link):
            reason = (
                f"NetworkManager may not apply the file of {name} to that interface, because it lacks DEVICE"
            )
            omission = Omission(name, "DEVICE", reason, is_rejected=link.kind is not LinkKind.PLAIN)
            self._host.device.tooling.omissions.append(omission)
        if says.get("ZONE"):
            self._host.device.zones[name] = says["ZONE"]
        for key, value in says.items():
            with self._host.parsing(self._file.lines[key], name) as decision:
                self._add_gateway(link, key, value)
                if key == "STARTMODE" or (value and not _HARMLESS.fullmatch(f"{key}={value}")):
                    decision.add(self._setting(link, key, value))
        self._require_leases(link)

    def _require_leases(self, link: LinuxLink) -> None:
        """Record the automatic address families whose failure deactivates the whole interface."""
        flags = {key: parse_boolean(value) for key, value in self._says.items()}
        if flags.get("IPV4_FAILURE_FATAL") and "dhcp" in link.addresses:
            require_lease(self._host, link, 4, "IPV4_FAILURE_FATAL")
        # /etc/sysconfig/network can enable IPv6 for a file that lacks IPV6INIT.
        has_ipv6 = flags.get("IPV6INIT") is not False and not flags.get("IPV6_DISABLED")
        is_automatic = flags.get("IPV6_AUTOCONF") is not False or flags.get("DHCPV6C")
        if flags.get("IPV6_FAILURE_FATAL") and has_ipv6 and is_automatic:
            require_lease(self._host, link, 6, "IPV6_FAILURE_FATAL")

    def _add_gateway(self, link: LinuxLink, key: str, value: str) -> None:
        """Store the default route if a setting specifies a gateway."""
        if key.rstrip("0123456789") == "GATEWAY":
            switch, metric = "DEFROUTE", self._says.get("IPV4_ROUTE_METRIC") or self._says.get("METRIC", "")
        elif key == "IPV6_DEFAULTGW":
            switch, metric = "IPV6_DEFROUTE", self._says.get("IPV6_ROUTE_METRIC", "")
        else:
            return
        if value and parse_boolean(self._says.get(switch, "")) is not False:
            kind = UNKNOWN if key.removesuffix("0")[-1].isdecimal() else ""  # Not every tool reads GATEWAY1.
            add_route(self._host, DEFAULT, value.partition("%")[0], link.name, metric=metric, kind=kind)

    def _lacks_device(self, link: LinuxLink) -> bool:
        """Return whether a Red Hat file does not select its interface. SUSE uses the name of the file."""
        says = self._says
        if "STARTMODE" in says or _RED_HAT_KEYS.isdisjoint(says):
            return False
        if says.get("DEVICE"):
            return False
        if parse_boolean(says.get("NM_CONTROLLED", "")) is False:  # initscripts finds only cards by itself.
            return not (link.kind is LinkKind.PLAIN and says.get("HWADDR"))
        kind = says.get("TYPE", "").lower()
        if link.kind is LinkKind.VLAN:  # NetworkManager names the interface PARENT.ID.
            return kind != "vlan" or link.name != f"{says.get('PHYSDEV')}.{says.get('VLAN_ID')}"
        has_type = kind or says.get("DEVICETYPE", "").lower() == "teamport"
        return not (link.kind is LinkKind.PLAIN and has_type and says.get("HWADDR"))

    def _lacks_declaration(self, link: LinuxLink) -> bool:
        """Return whether a file does not declare the role that other lines give its interface."""
        says, kind = self._says, self._says.get("TYPE", "").lower()
        if ":" in says.get("DEVICE", self._file.name):  # an alias
            return False
        if (
            link.kind is LinkKind.VLAN
            and kind != "vlan"
            and not (says.get("VLAN") or says.get("ETHERDEVICE"))
        ):
            return True
        is_suse_bridge = parse_boolean(says.get("BRIDGE") or says.get("OVS_BRIDGE", ""))
        is_undeclared_bridge = link.kind is LinkKind.BRIDGE and not (
            kind.endswith("bridge") or is_suse_bridge
        )
        return is_undeclared_bridge or bool(says.get("MASTER") and not says.get("SLAVE"))

    def _kind(self) -> LinkKind | None:
        says, name = self._says, self._file.interface
        if (
            parse_boolean(says.get("BRIDGE", ""))
            or parse_boolean(says.get("OVS_BRIDGE", ""))
            or "BRIDGE_PORTS" in says
        ):
            return LinkKind.BRIDGE
        if parse_boolean(says.get("BONDING_MASTER", "")) or "BONDING_OPTS" in says:
            return LinkKind.BOND
        if (
            parse_boolean(says.get("VLAN", ""))
            or {"ETHERDEVICE", "VLAN_ID"} & says.keys()
            or _VLAN_INTERFACE.match(name)
        ):
            return LinkKind.VLAN
        return _KINDS.get((says.get("TYPE") or says.get("DEVICETYPE", "")).lower())

    def _vlan(self, link: LinuxLink) -> None:
        """Derive the VLAN ID and the parent interface from an interface name.

        Explicit settings take precedence.
        """
        named = _VLAN_INTERFACE.match(link.name)
        if named is not None:
            link.vlan, link.over = int(named["vlan"] or named["named"]), named["over"] or ""

    def _setting(self, link: LinuxLink, key: str, value: str) -> LineStatus:
        match key:
            case "MTU" if (size := parse_unsigned(value)) is not None:
                link.mtu = size
            case "BOOTPROTO":
                link.addresses.extend(("dhcp",) if value.startswith(("dhcp", "bootp")) else ())
                return used_if(_BOOT_PROTOCOL.fullmatch(value) is not None)
            case "VLAN_ID" if (number := parse_unsigned(value)) is not None:
                link.vlan = number
            case "PHYSDEV" | "ETHERDEVICE":
                link.over = value
            case "BRIDGE_VLANS" | "BRIDGE_PORT_VLANS":
                return used_if(parse_vlan_list(link, value))
            case "TEAM_CONFIG" if (team := _TEAM.search(value)) is not None:
                link.bond["mode"] = _RUNNERS.get(team["runner"], team["runner"])
                return used_if(set(re.findall(r"\w+", value)) <= {*_SIMPLE_TEAM, team["runner"]})
            case _ if self._address(link, key, value) or self._member(link, key, value):
                pass
            case _:
                return self._identity(link, key, value) or self._options(link, key, value)
        return LineStatus.USED

    def _identity(self, link: LinuxLink, key: str, value: str) -> LineStatus | None:
        """Return the coverage status of an ifcfg key that identifies the interface or controls its
        activation.

        Return None for all other keys.
        """
        match key:
            case "DEVICE" | "NAME" | "UUID":
                is_needed = key == "DEVICE" or value in self._references or value == link.name
                fate = LineStatus.USED if is_needed else LineStatus.WITHOUT_INFLUENCE
            case "TYPE" | "DEVICETYPE":
                fate = used_if(value.lower() in _KINDS or value.lower() in _PLAIN_TYPES)
                if value.lower() in _KINDS:
                    self._host.expect_kind(link, _KINDS[value.lower()])
            case "VLAN" | "BONDING_MASTER" | "SLAVE":
                is_one = {"VLAN": link.kind is LinkKind.VLAN, "BONDING_MASTER": link.kind is LinkKind.BOND}
                fate = used_if(parse_boolean(value) is is_one.get(key, "MASTER" in self._says))
            case "HWADDR" | "MACADDR" | "LLADDR" | "BRIDGE_MACADDR":
                fate = mac_address(self._host)
            case "NM_CONTROLLED" | "IPV6INIT":
                if key == "NM_CONTROLLED" and parse_boolean(value) is False:
                    self._host.device.unmanaged.add(link.name)
                fate = self._host.decision.matters_on_change("this setting can disable the configuration")
            case "ONBOOT" | "STARTMODE":
                if not (value.lower() in _STARTED if key == "STARTMODE" else parse_boolean(value)):
                    link.options["autostart"] = False
                is_valid = value.lower() in {*_STARTED, "manual", "off"} or parse_boolean(value) is not None
                fate = used_if(is_valid)
            case _:
                return None
        return fate

    def _options(self, link: LinuxLink, key: str, value: str) -> LineStatus:
        """Store the options of a bond or bridge, such as ``mode=4 miimon=100``."""
        pairs = [word.partition("=")[::2] for word in value.split()]
        match key:
            case "BONDING_OPTS" | "BONDING_MODULE_OPTS":
                return worst_status([bond_option(link, *pair) for pair in pairs])
            case "BRIDGING_OPTS":
                return worst_status([bridge_setting(self._host, link, *pair) for pair in pairs])
            case "OVS_OPTIONS":
                return parse_assignments(link, value.split(), is_bridge=False)
            case "OVS_EXTRA":
                return parse_vsctl_command(self._host, value.replace("$DEVICE", link.name).split())
            case _ if key in {"STP", "DELAY"} or key.startswith("BRIDGE_"):
                return bridge_option(self._host, link, key.removeprefix("BRIDGE_"), value)
            case _:
                return LineStatus.NOT_UNDERSTOOD

    def _address(self, link: LinuxLink, key: str, value: str) -> bool:
        """Parse an IP address setting.

        The prefix length of ``IPADDR1`` is either part of the value or taken from ``NETMASK1`` or
        ``PREFIX1``.
        """
        if (found := _ADDRESS.fullmatch(key)) is None:
            if key.startswith("IPV6ADDR"):
                for text in value.split():
                    self._host.add_address(link, text)
            is_mask = _FOR_ADDRESS.fullmatch(key) and (key.startswith("NETMASK") or value.isdecimal())
            return key.startswith("IPV6ADDR") or bool(is_mask)
        masks = (self._says.get(f"{name}{found['which']}", "") for name in ("PREFIX", "PREFIXLEN", "NETMASK"))
        self._host.add_address(link, value, next(filter(None, masks), ""))
        return True

    def _member(self, link: LinuxLink, key: str, value: str) -> bool:
        """Parse a setting that makes an interface a member of a bridge or bond.

        The setting may appear in the ifcfg file of the bridge or bond, or in the file of the member
        interface.
        """
        if key in {"BRIDGE", "OVS_BRIDGE"} and parse_boolean(value) is None:
            self._host.join(value, link.name, LinkKind.BRIDGE)
            if key == "OVS_BRIDGE":
                self._host.link(value).as_ovs()
        elif key in {"MASTER", "MASTER_UUID", "BRIDGE_UUID", "TEAM_MASTER"}:
            kind = LinkKind.BRIDGE if key == "BRIDGE_UUID" else LinkKind.BOND
            if name := self._names.get(value, "" if key.endswith("_UUID") else value):
                self._host.join(name, link.name, kind)
            return bool(name) or key.removesuffix("_UUID") in self._says
        elif key in {"BRIDGE_PORTS", "BOND_IFACES"} or _MEMBER.fullmatch(key):
            link.members.update(dict.fromkeys(value.split()))
            self._host.decision.interfaces.update(dict.fromkeys(value.split()))
        else:
            return key in {"BRIDGE", "OVS_BRIDGE"} and bool(parse_boolean(value))
        return True
