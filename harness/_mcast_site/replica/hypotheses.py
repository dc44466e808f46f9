"""The faults that leave no state to restore, and the places at which the evidence suggests injecting them."""

from collections import Counter
from collections.abc import Collection, Iterator, Mapping, Sequence
from dataclasses import dataclass, field
from enum import StrEnum
from itertools import chain, permutations
from math import comb
from typing import Any

from _mcast.analysis.verdicts.phrases import listed
from _mcast.config.linux_commands import command
from _mcast.net.wire.membership import Address
from _mcast.testing.scenario_data import Section
from ..diagnosis.topics.hosts.link_directions import Delivery, LinkDirection
from ..health.comparison import HealthPattern, pattern_of
from ..health.losses import Losses
from ..health.symptom import Symptom
from .application import QUORUM_DEVICE_LINK, addresses_on_link
from .linux_states import format_commands
from .site_replica import SiteReplica

FOREIGN = "foreign-device"
_MAX_PLACES = 2
_RUNNING_BETWEEN_PAUSES_S = 3
_FAST_ARP = ("base_reachable_time_ms=500", "delay_first_probe_time=0", "interval_probe_time_ms=1000")


class HypothesisKind(StrEnum):
    """A kind of injected fault. The values are used in reports."""

    ONE_WAY_LOSS = "one-way-loss"
    TOTAL_LOSS = "total-loss"
    RANDOM_LOSS = "random-loss"
    SIZE_LIMIT = "size-limit"
    MULTICAST_LOSS = "multicast-loss"
    RATE_LIMIT = "rate-limit"
    FOREIGN_DEVICE = "foreign-device"
    PAUSED_NODE = "paused-node"


_IRREGULAR = frozenset(
    {HypothesisKind.RANDOM_LOSS, HypothesisKind.FOREIGN_DEVICE, HypothesisKind.PAUSED_NODE}
)


@dataclass(frozen=True, slots=True, kw_only=True)
class Hypothesis:
    """A fault on the links of some nodes, and the timeline steps that inject and remove it.

    The time of each step is relative to the injection. ``delivery`` specifies how many small unicast packets
    the nodes then send and receive. ``nodes`` holds the further nodes that the scenario needs.
    """

    kind: HypothesisKind
    hosts: tuple[str, ...]
    links: tuple[int, ...]
    text: str
    delivery: tuple[Delivery, Delivery] = (Delivery.ALL, Delivery.ALL)
    steps: tuple[tuple[float, Section], ...] = field(compare=False)
    removal: tuple[Section, ...] = field(compare=False)
    nodes: Mapping[str, Section] = field(default_factory=dict, compare=False)

    def delivery_in(self, direction: LinkDirection) -> Delivery:
        """Return how many small unicast packets arrive in one direction."""
        outbound, inbound = self.delivery
        if direction.link not in self.links:
            return Delivery.ALL
        if direction.sender in self.hosts and outbound != Delivery.ALL:
            return outbound
        if direction.receiver in self.hosts:
            return inbound
        return Delivery.ALL

    def losses(self, nodes: Collection[str]) -> Losses | None:
        """Return the paths on which small probes are lost, or None if that depends on chance or timing."""
        if self.kind in _IRREGULAR:
            return None
        pairs = frozenset(permutations(set(nodes), 2))
        if self.kind is HypothesisKind.MULTICAST_LOSS:
            return Losses(multicast=frozenset(pair for pair in pairs if not set(pair).isdisjoint(self.hosts)))
        link = self.links[0]
        lost = frozenset(
            pair for pair in pairs if self.delivery_in(LinkDirection(link, *pair)) is Delivery.NONE
        )
        return Losses(multicast=lost, unicast=lost)

    def is_refuted(self, observed: Symptom, nodes: Collection[str]) -> bool:
        """Return whether the probes between the nodes of a multicast cluster contradict this fault."""
        losses = self.losses(nodes)
        if losses is None:  # Such a fault affects unicast too.
            return any(not set(pair).isdisjoint(self.hosts) for pair in observed.unicast_probes)
        probed = Symptom(probes=observed.probes, unicast_probes=observed.unicast_probes)
        pattern = pattern_of(probed, {node: node for node in nodes}, (), uses_multicast=True)
        return bool(pattern.differences(HealthPattern(holds=losses.path_properties(nodes))))

    def fits(self, observed: Symptom) -> bool:
        """Return whether the counters and logs that a run does not reproduce allow this fault."""
        # Corosync logs its pauses, so a pause fits if and only if the logs show one.
        has_paused = any(host in observed.paused for host in self.hosts)
        if self.kind is HypothesisKind.PAUSED_NODE:
            return has_paused
        if has_paused:
            return False
        # A complete loss in either direction would split the ring instead of stalling it.
        cuts_off = Delivery.NONE in self.delivery or self.kind is HypothesisKind.FOREIGN_DEVICE
        if observed.is_only_stalled and cuts_off:
            return False
        is_one_way_random = self.kind is HypothesisKind.RANDOM_LOSS and Delivery.ALL in self.delivery
        if is_one_way_random and not observed.directions:
            # The evidence cannot tell the directions apart, so only random loss in both is tested.
            return False
        return all(self._allows(direction, seen) for direction, seen in observed.directions.items())

    def _allows(self, direction: LinkDirection, seen: Delivery) -> bool:
        """Return whether this fault can lead to the observed delivery in one direction."""
        if self.kind is HypothesisKind.FOREIGN_DEVICE:  # It takes only packets that are sent to the node.
            loses_all_sent_packets = direction.sender in self.hosts and seen == Delivery.NONE
            return not loses_all_sent_packets
        if self.kind is HypothesisKind.RATE_LIMIT and seen == Delivery.SOME:
            return True  # A rate limit drops small packets too while the link is busy.
        return seen == self.delivery_in(direction)


