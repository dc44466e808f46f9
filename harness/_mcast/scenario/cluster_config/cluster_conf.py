"""Parser for cman's cluster.conf (cman(5)), the XML counterpart of corosync.conf.

Document type declarations are rejected, because they can define entities and include other files. All other
XML is passed to the Expat parser unchanged.
"""

import re
from collections.abc import Iterator
from dataclasses import dataclass, field, replace
from ipaddress import ip_address
from pathlib import Path
from xml.parsers import expat

from _mcast.config.cluster import ClusterConfig, ClusterNode, Program, QuorumOptions, Ring, Times, Transport
from _mcast.config.corosync_keys import CMAN_ROOT, find_key, key_names
from _mcast.errors import Problem, ScenarioError
from _mcast.net.addresses import try_parse
from _mcast.net.protocols.totem.group import PORT
from _mcast.net.wire.membership import Address
from ..source.reader import MAX_DEPTH
from ..source.suggestions import closest
from .cmap import or_default, read_times, with_group

_YES = frozenset({"yes", "on", "1", "true"})
_TOKEN_S = 10.0
_RETRANSMITS = 20
"""cman's default token timeout and number of token retransmissions.

Both are larger than corosync's own defaults.
"""


@dataclass(slots=True, kw_only=True)
class Element:
    """An XML element with its source position."""

    name: str
    attributes: dict[str, str]
    line: int
    column: int
    children: list[Element] = field(default_factory=list)

    def find(self, name: str) -> Iterator[Element]:
        """Yield all descendant elements with the given name."""
        for child in self.children:
            if child.name == name:
                yield child
            yield from child.find(name)

    def walk(self, path: str = CMAN_ROOT) -> Iterator[tuple[str, Element]]:
        """Yield the dotted path and the content of this element and of all its descendants."""
        yield path, self
        for child in self.children:
            yield from child.walk(f"{path}.{child.name}")


def read(text: str, file: Path) -> ClusterConfig:
    """Parse a cluster.conf. Raises ScenarioError listing all errors."""
    problems: list[Problem] = []
    found = examine(elements(text, file), file, problems)
    if problems:
        raise ScenarioError(tuple(problems))
    return replace(found, text=text)


def examine(root: Element, file: Path, problems: list[Problem]) -> ClusterConfig:
    """Extract as much of the configuration as possible, and append any errors to ``problems``."""
    reader = _Reader(file)
    found = reader.config(root)
    problems.extend(reader.problems)
    return replace(found, errors=tuple(problems))


def elements(text: str, file: Path) -> Element:
    """Parse XML and return the root element. Raises ScenarioError for malformed XML or a DOCTYPE."""
    parser = expat.ParserCreate()
    top = Element(name="", attributes={}, line=1, column=1)
    opened = [top]

    def start(name: str, attributes: dict[str, str]) -> None:
        column = parser.CurrentColumnNumber + 1
        element = Element(name=name, attributes=attributes, line=parser.CurrentLineNumber, column=column)
        if len(opened) > MAX_DEPTH:
            message = (
                f"elements are nested more than {MAX_DEPTH} levels deep; this is not a valid cluster.conf"
            )
            raise ScenarioError((Problem(file=file, line=element.line, column=column, message=message),))
        opened[-1].children.append(element)
        opened.append(element)

    def document_type(*_: object) -> None:
        place = (parser.CurrentLineNumber, parser.CurrentColumnNumber + 1)
        message = (
            "document type declarations are not supported because they can include other content; remove "
            "the DOCTYPE, which cluster.conf does not need"
        )
        raise ScenarioError((Problem(file=file, line=place[0], column=place[1], message=message),))

    parser.StartElementHandler = start
    parser.EndElementHandler = lambda _: opened.pop()
    parser.StartDoctypeDeclHandler = document_type
    try:
        parser.Parse(text, True)
    except expat.ExpatError as error:
        why = expat.errors.messages[error.code]
        problem = Problem(
            file=file, line=error.lineno, column=error.offset + 1, message=f"invalid XML: {why}"
        )
        raise ScenarioError((problem,)) from None
    return top.children[0]


