"""The command lines of Cisco IOS XE, Cisco NX-OS and Arista EOS."""

import ipaddress
import re

from benchmarks.agreement.runbook_lab.switches.access_lists import AccessList
from benchmarks.agreement.runbook_lab.switches.model import (
    CommandError,
    Port,
    Settings,
    format_vlans,
    parse_vlans,
)

_ALL = "ios nxos eos"
_IP = r"\d+\.\d+\.\d+\.\d+"
_ALLOWED = "switchport trunk allowed vlan"
_SNOOPING = "ip igmp snooping"
_COMMANDS = (
    # The mode, the platforms, the setting and its value.
    ("", _ALL, "version|hostname|spanning-tree mode", ".+"),
    ("", "ios", "vtp mode|service timestamps log", ".+"),
    ("", "ios", "system mtu", r"\d+"),
    ("", "nxos", r"feature (?:lldp|lacp|interface-vlan)", ""),
    ("", "ios eos", rf"{_SNOOPING}(?: vlan \d+)? querier address", _IP),
    ("", "ios eos", rf"{_SNOOPING}(?: vlan \d+)? querier query-interval", r"\d+"),
    ("", "ios eos", rf"{_SNOOPING}(?: vlan \d+)?(?: querier)?", ""),
    ("", "nxos", _SNOOPING, ""),
    ("vlan", _ALL, "name", r"\S+"),
    ("vlan configuration", "nxos", f"{_SNOOPING} querier", _IP),
    ("vlan configuration", "nxos", f"{_SNOOPING} query-interval", r"\d+"),
    ("vlan configuration", "nxos", _SNOOPING, ""),
    ("interface", _ALL, "description", ".+"),
    ("interface", _ALL, "shutdown|switchport", ""),
    ("interface", _ALL, "switchport mode", "access|trunk"),
    ("interface", _ALL, "switchport access vlan|switchport trunk native vlan", r"\d+"),
    ("interface", _ALL, _ALLOWED, r"all|none|(?:add |remove |except )?[\d,-]+"),
    ("interface", _ALL, "channel-group", r"\d+ mode (?:on|active|passive)"),
    ("interface", "nxos eos", "mtu", r"\d+"),
    ("interface", "ios nxos", "lacp rate", "fast|normal"),
    ("interface", "ios eos", "spanning-tree portfast", "|trunk"),
    ("interface", "nxos", "spanning-tree port type", "edge|edge trunk|normal"),
    ("interface", "ios", "ip address", f"{_IP} {_IP}"),
    ("interface", "nxos eos", "ip address", rf"{_IP}/\d+"),
    ("interface", "ios eos", "ip access-group", r"\S+ in"),
    ("interface", "nxos", "ip port access-group", r"\S+ in"),
)
_DEFAULTS = {
    "switchport": "",
    "switchport access vlan": "1",
    "switchport trunk native vlan": "1",
    _ALLOWED: "1-4094",
    "mtu": "1500",
    "system mtu": "1500",
    "lacp rate": "normal",
}
_INTERFACE_TYPES = {
    "ios": ("GigabitEthernet", "TenGigabitEthernet", "Port-channel", "Vlan"),
    "nxos": ("Ethernet", "port-channel", "Vlan"),
    "eos": ("Ethernet", "Port-Channel", "Vlan"),
}
_Section = dict[str, str | None]
"""The value of each setting. None marks a setting that is on by default and has been negated."""


