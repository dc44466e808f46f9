"""Translate the files of firewalld into the iptables rules that filter the host's own traffic.

The order is that of firewalld 1.3. Established connections and neighbour discovery pass first. A packet then
belongs to the zone of its source, or else of its interface, or else to the default zone. A zone applies its
rich rules by priority, denies before it allows, and ends with its target. Forwarded traffic is not compiled.
"""

import re
from collections.abc import Collection, Iterable, Iterator, Mapping, Sequence
from dataclasses import replace
from itertools import product

from _mcast.net.addresses import parse_network
from . import firewalld_names as stock
from .compiled_rules import ESTABLISHED, INVALID, CompiledFirewall, CompiledRule, Match, Setting, icmp_match
from .firewalld_files import MAIN_FILE, ConfigFile, Element, InvalidFileError, parse_file
from .proxmox.files import LineProblem, SourceLine
from .proxmox.names import PROTOCOL_NUMBERS, SERVICE_PORTS

_ROOTS = {"zones": "zone", "services": "service", "ipsets": "ipset", "policies": "policy"}
_TARGETS = {"": False, "default": False, "ACCEPT": True, "DROP": False, "REJECT": False, "%%REJECT%%": False}
_OPENINGS = ("service", "port", "source-port", "protocol")
_FORWARDING = ("forward", "masquerade", "tcp-mss-clamp")
_ACTIONS = ("accept", "reject", "drop")
_ICMP = ("icmp-block", "icmp-type")
_ZONE_ELEMENTS = frozenset(
    {
        "interface",
        "source",
        "rule",
        "forward-port",
        "icmp-block",
        "icmp-block-inversion",
        *_OPENINGS,
        *_FORWARDING,
    }
)
_RULE_DETAILS = frozenset({"source", "destination", "log", "nflog", "audit", "mark", *_ACTIONS})
_HARMLESS_SETTING = re.compile(
    r"DefaultZone|LogDenied|Cleanup\w+|Lockdown|IndividualCalls|MinimalMark|NftablesCounters"
)
_NEIGHBOUR_DISCOVERY = ("134", "135", "136", "137")
_INTERFACE = re.compile(r"[\w.:@-]{1,15}\+?", re.ASCII)
_PORTS = re.compile(r"([1-9]\d{0,4}|0)(?:-([1-9]\d{0,4}))?", re.ASCII)
_WITH_PORTS = frozenset({"tcp", "udp", "sctp", "dccp"})
_MAX_PORT, _MAX_PROTOCOL, _MAX_RULES = 65535, 255, 20_000


class _UnknownError(Exception):
    """Raised for an element whose effect is unknown. The message is the reason."""


def compile_firewalld(
    files: Sequence[ConfigFile], zones: Mapping[str, str] | None, omitted: Collection[str] = ()
) -> CompiledFirewall:
    """Compile the files of one host.

    ``zones`` maps interfaces to the zones in their connection profiles, and is None if these are unknown.
    The interfaces in ``omitted`` select no zone.
    """
    return _Compiler(files, zones, omitted).compile()


