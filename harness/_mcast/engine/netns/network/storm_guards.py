"""Bound and report the storms in the loops that the planner cannot know.

The commands of a host can bridge its adapters, and a native spanning tree forms a loop when it loses BPDUs. A
frame then circulates for ever, which also stops the clock of a lab in virtual time. A rate limit far above
the scenario's traffic discards that frame. The lab then sends a broadcast to test whether the loop still
exists, and ends the run if it persists.
"""

import socket
from collections.abc import Iterable, Sequence
from contextlib import suppress
from dataclasses import dataclass
from itertools import pairwise

from _mcast.analysis.observations.model import Remark
from _mcast.config.ovs_commands import VSCTL
from _mcast.engine.common.guest import is_guest_kernel
from _mcast.errors import HostRefusedError, LoopError
from _mcast.name_matching import format_names
from _mcast.net.protocols.fragments import packet_sizes
from _mcast.net.sockets.loop import Alarm
from _mcast.net.wire import probe
from _mcast.net.wire.ethernet import ETHERTYPE_IPV4, ETHERTYPE_IPV6
from _mcast.plan.types.devices import HostCommand
from _mcast.plan.types.model import Cast, Plan
from ..lab_part import LabContext, LabPart
from ..links.fabric import Fabric
from ..linux import matches, nft
from ..linux.namespaces import inside
from ..linux.netlink import NETLINK_NETFILTER, NetlinkSocket

_TABLE = "storm-guard"
_FIRST_PORT_ID = 0x7F000100
"""A netlink port ID above all process IDs. A random ID would change the random timers of a seeded lab."""
_PRIORITY = -200
"""The usual priority of bridge filters. With br_netfilter, IP packets skip a chain of priority 0."""
_POLL_S = 0.5
_IDLE_POLL_S = 10.0
"""The interval while no device is expected to forward frames. A poll is expensive in virtual time."""
_TOLERATED_POLLS = 7
"""A spanning tree ends a loop with its next BPDU, so a storm of up to two hello times is not an error."""
_SPARE_RATE_PER_S = 1000
"""The rate that is allowed for the control protocols, in addition to twice the rate of the streams."""
_PROGRAM_RATE_PER_S = 10_000
"""The rate that is allowed for tools, programs and bulk flows, whose frames are not planned."""
_REPORTS_PER_S = 100
"""The spare rate for IGMP and MLD. They circulate slowly, because an emulated switch forwards them itself."""
_UNICAST_FACTOR = 10
_TO_GROUP: nft.Rule = (nft.payload((0, 1), base=nft.Base.LINK), nft.mask(b"\x01"), nft.compare(b"\x01"))
_NOT_UDP: nft.Rule = (
    nft.meta(nft.Meta.NFT_META_L4PROTO),
    nft.compare(bytes([socket.IPPROTO_UDP]), nft.Cmp.NFT_CMP_NEQ),
)
_BROADCAST_WITHOUT_IP: nft.Rule = (
    *_TO_GROUP,
    nft.meta(nft.Meta.NFT_META_PROTOCOL),
    nft.compare(ETHERTYPE_IPV4.to_bytes(2), nft.Cmp.NFT_CMP_NEQ),
    nft.compare(ETHERTYPE_IPV6.to_bytes(2), nft.Cmp.NFT_CMP_NEQ),
)
_DATAGRAMS = [(nft.payload((at, len(probe.MAGIC))), nft.compare(probe.MAGIC)) for at in probe.PACKET_OFFSETS]
_OF_KNOWN_RATE = (_BROADCAST_WITHOUT_IP, (*_TO_GROUP, *_NOT_UDP), *_DATAGRAMS)
"""The selectors of the control protocols that use broadcast or multicast, and of the streams' datagrams."""
_PROBE = b"\xff" * 6 + b"\x02\xcb\0\0\0\x03" + b"\x88\xb5" + bytes(46)
"""A broadcast with the EtherType for local experiments, which all hosts ignore."""

_Chain = tuple[int, nft.Hook, str | None]
"""The family, the hook and the interface of a chain."""


@dataclass(slots=True, kw_only=True)
class _Guard:
    """The rate limits of one device. ``rules`` is their latest dump, which includes the drop counters."""

    device: str
    table: str
    namespace: int
    owner: NetlinkSocket
    chains: Sequence[_Chain]
    rules: bytes = b""

    def load(self, table: str, rules: Sequence[nft.Rule], *, is_owned: bool) -> None:
        """Create a table with the rules in each chain. An owned table ends when ``owner`` is closed."""
        families = dict.fromkeys(family for family, _, _ in self.chains)
        messages = [nft.new_table(family, table, owned=is_owned) for family in families]
        for number, (family, hook, port) in enumerate(self.chains):
            messages.append(nft.new_chain(family, table, f"limit{number}", hook, _PRIORITY, port))
            messages += (nft.new_rule(family, table, f"limit{number}", rule) for rule in rules)
        with suppress(HostRefusedError):  # a lab without a loop also works on a kernel that lacks the hooks
            self.owner.transaction(messages, f"limit storms on {self.device}")

    def has_dropped(self) -> bool:
        """Return whether the limits have dropped a frame since the previous call."""
        before, self.rules = self.rules, nft.rule_bodies(self.owner.dump(nft.get_rules(self.table)))
        return self.rules != before

    def send_probes(self) -> None:
        """Send a broadcast on every interface of the device."""
        with inside(self.namespace), socket.socket(socket.AF_PACKET, socket.SOCK_RAW) as sender:
            for _, interface in socket.if_nameindex():
                with suppress(OSError):  # the interface is down
                    sender.sendto(_PROBE, (interface, 0))


