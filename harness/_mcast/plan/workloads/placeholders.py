"""Resolve the placeholders through which a program's arguments and files refer to the hosts of a lab.

A placeholder is ``${mcast:HOSTS.FIELD}`` or ``${mcast:HOSTS format='...'}``. Both forms take ``join='...'``.
"""

import re
from collections.abc import Mapping
from dataclasses import dataclass

from _mcast.assumptions import AssumptionCode
from _mcast.scenario.source import closest
from ..resolve.device_names import interface_name
from ..resolve.names import ErrorCollector, Loc, Names
from ..types.model import PlanHost
from ..types.programs import PLACEHOLDER, PLACEHOLDER_OPTION

_FIELDS = ("name", "address", "address6", "interface", "number")
_FIELD_IN_FORMAT = re.compile(r"(?<!\$)\{(\w+)\}")
_LOOKALIKE = re.compile(r"\{(?:(?P<prefix>\w+): ?)?(?P<reference>[\w.-]+\.(?:name|address6?))\}")
_USAGE = "use a form such as ${mcast:n1.address} or ${mcast:all format='{name}={address}' join=','}"


@dataclass(frozen=True, slots=True, kw_only=True)
class Placeholders:
    """The placeholders of a program on ``host``. ``runners`` are all hosts that run the program."""

    host: str
    runners: tuple[str, ...]
    hosts: Mapping[str, PlanHost]
    names: Names
    errors: ErrorCollector

    def resolve(self, text: str, loc: Loc, source: str = "") -> dict[str, str]:
        """Map each placeholder in a text to its value, and collect the errors.

        ``source`` is the name of the file that contains the text, unless that is the scenario file.
        """

        def line_of(match: re.Match[str]) -> str:
            number = text.count("\n", 0, match.start()) + 1
            return f"{source}:{number}" if source else ""

        values = {}
        for match in PLACEHOLDER.finditer(text):
            try:
                values[match[0]] = self._value(match)
            except ValueError as error:
                self.errors.add(loc, f"{line_of(match)}: {error}".removeprefix(": "))
        for match in _LOOKALIKE.finditer(text):
            prefix, reference = match["prefix"] or "", match["reference"]
            hint = f"{match[0]} is not a placeholder; write ${{mcast:{reference}}}"
            if PLACEHOLDER.match(text, max(match.start() - 1, 0)):
                continue
            if closest(prefix, ["mcast"], cutoff=0.8):
                self.errors.add(loc, f"{line_of(match)}: {hint}".removeprefix(": "))
            elif reference.removeprefix("mcast.").rpartition(".")[0] in self.hosts:
                # This can also be the program's own syntax, such as a Python f-string.
                self.errors.assume(loc, AssumptionCode.SCENARIO_KEY, hint, line=line_of(match))
        return values

    def _value(self, match: re.Match[str]) -> str:
        if (selection := match["selection"]) is None:
            raise ValueError(f"invalid placeholder; {_USAGE}")
        options: dict[str, str] = {
            name: quoted[1:-1].replace("\\n", "\n")
            for name, quoted in PLACEHOLDER_OPTION.findall(match["options"])
        }
        if "format" not in options:
            selection, _, field = selection.rpartition(".")
            if not selection or not field.isidentifier():
                raise ValueError(f"{match[0]} must specify hosts and a field; {_USAGE}")
            options["format"] = f"{{{field}}}"
        items = [_format(options["format"], self.hosts[name]) for name in self._select(selection)]
        return options.get("join", ",").join(items)

    def _select(self, selection: str) -> tuple[str, ...]:
        """Return the interfaces that a selection such as ``n1``, ``n`` or ``peers.eth1`` refers to."""
        known = tuple(self.hosts)
        if found := self.names.expanded(selection, known):
            return found
        own = self.hosts[self.host].owner
        keywords = {
            "self": (self.host,),
            "all": self.names.nodes,
            "others": tuple(node for node in self.names.nodes if node != own),
            "peers": tuple(host for host in self.runners if host != self.host),
        }
        keyword, _, interface = selection.partition(".")
        if keyword not in keywords:
            hint = closest(selection, (*known, *self.names.several, *keywords))
            raise ValueError(f'unknown host or interface "{selection}" in a placeholder{hint}')
        if not interface:
            return keywords[keyword]
        wanted = (interface_name(self.hosts[host].owner, interface) for host in keywords[keyword])
        return tuple(self._interface(name) for name in wanted)

    def _interface(self, name: str) -> str:
        for host in self.hosts.values():
            if interface_name(host.owner, host.interface) == name:
                return host.name
        raise ValueError(f'unknown interface "{name}" in a placeholder')


def _format(template: str, host: PlanHost) -> str:
    def value(match: re.Match[str]) -> str:
        field = match[1]
        if field not in _FIELDS:
            raise ValueError(f'unknown field "{field}" in a placeholder; use one of: {", ".join(_FIELDS)}')
        if getattr(host, field) is None:
            raise ValueError(
                f"{host.name} has no IPv6 address; to enable IPv6, set address6 or mld_version on a node"
            )
        return str(getattr(host, field))

    return _FIELD_IN_FORMAT.sub(value, template)