class _Reader:
    """Converts the XML elements of one cluster.conf file to configuration values."""

    def __init__(self, file: Path) -> None:
        self.problems: list[Problem] = []
        self._file = file
        self._remarks: list[Problem] = []

    def config(self, root: Element) -> ClusterConfig:
        if root.name != "cluster":
            self._add_error(root, f"expected the root element <cluster>, got <{root.name}>")
        self._look_for_unknown_attributes(root)
        nothing = Element(name="", attributes={}, line=root.line, column=root.column)
        cman = next(root.find("cman"), nothing)
        totem = next(root.find("totem"), nothing)
        multicast = next(cman.find("multicast"), nothing)
        is_broadcast = cman.attributes.get("broadcast", "").lower() in _YES
        is_broadcast = is_broadcast or cman.attributes.get("transport") == "udpb"
        name, transport = root.attributes.get("name", ""), self._transport(cman)
        nodes = tuple(self._node(element) for element in root.find("clusternode"))
        first = Ring(port=_number(cman, "port"), group="broadcast" if is_broadcast else "")
        rings = [_first_ring(first, multicast)]
        if any(node.altname for node in nodes):
            rings.append(self._second_ring(next(cman.find("altmulticast"), nothing)))
        return ClusterConfig(
            program=Program.CMAN,
            name=name,
            transport=transport,
            nodes=nodes,
            group=self._group(multicast),
            broadcast=is_broadcast,
            port=self._integer(cman, "port", 2, 65535) or PORT,
            ttl=or_default(self._integer(multicast, "ttl", 0, 255), 1),
            net_mtu=self._integer(totem, "netmtu", 1, 65536),
            times=self._times(totem),
            expected_votes=self._integer(cman, "expected_votes", 1, 1 << 16),
            two_node=cman.attributes.get("two_node", "").lower() in _YES,
            version=self._integer(root, "config_version", 0, 1 << 31),
            remarks=tuple(self._remarks),
            quorum=QuorumOptions(wait_for_all=False),  # cman has no such option, even with two_node
            rings=tuple(with_group(ring, transport, name) for ring in rings),
            is_transport_set="transport" in cman.attributes,
            token_ms=_number(totem, "token"),
            rrp_mode=totem.attributes.get("rrp_mode", ""),
            qdevice="disk" if any(root.find("quorumd")) else "",
        )

    def _transport(self, cman: Element) -> Transport:
        written = cman.attributes.get("transport", "udp")
        known = {"udp": Transport.UDP, "udpb": Transport.UDP, "udpu": Transport.UDPU}
        if written.lower() not in known:
            self._add_error(cman, f"transport: cman does not support {written!r}{closest(written, known)}")
        return known.get(written.lower(), Transport.UDP)

    def _node(self, element: Element) -> ClusterNode:
        name = element.attributes.get("name", "")
        if not name:
            self._add_error(element, "this clusternode element has no name attribute")
        return ClusterNode(
            address=name,
            name=name,
            node_id=self._integer(element, "nodeid", 1, (1 << 31) - 1),
            votes=or_default(self._integer(element, "votes", 0, 1 << 16), 1),
            has_votes="votes" in element.attributes,
            altname=next((other.attributes.get("name", "") for other in element.find("altname")), ""),
        )

    def _group(self, multicast: Element) -> Address | None:
        written = multicast.attributes.get("addr")
        if written is None:
            return None
        if (group := try_parse(ip_address, written)) is None:
            self._add_error(multicast, f"addr: {written!r} is not an IP address")
            return None
        if not group.is_multicast:
            self._add_error(multicast, f"addr: {group} is not a multicast address")
        return group

    def _second_ring(self, multicast: Element) -> Ring:
        self._group(multicast)
        port, ttl = self._integer(multicast, "port", 2, 65535), self._integer(multicast, "ttl", 0, 255)
        return Ring(number=1, group=multicast.attributes.get("addr", ""), port=port, ttl=ttl)

    def _times(self, totem: Element) -> Times:
        times = read_times(lambda key: self._integer(totem, key, 1, 1 << 31), token_coefficient_s=0.0)
        retransmits = times.retransmits_before_loss or _RETRANSMITS
        return replace(times, token_s=times.token_s or _TOKEN_S, retransmits_before_loss=retransmits)

    def _look_for_unknown_attributes(self, root: Element) -> None:
        for path, element in root.walk():
            for key in element.attributes if find_key(path) else ():
                if find_key(path, key) is None:
                    hint = closest(key, key_names(path))
                    message = f"cman does not recognise the attribute {key} in <{element.name}>{hint}"
                    self._remarks.append(
                        Problem(file=self._file, line=element.line, column=element.column, message=message)
                    )

    def _integer(self, element: Element, key: str, least: int, most: int) -> int | None:
        written = element.attributes.get(key)
        if written is None:
            return None
        if (number := _number(element, key)) is not None and least <= number <= most:
            return number
        self._add_error(element, f"{key}: expected a number from {least} to {most}, got {written!r}")
        return None

    def _add_error(self, at: Element, message: str) -> None:
        self.problems.append(Problem(file=self._file, line=at.line, column=at.column, message=message))


def _number(element: Element, key: str) -> int | None:
    """Return the value of an attribute, or None if the attribute is missing or is not a number."""
    written = element.attributes.get(key, "")
    return int(written) if re.fullmatch(r"[0-9]{1,20}", written) else None


def _first_ring(ring: Ring, multicast: Element) -> Ring:
    """Return a ring with the settings of its ``multicast`` element."""
    group = ring.group or multicast.attributes.get("addr", "")
    port = _number(multicast, "port") or ring.port
    return replace(ring, group=group, port=port, ttl=_number(multicast, "ttl"))