class StormGuards(LabPart):
    """The rate limits on the hosts that bridge, and on the links of a native spanning tree."""

    def __init__(self, lab: LabContext, fabric: Fabric) -> None:
        super().__init__(lab)
        self._fabric = fabric
        self._guards: dict[tuple[str, str], _Guard] = {}
        """The guards, keyed by device and table."""
        self._rules: list[nft.Rule] = []
        self._stormy_polls = 0
        self._may_loop = False
        self._alarm = Alarm(lab.loop, lambda _: self._poll())

    def start(self, *, runs_programs: bool, runs_user_programs: bool) -> None:
        """Install the limits. This must happen before a loop can be closed."""
        plan = self._plan
        self._rules = _limits(plan, runs_programs=runs_programs)
        self._may_loop = runs_user_programs or bool(plan.native_trees)
        for name in plan.linux_hosts:
            self.guard_host(name)
        if any(plan.impaired_ever) or plan.linux_hosts or runs_programs:  # otherwise, no BPDU can be lost
            ends = [end for link in plan.links for end in (link.a, link.b)]
            for tree in plan.native_trees:
                ports = [self._fabric.link_interface(*end)[1] for end in ends if end[0] == tree.switch]
                self._install(tree.switch, self._fabric.switch_fd(tree.switch), ports)

    def guard_host(self, name: str) -> None:
        """Install the limits in the current namespace of a host, if its commands can forward frames."""
        words = planned_words(self._plan, name)
        adapters = []
        if VSCTL in words or may_redirect_frames(words):  # these bypass the hook of Linux bridges
            adapters = [host.interface for host in self._plan.interfaces_of(name)]
        if adapters or may_bridge_frames(words):
            self._may_loop = True
        self._install(name, self._fabric.host_fd(name), adapters, has_bridges="bridge" in words)

    def guard_repeater(self, name: str, namespace: int, port: str) -> None:
        """Limit the frames that a switch port sends to a host whose kernel may repeat them.

        The limit cannot be on the host, because the copies of ``tc mirred`` skip its hooks. It does not apply
        to the UDP and TCP traffic of programs, whose rate is unknown.
        """
        table = f"{_TABLE}-{len(self._guards)}"
        rate_per_s = _UNICAST_FACTOR * (_SPARE_RATE_PER_S + _stream_rate_per_s(self._plan))
        rules = [(*selector, *_drop_above(rate_per_s, burst=rate_per_s)) for selector in _OF_KNOWN_RATE]
        owner = NetlinkSocket(NETLINK_NETFILTER, namespace=namespace, port=_FIRST_PORT_ID + len(self._guards))
        chains = [(nft.NFPROTO_NETDEV, nft.Hook.NETDEV_EGRESS, port)]
        self._add(_Guard(device=name, table=table, namespace=namespace, owner=owner, chains=chains), rules)

    def _install(self, name: str, namespace: int, ports: list[str], *, has_bridges: bool = False) -> None:
        """Limit the frames that the ``ports`` send, and the frames that any Linux bridge forwards."""
        if (name, _TABLE) in self._guards:
            self._guards.pop((name, _TABLE)).owner.close()
        chains: list[_Chain] = []
        chains += [(nft.NFPROTO_NETDEV, nft.Hook.NETDEV_EGRESS, port) for port in dict.fromkeys(ports)]
        chains += [(nft.NFPROTO_BRIDGE, nft.Hook.FORWARD, None)] if has_bridges else []
        if not chains:
            return
        owner = NetlinkSocket(NETLINK_NETFILTER, namespace=namespace)
        guard = _Guard(device=name, table=_TABLE, namespace=namespace, owner=owner, chains=chains)
        self._add(guard, self._rules)

    def _add(self, guard: _Guard, rules: Sequence[nft.Rule]) -> None:
        self._guards[guard.device, guard.table] = guard
        guard.load(guard.table, rules, is_owned=True)
        guard.has_dropped()
        self._alarm.set(self._loop.now())

    def close(self) -> None:
        """Replace the limits with rules that drop all frames until the kernel has removed the namespaces.

        The teardown can close a loop, for example when it ends the silence of a link.
        """
        while self._guards:
            _, guard = self._guards.popitem()
            guard.load(f"{guard.table}-closed", [(nft.verdict(nft.DROP),)], is_owned=False)
            guard.owner.close()

    def _poll(self) -> None:
        """Record the start of a storm. Raises LoopError if the storm lasts, or if the run ends during it."""
        stormy = [guard for guard in self._guards.values() if guard.has_dropped()]
        names = list(dict.fromkeys(guard.device for guard in stormy))
        now_s = self._clock.now()
        ends_soon = self._plan.duration_s - now_s < _IDLE_POLL_S + _POLL_S
        may_loop = self._may_loop and any(table == _TABLE for _, table in self._guards)
        interval_s = _POLL_S if names or may_loop or ends_soon else _IDLE_POLL_S
        self._alarm.set(self._loop.now() + interval_s / self._clock.speed)
        if not names:
            self._stormy_polls = 0
            return
        self._stormy_polls += 1
        problem = f"a loop causes a broadcast storm through {format_names(names)}"
        if self._stormy_polls == 1:
            self._emit(Remark(at_s=now_s, text=f"{problem}, which the lab limits"))
        if self._stormy_polls > _TOLERATED_POLLS or 0 <= self._plan.duration_s - now_s < _POLL_S:
            raise LoopError(f"{problem}; fix: {self._remedy(stormy)}")
        for guard in stormy:
            guard.send_probes()

    def _remedy(self, stormy: list[_Guard]) -> str:
        names = {guard.device for guard in stormy if guard.table == _TABLE}
        if not names:
            return "let only one host repeat frames between the same networks"
        if names.isdisjoint(self._plan.linux_hosts):
            return 'STP does not block a unidirectional link, so use RSTP, or remove "native"'
        return (
            "the switches send no BPDUs to a host's bridge, so remove one of its ports, enable STP on it "
            '(stp_state 1), or describe it under "bridges" and set "spanning_tree"'
        )


