"""Access to a lab's namespaces, bridges and links by name, and their configuration.

A switch is a namespace with one bridge, ``br0``, whose ports are veth ends. A host is a namespace with
``eth0``. A ``Wiring`` creates them, and ``Fabric`` configures them over netlink. For speed, snooping is
enabled only after all ports exist and is disabled again before teardown (measured on Linux 6.18). This module
is independent of multicast groups, scenarios and traffic.
"""

import time
from collections.abc import Iterable, Mapping, Sequence
from contextlib import suppress
from dataclasses import replace
from ipaddress import IPv4Address, IPv4Interface, IPv6Address, IPv6Interface
from itertools import count
from pathlib import Path
from typing import Self

from _mcast.errors import LabError
from _mcast.net.wire import ipv6
from _mcast.net.wire.membership import Address
from _mcast.plan.topology.static_routes import ABSENT_GATEWAY, StaticRoute
from ..linux import host_ipv6, link_states, messages
from ..linux.link_states import LinkState, OperState
from ..linux.messages import HostSettings
from ..linux.namespaces import inside, raise_fd_limit, switching_namespaces
from ..linux.netlink import NetlinkSocket, RefusedError
from ..linux.sockets import INTERFACE, INTERFACE_INDEX
from .bundles import Bundles
from .veth_wiring import VethWiring
from .wiring import BRIDGE, End, HostSpec, LinkSpec, MakeWiring, SwitchSpec

READY_LIMIT_S = 10.0
_POLL_S = 0.002
_CARRIER_LIMIT_S = 0.2
"""The time limit for the kernel to detect a carrier on a busy host (measured: 0.5 ms on an idle host)."""
_CARRIER_POLL_S = 0.0005
"""The interval for polling a carrier. Sleeping between polls leaves the CPU free for the kernel."""
_SPARE_FDS = 64
_NET_SETTINGS = Path("/proc/sys/net")
_IPV4_SETTINGS = _NET_SETTINGS / "ipv4/conf"