class _Compiler:
    _version: int

    def __init__(
        self, files: Sequence[ConfigFile], zones: Mapping[str, str] | None, omitted: Collection[str]
    ) -> None:
        self._files, self._assigned, self._omitted = files, zones, omitted
        self._result = CompiledFirewall()
        self._roots: dict[str, Element] = {}
        self._invalid: list[SourceLine] = []
        self._active: set[str] = set()

    def compile(self) -> CompiledFirewall:
        for file in self._files:
            self._load(file)
        for version in (4, 6):
            self._version = version
            self._result.rules[version] = list(self._rules())
        for item, root in self._roots.items():
            self._add_settings(item, root)
        self._result.problems = list(dict.fromkeys(self._result.problems))
        return self._result

    def _load(self, file: ConfigFile) -> None:
        try:
            root = parse_file(file)
            if root.tag != _ROOTS.get(file.item.partition("/")[0], root.tag):
                raise InvalidFileError("the root element does not suit the folder", root.line)
        except InvalidFileError as error:
            source = SourceLine(file.name, error.line, "", f"{file.item} {hash(file.text)}")
            self._invalid.append(source)
            self._result.lines[source] = None
            self._report(source, str(error))
            return
        self._roots[file.item] = root
        self._result.lines |= dict.fromkeys((root.heading, *(child.source for child in root.children)))

    def _report(self, source: SourceLine, reason: str) -> None:
        self._result.problems.append(LineProblem(source, reason, is_skipped=False))

    def _unknown_rule(self, source: SourceLine, reason: str, direction: str = "in") -> CompiledRule:
        """Report a line, and return a rule that may have any verdict for any packet."""
        self._report(source, reason)
        return CompiledRule(direction, (Match(source.text, is_known=False),), None, (source,))

    def _add_settings(self, item: str, root: Element) -> None:
        """Record the elements that can affect traffic, but have no compiled rule."""
        is_idle = root.tag == "zone" and _name(root) not in self._active
        elements: Sequence[Element] = ()
        if item == MAIN_FILE:
            elements = [child for child in root.children if not _HARMLESS_SETTING.fullmatch(child.tag)]
        elif root.tag in {"policy", "direct"} or (is_idle and self._assigned is None):
            origins = (*(child.source for child in root.children), root.heading)
            self._result.settings[item] = Setting(str(root), origins, only_restricts=is_idle)
        elif root.tag == "zone" and not is_idle:
            # All stock zones have <forward/>, so only its absence is a setting.
            if not root.all("forward"):
                name = f"the missing <forward/> in {item}"
                self._result.settings[name] = Setting("", (root.heading,), only_restricts=True)
            elements = root.all("masquerade", "tcp-mss-clamp", "forward-port")
            elements += [rule for rule in root.all("rule") if rule.all("mark", "forward-port", *_FORWARDING)]
        for element in elements:
            self._result.settings[f"{element} in {item}"] = Setting("", (element.source,))

    # --- the selection of a zone ----------------------------------------------------------------------------

    def _rules(self) -> Iterator[CompiledRule]:
        for source in self._invalid:
            yield CompiledRule("in", (Match(source.section, is_known=False),), None, (source,))
        for root in self._roots.values():
            if root.tag == "direct" and root.children:
                for direction in ("in", "out"):
                    yield self._unknown_rule(root.heading, "direct rules are not evaluated", direction)
        yield CompiledRule("in", (ESTABLISHED,), True)
        yield CompiledRule("in", (), True, interface="lo")
        yield CompiledRule("in", (INVALID,), False)
        for kind in _NEIGHBOUR_DISCOVERY if self._version == 6 else ():
            yield CompiledRule("in", (icmp_match(6, kind),), True)
        yield from self._policies()
        count = 0
        for zone, match, interface, origins in self._bindings():
            self._active.add(zone)
            for rule in self._zone_rules(zone, origins):
                if (count := count + 1) > _MAX_RULES:
                    yield self._unknown_rule(rule.origins[0], "the zones have too many rules to evaluate")
                    return
                lines = (*rule.origins, *match.origins, *origins)
                yield replace(rule, matches=(*rule.matches, match), interface=interface, origins=lines)

    def _policies(self) -> Iterator[CompiledRule]:
        for root in (root for root in self._roots.values() if root.tag == "policy"):
            for tag, direction in (("egress-zone", "in"), ("ingress-zone", "out")):
                if any(zone.get("name") == "HOST" for zone in root.all(tag)):
                    yield self._unknown_rule(root.heading, "policies are not evaluated", direction)

    def _bindings(self) -> Iterator[tuple[str, Match, str, tuple[SourceLine, ...]]]:
        """Yield each zone with a source or an interface that selects it, in the order of evaluation."""
        zones = sorted((root for root in self._roots.values() if root.tag == "zone"), key=_name)
        interfaces: dict[str, tuple[str, tuple[SourceLine, ...]]] = {}
        for zone in zones:
            for element in zone.all("source"):
                try:
                    matches = self._addresses(element, "s", as_range=True)
                except _UnknownError as error:
                    self._report(element.source, str(error))
                    matches = [Match(str(element), is_known=False)]
                yield from ((_name(zone), match, "", (element.source,)) for match in matches)
            for element in zone.all("interface"):
                if element.get("name") in interfaces:
                    self._report(element.source, "another zone has the same interface")
                interfaces.setdefault(element.get("name"), (_name(zone), (element.source,)))
        interfaces |= {name: (zone, ()) for name, zone in (self._assigned or {}).items()}
        for name, (zone_name, origins) in sorted(interfaces.items()):
            if name in self._omitted:
                continue
            if _INTERFACE.fullmatch(name):
                yield zone_name, Match(), name, origins
            else:
                yield zone_name, Match(name, is_known=False), "", origins
        settings = self._roots[MAIN_FILE].all("DefaultZone") if MAIN_FILE in self._roots else []
        default = settings[0].text if settings else ""
        yield default or stock.DEFAULT_ZONE, Match(), "", tuple(element.source for element in settings[:1])

    def _zone(self, name: str) -> Element | None:
        """Return a zone from its file, or else the stock zone."""
        item = f"zones/{name}.xml"
        if item in self._roots or name not in stock.ZONES:
            return self._roots.get(item)
        file = ConfigFile(item, f"/usr/lib/firewalld/{item}", "")
        target, services = stock.ZONES[name]
        children = [Element(tag="service", file=file, attributes={"name": service}) for service in services]
        attributes = {} if target == "default" else {"target": target}
        zone = Element(tag="zone", file=file, attributes=attributes, children=children)
        self._result.lines |= dict.fromkeys((zone.heading, *(child.source for child in children)))
        return zone

    # --- the rules of a zone --------------------------------------------------------------------------------

    def _zone_rules(self, name: str, origins: Sequence[SourceLine]) -> Iterator[CompiledRule]:
        zone = self._zone(name)
        if zone is None:
            source = origins[0] if origins else SourceLine(self._files[0].name, 0, "", name)
            yield self._unknown_rule(source, "the input does not define a zone that is in use")
            return
        target, is_inverted = zone.get("target"), bool(zone.all("icmp-block-inversion"))
        if target not in _TARGETS or zone.attributes.keys() - {"target", "version", "name"}:
            yield self._unknown_rule(zone.heading, "the target or an attribute of the zone is unknown")
        ranked: list[tuple[int, CompiledRule]] = []
        for element in zone.children:
            try:
                priority = _priority(element)
                ranked += ((priority, rule) for rule in self._element_rules(element, is_inverted=is_inverted))
            except _UnknownError as error:
                ranked.append((-_MAX_PORT, self._unknown_rule(element.source, str(error))))
        ranked.sort(key=lambda entry: (entry[0], entry[0] == 0 and entry[1].accepts is True))
        yield from (rule for _, rule in ranked)
        if target in {"", "default"} or (target == "ACCEPT" and is_inverted):
            lines = (*(element.source for element in zone.all("icmp-block-inversion")), zone.heading)
            yield CompiledRule("in", (icmp_match(self._version),), not is_inverted, lines)
        yield CompiledRule("in", (), _TARGETS.get(target), (zone.heading,), is_policy=True)

    def _element_rules(self, element: Element, *, is_inverted: bool) -> list[CompiledRule]:
        if element.tag not in _ZONE_ELEMENTS:
            raise _UnknownError("this element is unknown")
        if element.tag == "rule":
            return self._rich_rules(element)
        verdicts = {"icmp-block": is_inverted, "forward-port": None} | dict.fromkeys(_OPENINGS, True)
        if element.tag not in verdicts:
            return []
        return _rules_for(self._traffic(element), verdicts[element.tag], element)

    def _rich_rules(self, rule: Element) -> list[CompiledRule]:
        subjects = [child for child in rule.children if child.tag not in _RULE_DETAILS]
        actions, family = rule.all(*_ACTIONS), rule.get("family")
        has_address = any(end.get("address") for end in rule.all("source", "destination"))
        if len(subjects) > 1 or len(actions) > 1 or family not in {"", "ipv4", "ipv6"}:
            raise _UnknownError("this rich rule is invalid")
        if has_address and not family:
            raise _UnknownError("firewalld rejects a rich rule that has an address but no family")
        if family not in {"", f"ipv{self._version}"} or rule.all(*_FORWARDING):
            return []
        traffic = self._traffic(subjects[0]) if subjects else [()]
        accepts: bool | None = bool(rule.all("accept"))
        if rule.all("forward-port"):
            accepts = None
        elif not (actions or rule.all("icmp-block")):
            return []  # The rule only logs or marks.
        ends = []
        for end in rule.all("source", "destination"):
            # A service can have a destination too, and iptables allows only one -d option.
            ends.append(self._addresses(end, end.tag[0], as_range=end.tag == "destination"))
            if end.get("address") and not ends[-1]:
                raise _UnknownError("the address does not belong to the family of the rule")
        limits = [Match(str(action), is_known=False) for action in actions if action.all("limit")]
        combined = ((*matches, *others, *limits) for matches, others in product(traffic, product(*ends)))
        return _rules_for(combined, accepts, rule)

    def _traffic(self, element: Element, parents: tuple[str, ...] = ()) -> list[tuple[Match, ...]]:
        """Return the alternative conditions for a service, a port, a protocol or an ICMP type."""
        name = element.get("name")
        if element.tag in {"service", "include"}:
            return self._service(name or element.get("service"), element, parents)
        if element.tag in _ICMP:
            if not any(name in names for names in stock.ICMP_TYPES.values()):
                raise _UnknownError("this ICMP type is unknown")
            kind = stock.ICMP_TYPES[self._version].get(name)
            return [] if kind is None else [(icmp_match(self._version, kind),)]
        if element.tag == "protocol":
            return [(_port_match(element.get("value"), ""),)]
        if element.tag in {"port", "source-port", "forward-port"} and (parents or element.get("port")):
            side = "s" if element.tag == "source-port" else "d"
            return [(_port_match(element.get("protocol"), element.get("port"), side),)]
        raise _UnknownError("this element is unknown or incomplete")

    def _service(self, name: str, user: Element, parents: tuple[str, ...]) -> list[tuple[Match, ...]]:
        root = self._roots.get(f"services/{name}.xml")
        included: list[tuple[Match, ...]] = []
        if name in parents or len(parents) > len(_ROOTS):
            raise _UnknownError("the services include each other too deeply")
        if root is not None:
            own, destinations = [], {}
            for child in root.children:
                if child.tag == "destination":
                    destinations = {version: child.get(f"ipv{version}") for version in (4, 6)}
                elif child.tag not in {"helper", "module"}:
                    found = self._traffic(child, (*parents, name))
                    marked = [(*matches, Match(origins=(child.source,))) for matches in found]
                    included += marked if child.tag == "include" else []
                    own += [] if child.tag == "include" else marked
        elif name in stock.SERVICES:
            own = [(_port_match(*entry.partition("/")[::2]),) for entry in stock.SERVICES[name]]
            destinations = stock.DESTINATIONS.get(name, {})
        else:
            self._report(
                user.source, "this service is unknown; add its file from /usr/lib/firewalld/services"
            )
            return [(Match(f"service {name}", is_known=False),)]
        if not any(destinations.values()):
            return own + included
        address = destinations.get(self._version)
        restrictions = self._networks(address, "d") if address else []
        return [(*matches, restriction) for matches, restriction in product(own, restrictions)] + included

    def _addresses(self, element: Element, side: str, *, as_range: bool = False) -> list[Match]:
        """Return the alternative matches for a source or a destination. ``side`` is "s" or "d"."""
        is_inverted = element.get("invert").lower() in {"true", "yes"}
        if address := element.get("address"):
            matches = self._networks(address, side, as_range=as_range)
            if is_inverted:
                return [Match(re.sub(r"(-[sd] |--\w+-range )", r"! \1", match.text)) for match in matches]
            return matches
        ipset = self._roots.get(f"ipsets/{element.get('ipset')}.xml")
        if ipset is None or is_inverted or ipset.get("type") not in {"hash:ip", "hash:net"}:
            self._report(element.source, "only addresses and the IP sets in the input are evaluated")
            return [Match(f"{element} {ipset}", is_known=False)]
        if any(option.get("name") == "timeout" for option in ipset.all("option")):
            self._report(element.source, "the entries of this IP set are added at run time")
            return [Match(str(element), is_known=False)]
        matches = []
        for entry in ipset.all("entry"):
            found = self._networks(entry.text.strip(), side, as_range=as_range)
            matches += (replace(match, origins=(entry.source,)) for match in found)
        return matches

    def _networks(self, text: str, side: str, *, as_range: bool = False) -> list[Match]:
        network = parse_network(text)
        if network is None:
            raise _UnknownError("an address is invalid or is a range")
        if network.version != self._version:
            return []
        option = f"-m iprange --{'src' if side == 's' else 'dst'}-range"
        return [Match(f"{option} {network[0]}-{network[-1]}" if as_range else f"-{side} {network}")]


