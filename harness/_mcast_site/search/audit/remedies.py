"""Propose remedies for a harmful failure, as advice and as changes to the scenario that can be simulated."""

from collections.abc import Iterable, Iterator
from dataclasses import dataclass
from ipaddress import IPv4Network
from itertools import count

from _mcast.analysis.verdicts import phrases
from _mcast.config.cluster import Transport
from _mcast.plan.resolve.device_names import chassis_of
from _mcast.plan.resolve.reachability import breadth_first_search
from _mcast.plan.topology.numbering import device_names
from _mcast.plan.types.model import PeerKind
from _mcast.scenario.sections.bonds import Bond, BondMode, LacpRate
from _mcast.scenario.sections.nics import Nic
from _mcast.scenario.source import Data
from _mcast.search.failures.components import SiteComponents
from _mcast.search.failures.model import FailureKind
from _mcast.search.failures.network import AuditedNetwork
from _mcast.testing.trial import Edit, duration
from _mcast_site.emit.hosts import commands_between
from _mcast_site.emit.site_change import site_change
from _mcast_site.model.changes import ManualEdit, SiteChange
from ..fix.failover_candidates import (
    portfast_change,
    slow_channels,
    switch_entry,
    updelay_change,
    written_bonds,
)
from ..fix.port_candidates import written_settings
from .model import FailureImpact, FailureTrial, RemedyKind
from .returns import blocking_ports

_HOSTS = frozenset({FailureKind.NODE, FailureKind.QUORUM_DEVICE})
_SILENT = frozenset({FailureKind.LINK_SILENT, FailureKind.MEMBER_SILENT})
_LINK_STEPS = frozenset({"link_down", "silence"})
_MAX_QUERIERS = 3
_Loc = tuple[str | int, ...]


@dataclass(frozen=True, slots=True, kw_only=True)
class Candidate:
    """A possible remedy. It cannot be simulated if it has no ``edits``.

    A remedy that was derived from the site's files has the ``change`` from which its edits were imported.
    """

    kind: RemedyKind
    text: str
    edits: tuple[Edit, ...] = ()
    change: SiteChange | None = None


