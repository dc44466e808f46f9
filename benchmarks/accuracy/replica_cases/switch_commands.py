"""Interpret configuration commands on the state of a switch. Both faults and fixes are entered this way."""

import re
from collections.abc import Iterable

from benchmarks.accuracy.diagnosis_cases.lab import LabError
from benchmarks.accuracy.replica_cases.access_lists import translate_entry
from benchmarks.accuracy.replica_cases.switch_files import format_access_group, format_access_list_heading
from benchmarks.accuracy.replica_cases.switches import ALL_VLANS, PORT_PREFIXES, Port, Switch

_WITHOUT_EFFECT = re.compile(
    r"conf(igure)?( t(erminal)?)?|write( memory)?|copy running-config startup-config|!.*|"
)


def _parse_vlans(text: str) -> frozenset[int]:
    if text in ("all", "none"):
        return ALL_VLANS if text == "all" else frozenset()
    vlans: set[int] = set()
    for part in text.split(","):
        first, _, last = part.partition("-")
        vlans.update(range(int(first), int(last or first) + 1))
    return frozenset(vlans)


def _set_switchport(port: Port, tokens: list[str], platform: str) -> bool:
    match tokens:
        case ["switchport"]:
            pass
        case ["switchport", "mode", "access" | "trunk" as mode]:
            port.mode = mode
        case ["switchport", "access", "vlan", vlan]:
            port.access_vlan = int(vlan)
        case ["no", "switchport", "access", "vlan", *_]:
            port.access_vlan = 1
        case ["switchport", "trunk", "native", "vlan", vlan]:
            port.native_vlan = int(vlan)
        case ["switchport", "trunk", "allowed", "vlan", "add", vlans]:
            port.allowed_vlans |= _parse_vlans(vlans)
        case ["switchport", "trunk", "allowed", "vlan", "remove", vlans]:
            port.allowed_vlans -= _parse_vlans(vlans)
        case ["switchport", "trunk", "allowed", "vlan", vlans]:
            port.allowed_vlans = _parse_vlans(vlans)
        case ["no", "switchport", "trunk", "allowed", "vlan"]:
            port.allowed_vlans = ALL_VLANS
        case ["switchport", "protected"] | ["no", "switchport", "protected"] if platform == "ios":
            port.is_protected = tokens[0] != "no"
        case _:
            return False
    return True


def _set_port(port: Port, line: str, platform: str) -> bool:
    is_set, setting = not line.startswith("no "), line.removeprefix("no ")
    if setting == "shutdown":
        port.is_shut = is_set
    elif platform == "nxos" and (found := re.fullmatch(r"mtu (\d+)|no mtu( \d+)?", line)):
        port.mtu = int(found[1] or 0)
    elif found := re.fullmatch(format_access_group(platform, r"(\S+)"), setting):
        port.access_list = found[1] if is_set else ""
    elif found := re.fullmatch(r"storm-control (multicast|broadcast) level (pps \d+k?|\d+(\.\d+)?)", line):
        port.storm_levels[found[1]] = found[2]
    elif found := re.fullmatch(r"no storm-control (multicast|broadcast)( level.*)?", line):
        port.storm_levels.pop(found[1], None)
    else:
        return _set_switchport(port, line.split(), platform)
    return True


def _edit_access_list(entries: dict[int, str], line: str) -> bool:
    if found := re.fullmatch(r"no (\d+|(?:permit|deny) .*)", line):
        numbers = [number for number, entry in entries.items() if found[1] in (str(number), entry)]
        return bool(numbers and entries.pop(numbers[0]))
    found = re.fullmatch(r"(?:(\d+) )?((?:permit|deny) .*)", line)
    if not found:
        return False
    translate_entry(found[2])
    number = int(found[1] or max(entries, default=0) + 10)
    if number in entries:
        raise ValueError("duplicate sequence number")
    entries[number] = found[2]
    return True