def _name(root: Element) -> str:
    return root.file.item.rpartition("/")[2].removesuffix(".xml")


def _priority(element: Element) -> int:
    if not re.fullmatch(r"(?:-?\d{1,5})?", element.get("priority")):
        raise _UnknownError("the priority is invalid")
    return int(element.get("priority") or 0)


def _rules_for(
    traffic: Iterable[tuple[Match, ...]], accepts: bool | None, element: Element
) -> list[CompiledRule]:
    rules, source = [], element.source
    for matches in traffic:
        origins = (source, *(line for match in matches for line in match.origins))
        rules.append(CompiledRule("in", matches, accepts, origins))
    return rules


def _port_match(protocol: str, ports: str, side: str = "d") -> Match:
    """Return the match for a protocol, and for a port or a range unless ``ports`` is empty."""
    number = int(protocol) if re.fullmatch(r"[0-9]{1,3}", protocol) else PROTOCOL_NUMBERS.get(protocol, 0)
    if not 0 < number <= _MAX_PROTOCOL or (ports and protocol not in _WITH_PORTS):
        raise _UnknownError("the protocol is unknown, or has no ports")
    if not ports:
        return Match(f"-p {number}")
    match = _PORTS.fullmatch(SERVICE_PORTS.get(f"{ports}/{protocol}", ports))
    limits = sorted({int(port) for port in match.groups() if port}) if match else []
    if not limits or limits[-1] > _MAX_PORT:
        raise _UnknownError("the port is invalid, or is the name of an unknown service")
    return Match(f"-p {protocol} -m multiport --{side}ports {':'.join(map(str, limits))}")
