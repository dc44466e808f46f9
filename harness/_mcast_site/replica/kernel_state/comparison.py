"""Compares a host with its peers, whose interfaces can have other names."""

from collections import Counter
from collections.abc import Callable, Iterable, Mapping, Sequence
from dataclasses import dataclass, field
from functools import cached_property
from ipaddress import IPv4Address, IPv4Network, IPv6Address, IPv6Network
from itertools import product

from _mcast.algorithms import reachable
from _mcast.config.linux_commands import LinuxCommand
from _mcast.engine.netns.workloads.paths import Path
from .link_listing import LinkAddress, ListedLink
from .links import Links, lower_links, stack
from .listings import Row, StateEntry, StateOption
from .model import DeviceChange, RestoreStep, StateClass
from .routing import Routing


@dataclass(frozen=True, kw_only=True)
class HostNetworkState:
    """The network state of a host. ``expected`` holds the addresses that the cluster expects it to have."""

    name: str
    links: Links
    options: Sequence[StateOption]
    routing: Routing
    entries: Sequence[StateEntry]
    steps: Sequence[RestoreStep]
    expected: Sequence[IPv4Address | IPv6Address]
    configured_adapters: Mapping[IPv4Address | IPv6Address, Sequence[str]] = field(default_factory=dict)
    """The adapters that the host's network files put below each address."""

    @cached_property
    def commands(self) -> frozenset[tuple[str, ...]]:
        """The arguments of each step."""
        return frozenset(step.command.argv for step in self.steps)

    @cached_property
    def values(self) -> dict[tuple[str, str], str]:
        """The value of each option, by interface and name."""
        return {(option.interface, option.name): option.value for option in self.options}

    @cached_property
    def addresses(self) -> list[tuple[ListedLink, LinkAddress]]:
        """The routable addresses, each with its interface."""
        addresses = []
        for link in self.links.values():
            addresses += [(link, address) for address in link.routable]
        return addresses

    @cached_property
    def cluster_addresses(self) -> list[tuple[ListedLink, LinkAddress]]:
        """The expected addresses that the host has, each with its interface."""
        return [(link, address) for link, address in self.addresses if address.value.ip in self.expected]

    @cached_property
    def cluster_links(self) -> dict[str, ListedLink]:
        """The interfaces that have an expected address, and the interfaces below them."""
        links = {}
        for top, _ in self.cluster_addresses:
            for link in stack(top, self.links):
                links[link.name] = link
        return links

    def above(self, link: ListedLink) -> set[str]:
        """Return the names of an interface and of the VLANs and similar interfaces on top of it."""
        # The "parent" of a veth interface is the other end of the pair.
        stacked = [upper for upper in self.links.values() if upper.kind != "veth"]
        return reachable([link.name], lambda name: [upper.name for upper in stacked if upper.parent == name])

    def is_free(self, link: ListedLink) -> bool:
        """Return whether an interface has no address, no master and no interface on top of it."""
        return not link.routable and not link.master and self.above(link) == {link.name}


