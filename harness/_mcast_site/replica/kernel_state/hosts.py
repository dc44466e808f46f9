"""Translates the snapshots of hosts into the commands that restore them, and the settings to suspect."""

import re
from collections.abc import Iterable, Mapping, Sequence
from dataclasses import dataclass, replace
from ipaddress import IPv4Address, IPv6Address

from _mcast.config.linux_commands import find_rejection
from _mcast_site.ingest.bundles.model import Inputs, Member, Snapshot
from ..lasting.completion import with_lasting_changes
from ..lasting.nodes import RecordedNode
from .comparison import HostNetworkState, PeerComparison
from .daemon_files import share_unknown_keys, without_device
from .documents import document_suspects, read_documents
from .entries import read_entries
from .guests import HostListings, find_guests
from .link_listing import ListedLink, read_links
from .links import activation_steps, creation_steps, link_options, lower_links, select_links, vlan_steps
from .listings import Recording, Row, StateEntry, StateOption
from .model import HostState, RecordedInterface, RestoreStep, Suspect
from .routing import Routing, read_routing, routing_steps
from .stand_ins import stand_in_files, stand_in_host
from .suspects import find_suspects
from .sysctls import dad_steps, read_sysctls, sysctl_steps

_Addresses = Mapping[str, Sequence[IPv4Address | IPv6Address]]
_ESSENTIAL = frozenset({"routes", "bridge VLANs"})
"""The classes of state in which a host is unlikely to have the defaults."""
_TOOL_ORDER = ("ip", "tc", "bridge", "sysctl")
_FIREWALL_COMMAND = re.compile(r"(?:nft|ipset|(?:ip6?|eb)tables)\b")
_NEEDS_RUNNING_LINK = re.compile(r"^bridge | state dormant$|\.mtu=")
"""Matches the commands for settings that the kernel resets when a link comes up, and for bridge ports."""


@dataclass(frozen=True, slots=True)
class RecordedHost:
    """The state of a host, and the settings that could cause a fault."""

    state: HostState
    suspects: tuple[Suspect, ...]


class Snapshots:
    """The parsed snapshots of some hosts. ``hosts`` holds the parsed listings of each host.

    ``has_lacp`` and ``has_device`` specify whether the replica has port-channels and a quorum server.
    Raises InputFileError if the interfaces or the addresses of a host are missing or corrupt.
    """

    def __init__(self, inputs: Inputs, *, has_lacp: bool = False, has_device: bool = False) -> None:
        self.hosts: list[HostNetworkState] = []
        self._files: list[list[Member]] = []
        listings = [_read_listings(inputs, snapshot) for snapshot in inputs.snapshots]
        guest_cables = find_guests(listings)
        states = []
        for name, recording, links in listings:
            cables = _cables_of(name, guest_cables)
            selected_links = select_links(recording, links, guest_ports=cables, has_lacp=has_lacp)
            host = _read_host(name, recording, selected_links)
            _note_unread_firewalls(recording, inputs, name)
            files = [member for member in (*inputs.members, *inputs.unparsed) if member.host == name]
            self.hosts.append(host)
            self._files.append(files)
            documents = read_documents(name, files)
            if not has_device:
                documents = without_device(documents)
            state = _state(host, recording, documents, cables)
            states.append(
                replace(state, configured_adapters=RecordedNode(host, state, files).configured_adapters)
            )
        self.states = share_unknown_keys(states)

    def compare(self, addresses: _Addresses, model: str = "") -> tuple[RecordedHost, ...]:
        """Return each host with its suspects. ``addresses`` holds the addresses that the cluster expects.

        If ``model`` names a host, it is the model of a stand-in for each node without a snapshot.
        """
        hosts = []
        for host, state in zip(self.hosts, self.states, strict=True):
            expected = addresses.get(host.name, ())
            hosts.append(replace(host, expected=expected, configured_adapters=state.configured_adapters))
        names = [host.name for host in hosts]
        stand_ins = {}
        for name in addresses:
            if model and name not in names:
                stand_ins[name] = stand_in_host(name, hosts[names.index(model)], addresses)
        # Stand-ins must not outvote recorded peers, so only a node without such peers is compared with them.
        recorded_node_count = len(addresses) - len(stand_ins)
        voters = hosts if recorded_node_count > 1 else [*hosts, *stand_ins.values()]

        recorded = self._with_suspects(hosts, voters)
        for name, stand_in in stand_ins.items():
            recorded.append(_stand_in_record(name, stand_in, model=self.states[names.index(model)]))
        return tuple(recorded)

    def _with_suspects(
        self, hosts: Sequence[HostNetworkState], voters: Sequence[HostNetworkState]
    ) -> list[RecordedHost]:
        """Return each recorded host with the suspects that a comparison with the ``voters`` shows."""
        snapshots = list(zip(hosts, self.states, self._files, strict=True))
        recorded = []
        for host, state, files in snapshots:
            peers = [other for other in voters if other is not host]
            peer_states = [other for other in self.states if other is not state]
            suspects = find_suspects(PeerComparison(host, peers))
            suspects += document_suspects(state, peer_states, files)
            suspects = with_lasting_changes(host.name, suspects, snapshots)
            allowed = tuple(filter(_has_allowed_reset, suspects))
            recorded.append(RecordedHost(state=_without_dad(state, host), suspects=allowed))
        return recorded