class Fabric:
    """Builds a lab network from switch, host and link specifications, and gives access to devices by name.

    Call ``build`` and ``close``, or use the object as a context manager.
    """

    def __init__(
        self,
        *,
        switches: Sequence[SwitchSpec],
        hosts: Sequence[HostSpec],
        links: Sequence[LinkSpec] = (),
        wiring: MakeWiring = VethWiring,
    ) -> None:
        self._switches = {switch.name: switch for switch in switches}
        self._hosts = {host.name: host for host in hosts}
        self._wiring = wiring(switches, hosts, links)
        self._up = {(host.switch, host.port): host.up for host in hosts}
        self._up |= {end: up for link in links for end, up in ((link.a, link.up), (link.b, True))}
        """Whether each port is administratively up."""
        self._peers = {end: peer for link in links for end, peer in ((link.a, link.b), (link.b, link.a))}
        self._plugged = {(host.switch, host.port): host.name for host in hosts}
        self._unconfigured = {(host.switch, host.port) for host in hosts if not host.managed}
        """The ports that have a carrier only if the attached host brings its interface up."""
        self.bundles = Bundles((), self._wiring.switch_fd, self._wiring.carrier_follows)
        """The links that have several members. Their ends are named as ``link_end`` returns them."""
        if isinstance(self._wiring, VethWiring):
            self.bundles = self._wiring.bundles
        self._hosts_down: set[str] = set()
        self._unaddressed: set[str] = set()
        """The hosts whose addresses a step has removed."""
        self._queue_lengths = count(messages.QUEUE_LENGTH + 1)
        self._sockets: dict[str, NetlinkSocket] = {}
        """A netlink socket in each switch's namespace."""
        self._addresses: dict[str, IPv4Address] = {}
        self._link_locals: dict[str, IPv6Address | None] = {}
        """The link-local address of each bridge on which IPv6 has been enabled."""

    def __enter__(self) -> Self:
        self.build()
        return self

    def __exit__(self, *exception: object) -> None:
        self.close()

    # --- lifecycle ----------------------------------------------------------------------------------------

    def build(self, limit_s: float = READY_LIMIT_S) -> None:
        """Create the network and wait until every port that is up is forwarding.

        Raises HostError if this host cannot run labs, and LabError if the kernel rejects a request or the
        wait times out. Anything already created is removed first.
        """
        try:
            raise_fd_limit(len(self._hosts) * 2 + len(self._switches) * 3 + _SPARE_FDS)
            self._wiring.build()
            for name in self._switches:
                self._sockets[name] = NetlinkSocket(namespace=self._wiring.switch_fd(name))
            self._configure_ports()
            self._configure_hosts(self._hosts.values())
            for switch in self._switches.values():
                if switch.bridged:
                    self.bridge_options(switch.name, switch.options)
                if switch.link_local is not None:
                    self.set_switch_link_local(switch.name, switch.link_local)
            self.wait_ready(limit_s)
        except BaseException:
            with suppress(LabError):
                self.close()
            raise

    def renew_host(self, node: str) -> None:
        """Replace a node's namespace with a new one, and configure it as ``build`` did. Raises LabError."""
        self._wiring.renew_host(node)
        hosts = {host.name: host for host in self._hosts.values() if node in {host.name, host.node}}
        self._configure_hosts(hosts.values())
        for name in self._hosts_down.intersection(hosts):
            self._wiring.carrier_follows(name, INTERFACE, up=True)
        self._hosts_down.difference_update(hosts)
        self._unaddressed.difference_update(hosts)

    def _configure_hosts(self, hosts: Iterable[HostSpec]) -> None:
        with switching_namespaces() as enter:
            for host in hosts:
                if host.managed:
                    enter(self._wiring.host_fd(host.name))
                    _configure(host)

    def _configure_ports(self) -> None:
        """Configure the switch ports before the hosts come up.

        This is a hook for subclasses. The default implementation does nothing.
        """

    def close(self) -> None:
        """Release all resources in reverse order of creation. This method may be called more than once.

        Every step is attempted, and any failures are then raised together as one LabError.
        """
        errors: list[str] = []
        for name, socket in reversed(self._sockets.items()):
            try:
                # With snooping enabled, removing a port makes the bridge scan all other ports.
                if self._switches[name].bridged:
                    socket.request(messages.bridge_options(INTERFACE_INDEX, {"mcast_snooping": 0}))
            except (LabError, OSError) as error:
                errors.append(f"{name}: {error}")
            socket.close()
        self._sockets = {}
        try:
            self._wiring.close()
        except LabError as error:
            errors.append(str(error))
        if errors:
            raise LabError("teardown failed: " + "; ".join(errors))

    # --- namespace access ---------------------------------------------------------------------------------

    def switch_fd(self, switch: str) -> int:
        """Return the file descriptor of a switch's network namespace, which can be passed to ``inside``.

        Raises KeyError if the switch is unknown.
        """
        return self._wiring.switch_fd(switch)

    def host_fd(self, host: str) -> int:
        """Return the file descriptor of a host's network namespace, which can be passed to ``inside``.

        Raises KeyError if the host is unknown.
        """
        return self._wiring.host_fd(host)

    def host_index(self, host: str) -> int:
        """Return the index of a host's interface in the host's namespace.

        Raises KeyError if the host is unknown.
        """
        return self._hosts[host].index

    def port_index(self, switch: str, port: str) -> int:
        """Return the interface index of a switch port. Raises KeyError if the port is unknown.

        The index is valid in the switch's namespace.
        """
        return self._wiring.port_index(switch, port)

    def link_end(self, device: str, port: str) -> End:
        """Return the device and the interface at which the link of a port or host ends in the lab."""
        return device, port

    def link_interface(self, switch: str, port: str) -> tuple[int, str]:
        """Return the namespace descriptor and name of the interface that connects a switch port
        to its link.
        """
        return self._wiring.switch_fd(switch), port

    def vlan_interface(self, switch: str, port: str) -> tuple[int, str]:
        """Like ``link_interface``, but return an interface that carries only this port's VLAN."""
        return self.link_interface(switch, port)

    def inner_end(self, device: str, port: str) -> tuple[int, str]:
        """Return the namespace descriptor and name of the delay relay's interface that is connected to the
        given port.
        """
        return self._wiring.inner_end(device, port)

    def has_bridge(self, switch: str) -> bool:
        """Return whether a kernel bridge forwards the frames of a switch."""
        spec = self._switches.get(switch)
        return spec is None or spec.bridged  # the VLANs of a Linux bridge are merged into one specification

    def is_up(self, switch: str, port: str) -> bool:
        """Return whether a switch port is administratively up. Raises KeyError if the port is unknown."""
        return self._up[switch, port]

    # --- state queries ------------------------------------------------------------------------------------

    def port_states(self, switch: str) -> dict[str, LinkState]:
        """Return the state of every port of a switch, by name."""
        bridged = self._switches[switch].bridged
        dump = self._sockets[switch].dump(link_states.get_ports() if bridged else link_states.get_links())
        states = (link_states.link_state(message) for message in dump)
        return {state.name: state for state in states if state.port_state is not None or not bridged}

    def bridge_link(self, switch: str) -> bytes:
        """Return the kernel's complete RTM_NEWLINK message for a switch's bridge."""
        return self._sockets[switch].ask(link_states.get_link(INTERFACE_INDEX))

    def wait_ready(self, limit_s: float = READY_LIMIT_S) -> None:
        """Wait until every port whose link is administratively up at both ends is forwarding.

        On timeout, raises LabError with the number of forwarding ports and the state of the first port that
        is not forwarding.
        """
        wanted: dict[str, list[str]] = {name: [] for name in self._switches}
        for end, up in self._up.items():
            is_late = end in self._unconfigured or end in self.bundles
            if up and self._up[self._peers.get(end, end)] and not is_late:
                wanted[end[0]].append(end[1])
        total = sum(len(ports) for ports in wanted.values())
        deadline_s = time.monotonic() + limit_s
        while True:
            waiting: list[str] = []
            missing = 0
            for switch, ports in wanted.items():
                states = self.port_states(switch) if ports else {}
                lagging = [port for port in ports if not self._passes(switch, states.get(port))]
                missing += len(lagging)
                wanted[switch] = lagging
                waiting += [_describe_port(switch, port, states.get(port)) for port in lagging[:1]]
            if not waiting:
                return
            if time.monotonic() > deadline_s:
                raise LabError(
                    f"timed out after {limit_s:g} s with only {total - missing} of {total} ports "
                    f"forwarding; {waiting[0]}"
                )
            time.sleep(_POLL_S)

    def forwards(self, switch: str, port: str) -> bool:
        """Return whether the kernel currently reports a switch port as forwarding."""
        return self._passes(switch, self.port_states(switch).get(port))

    def wait_for_carriers(self, ports: Iterable[End]) -> None:
        """Block until ports that have come up are forwarding. Bundles take longer, and are not awaited.

        Events that become due during the wait run late, and their delay is reported.
        """
        limit_s = time.monotonic() + _CARRIER_LIMIT_S
        for port in ports:
            if self.link_end(*port) not in self.bundles:
                while not self.forwards(*port) and time.monotonic() < limit_s:
                    time.sleep(_CARRIER_POLL_S)

    def _passes(self, switch: str, state: LinkState | None) -> bool:
        if state is None:
            return False
        return state.passes if self._switches[switch].bridged else state.oper_state is OperState.UP

    # --- changes ------------------------------------------------------------------------------------------

    def bridge_options(self, switch: str, options: Mapping[str, int]) -> None:
        """Set ``BRIDGE_OPTIONS`` on a switch's bridge, enabling the querier last. Raises RefusedError."""
        batch = messages.bridge_options(INTERFACE_INDEX, options)
        self._sockets[switch].request(batch, f"set the bridge options of {switch}: {', '.join(options)}")

    def port_options(self, switch: str, port: str, options: Mapping[str, int]) -> None:
        """Set ``messages.PORT_OPTIONS`` of a switch's port. Raises RefusedError."""
        message = messages.port_options(self.port_index(switch, port), options)
        self._sockets[switch].request((message,), f"set the options of port {port} of {switch}")

    def set_switch_address(self, switch: str, address: IPv4Address) -> None:
        """Set or replace the /32 address of a switch's bridge. Raises RefusedError.

        The bridge uses this address as the source of its IGMP queries.
        """
        before = self._addresses.get(switch)
        if before == address:
            return
        batch = [
            messages.address(INTERFACE_INDEX, IPv4Interface((candidate, 32)), gone=gone)
            for candidate, gone in ((before, True), (address, False))
            if candidate is not None
        ]
        self._sockets[switch].request(batch, f"set the address of {switch} to {address}")
        self._addresses[switch] = address

    def set_switch_link_local(self, switch: str, address: IPv6Address | None) -> None:
        """Set or remove the link-local address of a switch's bridge, the source of its MLD queries.

        Raises RefusedError.
        """
        before = self._link_locals.get(switch)
        if before == address:
            return
        if switch not in self._link_locals:
            with inside(self.switch_fd(switch)):
                host_ipv6.enable_on(BRIDGE)
        batch = [
            host_ipv6.address(INTERFACE_INDEX, IPv6Interface((candidate, 64)), gone=gone)
            for candidate, gone in ((before, True), (address, False))
            if candidate is not None
        ]
        self._sockets[switch].request(batch, f"set the link-local address of {switch}")
        self._link_locals[switch] = address

    def restart_bridge(self, switch: str) -> None:
        """Set a switch's bridge down and up, which clears its learned state and stops its timers.

        The ports keep their state. Raises RefusedError.
        """
        link_local = self._link_locals.get(switch)
        batch: list[bytes | bytearray] = [messages.set_link(INTERFACE_INDEX, up=up) for up in (False, True)]
        if link_local is not None:  # the kernel removes IPv6 addresses when a link goes down
            batch.append(host_ipv6.address(INTERFACE_INDEX, IPv6Interface((link_local, 64))))
        self._sockets[switch].request(batch, f"restart {switch}")

    def set_link(self, switch: str, port: str, *, up: bool) -> None:
        """Set a switch port administratively up or down.

        The interface at the other end of the link gains or loses its carrier accordingly.
        """
        if (switch, port) not in self.bundles:
            message = messages.set_link(self.port_index(switch, port), up=up)
            self._sockets[switch].request((message,), f"set {port} of {switch} {'up' if up else 'down'}")
        self._up[switch, port] = up
        self._wiring.carrier_follows(switch, port, up=up)

    def set_mtu(self, switch: str, port: str, mtu: int) -> None:
        """Set the MTU of a switch port, which limits the frames in both directions."""
        message = messages.set_link(self.port_index(switch, port), mtu=mtu)
        self._sockets[switch].request((message,), f"set the MTU of {port} of {switch}")

    def set_bridge_mtu(self, switch: str, mtu: int) -> None:
        """Set the MTU of a switch's bridge, which then no longer follows its ports."""
        message = messages.set_link(INTERFACE_INDEX, mtu=mtu)
        self._sockets[switch].request((message,), f"set the MTU of {switch}")

    def start_queues(self, switch: str, port: str) -> None:
        """Enable transmission on a port that has just gained its carrier, and on the attached host.

        The kernel reports a link as up before it has activated the transmit queue, and drops frames until
        then. Changing the queue length restarts the queue immediately.
        """
        if (switch, port) in self.bundles:
            return
        length = next(self._queue_lengths)
        message = messages.set_link(self.port_index(switch, port), queue_length=length)
        self._sockets[switch].request((message,), f"restart the transmit queue of {port} of {switch}")
        if (host := self._plugged.get((switch, port))) is not None:
            index, lengths = self._hosts[host].index, (length, messages.QUEUE_LENGTH)
            self._host_request(host, [messages.set_link(index, queue_length=each) for each in lengths])

    def set_host_link(self, host: str, *, up: bool) -> None:
        """Bring a host's interface up or down.

        When the interface goes down, the kernel removes its neighbour entries, routes and IPv6 addresses, but
        not its IPv4 address. The routes and IPv6 addresses are restored when the interface comes up.
        """
        if up and host not in self._hosts_down:
            return
        (self._hosts_down.discard if up else self._hosts_down.add)(host)
        spec = self._hosts[host]
        batch: list[bytes | bytearray] = [messages.set_link(spec.index, up=up)]
        if up and spec.managed:
            # Add the addresses after the link is up. Otherwise the kernel loses its source filters if there
            # is no carrier.
            inet6 = () if spec.inet6 is None else host_ipv6.addresses(spec.index, spec.inet6)
            batch += inet6[:1] if host in self._unaddressed else (*inet6, *_routes(spec))
        self._host_request(host, batch)
        self._wiring.carrier_follows(host, INTERFACE, up=up)

    def set_host_addresses(self, host: str, *, present: bool) -> None:
        """Remove or restore the configured addresses of a host's interface. Raises RefusedError.

        With the IPv4 address, the kernel removes the interface's IPv4 routes and neighbour entries.
        """
        if present and host not in self._unaddressed:
            return
        (self._unaddressed.discard if present else self._unaddressed.add)(host)
        spec, gone = self._hosts[host], not present
        address = IPv4Interface((spec.address, spec.prefix_length))
        batch: list[bytes | bytearray] = [messages.address(spec.index, address, gone=gone)]
        if host not in self._hosts_down:
            batch += () if spec.inet6 is None else host_ipv6.addresses(spec.index, spec.inet6, gone=gone)[1:]
            batch += _routes(spec) if present else ()
        self._host_request(host, batch)

    def static_routes(self, host: str) -> tuple[StaticRoute, ...]:
        """Return the routes that the lab gives to the interface of a plain host."""
        return self._hosts[host].static_routes

    def set_static_routes(self, host: str, routes: tuple[StaticRoute, ...]) -> None:
        """Replace the routes that the lab gives to the interface of a plain host, now and after a boot."""
        spec = self._hosts[host]
        self._hosts[host] = replace(spec, static_routes=routes)
        removals = [messages.static_route(spec.index, route, gone=True) for route in spec.static_routes]
        for message in (*removals, *(messages.static_route(spec.index, route) for route in routes)):
            with suppress(RefusedError):  # a command may have removed the route, or set the interface down
                self._host_request(host, (message,))

    def renew_addresses(self, host: str) -> None:
        """Add a host's IPv6 addresses again, so that it reports the groups that belong to them."""
        index, inet6 = self._hosts[host].index, self._hosts[host].inet6
        if inet6 is not None and inet6.mld_version == 1:
            # A removal would send a Done, which advances a Linux bridge's next general query.
            with suppress(RefusedError):  # the kernel sends the reports before it rejects the duplicate
                self._host_request(host, host_ipv6.addresses(index, inet6)[:1])
        elif inet6 is not None:
            gone = host_ipv6.addresses(index, inet6, gone=True)
            self._host_request(host, (*gone, *host_ipv6.addresses(index, inet6)))

    def set_neighbours(self, host: str, neighbours: Iterable[tuple[Address, str]]) -> None:
        """Add permanent entries to a host's neighbour table, given as (IP address, MAC address) pairs."""
        index = self._hosts[host].index
        batch = [messages.neighbour(index, address, mac) for address, mac in neighbours]
        self._host_request(host, batch)

    def _host_request(self, host: str, batch: Sequence[bytes | bytearray]) -> None:
        with NetlinkSocket(namespace=self.host_fd(host)) as socket:
            socket.request(batch, f"configure {self._hosts[host].interface} of {host}")