class PeerHost:
    """Another host. ``links`` maps the name of each own interface to the peer's interface in that role."""

    def __init__(self, own: HostNetworkState, host: HostNetworkState) -> None:
        self._own = own
        self.host = host
        self.name = host.name
        self.links: dict[str, ListedLink] = {}
        self.own_names: dict[str, str] = {}
        # The cluster's addresses come first, so that a stray address cannot claim one of their interfaces.
        self._pair_by_subnet(own.cluster_addresses, host.cluster_addresses)
        self._pair_by_subnet(own.addresses, host.addresses)
        for name, link in own.links.items():
            if name in host.links and link.kind == host.links[name].kind:
                self._pair(link, host.links[name])
        self._pair_by_files()
        self._pair_remaining()

    def _pair_by_files(self) -> None:
        """Pair the adapters that the host's files put below an address with those of the peer's subnet."""
        for peer_link, peer_address in self.host.cluster_addresses:
            for address, names in self._own.configured_adapters.items():
                if address in self._own.expected and address in peer_address.value.network:
                    self._pair_all(
                        [self._own.links[name] for name in names], stack(peer_link, self.host.links)
                    )

    def _pair_remaining(self) -> None:
        """Pair the interfaces that have lost their address or master, if there is only one possibility."""
        unpaired = [link for link in self._own.links.values() if link.name not in self.links]
        wanted = [link for link in self.host.cluster_links.values() if link.name not in self.own_names]
        for peer_link in wanted:
            free = [link for link in unpaired if link.kind == peer_link.kind and self._own.is_free(link)]
            # A spare adapter is down, whereas one that was in use stays up.
            candidates = [link for link in free if link.is_up] or free
            rivals = [link for link in wanted if link.kind == peer_link.kind]
            are_interchangeable = all(link.master and link.master == peer_link.master for link in rivals)
            if len(candidates) == len(rivals) and (len(rivals) == 1 or are_interchangeable):
                self._pair_all(candidates, rivals)

    def _pair_by_subnet(
        self,
        addresses: Iterable[tuple[ListedLink, LinkAddress]],
        peer_addresses: Iterable[tuple[ListedLink, LinkAddress]],
    ) -> None:
        """Pair the interfaces whose subnets overlap, if the cluster uses both addresses or neither."""
        for (link, address), (peer_link, peer_address) in product(addresses, peer_addresses):
            value, peer_value = address.value, peer_address.value
            is_cluster_address = value.ip in self._own.expected
            is_cluster_address_of_peer = peer_value.ip in self.host.expected
            overlaps = value.ip in peer_value.network or peer_value.ip in value.network
            if overlaps and is_cluster_address == is_cluster_address_of_peer:
                self._pair(link, peer_link)

    def _pair(self, link: ListedLink, peer_link: ListedLink) -> None:
        """Pair two interfaces unless one is taken, and then the interfaces below them."""
        if link.name in self.links or peer_link.name in self.own_names:
            return
        self.links[link.name] = peer_link
        self.own_names[peer_link.name] = link.name
        if link.kind and link.kind == peer_link.kind:
            self._pair_all(lower_links(link, self._own.links), lower_links(peer_link, self.host.links))

    def _pair_all(self, links: Iterable[ListedLink], peer_links: Iterable[ListedLink]) -> None:
        """Pair interchangeable interfaces, such as the members of a bond, by name if that is possible."""
        same_names_first = sorted(product(links, peer_links), key=lambda pair: pair[0].name != pair[1].name)
        for link, peer_link in same_names_first:
            if link.kind == peer_link.kind:
                self._pair(link, peer_link)  # This skips the interfaces that are already paired.


@dataclass(slots=True, kw_only=True)
class SuspectDraft:
    """A suspect that is still being assembled. ``is_shared`` is true if a peer has the same setting.

    ``blocks`` lists the interfaces and IP versions that lose their addresses or routes because of this
    setting. ``needs`` names the interface and version to which this reset adds state. If that pair is
    blocked, the reset becomes a part of the reset that it depends on. ``parts`` holds the rows of the
    settings whose resets have only a part of this reset's effect.
    """

    state_class: StateClass
    text: str
    row: Row
    commands: list[LinuxCommand] = field(default_factory=list)
    undo: list[LinuxCommand] = field(default_factory=list)
    is_shared: bool = False
    blocks: Sequence[tuple[str, int]] = ()
    needs: tuple[str, int] | None = None
    connects: str = ""
    parts: Sequence[Row] = ()
    exceptions: Callable[[Sequence[Path]], Sequence[DeviceChange]] | None = None
    """Returns the changes that exempt only some paths from the setting."""
    caution: str = ""
    """An effect of the reset that a replica cannot test."""


class PeerComparison:
    """A host, its peers, and the addresses and subnets that the peers use for the cluster."""

    def __init__(self, host: HostNetworkState, others: Iterable[HostNetworkState]) -> None:
        self.host = host
        self.links = host.links
        self.peers = [PeerHost(host, other) for other in others]
        self.peer_addresses: list[IPv4Address | IPv6Address] = []
        self.subnets: set[IPv4Network | IPv6Network] = set()
        for peer in self.peers:
            self.peer_addresses += peer.host.expected
            self.subnets.update(address.value.network for _, address in peer.host.cluster_addresses)

    def counterparts(self, link: ListedLink) -> dict[str, ListedLink]:
        """Return the interfaces that have the same role as an own interface, by host name."""
        return {peer.name: peer.links[link.name] for peer in self.peers if link.name in peer.links}

    def is_shared(self, step: LinuxCommand) -> bool:
        """Return whether a peer is restored with the same command, on the corresponding interface."""
        for peer in self.peers:
            peer_names = {name: link.name for name, link in peer.links.items()}
            on_peer = tuple(peer_names.get(word, word) for word in step.argv)
            if on_peer in peer.host.commands:
                return True
        return False

    def consensus(self, own: str, others: Mapping[str, str], default: str) -> tuple[str, str]:
        """Return the value that the hosts should agree on, and a remark that names a peer that has it.

        Without a majority, the default decides if a host has it. Otherwise the host with the first name does.
        """
        by_host = {**others, self.host.name: own}
        most_common, count = Counter(by_host.values()).most_common(1)[0]
        has_majority = count * 2 > len(by_host)
        if has_majority:
            target = most_common
        elif default in by_host.values():
            target = default
        else:
            first_host = min(by_host)
            target = by_host[first_host]
        for name, value in others.items():
            if value == target:
                return target, f" ({name} has {target})"
        return target, ""