class Adviser:
    """Proposes remedies for the harmful failures of one site."""

    def __init__(self, site: AuditedNetwork, inventory: SiteComponents) -> None:
        self._site = site
        self._inventory = inventory
        self._network = site.variant.scenario.network
        self._cluster: _Loc = ("traffic", site.cluster.name)

    def candidates(self, trial: FailureTrial) -> tuple[Candidate, ...]:
        """Return the remedies for a failure, with the smallest change first.

        The last candidate is the general advice, which applies if no simulation succeeds.
        """
        failure, impact = trial.failure, trial.impact
        assert impact is not None
        kinds = set(failure.kinds)
        found = [*self._edge_ports(trial), *self._updelay(trial)]
        if any(port.devices.issubset(self._inventory.switches) for port in failure.blocking_ports):
            found.reverse()  # Portfast does not suit a link between switches, and RSTP is a larger change.
        found += [*self._queriers(trial), *self._bonds(trial)]
        if kinds == {FailureKind.NODE_RESTART}:
            text = "Enable wait_for_all, so that a restarted node has no quorum alone."
            found.append(
                Candidate(
                    kind=RemedyKind.WAIT_FOR_ALL, text=text, edits=(((*self._cluster, "wait_for_all"), True),)
                )
            )
        elif kinds == {FailureKind.QUERIER}:
            found.append(self._unicast())
        elif kinds <= _HOSTS:
            found += self._host_loss(impact)
        else:
            found += [*self._timers(trial), self._independent_link(trial)]
        return tuple(found)

    # --- multicast ----------------------------------------------------------------------------------------

    def _queriers(self, trial: FailureTrial) -> Iterator[Candidate]:
        """Propose a second querier if the failure takes effect only after the snooping timers expire."""
        assert trial.impact is not None
        is_querier = FailureKind.QUERIER in trial.failure.kinds
        if not self._site.uses_multicast or not (is_querier or trial.impact.began_s > self._site.node_loss_s):
            return
        entries = {
            name: entry
            for entry, own in self._network.switches.items()
            for name in device_names(entry, own.count)
        }
        # A switch at the end of a failed link keeps running, so it can take over from a querier beyond it.
        has_failed_link = any(step.keys() & _LINK_STEPS for step in trial.failure.steps)
        failed = () if has_failed_link else trial.failure.devices
        idle = (
            switch
            for switch in self._site.network.switches
            if switch.chassis in entries
            and switch.chassis not in failed
            and all(config.querier is None for _, config in switch.behaviour.items())
        )
        by_distance = sorted(idle, key=lambda switch: switch.chassis in trial.failure.devices)
        for switch in by_distance[:_MAX_QUERIERS]:
            entry = entries[switch.chassis]
            vlan = () if switch.vlan is None or switch.querier_group else ("vlans", str(switch.vlan))
            where = entry if entry == switch.chassis else f"all of the switches {entry}"
            if vlan:
                where += f" in VLAN {switch.vlan}"
            yield Candidate(
                kind=RemedyKind.QUERIER,
                text=f"Enable a second querier on {where}.",
                edits=((("network", "switches", entry, *vlan, "querier"), True),),
            )

    def _unicast(self) -> Candidate:
        return Candidate(
            kind=RemedyKind.UNICAST,
            text="Use the knet transport, which does not depend on multicast.",
            edits=tuple(self._use_knet()),
        )

    def _use_knet(self) -> Iterator[Edit]:
        if self._site.cluster.transport is not Transport.KNET:
            yield (*self._cluster, "transport"), "knet"
            yield from (((*self._cluster, key), None) for key in ("group", "broadcast"))

    # --- spanning tree ------------------------------------------------------------------------------------

    def _edge_ports(self, trial: FailureTrial) -> Iterator[Candidate]:
        """Propose to remove the delay from the kinds of port that block in a failure, on the whole site."""
        everywhere = blocking_ports(self._site, self._inventory)
        switches = set(self._inventory.switches)
        blocking = trial.failure.blocking_ports
        advice: list[str] = []
        edits: list[Edit] = []
        if any(port.switch not in switches for port in blocking):
            bridges = sorted({port.switch for port in everywhere} - switches)
            advice.append(f"Turn off STP on {phrases.listed(bridges, most=4)}.")
            for name in bridges:
                edits += self._without_spanning_tree(name)
        if any(port.switch in switches and not port.devices <= switches for port in blocking):
            ports = [port for port in everywhere if port.switch in switches and not port.devices <= switches]
            listed = phrases.listed([str(port) for port in ports], most=4, noun="ports")
            advice.append(f"Enable portfast (edge port) on {listed}.")
            edits += (portfast_change(self._network, port.switch, port.label) for port in ports)
        if any(port.devices <= switches for port in blocking):
            names = sorted({name for port in everywhere if port.devices <= switches for name in port.devices})
            advice.append(f"Run RSTP on {phrases.listed(names, most=4)}.")
            edits += [((*switch_entry(self._network, name), "stp", "mode"), "rstp") for name in names]
        if advice:
            has_edge_port = any(not port.devices <= switches for port in blocking)
            kind = RemedyKind.PORTFAST if has_edge_port else RemedyKind.FAST_SPANNING_TREE
            yield Candidate(kind=kind, text=" ".join(advice), edits=tuple(edits))

    def _without_spanning_tree(self, bridge: str) -> Iterator[Edit]:
        entry = switch_entry(self._network, bridge)
        yield (*entry, "stp"), None
        ports = written_settings(self._site.variant, entry).get("ports")
        for label in ports if isinstance(ports, dict) else ():
            yield (*entry, "ports", label, "portfast"), None

    # --- bonds --------------------------------------------------------------------------------------------

    def _updelay(self, trial: FailureTrial) -> Iterator[Candidate]:
        blocking = {port.switch for port in trial.failure.blocking_ports}
        if (change := updelay_change(self._network, self._site.plan, blocking)) is not None:
            text = f"S{change.text[1:]}, so that the bonds fail back only after the switch ports forward."
            yield Candidate(kind=RemedyKind.UPDELAY, text=text, edits=change.changes)

    def _bonds(self, trial: FailureTrial) -> Iterator[Candidate]:
        bonds = tuple(written_bonds(self._network, self._site.plan))
        uses_lacp = any(
            aggregate.written.mode is BondMode.LACP
            and self._inventory.device_of(aggregate.ends[0].device) in trial.failure.devices
            for aggregate in self._site.network.aggregates
        )
        if FailureKind.MEMBER_SILENT in trial.failure.kinds and uses_lacp:
            yield from self._fast_lacp_rate(
                [(loc, bond) for loc, bond in bonds if bond.mode is BondMode.LACP]
            )
        unmonitored = [loc for loc, bond in bonds if not (bond.mii_interval_s or bond.arp_interval)]
        if unmonitored and not set(trial.failure.kinds) <= _SILENT | _HOSTS | {FailureKind.QUERIER}:
            yield Candidate(
                kind=RemedyKind.MIIMON,
                text="Set miimon to 100 ms, so that the bonds notice a lost carrier. Unset arp_interval.",
                edits=tuple(((*loc, "miimon"), "100ms") for loc in unmonitored),
            )

    def _fast_lacp_rate(self, bonds: Iterable[tuple[_Loc, Bond]]) -> Iterator[Candidate]:
        """Propose the fast rate for the slow ends, because each end times out according to its own rate."""
        of_hosts = [loc for loc, bond in bonds if bond.lacp_rate is LacpRate.SLOW]
        of_switches = [loc for loc, _ in slow_channels(self._network)]
        has_channels = any(
            port.members for entry in self._network.switches.values() for port in entry.ports.values()
        )
        sides = "at both ends"
        if not of_hosts:
            sides = "on the switches"
        elif has_channels and not of_switches:
            sides = "on the hosts"
        if of_hosts or of_switches:
            yield Candidate(
                kind=RemedyKind.LACP_RATE,
                text=f"Set the LACP rate to fast {sides}, so that a silent member is removed after 3 s "
                "instead of 90 s.",
                edits=tuple(((*loc, "lacp_rate"), LacpRate.FAST.value) for loc in (*of_hosts, *of_switches)),
            )

    # --- timers and quorum --------------------------------------------------------------------------------

    def _timers(self, trial: FailureTrial) -> Iterator[Candidate]:
        cluster = self._site.cluster
        links = cluster.knet.links
        if len(links) > 1 and any(link.ping_timeout_s or link.ping_interval_s for link in links):
            timers: dict[str, Data] = {
                "ping_interval": duration(cluster.token_s / 4),
                "ping_timeout": duration(cluster.token_s / 2),
            }
            yield Candidate(
                kind=RemedyKind.PING_TIMERS,
                text="Restore the default knet_ping_interval and knet_ping_timeout, so that kronosnet "
                "changes links before the token is lost.",
                edits=(self._link_keys({link.number: timers for link in links}),),
            )
        assert trial.impact is not None
        if self._site.network.tree is not None and trial.impact.recovers:
            yield Candidate(
                kind=RemedyKind.FAST_SPANNING_TREE,
                text="Make the spanning tree converge within 1 s, for example with RSTP.",
                edits=((("network", "spanning_tree", "change_over"), "1s"),),
            )

    def _host_loss(self, impact: FailureImpact) -> Iterator[Candidate]:
        cluster = self._site.cluster
        if impact.began_s > self._site.node_loss_s and self._site.uses_multicast:
            yield self._unicast()
        elif not impact.without_quorum:
            yield Candidate(
                kind=RemedyKind.SHORTER_TOKEN,
                text="Shorten the token timeout (token: 3000, token_coefficient: 125), so that the ring "
                "forms sooner after the loss of a node.",
                edits=(((*self._cluster, "token"), "3s"), ((*self._cluster, "token_coefficient"), "125ms")),
            )
        elif cluster.quorum.device is None and len(cluster.hosts) - len(impact.survivors) == 1:
            plan, name = self._site.plan, _unused("qnetd", self._device_names())
            first = plan.host(cluster.endpoints(cluster.knet.links[0])[0])
            subnet = plan.address_of(first).network
            taken = {host.address for host in plan.hosts} | {switch.address for switch in plan.switches}
            address = next((free for free in subnet.hosts() if free not in taken), first.address)
            server: Data = {"on": self._physical(first.switch), "address": f"{address}/{subnet.prefixlen}"}
            yield Candidate(
                kind=RemedyKind.QUORUM_DEVICE,
                text="Add a quorum device on a separate host, or add another node.",
                edits=(
                    (("network", "nodes", name), server),
                    ((*self._cluster, "quorum_device"), name),
                ),
            )
        else:
            yield Candidate(
                kind=RemedyKind.VOTES,
                text="Add nodes or redistribute the votes, so that the survivors have a majority.",
            )

    def _physical(self, switch: str) -> str:
        """Return the name of the physical switch VLAN that is nearest to a bond, host bridge or switch."""
        plan = self._site.plan

        def neighbours(name: str) -> Iterator[str]:
            return (port.peer for port in plan.switch(name).ports if port.peer_kind is PeerKind.SWITCH)

        reached = breadth_first_search(switch, neighbours)
        return next((name for name in reached if chassis_of(name) in self._inventory.switches), switch)

    # --- corosync links -----------------------------------------------------------------------------------

    def _independent_link(self, trial: FailureTrial) -> Candidate:
        """Propose a corosync link that shares no interface, cable or switch with the other links."""
        assert trial.impact is not None
        numbers = [link.number for link in self._site.cluster.knet.links]
        dead = trial.impact.dead_links
        if len(numbers) > 1 and dead:
            return Candidate(
                kind=RemedyKind.LINK_REPAIR,
                text=f"Repair corosync link {dead[0]}, which is down before the failure.",
            )
        is_moved = len(numbers) > 1 and len(trial.failure.kinds) == 1
        number = numbers[-1] if is_moved else next(free for free in count() if free not in numbers)
        if is_moved and len(trial.impact.failed_links) == len(numbers):
            links = phrases.listed([str(each) for each in numbers])
            text = (
                f"Corosync links {links} fail together. Move link {number} to a separate interface and a "
                "separate switch."
            )
        elif is_moved:
            text = f"Move corosync link {number} to a separate interface and a separate switch."
        elif len(numbers) > 1:
            text = "Add another corosync link on a separate interface and a separate switch."
        elif self._site.cluster.transport is Transport.KNET:
            text = "Add a second corosync link on a separate interface and a separate switch."
        else:
            text = (
                "Use the knet transport, and add a second link on a separate interface and a separate switch."
            )
        if (
            FailureKind.MEMBER_SILENT in trial.failure.kinds
            and len(numbers) == 1
            and not trial.impact.recovers
        ):
            text = f"The bond does not detect a member that keeps its carrier. {text}"
        return Candidate(
            kind=RemedyKind.INDEPENDENT_LINK,
            text=text,
            edits=(*self._use_knet(), *self._new_link(number, numbers[0])),
        )

    def _new_link(self, number: int, first: int) -> Iterator[Edit]:
        """Yield the edits that put a corosync link on a new interface, switch and subnet."""
        switch = _unused("spare", self._device_names())
        nic = _unused("ring", {host.interface for host in self._site.plan.hosts})
        subnets = map(IPv4Network, (f"10.{octet}.0.0/16" for octet in range(250, 0, -1)))
        subnet = next(
            net for net in subnets if not any(host.address in net for host in self._site.plan.hosts)
        )
        yield ("network", "switches", switch), {"profile": "class-d"}
        address = subnet.network_address + 1
        for name, entry in self._network.nodes.items():
            if set(device_names(name, entry.count)).isdisjoint(self._inventory.nodes):
                continue
            loc = ("network", "nodes", name)
            if entry.nics is None:
                written = written_settings(self._site.variant, loc)
                own = {key: value for key, value in written.items() if key in Nic.model_fields}
                yield from (((*loc, key), None) for key in own)
                yield (*loc, "nics"), {"eth0": own}
            yield (*loc, "nics", nic), {"on": switch, "address": f"{address}/{subnet.prefixlen}"}
            address += entry.count or 1
        yield self._link_keys({first: {}, number: {"on": nic}})

    def _link_keys(self, changes: dict[int, dict[str, Data]]) -> Edit:
        """Return an edit that sets keys of the cluster's links, whichever notation the scenario uses."""
        written = written_settings(self._site.variant, self._cluster).get("links") or {}
        assert isinstance(written, list | dict)
        items = enumerate(written) if isinstance(written, list) else written.items()
        links: dict[str, dict[str, Data]] = {
            str(number): own if isinstance(own, dict) else {"on": own} for number, own in items
        }
        links |= {str(number): links.get(str(number), {}) | own for number, own in changes.items()}
        return (*self._cluster, "links"), dict[str, Data](links)

    def _device_names(self) -> set[str]:
        plan = self._site.plan
        return {*(host.name for host in plan.hosts), *(switch.chassis for switch in plan.switches)}


def remedy_change(remedy: Candidate, site: AuditedNetwork, repaired: AuditedNetwork | None) -> SiteChange:
    """Return the edits of a remedy. It is a manual instruction unless it only changes known settings."""
    if remedy.change is not None:
        return remedy.change
    manual = SiteChange(edits=(ManualEdit(device="", text=remedy.text.removesuffix(".")),))
    if repaired is None:
        return manual
    before, after = site.variant.scenario, repaired.variant.scenario
    # Commands cannot add a device, and no template exists for most settings of a node or a bond.
    if before.network.switches.keys() != after.network.switches.keys():
        return manual
    for loc, _ in remedy.edits:
        if (loc[:2] == ("network", "nodes") or "bond" in loc) and loc[-1] not in {"lacp_rate", "updelay"}:
            return manual
    change = site_change(
        commands_between(before, after, "", (site.plan, repaired.plan), site.variant.profiles)
    )
    return change if change.edits else manual


def _unused(stem: str, taken: Iterable[str]) -> str:
    names = set(taken)
    return next(name for name in (stem, *(f"{stem}-{n}" for n in range(len(names) + 1))) if name not in names)