def _configure(host: HostSpec) -> None:
    """Configure a host's interface and bring it up. Must be called inside the host's namespace."""
    if host.inet6 is not None:
        host_ipv6.write_settings(host.interface, host.inet6)
    if host.rp_filter is not None:  # the larger value applies, and Mininet's namespaces inherit both
        (_IPV4_SETTINGS / "all/rp_filter").write_text("0", encoding="ascii")
        (_IPV4_SETTINGS / host.interface / "rp_filter").write_text(str(host.rp_filter), encoding="ascii")
    if host.forwards:
        _forward(host)
    settings = HostSettings(
        igmpv2_report_interval_ms=host.unsolicited_v2_ms,
        igmpv3_report_interval_ms=host.unsolicited_v3_ms,
        force_igmp_version=host.igmp_version or 0,
        ipv6=host.ipv6 if host.mtu >= ipv6.MIN_MTU else None,
    )
    inet6 = () if host.inet6 is None else host_ipv6.addresses(host.index, host.inet6)
    if host.link_local is not None and settings.ipv6 and host_ipv6.is_enabled(host.interface):
        inet6 = (host_ipv6.address(host.index, IPv6Interface((host.link_local, 64))),)
    batch: tuple[bytes | bytearray, ...] = (
        messages.host_settings(host.index, settings),
        messages.address(host.index, IPv4Interface((host.address, host.prefix_length))),
        *inet6,
        messages.link_up(host.index),
        *_routes(host),
    )
    if host.bridged and inet6:  # a new bridge is already up, and has generated its own link-local address
        batch = (messages.set_link(host.index, up=False), *batch)
    with NetlinkSocket() as socket:
        socket.request(batch, f"configure {host.interface} of {host.name}")


