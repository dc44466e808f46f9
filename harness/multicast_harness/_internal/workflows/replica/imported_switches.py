"""Take the switches and the cabling of a replica from the imported configurations."""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Mapping
from dataclasses import dataclass
from pathlib import Path
from typing import Any

from multicast_harness._internal.assumptions import Assumption
from multicast_harness._internal.ingest.draft.model import Draft, DraftNode
from multicast_harness._internal.ingest.draft.progress import named_switches
from multicast_harness._internal.ingest.draft.text import scenario_text
from multicast_harness._internal.ingest.load import Site
from multicast_harness._internal.net.wire.membership import Address
from multicast_harness._internal.scenario.loader import BASE, LoadedVariant, load
from multicast_harness._internal.workflows.scenario_data import scenario_sections
from multicast_harness._internal.workflows.valid_draft import draft_site, valid_draft, with_profiles

End = tuple[str, str]
"""A switch and one of its ports. The port is empty if it is unknown."""


@dataclass(frozen=True, slots=True, kw_only=True)
class Attachment:
    """The switch ports that lead to one address of a node, in the order of the node's adapters."""

    ends: tuple[End, ...]
    vlan: int | None
    is_guess: bool


@dataclass(frozen=True, slots=True, kw_only=True)
class ImportedSwitches:
    """The physical switches of a site. ``variant`` is the imported scenario, which also models the hosts.

    ``network`` is the network section of that scenario, without the nodes and their bridges.
    """

    variant: LoadedVariant
    network: Mapping[str, Any]
    attachments: Mapping[str, Attachment]
    """The attachment of each IPv4 address, and that of each node's first link under the node's name."""
    assumptions: tuple[Assumption, ...]

    @property
    def has_lacp(self) -> bool:
        """Whether a node is connected to a port-channel that negotiates with LACP."""
        ends = (end for attachment in self.attachments.values() for end in attachment.ends)
        return any(self.port(end).get("lacp") in {"active", "passive"} for end in ends)

    def attachment(self, address: Address, names: Iterable[str]) -> Attachment | None:
        """Return the attachment of an address, or else of a node with one of the ``names``, or else None."""
        keys = (str(address), *names)
        return next((self.attachments[key] for key in keys if key in self.attachments), None)

    def port(self, end: End) -> dict[str, Any]:
        """Return the settings of a port, together with those of its port-channel."""
        ports = self.network["switches"][end[0]].get("ports", {})
        channel: dict[str, Any] = next(
            (port for port in ports.values() if end[1] in port.get("members", ())), {}
        )
        return {**channel, **ports.get(end[1], {})}


def import_switches(site: Site) -> ImportedSwitches | None:
    """Return the switches, or None if the input has no switch configuration. Raises HarnessError."""
    names = set(named_switches(site.devices))
    if not names:
        return None
    drafted = draft_site(site, None, ())
    draft = with_profiles(valid_draft(drafted, site.devices), site.measured).draft
    variant = load(Path("replica.scenario.yaml"), text=scenario_text(draft, (), max_speed=1)).variant(BASE)
    whole: Any = scenario_sections(variant)["network"]
    network = {"spanning_tree": whole.get("spanning_tree")}
    network["switches"] = {name: switch for name, switch in whole["switches"].items() if name in names}
    pairs = zip(whole.get("links", ()), draft.links, strict=True)
    network["links"] = [data for data, link in pairs if names.issuperset(link.between)]
    attachments = {}
    for node in draft.nodes:
        for nic in node.interfaces:
            if ends := tuple(_physical_ends(draft, nic, names)):
                is_known = any(port for _, port in ends) or (nic is node and not draft.is_vlan_guessed)
                vlan = nic.vlan or draft.cabling.vlans.get(nic.nic, draft.vlan)
                address = nic.address.partition("/")[0]
                attachments[address] = Attachment(ends=ends, vlan=vlan, is_guess=not is_known)
                attachments |= {node.name: attachments[address]} if nic is node else {}
    # The replica restores the hosts itself, so the importer's assumptions about them do not apply.
    of_hosts = {host.ledger.source for host in site.devices if not host.platform.profile}
    snapshots = tuple(snapshot.name for snapshot in site.inputs.snapshots)
    assumptions = tuple(
        entry
        for entry in draft.assumptions
        if entry.file not in of_hosts and not entry.file.startswith(snapshots)
    )
    return ImportedSwitches(
        variant=variant, network=network, attachments=attachments, assumptions=assumptions
    )


def _physical_ends(draft: Draft, nic: DraftNode, switches: set[str]) -> Iterator[End]:
    """Yield the switch ports of a node's interface, which can be behind a bridge of its host."""
    ends = list(nic.ends)
    for bridge in draft.switches:
        if bridge.name == nic.on and bridge.name not in switches:
            ends = list(bridge.ends)
            ends += (end for link in draft.links if bridge.name in link.between for end in link.ends)
    yield from (end for end in ends if end[0] in switches)
