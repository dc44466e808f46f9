"""The command line of Juniper EX switches, with and without Enhanced Layer 2 Software (ELS)."""

import re

from benchmarks.agreement.runbook_lab.switches.model import CommandError, Port, Settings

_SWITCHING = r"interfaces \S+ unit 0 family ethernet-switching"
_SINGLE_VALUES = (
    r"(version|system host-name|chassis aggregated-devices ethernet device-count) \S+",
    r'(interfaces \S+ description) (\S+|".*")',
    r"(interfaces \S+ mtu) \d+",
    r"(interfaces \S+ ether-options 802\.3ad) ae\d+",
    r"(interfaces ae\d+ aggregated-ether-options lacp periodic) (fast|slow)",
    r"(interfaces ae\d+ aggregated-ether-options lacp) (active|passive)",
    rf"({_SWITCHING} (?:interface|port)-mode) (access|trunk)",
    rf"((?:{_SWITCHING}|interfaces \S+) native-vlan-id) \d+",
    r"(vlans \S+ (?:vlan-id|l3-interface)) \S+",
    r"(protocols igmp interface \S+ version) 2",
    r"(protocols igmp query-interval) \d+",
    r"(protocols igmp-snooping vlan \S+ l2-querier source-address) [\d.]+",
)
"""Statements whose new value replaces the old value. The first group is the part that stays."""
_OTHER_STATEMENTS = (
    r"interfaces \S+ disable",
    rf"{_SWITCHING}( vlan members \S+)?",
    r"interfaces (irb|vlan) unit \d+ family inet address \S+",
    r"protocols rstp interface \S+( edge)?",
    r"protocols lldp interface all",
    r"protocols igmp interface \S+( disable)?",
    r"protocols igmp-snooping vlan \S+( disable)?",
)
_PRESENCE = (
    _SWITCHING,
    r"protocols igmp interface \S+",
    r"protocols igmp-snooping vlan \S+",
    r"protocols rstp interface \S+",
)
"""Containers that remain in the configuration after their last statement has been deleted."""


def _is_below(statement: str, path: str) -> bool:
    return f"{statement} ".startswith(f"{path} ")


def _values(statements: set[str], path: str) -> list[str]:
    return sorted(statement[len(path) + 1 :] for statement in statements if statement.startswith(f"{path} "))