def _routes(host: HostSpec) -> list[bytes]:
    """Return the messages that add an interface's routes. The interface must be up."""
    return [
        *(messages.route(host.index, address) for address in host.routes),
        *(messages.route(host.index, address, gateway=ABSENT_GATEWAY) for address in host.unreachable),
        *((messages.default_route(host.index),) if host.default_route else ()),
        *(messages.static_route(host.index, route) for route in host.static_routes),
    ]


def _forward(host: HostSpec) -> None:
    """Enable unicast forwarding on a router interface, and proxy ARP if its network needs that.

    Proxy ARP answers for the addresses that are reachable through the router's other interfaces.
    """
    settings = {f"ipv4/conf/{host.interface}/rp_filter": 0, "ipv4/ip_forward": 1}
    if host.proxy_arp:
        settings[f"ipv4/conf/{host.interface}/proxy_arp"] = 1
        settings[f"ipv4/neigh/{host.interface}/proxy_delay"] = 0
    if host.inet6 is not None:
        settings["ipv6/conf/all/forwarding"] = 1
    for name, value in settings.items():
        (_NET_SETTINGS / name).write_text(str(value), encoding="ascii")


def _describe_port(switch: str, port: str, state: LinkState | None) -> str:
    if state is None:
        return f"{port} of {switch} does not exist"
    bridged = "" if state.port_state is None else f" and {state.port_state.name}"
    return f"{port} of {switch} is {state.oper_state.name}{bridged}"