class Cisco:
    """The running configuration, as sections that are keyed by their first line."""

    def __init__(self, platform: str, text: str) -> None:
        self._platform = platform
        self._sections: dict[str, _Section] = {"": {}}
        self._lists: dict[str, AccessList] = {}
        self._open: list[str] | None = [""]
        """The sections that the next line changes, or None outside the configuration mode."""
        for line in text.splitlines():
            self.enter(line)
        self._open = None
        self.saved = self.running()

    def end_session(self) -> None:
        was_open, self._open = self._open, None
        if was_open is not None:
            raise CommandError("the session ends in the configuration mode")

    def enter(self, line: str) -> str:
        line = " ".join(line.split())
        if not line or line.startswith("!"):
            return ""
        if self._open is None:
            return self._execute(line)
        if line == "end" or (line == "exit" and self._open == [""]):
            self._open = None
        elif line == "exit":
            self._open = [""]
        elif not all(self._change(header, line) for header in self._open):
            # A line that the sub-mode does not know leaves it, and runs as a global command.
            self._open = [""]
            if not (self._change("", line) or self._change_sections(line)):
                raise CommandError("invalid or unknown command")
        return ""

    def _execute(self, line: str) -> str:
        if line == "configure terminal" or (line == "configure" and self._platform != "ios"):
            self._open = [""]
        elif line == "copy running-config startup-config" or (
            line == "write memory" and self._platform != "nxos"
        ):
            self.saved = self.running()
        elif line.startswith("show "):
            return self._show(line)
        else:
            raise CommandError("invalid or unknown command")
        return ""

    def _interface(self, name: str) -> str:
        kind, number = re.fullmatch(r"([A-Za-z-]*) ?(.*)", name).groups()
        for known in _INTERFACE_TYPES[self._platform]:
            if kind and known.lower().startswith(kind.lower()) and re.fullmatch(r"[\d/]+", number):
                return f"interface {known}{number}"
        raise CommandError(f"invalid interface: {name}")

    def _interfaces(self, text: str) -> list[str]:
        """Expand a list of interfaces, such as "range Gi1/0/1 - 3, Gi1/0/7" or "Ethernet1-3,7"."""
        if self._platform == "ios" and not text.startswith("range "):
            return [self._interface(text)]
        headers, prefix = [], ""
        for part in text.removeprefix("range ").replace(" ", "").split(","):
            found = re.fullmatch(r"(.*?)(\d+)(?:-(\d+))?", part)
            if not found:
                raise CommandError(f"invalid interface: {part}")
            prefix = found[1] or prefix
            numbers = range(int(found[2]), int(found[3] or found[2]) + 1)
            headers += [self._interface(f"{prefix}{number}") for number in numbers]
        return headers

    def _change_sections(self, line: str) -> bool:
        """Open or remove sections. Return False if the line does neither."""
        command = line.removeprefix("no ")
        extended = "extended " if self._platform == "ios" else ""
        resequence = "resequence ip access-list" if self._platform == "nxos" else "ip access-list resequence"
        if found := re.fullmatch(rf"{resequence} (\S+) (\d+) (\d+)", line):
            self._lists[found[1]].resequence(int(found[2]), int(found[3]))
            return True
        if found := re.fullmatch(rf"ip access-list {extended}(\S+)", command):
            self._lists.setdefault(found[1], AccessList())
            if command != line:
                del self._lists[found[1]]
            else:
                self._open = [command]
            return True
        if found := re.fullmatch("interface (.+)", command):
            headers = self._interfaces(found[1])
        elif found := re.fullmatch(r"(vlan|vlan configuration) ([\d,-]+)", command):
            headers = [f"{found[1]} {vlan}" for vlan in sorted(parse_vlans(found[2]))]
        else:
            return False
        if command == line:
            self._open = headers
        for header in headers:
            self._sections.setdefault(header, {})
            if command != line:
                self._remove(header)
        return True

    def _remove(self, header: str) -> None:
        if "Ethernet" in header:
            raise CommandError("a physical interface cannot be removed")
        for member in self._members(header):
            del member["channel-group"]
            if self._platform == "ios":
                member["shutdown"] = ""
        del self._sections[header]

    def _change(self, header: str, line: str) -> bool:
        """Change a setting of a section. Return False if the section does not know the line."""
        if header.startswith("ip access-list"):
            return self._lists[header.rsplit(maxsplit=1)[-1]].enter(line)
        mode, command = header.rpartition(" ")[0], line.removeprefix("no ")
        for known_mode, platforms, key, value in _COMMANDS:
            found = re.fullmatch(f"({key})(?: (.+))?", command)
            if known_mode != mode or self._platform not in platforms.split() or not found:
                continue
            given = found[2] or ""
            if command != line and (not given or value):
                self._store(header, found[1], None)
                return True
            if re.fullmatch(value, given):
                self._store(header, found[1], given)
                return True
        return False

    def _store(self, header: str, key: str, value: str | None) -> None:
        section = self._sections[header]
        if key == _ALLOWED and value is not None:
            value = self._edit_vlans(section, value)
        if key == "channel-group" and value is not None:
            self._join_channel(section, value)
        is_on_by_default = re.fullmatch(rf"switchport|{_SNOOPING}( vlan \d+)?", key)
        default = "" if is_on_by_default else _DEFAULTS.get(key)
        if key == "switchport mode" and self._platform != "ios":
            default = "access"
        # Cisco's switches copy the settings of a port-channel to its members.
        is_copied = self._platform != "eos" and key.startswith(("switchport", "mtu"))
        for target in [section, *self._members(header)] if is_copied else [section]:
            if value == default or (value is None and not is_on_by_default):
                target.pop(key, None)
            else:
                target[key] = value

    @staticmethod
    def _allowed(section: _Section) -> set[int]:
        text = section.get(_ALLOWED, _DEFAULTS[_ALLOWED])
        return set() if text == "none" else parse_vlans(text)

    def _edit_vlans(self, section: _Section, value: str) -> str:
        match value.split():
            case ["all"]:
                vlans = self._allowed({})
            case ["none"]:
                vlans = set()
            case ["add", listed]:
                vlans = self._allowed(section) | parse_vlans(listed)
            case ["remove", listed]:
                vlans = self._allowed(section) - parse_vlans(listed)
            case ["except", listed]:
                vlans = self._allowed({}) - parse_vlans(listed)
            case _:
                vlans = parse_vlans(value)
        return format_vlans(vlans, shortest_range=3 if self._platform == "ios" else 2) or "none"

    def _channel(self, section: _Section) -> str:
        return (
            self._interface(f"po{section['channel-group'].split()[0]}") if "channel-group" in section else ""
        )

    def _members(self, header: str) -> list[_Section]:
        return [section for section in self._sections.values() if header and self._channel(section) == header]

    @staticmethod
    def _switching(section: _Section) -> _Section:
        return {key: value for key, value in section.items() if key.startswith("switchport")}

    def _join_channel(self, section: _Section, value: str) -> None:
        header = self._channel({"channel-group": value})
        if self._channel(section) not in {"", header}:
            raise CommandError("the port is already a member of another port-channel")
        for member in self._members(header):
            if member["channel-group"].endswith(" on") != value.endswith(" on"):
                raise CommandError("a port-channel cannot mix static and LACP members")
        channel = self._sections.setdefault(header, self._switching(section))
        if self._platform == "nxos" and self._switching(channel) != self._switching(section):
            raise CommandError("port not compatible")

    def _lines(self, *, has_numbers: bool) -> list[str]:
        lines = []
        for header, section in sorted(self._sections.items()):
            if header.startswith("vlan configuration") and not section:
                continue
            indent = " " if header else ""
            lines += [header] if header else []
            for key, value in sorted(section.items()):
                lines.append(f"{indent}no {key}" if value is None else f"{indent}{key} {value}".rstrip())
        for name, access_list in sorted(self._lists.items()):
            lines.append(f"ip access-list {'extended ' if self._platform == 'ios' else ''}{name}")
            for number, entry in sorted(access_list.entries.items()):
                lines.append(f" {number} {entry}" if has_numbers else f" {entry}")
        return lines

    def running(self) -> list[str]:
        lines, header = [], ""
        for line in self._lines(has_numbers=False):
            header = header if line.startswith(" ") else line
            lines.append(f"{header}:{line}" if line.startswith(" ") else line)
        return lines

    def _show(self, line: str) -> str:
        command, _, pipe = line.partition(" | ")
        if self._platform == "eos" and command.startswith("show running-config section "):
            command, pipe = "show running-config", command.removeprefix("show running-config ")
        lines = self._lines(has_numbers=True)
        if found := re.fullmatch("show running-config interfaces? (.+)", command):
            lines = _select_sections(lines, f"^{self._interface(found[1])}$")
            if not lines:
                raise CommandError("the interface does not exist")
        elif found := re.fullmatch(r"show running-config vlan (\d+)", command):
            lines = _select_sections(lines, f"^vlan (configuration )?{found[1]}$")
        elif found := re.fullmatch(r"show ip access-lists (\S+)", command):
            lines = _select_sections(lines, f"^ip access-list .*{found[1]}$")
        elif command != "show running-config":
            raise CommandError("invalid or unknown command")
        verb, _, pattern = pipe.partition(" ")
        if verb == "include":
            lines = [line for line in lines if re.search(pattern.strip('"'), line)]
        elif verb == "section":
            lines = _select_sections(lines, pattern.strip('"'))
        elif verb:
            raise CommandError("invalid or unknown filter")
        return "\n".join(lines)

    def settings(self) -> Settings:
        settings = Settings(vlans={1}, floods_without_querier=self._platform != "nxos")
        for header, section in self._sections.items():
            if found := re.fullmatch(r"vlan (\d+)", header):
                settings.vlans.add(int(found[1]))
            elif found := re.fullmatch(r"interface Vlan(\d+)", header):
                if "ip address" in section and "shutdown" not in section:
                    address = ipaddress.ip_interface(section["ip address"].replace(" ", "/"))
                    settings.addresses[int(found[1])] = str(address)
            elif header.startswith("interface"):
                settings.ports[header.split()[1]] = self._port(header, section)
        for vlan in settings.vlans:
            self._add_multicast(settings, vlan)
        return settings

    def _port(self, header: str, section: _Section) -> Port:
        is_trunk = section.get("switchport mode") == "trunk"
        untagged = int(
            section.get("switchport trunk native vlan" if is_trunk else "switchport access vlan", 1)
        )
        allowed = self._allowed(section) if is_trunk else {untagged}
        channel, members = self._channel(section), self._members(header)
        is_suspended = False
        if channel and self._platform == "ios":
            is_suspended = self._switching(self._sections[channel]) != self._switching(section)
        lag_mode = ""
        if "channel" in header.lower():
            lag_mode = members[0]["channel-group"].split()[-1] if members else "on"
        mtus = {
            "ios": self._sections[""].get("system mtu", 1500),
            "nxos": section.get("mtu", 1500),
            "eos": 9214,
        }
        list_name = (section.get("ip access-group") or section.get("ip port access-group", "")).split(" ")[0]
        return Port(
            description=section.get("description", ""),
            is_enabled="shutdown" not in section and not is_suspended,
            mtu=int(mtus[self._platform]),
            untagged=untagged if untagged in allowed else None,
            tagged=frozenset(allowed - {untagged}),
            lag=channel.removeprefix("interface "),
            lag_mode="static" if lag_mode == "on" else lag_mode,
            is_lacp_fast=any(member.get("lacp rate") == "fast" for member in members),
            ingress_rules=self._lists.get(list_name, AccessList()).as_nftables(),
        )

    def _add_multicast(self, settings: Settings, vlan: int) -> None:
        top, own = self._sections[""], self._sections.get(f"vlan configuration {vlan}", {})
        prefix = f"{_SNOOPING} vlan {vlan}"
        if _SNOOPING in top or _SNOOPING in own or prefix in top:
            return
        settings.snooping.add(vlan)
        if f"{_SNOOPING} querier" in own:
            interval_s = int(own.get(f"{_SNOOPING} query-interval", 125))
            settings.queriers[vlan] = (own[f"{_SNOOPING} querier"], interval_s)
        if f"{prefix} querier" not in top and f"{_SNOOPING} querier" not in top:
            return

        def option(name: str) -> str | None:
            return top.get(f"{prefix} querier {name}") or top.get(f"{_SNOOPING} querier {name}")

        # A querier without a source address stays disabled.
        if address := option("address") or settings.addresses.get(vlan, "").partition("/")[0]:
            default_s = 60 if self._platform == "ios" else 125
            settings.queriers[vlan] = (address, int(option("query-interval") or default_s))


def _select_sections(lines: list[str], pattern: str) -> list[str]:
    selected, is_selected = [], False
    for line in lines:
        if not line.startswith(" "):
            is_selected = re.search(pattern, line) is not None
        if is_selected:
            selected.append(line)
    return selected
