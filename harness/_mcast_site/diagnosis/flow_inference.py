"""Infers the multicast flows of applications from captures, routes, memberships, sockets and logs."""

from __future__ import annotations

import re
from collections.abc import Iterable, Iterator, Sequence
from dataclasses import replace
from typing import Any

from _mcast_site.facts.canonical import is_group
from ..facts.canonical import canonical_address, is_loopback, parse_ip_address
from ..facts.firewall import DropLogged
from ..facts.flows import FlowSpecified, MembershipList, MulticastRoute
from ..facts.host_multicast import GroupCaptured, HostAddress, TunnelGroup
from ..facts.hosts import UdpSocket
from ..facts.observation import Fact
from ..facts.traffic import VrrpInUse
from ..model.flows import Flow, FlowOrigin

WILDCARDS = frozenset({"*", "0.0.0.0", "::"})  # noqa: S104  not a bind address
LINK_LOCAL = re.compile(r"224\.0\.0\.|ff.[12]:")
_HOUSEKEEPING = re.compile(rf"{LINK_LOCAL.pattern}|(?:239\.255\.255\.250|224\.0\.1\.(?:39|40)|ff05::[2c])$")
_ASSIGNED_PORTS = {"224.0.1.129": (319, 320), "224.0.1.1": (123,), "224.2.127.254": (9875,)}
"""The ports of PTP, NTP and SAP, whose groups IANA has assigned."""
_SYSTEM_PORTS = frozenset({53, 67, 68, 111, 123, 137, 138, 161, 323, 514, 546, 631, 1900, 5353, 5355})


