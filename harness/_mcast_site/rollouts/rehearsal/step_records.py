"""Read the state in which the checks of a step would run from the records of a lab."""

from collections.abc import Collection, Iterator

from _mcast.analysis.observations.history import History
from _mcast.analysis.observations.model import Igmp, Queried
from _mcast.plan.types.live_ports import PortStatus
from _mcast.plan.workloads.corosync import PlanCorosync
from _mcast_site.ingest.site_network.wiring import Card
from ..procedures.instructions.requirements import PingRequirement
from .probes import NeedProbes, ping_name
from .schedule import Slot


class StepRecords:
    """The records of a run at the time at which one step is checked."""

    def __init__(self, history: History, cluster: PlanCorosync, slot: Slot, probes: NeedProbes) -> None:
        self._history, self._cluster, self._slot, self._probes = history, cluster, slot, probes
        self._at_s = slot.check_s

    def members(self, node: str) -> tuple[str, ...]:
        """Return the membership of a node."""
        return self._history.clusters.members(self._cluster.number, node, self._at_s)

    def is_quorate(self, node: str) -> bool:
        """Return whether a node has quorum."""
        return self._history.clusters.is_quorate(self._cluster, node, self._at_s)

    def has_exited(self, node: str) -> bool:
        """Return whether corosync has failed on a node."""
        failures = self._history.clusters.failures(self._cluster.number, self._at_s)
        return any(failure.host == node for failure in failures)

    def has_rejected_reload(self, node: str) -> bool:
        """Return whether a whole reload has failed on a node during the step."""
        for record in self._history.clusters.rejected_reloads:
            if record.host == node and record.is_fatal and self._slot.at_s <= record.at_s <= self._at_s:
                return True
        return False

    def is_lost(self, sender: str, ping: PingRequirement) -> bool:
        """Return whether the probe for a ping has failed or has no result. A filtered path has no probe."""
        for probe in self._probes.names.get(self._at_s, {}).get(ping_name(sender, ping), ()):
            failed = self._history.connections.failed(probe, self._at_s)
            if failed is None or failed:
                return True
        return False

    def link_states(self, card: Card) -> set[PortStatus]:
        """Return the states of a card's switch port and of its link in a LAG. A direct cable has none."""
        adapter = self._adapter(card)
        ports = set()
        for port in self._history.plan.network_at(self._at_s).live_ports:
            if any(member.host == adapter for member in port.members):
                ports.add(port.name)
        latest = {}
        for record in self._history.port_states:
            if record.port in ports and record.member in {"", adapter} and record.at_s <= self._at_s:
                latest[record.member] = PortStatus(record.state)
        return set(latest.values())

    def query_sources(self, node: str, vlans: Collection[int], within_s: float) -> set[str]:
        """Return the sources of the general IGMP queries that a node has recently received in some VLANs."""
        sources: set[str] = set()
        for card in self._slot.transition.after.multicast_cards:
            if card.host == node:
                queries = self._history.queries.get(self._adapter(card), ())
                sources.update(query.source for query in queries if self._is_recent(query, within_s))
        # A card records no tags, so the switches show which queries belong to other VLANs.
        own: set[str] = set()
        foreign: set[str] = set()
        for domain in self._history.plan.network_at(self._at_s).switches:
            seen = own if domain.vlan in vlans else foreign
            seen.update(self._sources_in(domain.name, within_s))
        return sources - (foreign - own)

    def has_querier(self, switch: str, vlan: int) -> bool:
        """Return whether a switch knows a querier in a VLAN, or has seen a query there since the step."""
        for domain in self._domains(switch, vlan):
            elected = self._history.switches.tables_at(domain, self._at_s).querier
            if elected or self._sources_in(domain, self._at_s - self._slot.at_s):
                return True
        return False

    def has_group(self, switch: str, vlan: int, group: str) -> bool:
        """Return whether the snooping table of a switch contains a group in a VLAN."""
        log = self._history.switches
        return any(group in log.tables_at(name, self._at_s).groups for name in self._domains(switch, vlan))

    def _adapter(self, card: Card) -> str:
        """Return the plan's name for a card. The only card of a node has the name of that node."""
        return next(
            host.name for host in self._history.plan.hosts if Card(host.owner, host.interface) == card
        )

    def _domains(self, switch: str, vlan: int) -> Iterator[str]:
        """Yield the plan's names for a VLAN of a switch. In a lab, one MLAG peer forwards for both."""
        peer = self._slot.transition.after.setting.mlag_peers.get(switch)
        for domain in self._history.plan.network_at(self._at_s).switches:
            if domain.chassis in {switch, peer} and domain.vlan in {vlan, None}:
                yield domain.name

    def _sources_in(self, domain: str, within_s: float) -> set[str]:
        sources = set()
        for event in self._history.switches.until(domain, self._at_s):
            if isinstance(event, Igmp) and event.what == "query" and self._is_recent(event, within_s):
                sources.add(event.source)
        return sources

    def _is_recent(self, query: Igmp | Queried, within_s: float) -> bool:
        """Return whether a query is a general IGMP query from shortly before the check."""
        return query.protocol == "igmp" and not query.group and 0 <= self._at_s - query.at_s <= within_s