def list_hypotheses(
    replica: SiteReplica,
    observed: Symptom,
    suspected: Sequence[HypothesisKind],
    hinted: Sequence[str],
    duration_s: float,
) -> list[Hypothesis]:
    """Return the hypotheses that fit the evidence, starting with the kinds that the rules have suspected.

    ``hinted`` names the hosts at which the rules locate a fault. A repeated fault lasts for ``duration_s``.
    """
    fitting = []
    links = _suspect_links(replica, observed)
    for hosts in _suspect_nodes(replica, observed, hinted):
        possible = _ReplicaFaults(replica, hosts, links).hypotheses(duration_s)
        fitting += [hypothesis for hypothesis in possible if hypothesis.fits(observed)]
    if replica.application.uses_multicast:
        nodes = replica.application.daemon_hosts
        fitting = [hypothesis for hypothesis in fitting if not hypothesis.is_refuted(observed, nodes)]
    preferred = list(suspected)
    if observed.receive_errors:
        preferred.append(HypothesisKind.RANDOM_LOSS)

    def rank(hypothesis: Hypothesis) -> int:
        if hypothesis.kind in preferred:
            return preferred.index(hypothesis.kind)
        return len(preferred)

    return sorted(fitting, key=rank)


def _suspect_links(replica: SiteReplica, observed: Symptom) -> tuple[int, ...]:
    """Return the corosync links on which the evidence shows failures, or else all links."""
    all_links = {path.link for path in replica.application.paths if path.link != QUORUM_DEVICE_LINK}
    failed_links = {link for link, _ in _failed_links(observed) if link in all_links}
    if failed_links:
        return tuple(sorted(failed_links))
    return tuple(sorted(all_links))