def _cables_of(host: str, cables: Mapping[tuple[str, str], tuple[str, str]]) -> dict[str, tuple[str, str]]:
    """Return the far end of each cable that starts at a host, by the name of the host's interface."""
    far_ends = {}
    for (owner, interface), far_end in cables.items():
        if owner == host:
            far_ends[interface] = far_end
    return far_ends


def _stand_in_record(name: str, stand_in: HostNetworkState, model: HostState) -> RecordedHost:
    """Return a stand-in under the name of its node, with the files of the model and without suspects."""
    no_listings = Recording(name=name, members=())
    state = replace(_state(stand_in, no_listings, stand_in_files(model), cables={}), name=name)
    return RecordedHost(state=_without_dad(state, stand_in), suspects=())


def _note_unread_firewalls(recording: Recording, inputs: Inputs, host: str) -> None:
    """Record an assumption for each firewall listing of a host that could not be read."""
    for gap in inputs.unread:
        if gap.host == host and _FIREWALL_COMMAND.match(gap.command):
            recording.note(
                Row(words=(), file=gap.name, line=0), f"the replica lacks firewall rules: {gap.reason}"
            )


def _read_listings(inputs: Inputs, snapshot: Snapshot) -> HostListings:
    members = [member for member in (*inputs.members, *inputs.kernel_state) if member.snapshot == snapshot]
    recording = Recording(snapshot.name, members, snapshot.absent)
    return HostListings(snapshot.host, recording, read_links(recording))


def _has_allowed_reset(suspect: Suspect) -> bool:
    return not find_rejection(*suspect.reset.commands, *suspect.reset.undo)


def _without_dad(state: HostState, host: HostNetworkState) -> HostState:
    """Disable duplicate address detection first, if the host has or should have an IPv6 address."""
    present = [address.value.ip for _, address in host.addresses]
    uses_ipv6 = any(address.version == 6 for address in (*host.expected, *present))
    if not uses_ipv6:
        return state
    steps = [step for step in dad_steps(host.links) if not find_rejection(step.command)]
    return replace(state, steps=(*steps, *state.steps))


def _read_host(name: str, recording: Recording, links: dict[str, ListedLink]) -> HostNetworkState:
    """Parse the network state of a host, and derive the steps that restore it."""
    options: list[StateOption] = []
    for link in links.values():
        options += link_options(link, links)
    sysctls = read_sysctls(recording, links)
    routing = read_routing(recording, links)
    entries = read_entries(recording, links)

    changed = [option for option in options if option.value != option.default]
    settings = [option.row.step(option.set_to(option.value)) for option in changed]
    settings += sysctl_steps(sysctls)
    steps = _ordered_steps(links, settings, routing, entries)
    _note_unrecorded_state(recording)
    return HostNetworkState(
        name=name,
        links=links,
        options=[*options, *sysctls],
        routing=routing,
        entries=entries,
        steps=steps,
        expected=(),
    )