def command_words(commands: Iterable[HostCommand]) -> list[str]:
    """Return the arguments of commands, and the words of their input."""
    words: list[str] = []
    for command in commands:
        words += (*command.argv, *command.input.split())
    return words


def planned_words(plan: Plan, name: str) -> list[str]:
    """Return the words of a host's commands, including those of the timeline."""
    words = command_words(plan.host(name).commands)
    for action in plan.actions:
        if action.target == name:
            words += command_words(action.commands)
    return words


def may_redirect_frames(words: Sequence[str]) -> bool:
    """Return whether the words of a host's commands make tc or nftables send frames to an interface."""
    return not {"mirred", "fwd", "dup"}.isdisjoint(words)


def may_bridge_frames(words: Sequence[str]) -> bool:
    """Return whether the words of a host's commands give a master a second port, or enable hairpin mode."""
    masters = [name for keyword, name in pairwise(words) if keyword == "master"]
    return len(set(masters)) < len(masters) or ("hairpin", "on") in pairwise(words)


def _stream_rate_per_s(plan: Plan) -> int:
    """Return twice the rate at which the senders of all streams send packets, including fragments."""
    mtu = min((host.mtu for host in plan.hosts), default=0)
    rate_per_s = 0
    for stream in plan.streams:
        copies = 1 if stream.cast is Cast.MULTICAST else len(stream.receivers)
        copies *= len(packet_sizes(stream.size, mtu, stream.group.version))
        rate_per_s += round(2 * len(stream.senders) * copies * max(stream.rate_per_s, stream.burst - 1))
    return rate_per_s


def _limits(plan: Plan, *, runs_programs: bool) -> list[nft.Rule]:
    """Return the rules that drop the frames which a plan's own traffic cannot explain."""
    rate_per_s = _PROGRAM_RATE_PER_S if runs_programs or plan.tools or plan.bulk else _SPARE_RATE_PER_S
    # The limit of a Linux bridge counts a flooded frame once for each port to which it is forwarded.
    ports = (planned_words(plan, name).count("master") for name in plan.linux_hosts)
    rate_per_s += _stream_rate_per_s(plan) * max([1, *(count - 1 for count in ports)])
    reports_per_s = _REPORTS_PER_S + sum(len(stream.receivers) for stream in plan.streams)
    speed = max(1.0, plan.speed)
    rules = [(*_TO_GROUP, *_drop_above(rate_per_s * speed, burst=rate_per_s))]
    report_limit = _drop_above(reports_per_s * speed, burst=10 * reports_per_s)
    rules += ((*protocol, *report_limit) for protocol in (matches.IGMP, *matches.MLD))
    if is_guest_kernel():  # in real time, a program can send unicast as fast as a storm does
        rules.append(_drop_above(rate_per_s * _UNICAST_FACTOR, burst=rate_per_s * _UNICAST_FACTOR))
    return rules


def _drop_above(rate_per_s: float, *, burst: int) -> nft.Rule:
    return (nft.faster_than(round(rate_per_s), burst), nft.expression("counter"), nft.verdict(nft.DROP))