def _suspect_nodes(replica: SiteReplica, observed: Symptom, hinted: Sequence[str]) -> list[tuple[str, ...]]:
    """Return the nodes or groups that the most failures have in common, or those that hints point to."""
    nodes = [name for name in replica.application.daemon_hosts if name not in observed.stopped]
    # A pair counts once for all of its failed links, and once more if it is in different memberships.
    pairs_with_failed_link = {pair for _, pair in _failed_links(observed)}
    # A probe locates a loss of multicast, whereas the memberships of such a ring depend on the instant.
    probed_pairs = {frozenset(pair) for pair in observed.unicast_probes}
    failed_pairs = [*pairs_with_failed_link, *(probed_pairs or _separated(observed, nodes))]
    most_affected = _nodes_in_most_pairs(nodes, failed_pairs)

    paused = [name for name in nodes if name in observed.paused]
    singled_out = paused or _break_tie(most_affected, nodes, observed, hinted)
    # The first node that fails to receive is not the origin if all other nodes have lost each other too.
    is_dissolved = len(nodes) > _MAX_PLACES and len(_separated(observed, nodes)) == comb(len(nodes), 2)
    if is_dissolved and observed.loses_multicast and not (paused or hinted or probed_pairs):
        return [tuple(nodes), *((name,) for name in singled_out[:_MAX_PLACES])]
    if singled_out:
        return [(name,) for name in singled_out[:_MAX_PLACES]]
    if len(most_affected) > _MAX_PLACES:  # No node stands out, so the fault can be anywhere.
        return [tuple(nodes)]
    places: list[tuple[str, ...]] = [(name,) for name in most_affected]
    # A failure that does not involve the most affected node suggests that the fault separates two groups.
    has_unrelated_failure = any(most_affected[0] not in pair for pair in failed_pairs)
    if has_unrelated_failure:
        group = _group_of(most_affected[0], nodes, failed_pairs)
        if len(group) > 1:
            places.insert(0, group)
    return places


def _nodes_in_most_pairs(nodes: list[str], pairs: list[frozenset[str]]) -> list[str]:
    """Return the node that is part of the most pairs, or all such nodes in case of a tie."""
    occurrences = Counter(chain.from_iterable(pairs))
    highest = max((occurrences[name] for name in nodes), default=0)
    return [name for name in nodes if occurrences[name] == highest]


def _break_tie(tied: list[str], nodes: list[str], observed: Symptom, hinted: Sequence[str]) -> list[str]:
    """Return the few ``tied`` nodes that the first useful hint singles out, or an empty list."""
    hints = (observed.receive_errors, hinted, _node_behind_starvation(nodes, observed))
    for hinted_nodes in hints:
        singled_out = [name for name in tied if name in hinted_nodes]
        if len(singled_out) > _MAX_PLACES:
            # A finding on most nodes is an effect of a fault at the other nodes.
            singled_out = [name for name in tied if name not in hinted_nodes]
        narrows_down = bool(singled_out) and singled_out != tied
        if narrows_down and len(singled_out) <= _MAX_PLACES:
            return singled_out
    return []


def _node_behind_starvation(nodes: list[str], observed: Symptom) -> set[str]:
    """Return the only node that fails to receive, or the only one that does not. Otherwise return none."""
    if len(observed.starved) == 1:
        return set(observed.starved)
    # If all nodes but one fail to receive, the messages of that node are lost.
    receiving = set(nodes) - set(observed.starved)
    return receiving if len(receiving) == 1 else set()


def _group_of(node: str, nodes: list[str], failed_pairs: list[frozenset[str]]) -> tuple[str, ...]:
    """Return a node and the nodes with which it has no failure."""
    unreachable: set[str] = set()
    for pair in failed_pairs:
        if node in pair:
            unreachable |= pair - {node}
    return tuple(name for name in nodes if name not in unreachable)


def _failed_links(observed: Symptom) -> Iterator[tuple[int, frozenset[str]]]:
    """Yield the number and the two nodes of each link that is down or loses packets."""
    for down_links in observed.links.values():
        for down in down_links:
            yield down.link, frozenset((down.node, down.peer))
    for direction, delivery in observed.directions.items():
        if delivery is not Delivery.ALL:
            yield direction.link, frozenset((direction.sender, direction.receiver))