class FlowInference:
    """Combines the facts about each group into flows."""

    def __init__(self, facts: Sequence[Fact]) -> None:
        self._specified = [fact.flow for fact in facts if isinstance(fact, FlowSpecified)]
        self._captures = [fact for fact in facts if isinstance(fact, GroupCaptured)]
        self._routes = [fact for fact in facts if isinstance(fact, MulticastRoute)]
        self._sockets = [fact for fact in facts if isinstance(fact, UdpSocket)]
        self._drops = [fact for fact in facts if isinstance(fact, DropLogged)]
        self._tunnel_groups = {fact.group for fact in facts if isinstance(fact, TunnelGroup)}
        self._has_vrrp = any(isinstance(fact, VrrpInUse) for fact in facts)
        self._hosts = dict.fromkeys(fact.where for fact in facts)
        self._owners = {f.ip: f.where for f in facts if isinstance(f, HostAddress)}
        self._members: dict[str, dict[str, str]] = {}
        """Maps each group to the hosts that have joined it, each with an interface."""
        for listing in (fact for fact in facts if isinstance(fact, MembershipList)):
            for group, interface in listing.entries:
                self._members.setdefault(group, {}).setdefault(listing.where, interface)

    def specified_flows(self) -> Iterator[Flow]:
        """Yield the flows that the user specified, completed from the facts."""
        for flow in self._specified:
            addresses = [str(address) for name in flow.senders for address in parse_ip_address(name)]
            sources = [address for address in addresses if (":" in address) == (flow.version == 6)]
            senders, receivers = (tuple(map(self._host, names)) for names in (flow.senders, flow.receivers))
            resolved = replace(flow, senders=senders, receivers=receivers)
            yield self._complete(_with_values(resolved, FlowOrigin.OPTION, source=next(iter(sources), "")))

    def observed_flows(self) -> Iterator[Flow]:
        """Yield the flows that the facts show. A group without a known port has one flow."""
        carried = [_flow(capture.group, capture.port, FlowOrigin.CAPTURE) for capture in self._captures]
        carried += [_flow(route.group, None, FlowOrigin.ROUTE) for route in self._routes]
        wanted = [_flow(socket.address, socket.port, FlowOrigin.SOCKET) for socket in self._sockets]
        wanted += [_flow(group, None, FlowOrigin.MEMBERSHIP) for group in self._members]
        seen = _of_applications(carried)
        if not seen and not self._has_vrrp:
            # The user captured only discovery traffic, and so presumably looked for it.
            seen = [flow for flow in carried if flow.port]
        seen += _of_applications(wanted)
        # A firewall also logs the multicast that other hosts need, so its log cannot add a further group.
        logged = _of_applications(_flow(drop.destination, drop.port, FlowOrigin.LOG) for drop in self._drops)
        groups = {flow.group for flow in seen or logged} - self._tunnel_groups
        seen = [flow for flow in (*seen, *logged) if flow.group in groups]
        with_port = {flow.group for flow in seen if flow.port}
        flows: dict[tuple[str, int | None], Flow] = {}
        for flow in seen:
            if flow.port or flow.group not in with_port:
                flows.setdefault((flow.group, flow.port), flow)
        for flow in flows.values():
            for port in (flow.port,) if flow.port else self._guess_ports(flow.group):
                yield self._complete(_with_values(flow, FlowOrigin.GUESS, port=port))

    def _guess_ports(self, group: str) -> tuple[int | None, ...]:
        """Return the assigned ports of a group, or the port of its members' only application socket."""
        ports = application_ports(s for s in self._sockets if s.where in self._members.get(group, ()))
        return _ASSIGNED_PORTS.get(group) or (ports if len(ports) == 1 else (None,))

    def _host(self, name: str) -> str:
        """Return the name that the input uses for a host name or an address."""
        short = name.lower().partition(".")[0]
        alike = (
            host for host in self._hosts if name[0].isalpha() and host.lower().partition(".")[0] == short
        )
        return name if name in self._hosts else self._owners.get(canonical_address(name), next(alike, name))

    def _complete(self, flow: Flow) -> Flow:
        """Fill in the unknown values of a flow, starting with the most direct evidence."""
        captures = [capture for capture in self._captures if capture.belongs_to(flow)]
        routes = [route for route in self._routes if route.group == flow.group]
        routers = {route.where for route in routes}
        outgoing = [capture.where for capture in captures if capture.is_outgoing]
        outgoing += [self._owners[fact.source] for fact in captures if fact.source in self._owners]
        flow = _with_values(
            flow,
            FlowOrigin.CAPTURE,
            ttl=max((capture.ttl for capture in captures if capture.ttl is not None), default=None),
            source=next((capture.source for capture in captures if parse_ip_address(capture.source)), ""),
            interface=_only(capture.interface for capture in captures),
            senders=tuple(dict.fromkeys(host for host in outgoing if host not in routers)),
        )
        flow = _with_values(flow, FlowOrigin.ROUTE, source=_only(route.source for route in routes))
        if flow.source in self._owners:
            flow = _with_values(flow, flow.origins["source"], senders=(self._owners[flow.source],))
        # A routing daemon joins the groups that it forwards.
        members = {
            host: name for host, name in self._members.get(flow.group, {}).items() if host not in routers
        }
        flow = _with_values(
            flow, FlowOrigin.MEMBERSHIP, receivers=tuple(members), interface=_only(members.values())
        )
        listeners = (s.where for s in self._sockets if self._listens(s, flow) and s.where not in flow.senders)
        return _with_values(flow, FlowOrigin.SOCKET, receivers=tuple(dict.fromkeys(listeners)))

    def _listens(self, socket: UdpSocket, flow: Flow) -> bool:
        """Return whether a socket appears to wait for a flow, and not for another group on the same port."""
        joined = (group for group, hosts in self._members.items() if socket.where in hosts)
        is_open = socket.address in WILDCARDS and all(map(is_housekeeping, joined))
        return socket.port == flow.port and (socket.address == flow.group or is_open)


def application_ports(sockets: Iterable[UdpSocket]) -> tuple[int, ...]:
    """Return the ports of the sockets that are neither local nor those of a common system service."""
    ports = {s.port for s in sockets if not is_loopback(s.address)}
    return tuple(sorted(ports - _SYSTEM_PORTS))


def _flow(group: str, port: int | None, origin: FlowOrigin) -> Flow:
    return _with_values(Flow(group=group, origins={"group": origin}), origin, port=port)


def _of_applications(flows: Iterable[Flow]) -> list[Flow]:
    return [flow for flow in flows if is_group(flow.group) and not is_housekeeping(flow.group)]


def is_housekeeping(group: str) -> bool:
    """Return whether a group belongs to the IP stack, to routers or to service discovery."""
    return _HOUSEKEEPING.match(group) is not None


def _with_values(flow: Flow, origin: FlowOrigin, **values: Any) -> Flow:
    """Return a flow in which the given values replace those that are still unknown."""
    added = {name: value for name, value in values.items() if value and not getattr(flow, name)}
    return replace(flow, **added, origins={**flow.origins, **dict.fromkeys(added, origin)})


def _only(values: Iterable[str]) -> str:
    """Return the only non-empty value, or an empty string if there is none or if the values differ."""
    distinct = set(values) - {""}
    return distinct.pop() if len(distinct) == 1 else ""
