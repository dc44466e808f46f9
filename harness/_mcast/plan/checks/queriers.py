"""Querier expectations: the querier that a router has elected, and the queries that a host receives."""

from ipaddress import ip_address

from _mcast.net.addresses import try_parse
from _mcast.net.protocols.dialect import Dialect
from _mcast.net.wire.membership import Address
from _mcast.scenario.sections.expectations import Queries, RouterState
from ..resolve.names import Loc
from ..topology.vlans import domains
from ..types.by_protocol import ByProtocol
from ..types.model import ExpectQueries, ExpectTables, Origin
from .reader import Reader
from .reports import bounds

_KEYS = {Dialect.IGMP: "querier", Dialect.MLD: "mld_querier"}


class QuerierReader(Reader):
    """Resolves querier expectations and collects validation errors."""

    def read(
        self, written: RouterState | Queries, loc: Loc, where: Origin
    ) -> ExpectTables | ExpectQueries | None:
        """Resolve a querier or query expectation. Return None if the expectation is invalid."""
        if isinstance(written, Queries):
            return self._queries(written, loc, where)
        return self._router(written, loc, where)

    def _router(self, written: RouterState, loc: Loc, where: Origin) -> ExpectTables | None:
        at_s = self.times.within_s(written.at, (*loc, "at"), self.duration_s)
        place = (*loc, "router")
        if self._is_switch(written.router):
            self.errors.add(
                place, f'{written.router} is a switch, not a router; use "switch: {written.router}" instead'
            )
            return None
        known = self.names.known("router", written.router, self.names.hosts, place, self.errors)
        name = self.names.canonical(written.router)
        host = next((candidate for candidate in self.network.hosts if known and candidate.name == name), None)
        if at_s is None or host is None:
            return None
        seen = {Dialect.IGMP: written.querier, Dialect.MLD: written.mld_querier}
        for dialect, key in _KEYS.items():
            if seen[dialect] is not None and dialect not in host.querier:
                self.errors.add(
                    (*loc, key),
                    f"{host.name} has no {dialect.name} querier, so it does not track the querier election; "
                    f'count the queries that it receives with "queries: {host.name}", or set "{key}: off" '
                    f"on {host.name}",
                )
                return None
        judged = {dialect: querier for dialect, querier in seen.items() if querier is not None}
        return ExpectTables(
            where=where,
            switch=host.name,
            at_s=at_s,
            groups=None,
            querier=ByProtocol(
                {key: None if isinstance(querier, str) else querier for key, querier in judged.items()}
            ),
        )

    def _queries(self, written: Queries, loc: Loc, where: Origin) -> ExpectQueries | None:
        before = len(self.errors)
        place = (*loc, "queries")
        if switches := [name for name in written.queries if self._is_switch(name)]:
            self.errors.add(
                place,
                f"queries can only be counted on hosts; specify a host that is connected to {switches[0]}",
            )
            return None
        empty = "no hosts are selected; specify at least one host on which to count queries"
        hosts = self.names.who(written.queries, place, self.errors, everyone=self.names.nodes, if_empty=empty)
        window = self.times.window_s(written, loc, 0.0, self.duration_s)
        addresses = None
        if written.source is not None:
            addresses = self._addresses(written.source, written.dialect, (*loc, "source"))
        count = bounds(written.count)
        if len(self.errors) > before or window is None or count is None:
            return None
        return ExpectQueries(
            where=where,
            hosts=hosts,
            from_s=window[0],
            until_s=window[1],
            count=count,
            dialect=written.dialect,
            version=written.version,
            group=written.group,
            addresses=addresses,
            source=written.source or "",
        )

    def _is_switch(self, name: str) -> bool:
        return name in self.names.switches or name in self.names.domains

    def _addresses(self, source: str, dialect: Dialect, loc: Loc) -> tuple[Address, ...]:
        """Resolve ``source``, a literal address or a device name, to query source addresses."""
        if (address := try_parse(ip_address, source)) is None:
            return self._addresses_of(source, dialect, loc)
        if not dialect.matches_family(address):
            self.errors.add(
                loc,
                f"{address} is an IPv{address.version} address, so it cannot be the source of "
                f"{dialect.name} queries",
            )
        return (address,)

    def _addresses_of(self, source: str, dialect: Dialect, loc: Loc) -> tuple[Address, ...]:
        devices = domains(
            source, self.names, loc, self.errors, kind="switch, router or node", others=self.names.hosts
        )
        switches = (
            switch.querier_ready.get(dialect) for switch in self.network.switches if switch.name in devices
        )
        hosts = (host.querier.get(dialect) for host in self.network.hosts if host.name in devices)
        found = [ready.address for ready in switches if ready is not None]
        found += [querier.config.address for querier in hosts if querier is not None]
        if devices and not found and self.network.complete:
            self.errors.add(
                loc,
                f"{source} has no {dialect.name} querier; to count forged queries, specify their source "
                "address",
            )
        return tuple(dict.fromkeys(found))