def _separated(observed: Symptom, nodes: Sequence[str]) -> set[frozenset[str]]:
    """Return the pairs of nodes in different memberships.

    While a ring re-forms, any node can be alone for a moment. That counts only if no node contradicts it.
    """
    pairs = set()
    for node, view in observed.views.items():
        may_be_transient = observed.is_unsettled and node not in observed.agreed_views
        has_peers = view.count is not None and view.count > 1
        if view.count == 1 and not may_be_transient:
            members = frozenset({node})
        elif view.members and has_peers:
            members = view.members
        else:
            continue
        for peer in nodes:
            if peer not in members:
                pairs.add(frozenset((node, peer)))
    return pairs


class CableFaults:
    """The faults on the cables of some nodes. ``names`` describes the nodes.

    Each of the ``cables`` has two ends, and starts with the end that is nearer to the nodes.
    """

    def __init__(
        self, hosts: tuple[str, ...], links: tuple[int, ...], cables: Sequence[tuple[str, str]], names: str
    ) -> None:
        self._hosts = hosts
        self._links = links
        self._cables = cables
        self._names = names

    def impairments(self, *, uses_multicast: bool) -> Iterator[Hypothesis]:
        """Yield the kinds of packet loss. Loss in one direction is omitted for a group of nodes."""
        names = self._names
        if uses_multicast:
            text = f"the network drops the multicast of {names}"
            yield self._impair(HypothesisKind.MULTICAST_LOSS, text, loss="100%", only="multicast")
        if len(self._hosts) == 1:
            text = f"{names} receives, but the packets that it sends are lost"
            yield self._impair(HypothesisKind.ONE_WAY_LOSS, text, outbound=Delivery.NONE, loss="100%")
            text = f"{names} sends, but the packets for it are lost"
            yield self._impair(HypothesisKind.ONE_WAY_LOSS, text, inbound=Delivery.NONE, loss="100%")
        text = f"the path of {names} has a carrier, but loses all packets"
        yield self._impair(
            HypothesisKind.TOTAL_LOSS, text, outbound=Delivery.NONE, inbound=Delivery.NONE, loss="100%"
        )
        yield from self._random_losses()
        text = f"the path of {names} drops large packets"
        yield self._impair(HypothesisKind.SIZE_LIMIT, text, loss="100%", larger_than=500)
        text = f"the path of {names} is limited to a low rate"
        yield self._impair(HypothesisKind.RATE_LIMIT, text, rate="16kbit/s", queue=3000)

    def _random_losses(self) -> Iterator[Hypothesis]:
        """Yield random loss in both directions, and then in each direction alone."""
        cases = (
            ("of", Delivery.SOME, Delivery.SOME),
            ("from", Delivery.SOME, Delivery.ALL),
            ("to", Delivery.ALL, Delivery.SOME),
        )
        for preposition, outbound, inbound in cases:
            text = f"the path {preposition} {self._names} loses packets at random"
            yield self._impair(
                HypothesisKind.RANDOM_LOSS, text, outbound=outbound, inbound=inbound, loss="50%"
            )

    def _impair(
        self,
        kind: HypothesisKind,
        text: str,
        *,
        outbound: Delivery = Delivery.ALL,
        inbound: Delivery = Delivery.ALL,
        **impairment: Any,
    ) -> Hypothesis:
        """Return a hypothesis that impairs each cable.

        ``outbound`` and ``inbound`` specify how many small unicast packets still arrive. If they differ, only
        the direction with losses is impaired.
        """
        steps = []
        for near, far in self._cables:
            direction: Section
            if outbound is inbound:
                direction = {"between": [near, far]}
            elif outbound is Delivery.ALL:
                direction = {"from": far, "to": near}
            else:
                direction = {"from": near, "to": far}
            steps.append((0.0, {"impair": direction | impairment}))
        removal = tuple({"repair": near} for near, _ in self._cables)
        return self._hypothesis(kind, text, delivery=(outbound, inbound), steps=tuple(steps), removal=removal)

    def _hypothesis(self, kind: HypothesisKind, text: str, **parts: Any) -> Hypothesis:
        return Hypothesis(kind=kind, hosts=self._hosts, links=self._links, text=text, **parts)


