"""Expectations on switch state: group members, router ports and queriers."""

from _mcast.net.protocols.dialect import Dialect
from _mcast.net.wire.membership import Address
from _mcast.scenario.sections.expectations import SwitchState
from ..resolve.names import Loc
from ..topology.port_names import named_ports
from ..topology.vlans import one_domain
from ..types.by_protocol import ByProtocol
from ..types.model import ExpectTables, Origin, PlanSwitch
from .reader import Reader

_ROUTER_PORTS = ((Dialect.IGMP, "router_ports"), (Dialect.MLD, "mld_router_ports"))


class TableReader(Reader):
    """Resolves switch table expectations and collects validation errors."""

    def read(self, written: SwitchState, loc: Loc, where: Origin) -> ExpectTables | None:
        """Resolve a switch state expectation. Return None if the switch or the time is invalid."""
        at_s = self.times.within_s(written.at, (*loc, "at"), self.duration_s)
        name = one_domain(written.switch, self.names, (*loc, "switch"), self.errors)
        switches = self.network.at(at_s or 0.0).switches
        switch = next((candidate for candidate in switches if candidate.name == name), None)
        if at_s is None or switch is None:
            return None
        groups = tuple(
            (group, self._ports(switch, ports, (*loc, "groups", str(group))))
            for group, ports in (written.groups or {}).items()
        )
        router_ports = {
            dialect: self._ports(switch, ports, (*loc, key))
            for dialect, key in _ROUTER_PORTS
            if (ports := getattr(written, key)) is not None
        }
        queriers: dict[Dialect, Address | str | None] = {
            Dialect.IGMP: written.querier,
            Dialect.MLD: written.mld_querier,
        }
        known = {
            dialect: None if isinstance(querier, str) else querier
            for dialect, querier in queriers.items()
            if querier is not None
        }
        return ExpectTables(
            where=where,
            switch=switch.name,
            at_s=at_s,
            groups=None if written.groups is None else groups,
            router_ports=ByProtocol(router_ports),
            querier=ByProtocol(known),
        )

    def _ports(self, switch: PlanSwitch, written: tuple[str, ...], loc: Loc) -> tuple[str, ...]:
        names = tuple(port.name for port in switch.ports) if written == ("all",) else written
        found = named_ports(
            switch.name,
            switch.ports,
            names,
            loc,
            self.errors,
            several=self.names.several,
            complete=self.network.complete,
        )
        return found or ()
