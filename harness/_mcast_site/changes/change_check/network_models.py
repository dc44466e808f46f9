"""The networks that the change check simulates, in their states before and after a change."""

from collections.abc import Hashable, Iterator, Mapping
from dataclasses import dataclass, field, replace

from _mcast.scenario.profiles import Profile
from _mcast_site.ingest.draft.model import Draft, DraftLink, ScenarioValue
from ..needs.workload import IPV6_WORKLOAD, Workload
from .grouping import Sample

_NOT_SETTINGS = frozenset({"lines", "line", "name"})


@dataclass(frozen=True, slots=True, kw_only=True)
class NetworkModel:
    """A network and its traffic, either before or after a configuration change.

    ``outage`` explains packet loss whose cause is not evident from the configurations.
    """

    draft: Draft
    workload: Workload
    outage: str = ""
    unicast_only: frozenset[str] = frozenset()
    profiles: Mapping[str, Profile] = field(default_factory=dict)
    """The profiles to simulate in place of those that the draft names."""

    def with_ipv6_traffic(self) -> NetworkModel:
        """Return the network with IPv6 multicast between all hosts, which neighbour discovery requires."""
        return replace(self, workload=IPV6_WORKLOAD, unicast_only=frozenset())

    def without_invented_snooping(self) -> NetworkModel:
        """Return the network with snooping turned off on the switches that are not in the input."""
        switches = []
        for switch in self.draft.switches:
            settings = switch.settings if switch.is_read else {**switch.settings, "snooping": False}
            switches.append(replace(switch, settings=settings))
        return replace(self, draft=replace(self.draft, switches=tuple(switches)))

    @property
    def settings(self) -> Hashable:
        """A hashable summary of all network and traffic settings that determine the result of a
        simulation.
        """
        draft = self.draft
        switches = [(switch.name, freeze(switch.settings), freeze(switch.bond)) for switch in draft.switches]
        # ``why`` only cites the input. A node contains mappings, so only its text can be hashed.
        nodes = [repr(replace(node, why="")) for node in draft.nodes]
        links = [replace(link, why="") for link in draft.links]
        return tuple(switches), tuple(nodes), tuple(links), self.workload


@dataclass(frozen=True, slots=True, kw_only=True)
class SimulatedNetwork:
    """A network to simulate, in its states before and after the change.

    The network represents all VLANs in ``vlans``, which have identical settings.
    """

    vlans: tuple[int, ...]
    sample: Sample
    today: NetworkModel
    planned: NetworkModel
    is_cluster: bool = False
    evaluates_connectivity: bool = True
    """Whether a pair of hosts that is disconnected in the simulation counts as a regression.

    It does not count if the positions of the hosts are invented or guessed, and the comparison of
    reachability covers a removal in the VLAN.
    """
    simulates_restarts: bool = True
    simulates_transition: bool = True
    is_flooded: bool = False
    """Whether snooping is turned off on the placeholder for an unknown switch."""

    @property
    def is_ipv6(self) -> bool:
        """Whether the network is simulated with IPv6 multicast."""
        return self.today.workload.is_ipv6

    def simulations(self, *, has_ipv6_cluster: bool) -> Iterator[SimulatedNetwork]:
        """Yield this network, and then the same network with IPv6 multicast if that needs a simulation.

        It does if the MLD settings change or the cluster uses IPv6. Slow recovery after a switch restart
        matters only to such a cluster.
        """
        yield self
        today, planned = self.today.with_ipv6_traffic(), self.planned.with_ipv6_traffic()
        if has_ipv6_cluster or self._snooping_settings(today) != self._snooping_settings(planned):
            yield replace(self, today=today, planned=planned, simulates_restarts=has_ipv6_cluster)

    @property
    def loses_querier(self) -> bool:
        """Whether the configuration change removes the network's last querier."""
        return bool(self._queriers(self.today)) and not self._queriers(self.planned)

    @property
    def guessed_link(self) -> DraftLink | None:
        """A guessed link over which a switch without a querier may receive queries after the change."""
        queriers = self._queriers(self.planned)
        if not queriers:
            return None
        for link in self.planned.draft.links:
            is_guess = not link.why
            is_in_sample = self.sample.switches.issuperset(link.between)
            joins_two_queriers = queriers.issuperset(link.between)
            if is_guess and is_in_sample and not joins_two_queriers:
                return link
        return None

    def _queriers(self, model: NetworkModel) -> set[str]:
        return {name for name, settings in self._snooping_settings(model).items() if settings.get("querier")}

    def _snooping_settings(self, model: NetworkModel) -> dict[str, Mapping[str, ScenarioValue]]:
        """Return each switch's settings in the simulated VLAN: those of MLD if the traffic is IPv6."""
        by_switch: dict[str, Mapping[str, ScenarioValue]] = {}
        for switch in model.draft.switches:
            general = switch.settings
            vlans = as_mapping(general.get("vlans"))
            of_vlan = as_mapping(vlans.get(str(self.vlans[0])))
            if model.workload.is_ipv6:
                general = as_mapping(general.get("mld"))
                of_vlan = as_mapping(of_vlan.get("mld"))
            if general or of_vlan:
                by_switch[switch.name] = {**general, **of_vlan}
        return by_switch


def freeze(value: ScenarioValue | None) -> Hashable:
    """Return scenario settings in a form that can be hashed, without names and source lines."""
    if isinstance(value, Mapping):
        return frozenset((key, freeze(item)) for key, item in value.items() if key not in _NOT_SETTINGS)
    if isinstance(value, tuple):
        return tuple(freeze(item) for item in value)
    return value


def as_mapping(value: ScenarioValue | None) -> Mapping[str, ScenarioValue]:
    """Return a section of scenario settings, or an empty one if the value is not a section."""
    return value if isinstance(value, Mapping) else {}