def _ordered_steps(
    links: Mapping[str, ListedLink],
    settings: Sequence[RestoreStep],
    routing: Routing,
    entries: Sequence[StateEntry],
) -> list[RestoreStep]:
    """Return all steps that restore a host's network state, in the order in which they must run."""
    late_settings = [step for step in settings if _NEEDS_RUNNING_LINK.search(str(step.command))]
    early_settings = [step for step in settings if step not in late_settings]
    last_steps = list(vlan_steps(links))
    for entry in entries:
        last_steps += [entry.row.step(add) for add in entry.add]
    last_steps += late_settings
    # The steps of each tool are consecutive, so that they can run as one batch.
    last_steps.sort(key=lambda step: _TOOL_ORDER.index(step.command.argv[0]))
    return [
        *creation_steps(links),
        *early_settings,
        *activation_steps(links),
        *routing_steps(routing),
        *last_steps,
    ]


def _note_unrecorded_state(recording: Recording) -> None:
    """Record one assumption for all classes of state that a snapshot lacks."""
    if not recording.missing:
        return
    row = Row(words=(), file=recording.name, line=0)
    reason = f"the replica has defaults for the state that was not recorded: {', '.join(recording.missing)}"
    lacks_essential_state = any(subject in _ESSENTIAL for subject in recording.missing)
    if lacks_essential_state:
        recording.note(row, reason)
    else:
        recording.note(row, reason, effect="default")


def _state(
    host: HostNetworkState, recording: Recording, documents: HostState, cables: Mapping[str, tuple[str, str]]
) -> HostState:
    """Combine the network state with the firewall and the files, and omit the forbidden commands."""
    steps = _allowed_steps((*host.steps, *documents.steps), documents.documents, recording)
    links = [link for link in host.links.values() if link.name != "lo"]
    gateways = []
    for route in host.routing.routes:
        gateways += route.gateways
    destinations = [route.destination for route in host.routing.routes]
    assumptions = [*recording.assumptions, *documents.assumptions]
    return HostState(
        name=host.name,
        interfaces=tuple(_interface(link, host, cables.get(link.name)) for link in links),
        gateways=_without_duplicates(gateways),
        destinations=_without_duplicates(destinations),
        steps=tuple(steps),
        documents=documents.documents,
        listings=documents.listings,
        assumptions=_without_duplicates(assumptions),
    )


def _without_duplicates[Item](items: Iterable[Item]) -> tuple[Item, ...]:
    return tuple(dict.fromkeys(items))


def _allowed_steps(
    steps: Iterable[RestoreStep], documents: Mapping[str, str], recording: Recording
) -> list[RestoreStep]:
    """Return the steps that may run in a lab, and record an assumption for each of the others."""
    allowed = []
    for step in steps:
        text = documents[step.document] if step.document else step.command.input
        if problem := find_rejection(replace(step.command, input=text)):
            row = Row(words=step.command.argv, file=step.file, line=step.line)
            recording.note(row, f"the replica omits this state: {problem}")
        else:
            allowed.append(step)
    return allowed


def _interface(link: ListedLink, host: HostNetworkState, cable: tuple[str, str] | None) -> RecordedInterface:
    """Return the properties of an interface from which the replica's cabling is inferred."""
    has_vlan_id = link.kind == "vlan" and link.data.get("id", "").isdecimal()
    bridge_vlans = link.vlans or {}
    pvids = [vlan for vlan, flags in bridge_vlans.items() if "pvid" in flags]
    return RecordedInterface(
        name=link.name,
        kind=link.kind,
        lower=tuple(lower.name for lower in lower_links(link, host.links)),
        addresses=tuple(address.value for address in link.routable),
        has_carrier=not link.is_up or "LOWER_UP" in link.flags,
        vlan=int(link.data["id"]) if has_vlan_id else None,
        mtu=link.mtu,
        pvid=pvids[0] if pvids else None,
        bond_mode=link.data.get("mode", "") if link.kind == "bond" else "",
        peer=link.parent if link.kind == "veth" else "",
        cable=cable,
    )