def _set_snooping(switch: Switch, vlans: Iterable[int], options: str, *, is_set: bool) -> bool:
    """Apply the options that follow "ip igmp snooping" and its VLAN."""
    querier = re.fullmatch(r"querier(?: address)?(?: (\d+\.\d+\.\d+\.\d+))?", options)
    if options and not querier:
        return False
    for vlan in vlans:
        if not querier:
            (switch.flooded_vlans.discard if is_set else switch.flooded_vlans.add)(vlan)
        elif not is_set:
            switch.queriers.pop(vlan, None)
        elif switch.platform == "nxos" and not querier[1]:
            raise ValueError("the querier needs an address")
        else:
            switch.queriers[vlan] = querier[1] or switch.queriers.get(vlan, "")
    return True


class _Session:
    """A configuration session, which remembers the ports, VLANs or access list that it has entered."""

    def __init__(self, switch: Switch) -> None:
        self._switch = switch
        self._leave()

    def _leave(self) -> None:
        self._ports: list[Port] = []
        self._vlans: frozenset[int] = frozenset()
        self._entries: dict[int, str] | None = None

    def _find_ports(self, text: str) -> list[Port]:
        prefix, ports = PORT_PREFIXES[self._switch.platform], []
        for part in text.replace(" ", "").split(","):
            found = re.fullmatch(r"([A-Za-z]{2,})((?:\d+/)*)(\d+)(?:-(\d+))?", part)
            if not found or not prefix.lower().startswith(found[1].lower()):
                raise ValueError("no such interface")
            stem = prefix.rstrip("0123456789/") + found[2]
            numbers = range(int(found[3]), int(found[4] or found[3]) + 1)
            ports += [self._switch.ports[f"{stem}{number}"] for number in numbers]
        return ports

    def _run_in_section(self, line: str) -> bool:
        if self._ports:
            return all(_set_port(port, line, self._switch.platform) for port in self._ports)
        if self._entries is not None:
            return _edit_access_list(self._entries, line)
        found = re.fullmatch(r"(no )?ip igmp snooping ?(.*)", line)
        if found and self._vlans and self._switch.platform == "nxos":
            return _set_snooping(self._switch, self._vlans, found[2], is_set=not found[1])
        return bool(self._vlans) and line.startswith("name ")

    def _run_globally(self, line: str) -> bool:
        switch = self._switch
        self._leave()
        if found := re.fullmatch(r"interface (?:range )?(.+)", line):
            self._ports = self._find_ports(found[1])
        elif found := re.fullmatch(r"vlan (configuration )?([\d,-]+)", line):
            self._vlans = _parse_vlans(found[2])
            for vlan in () if found[1] else self._vlans:
                switch.vlans.setdefault(vlan, f"VLAN{vlan:04}")
        elif found := re.fullmatch(format_access_list_heading(switch.platform, r"(\S+)"), line):
            self._entries = switch.access_lists.setdefault(found[1], {})
        elif line.removeprefix("no ") == "ip igmp snooping":
            switch.snoops = not line.startswith("no ")
        elif switch.platform != "nxos" and (
            found := re.fullmatch(r"(no )?ip igmp snooping (?:vlan ([\d,-]+) ?)?(.*)", line)
        ):
            vlans = _parse_vlans(found[2]) if found[2] else switch.vlans
            return _set_snooping(switch, vlans, found[3], is_set=not found[1])
        else:
            return line in ("exit", "end")
        return True

    def run(self, line: str) -> bool:
        return bool(_WITHOUT_EFFECT.fullmatch(line)) or self._run_in_section(line) or self._run_globally(line)


def configure(switch: Switch, commands: Iterable[str]) -> None:
    """Change the state of a switch. Raise LabError at the first command that is unknown or invalid."""
    session = _Session(switch)
    for command in commands:
        try:
            is_known = session.run(" ".join(command.split()))
        except (ValueError, KeyError) as error:
            raise LabError(f"{switch.name} rejected the command `{command.strip()}`: {error}") from error
        if not is_known:
            raise LabError(f"{switch.name} does not know the command `{command.strip()}`")
