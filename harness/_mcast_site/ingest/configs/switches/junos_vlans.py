"""Parser for Junos VLANs: their names, IDs and member ports."""

from dataclasses import dataclass, field

from _mcast.assumptions import AssumptionTopic
from _mcast_site.ingest.outputs.base.text import Line
from _mcast_site.model.devices import Device
from _mcast_site.model.vlan_ranges import vlans
from ..base.notes import Note
from ..syntax.junos_tree import JunosNode


@dataclass(slots=True, kw_only=True)
class VlanIndex:
    """An index of the VLANs in a Junos configuration.

    The index maps VLAN names to IDs, and records the interfaces that the VLAN definitions refer to.
    """

    numbers: dict[str, tuple[int, ...]] = field(default_factory=dict)
    routed: dict[str, int] = field(default_factory=dict)
    """The VLAN of each ``irb.N`` and ``vlan.N`` interface."""
    ports: dict[str, list[int]] = field(default_factory=dict)
    """Maps each port to the VLANs that list the port as a member."""
    doubts: list[tuple[Line, Note]] = field(default_factory=list)
    topics: list[tuple[Line, AssumptionTopic]] = field(default_factory=list)

    def of(self, text: str) -> tuple[int, ...] | None:
        """Resolve a VLAN name, ID or range to VLAN IDs. Return None if it cannot be resolved."""
        return self.numbers.get(text) or vlans(text)

    def doubt(self, node: JunosNode, note: Note, topic: AssumptionTopic | None = None) -> None:
        """Mark the lines of a configuration tree node and its descendants as not understood."""
        self.doubts.extend((line, note) for line in (*node.lines, *node.openers))
        if topic is not None:
            self.topics.extend((line, topic) for line in (*node.lines, *node.openers))
        for child in node.children.values():
            self.doubt(child, note, topic)


def read_vlans(device: Device, place: JunosNode, names: VlanIndex) -> None:
    """Parse the VLANs and bridge domains of a switch, router or routing instance."""
    for kind in ("vlans", "bridge-domains"):
        owners: dict[int, str] = {}
        for node in place.below_at(kind):
            _vlan(device, node, names)
            others = {owners.setdefault(number, node.word) for number in names.numbers.get(node.word, ())}
            if others - {node.word}:
                names.doubt(node, "Junos rejects two VLANs with the same ID")


def _vlan(device: Device, node: JunosNode, names: VlanIndex) -> None:
    listed = [*node.values("vlan-id"), *node.values("vlan-id-list"), *node.values("vlan-range")]
    numbers = tuple(number for text in listed for number in vlans(text) or ())
    node.is_used = bool(numbers)
    node.take("description")
    node.value("description")
    routed = node.value("l3-interface") or node.value("routing-interface")
    if not numbers:
        if listed not in ([], ["none"], ["all"]):
            names.doubt(node, "the VLAN ID is invalid")
        elif node.word == "default" and not node.children:
            node.is_used = True  # The switch always has this VLAN.
        elif node.lines:
            names.doubts.extend((line, "this VLAN has no VLAN ID") for line in node.lines)
        return
    names.numbers[node.word] = numbers
    for number in numbers:
        vlan = device.vlan(number)
        vlan.name = node.word
    if routed:
        names.routed[routed] = numbers[0]
    for port in node.below_at("interface"):
        port.is_used = True
        names.ports.setdefault(port.word.partition(".")[0], []).extend(numbers)