class _ReplicaFaults(CableFaults):
    """The cables of some nodes of a replica on some links."""

    def __init__(self, replica: SiteReplica, hosts: tuple[str, ...], links: tuple[int, ...]) -> None:
        cables = []
        for host in hosts:
            for link in links:
                cables += replica.network.cables(host, link)
        names = "some or all nodes" if hosts == replica.application.daemon_hosts else listed(hosts)
        distinct_cables = list(dict.fromkeys(cables))  # Several links can share a cable.
        super().__init__(hosts, links, distinct_cables, names)
        self._replica = replica

    def hypotheses(self, duration_s: float) -> Iterator[Hypothesis]:
        """Yield the general set of faults. Faults of single devices are omitted for a group of nodes."""
        if not self._cables:
            return
        yield from self.impairments(uses_multicast=self._replica.application.uses_multicast)
        if len(self._hosts) == 1:
            yield from self._foreign_device()
            yield self._paused(duration_s)

    def _foreign_device(self) -> Iterator[Hypothesis]:
        """Yield a device that has a node's address, and keeps sending ARP requests to the other nodes."""
        host = self._hosts[0]
        link = self._links[0]
        on_link = addresses_on_link(self._replica.application.addresses, link)
        address = on_link.get(host)
        if address is None or address.version != 4:
            return
        peer_addresses = [peer_address for name, peer_address in on_link.items() if name != host]
        # The kernel keeps a managed entry resolved, although the device sends no other traffic.
        requests = [command("ip", "neighbour", "add", ip, "dev", "eth0", "managed") for ip in peer_addresses]
        connect = {"link_up": FOREIGN}
        announce = {"linux": {"node": FOREIGN, "commands": format_commands(requests)}}
        yield self._hypothesis(
            HypothesisKind.FOREIGN_DEVICE,
            f"another device uses the address {address} of {host}",
            steps=((0.0, connect), (1.0, announce)),
            removal=({"link_down": FOREIGN},),
            nodes={FOREIGN: self._foreign_node(address, link)},
        )

    def _foreign_node(self, address: Address, link: int) -> Section:
        """Return a node that has an address on a link, and whose port is down until the fault begins."""
        arp_timers = [f"net.ipv4.neigh.eth0.{timer}" for timer in _FAST_ARP]
        commands = [
            command("sysctl", "-w", *arp_timers),
            command("ip", "address", "add", f"{address}/24", "dev", "eth0"),
            command("ip", "link", "set", "dev", "eth0", "up"),
        ]
        nic = self._replica.network.attachment_point(link) | {"port": "down"}
        return {"nics": {"eth0": nic}, "linux": {"managed": False, "commands": format_commands(commands)}}

    def _paused(self, duration_s: float) -> Hypothesis:
        """Return pauses that are long enough for the other nodes to form a ring without the node."""
        host = self._hosts[0]
        period_s = self._replica.application.stable_s + 2
        period_count = int(duration_s // period_s)
        steps = []
        for number in range(period_count):
            start_s = number * period_s
            end_s = (number + 1) * period_s
            steps.append((start_s, {"pause": host}))
            steps.append((end_s - _RUNNING_BETWEEN_PAUSES_S, {"resume": host}))
        text = f"corosync on {host} is not scheduled for seconds at a time"
        return self._hypothesis(HypothesisKind.PAUSED_NODE, text, steps=tuple(steps), removal=())