class Junos:
    """The active and the candidate configuration, as sets of statements."""

    def __init__(self, text: str) -> None:
        self._active: set[str] = set()
        self._candidate: set[str] | None = set()
        self._is_els = not text.startswith("set version 12")
        for line in [*text.splitlines(), "commit and-quit"]:
            self.enter(line)

    @property
    def saved(self) -> list[str]:
        return self.running()

    def running(self) -> list[str]:
        return [
            f"set {statement}" for statement in sorted(self._active) if not _values(self._active, statement)
        ]

    def end_session(self) -> None:
        candidate, self._candidate = self._candidate, None
        if candidate not in (None, self._active):
            raise CommandError("the session ends with uncommitted changes")

    def enter(self, line: str) -> str:
        line = re.sub(r'"([^\s"]+)"', r"\1", " ".join(line.split()))
        line = re.sub(r"^((?:set|delete) interfaces \S+)\.(\d+)", r"\1 unit \2", line)
        verb, _, rest = line.partition(" ")
        if not line or line.startswith("#"):
            return ""
        if self._candidate is None:
            if line not in {"configure", "configure exclusive", "configure private"}:
                return self._show(line)
            self._candidate = set(self._active)
        elif verb in {"set", "delete"}:
            path, bracket, listed = rest.partition(" [")
            for statement in (
                [f"{path} {value}" for value in listed.strip("]").split()] if bracket else [rest]
            ):
                self._set(statement) if verb == "set" else self._delete(statement)
        elif re.fullmatch(r"commit(?: check|(?: confirmed \d+)?(?: and-quit)?)", line):
            self._settings(self._candidate)
            if rest != "check":
                self._active = set(self._candidate)
            if rest.endswith("and-quit"):
                self.end_session()
        elif line in {"exit", "quit"}:
            self.end_session()
        else:
            raise CommandError("syntax error or unknown command")
        return ""

    def _set(self, statement: str) -> None:
        if re.search("port-mode" if self._is_els else "interface-mode|l2-querier| irb", statement):
            raise CommandError("syntax error: the statement belongs to the other generation of switches")
        for pattern in _SINGLE_VALUES:
            if found := re.fullmatch(pattern, statement):
                for known in list(self._candidate):
                    if (other := re.fullmatch(pattern, known)) and other[1] == found[1]:
                        self._candidate.remove(known)
                break
        else:
            if not any(re.fullmatch(pattern, statement) for pattern in _OTHER_STATEMENTS):
                raise CommandError("syntax error or unknown statement")
        self._candidate.add(statement)
        for pattern in _PRESENCE:
            if found := re.match(pattern, statement):
                self._candidate.add(found[0])

    def _delete(self, path: str) -> None:
        matching = {statement for statement in self._candidate if _is_below(statement, path)}
        if not matching:
            raise CommandError("statement not found")
        self._candidate -= matching

    def _show(self, line: str) -> str:
        found = re.fullmatch(
            r"show configuration ?(.*?) \| display set(?: \| match (.+?))?(?: \| no-more)?", line
        )
        if not found:
            raise CommandError("syntax error or unknown command")
        lines = [line for line in self.running() if _is_below(line, f"set {found[1]}".strip())]
        return "\n".join(line for line in lines if re.search((found[2] or "").strip('"'), line))

    def settings(self) -> Settings:
        return self._settings(self._active)

    def _settings(self, statements: set[str]) -> Settings:
        """Interpret a configuration. Raises CommandError if the switch would not commit it."""
        vlans = {}
        for statement in statements:
            if found := re.fullmatch(r"vlans (\S+) vlan-id (\d+)", statement):
                vlans[found[1]] = int(found[2])
        settings = Settings(vlans=set(vlans.values()), floods_without_querier=False)
        for name in {value.split()[0] for value in _values(statements, "interfaces")} - {"irb", "vlan"}:
            settings.ports[name] = _port(name, set(_values(statements, f"interfaces {name}")), vlans)
        interval_s = int([*_values(statements, "protocols igmp query-interval"), 125][0])
        for name, vlan in vlans.items():
            snooping = f"protocols igmp-snooping vlan {name}"
            is_listed = {snooping, "protocols igmp-snooping vlan all"} & statements
            if is_listed and f"{snooping} disable" not in statements:
                settings.snooping.add(vlan)
            for source in _values(statements, f"{snooping} l2-querier source-address"):
                settings.queriers[vlan] = (source, 125)
            for interface in _values(statements, f"vlans {name} l3-interface"):
                path = f"interfaces {interface.replace('.', ' unit ')} family inet address"
                igmp = f"protocols igmp interface {interface}"
                for address in _values(statements, path):
                    settings.addresses[vlan] = address
                    if igmp in statements and f"{igmp} disable" not in statements:
                        settings.queriers[vlan] = (address.partition("/")[0], interval_s)
        return settings


def _port(name: str, statements: set[str], vlans: dict[str, int]) -> Port:
    def value(path: str) -> str:
        return next(iter(_values(statements, path)), "")

    switching = "unit 0 family ethernet-switching"
    members = set()
    for member in _values(statements, f"{switching} vlan members"):
        if member == "all":
            members.update(vlans.values())
        elif member in vlans or member in map(str, vlans.values()):
            members.add(vlans.get(member) or int(member))
        else:
            raise CommandError(f"commit failed: {name} refers to the undefined VLAN {member}")
    is_trunk = "trunk" in (value(f"{switching} interface-mode"), value(f"{switching} port-mode"))
    if not is_trunk and len(members) > 1:
        raise CommandError(f"commit failed: the access port {name} has several VLANs")
    lag = value("ether-options 802.3ad")
    if lag and value("unit"):
        raise CommandError(f"commit failed: the member port {name} has a logical unit")
    native = value("native-vlan-id") or value(f"{switching} native-vlan-id")
    untagged = int(native or 0) if is_trunk else min(members, default=0)
    lacp = set(_values(statements, "aggregated-ether-options lacp"))
    lag_mode = next((mode for mode in ("active", "passive") if mode in lacp), "static")
    return Port(
        description=value("description").strip('"'),
        is_enabled="disable" not in statements,
        mtu=int(value("mtu") or 1514) - 14,
        untagged=untagged or None,
        tagged=frozenset(members - {untagged}),
        lag=lag,
        lag_mode=lag_mode if name.startswith("ae") else "",
        is_lacp_fast="periodic slow" not in lacp,
    )
