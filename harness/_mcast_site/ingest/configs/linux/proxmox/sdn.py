"""Parse zones.cfg and vnets.cfg of Proxmox VE, with the validation of pve-network.

A section starts with a title, has indented properties, and ends at an empty line. Each line is either stored,
or recorded as a ``LineProblem``.
"""

import re
from collections.abc import Iterable, Iterator, Mapping
from dataclasses import dataclass, field

from .files import LineProblem, SourceLine
from .rules import SkippedLineError

_OF_ZONES = "nodes mtu dns reversedns dnszone ipam"
_PROPERTIES = {
    "vnet": "zone tag alias vlanaware isolate-ports",
    "simple": f"{_OF_ZONES} dhcp",
    "vlan": f"{_OF_ZONES} bridge bridge-disable-mac-learning",
    "qinq": f"{_OF_ZONES} bridge bridge-disable-mac-learning tag vlan-protocol",
    "vxlan": f"{_OF_ZONES} peers vxlan-port fabric",
    "evpn": (
        f"{_OF_ZONES} vrf-vxlan controller exitnodes exitnodes-local-routing exitnodes-primary mac vxlan-port"
        " advertise-subnets disable-arp-nd-suppression bridge-disable-mac-learning rt-import"
    ),
}
"""The properties of each type of section."""
_REQUIRED = {
    "vnet": ["zone"],
    "vlan": ["bridge"],
    "qinq": ["bridge", "tag"],
    "evpn": ["vrf-vxlan", "controller"],
}
_VALUES = {
    **dict.fromkeys(("tag", "vrf-vxlan", "vxlan-port"), r"[1-9]\d*"),
    **dict.fromkeys(("vlanaware", "isolate-ports", "bridge-disable-mac-learning"), "[01]?"),
    "mtu": r"\d+",
    "vlan-protocol": r"802\.1(?:q|ad)",
    "nodes": r"[\w\s,;-]+",
    "peers": r"[\da-fA-F\s.:,;]+",
}
_MAX_TAGS = {"vlan": 4094, "qinq": 4094, "vxlan": 2**24 - 1, "evpn": 2**24 - 1}
"""The largest tag that the kernel accepts for a VNet, by the type of its zone."""
_TITLE = re.compile(r"(\S+):\s*(\S+)\s*")
_PROPERTY = re.compile(r"\s+(\S+)\s*(.*?)\s*")
_IDENTIFIER = re.compile(r"[a-z][a-z0-9]{1,7}", re.IGNORECASE)


@dataclass(slots=True)
class Section:
    """A zone or a VNet. ``kind`` is "vnet" or the type of the zone."""

    kind: str
    name: str
    title: SourceLine
    properties: dict[str, tuple[str, SourceLine]] = field(default_factory=dict)

    def __str__(self) -> str:
        return f"{'VNet' if self.kind == 'vnet' else 'zone'} {self.name}"

    def value(self, key: str) -> str:
        """Return the value of a property, or "" if the section lacks it."""
        return self.properties[key][0] if key in self.properties else ""


@dataclass(slots=True)
class SdnFile:
    """The valid sections of a file by name, and the lines that have no effect."""

    sections: dict[str, Section] = field(default_factory=dict)
    problems: list[LineProblem] = field(default_factory=list)


def parse_sdn_file(name: str, lines: Iterable[str], *, has_vnets: bool) -> SdnFile:
    """Parse vnets.cfg if ``has_vnets`` is true, and otherwise zones.cfg."""
    file, sections = SdnFile(), []
    current = None
    for number, text in enumerate(lines, start=1):
        if not text:
            current = None
        if text.strip()[:1] in {"", "#"}:
            continue
        source = SourceLine(name, number, " ".join(text.split()), str(current or ""))
        try:
            if current is not None:
                _add_property(current, text, source)
            elif title := _TITLE.fullmatch(text):
                current = Section(title[1].lower(), title[2], source)
                sections.append(current)
            else:
                raise SkippedLineError("it is not in a section, which ends at an empty line")
        except SkippedLineError as error:
            file.problems.append(LineProblem(source, str(error)))
    for section in sections:
        missing = [key for key in _REQUIRED.get(section.kind, ()) if key not in section.properties]
        if section.kind not in _PROPERTIES or (section.kind == "vnet") != has_vnets:
            file.problems.append(LineProblem(section.title, "the type is invalid in this file"))
        elif missing:
            file.problems.append(LineProblem(section.title, f'the section lacks the property "{missing[0]}"'))
        else:
            if replaced := file.sections.get(section.name):
                file.problems.append(LineProblem(replaced.title, "a later section has the same name"))
            file.sections[section.name] = section
            file.problems += _check_section(section)
    return file


def _add_property(section: Section, text: str, source: SourceLine) -> None:
    match = _PROPERTY.fullmatch(text)
    if match is None:
        raise SkippedLineError("a property must be indented, and an empty line must precede a title")
    key, value = match.groups()
    if key not in _PROPERTIES.get(section.kind, "").split():
        raise SkippedLineError("this type of section has no such property")
    if key in section.properties:
        raise SkippedLineError(f'the section already has the property "{key}"')
    if not re.fullmatch(_VALUES.get(key, ".*"), value):
        raise SkippedLineError("a property cannot have a comment" if "#" in value else "the value is invalid")
    section.properties[key] = value, source


def _rejected(source: SourceLine, reason: str) -> LineProblem:
    """Return the problem of a setting that the API does not let a user create."""
    return LineProblem(source, f"Proxmox VE rejects this setting: {reason}", is_skipped=False)


def _check_section(section: Section) -> Iterator[LineProblem]:
    if not _IDENTIFIER.fullmatch(section.name):
        yield _rejected(section.title, "a name has 2 to 8 letters and digits, and starts with a letter")
    if section.kind == "vxlan" and bool(section.value("peers")) == bool(section.value("fabric")):
        yield _rejected(section.title, "a VXLAN zone needs either peers or a fabric")


def rejected_vnets(
    vnets: Mapping[str, Section], zones: Mapping[str, Section] | None
) -> Iterator[LineProblem]:
    """Yield the settings of VNets that do not suit their zones. ``zones`` is None if they are unknown."""
    users: dict[tuple[str, str], Section] = {}
    for vnet in vnets.values():
        zone, tag = vnet.value("zone"), vnet.value("tag")
        kind = zones[zone].kind if zones and zone in zones else ""
        line = vnet.properties["tag"][1] if tag else vnet.title
        # The tags of VXLAN and EVPN zones are VNIs, which all of these zones share.
        first = users.setdefault(("" if kind in {"vxlan", "evpn"} else zone, tag), vnet)
        if zones is not None and not kind:
            yield _rejected(vnet.properties["zone"][1], "the zone is undefined")
        elif kind and int(tag or 0) > _MAX_TAGS.get(kind, 0):
            yield _rejected(line, f"a VNet in a zone of the type {kind} cannot have the tag {tag}")
        elif not tag and kind in {"vlan", "vxlan", "evpn"}:
            yield _rejected(line, f"a VNet in a zone of the type {kind} needs a tag")
        elif first is not vnet and (tag or kind == "qinq"):
            yield _rejected(line, f"{first} and {vnet} have the same tag")
