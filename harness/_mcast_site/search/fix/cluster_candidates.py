"""Candidate changes to the kronosnet, token, quorum and fencing settings of a cluster.

No candidate lets two parts of a cluster have quorum at once. In particular, none enables ``two_node``, lowers
the expected votes, or disables ``wait_for_all`` where another option depends on it.
"""

from collections.abc import Iterable, Iterator, Mapping
from dataclasses import dataclass, replace
from typing import Any

from _mcast.config.cluster import MAX_LINKS, KnetLink, LinkMode, Transport
from _mcast.net.protocols.totem.config import CONSENSUS_FACTOR, TOKEN_COEFFICIENT_S, TOKEN_S, total_token_s
from _mcast.plan.types.fencing import STARTUP_GRACE_S, FencingKind
from _mcast.plan.types.model import Plan
from _mcast.plan.workloads.corosync import PlanCorosync
from .model import CandidateChange, Risk

_LONGER_TOKENS_S = (5.0, 10.0)
_FENCING_TOKENS_S = (*_LONGER_TOKENS_S, 20.0, 30.0)
"""The token timeouts to propose if a node that leaves the ring is fenced."""
_FENCE_DELAY_S = 15.0
_SHORT_COEFFICIENT_S = 0.125
"""The token coefficient that current releases of Proxmox VE give to new clusters."""
_SLOW_DETECTION_S = 15.0
"""The failure detection time at or above which shorter timers are proposed."""
_FIXED_MTUS = (1400, 1000)
_SMALL_MESSAGE = 800
_MAX_PRIORITY = 255
_MAX_SERVERS = 3
_NEEDS_REPAIR = "the former link remains the fallback, and still needs repair if it is faulty"
_MIN_NODES_TO_SHRINK = 4


def setting_changes(plan: Plan) -> Iterator[CandidateChange]:
    """Yield the candidate changes to the settings of every cluster in a plan."""
    for tool in plan.tools:
        if not isinstance(tool, PlanCorosync):
            continue
        cluster = _Cluster(plan, tool)
        yield from cluster.unsafe_quorum()
        if tool.transport is Transport.KNET:
            yield from cluster.link_repairs()
        # The remaining changes alter only the reaction to a failure.
        if plan.actions or plan.impaired or tool.starts:
            yield from cluster.timers()
            yield from cluster.quorum_rules()
            yield from cluster.fence_delays()
            if tool.transport is Transport.KNET:
                yield from cluster.link_choices()


def permitted_tokens(plan: Plan, tool: PlanCorosync) -> dict[float, CandidateChange]:
    """Return the change for each longer token timeout, in whole seconds, that the fencing policy permits."""
    return dict(_Cluster(plan, tool).longer_tokens(range(1, int(_FENCING_TOKENS_S[-1]) + 1)))


@dataclass(frozen=True, slots=True)
class _Cluster:
    plan: Plan
    tool: PlanCorosync

    def _change(self, text: str, risk: Risk, values: dict[str, str], about: str = "") -> CandidateChange:
        changes = tuple(
            (("traffic", self.tool.name, *key.split(".")), value) for key, value in values.items()
        )
        return CandidateChange(text=text, risk=risk, changes=changes, about=about, tunes_cluster=True)

    def link_repairs(self) -> Iterator[CandidateChange]:
        """Propose adding a link on each unused interface, and restoring the default ping timers and MTU."""
        tool, links = self.tool, self.tool.knet.links
        number = min(set(range(MAX_LINKS + 1)) - {link.number for link in links})
        for interface in self._unused_interfaces() if number < MAX_LINKS else ():
            text = f"add link {number} on {interface} to {tool.name}"
            yield self._change(text, Risk.NONE, self._links(links, {number: interface}))
            priority = max(link.priority for link in links) + 1
            if tool.knet.link_mode is LinkMode.PASSIVE and priority <= _MAX_PRIORITY:
                values = self._links(links, {number: _mapping({"on": interface, "priority": priority})})
                yield self._change(f"{text}, with the highest priority", Risk.SOME, values, _NEEDS_REPAIR)
        # A scenario can override the timers of an embedded configuration, but it cannot remove them.
        is_embedded = any("knet_ping" in key for key, _ in tool.verbatim)
        usual: dict[str, Any] = {
            "ping_interval_s": tool.token_s / 4 if is_embedded else None,
            "ping_timeout_s": tool.token_s / 2 if is_embedded else None,
        }
        if any(link.ping_interval_s or link.ping_timeout_s or link.pong_count != 2 for link in links):
            reset = (replace(link, pong_count=2, **usual) for link in links)
            text = f"use the default ping timers on the links of {tool.name}"
            yield self._change(text, Risk.NONE, self._links(reset))
        if tool.knet.mtu is not None:
            yield self._change(f"let {tool.name} discover the path MTU", Risk.NONE, {"knet_mtu": "0"})

    def _links(self, links: Iterable[KnetLink], added: Mapping[int, str] | None = None) -> dict[str, str]:
        """Return a complete value for the key ``links``, which a scenario can write in several forms."""
        entries = {}
        for link, old in zip(links, self.tool.knet.links, strict=True):
            interfaces = {self.plan.host(end).interface for end in self.tool.endpoints(link)}
            keys = {
                "on": interfaces.pop() if len(interfaces) == 1 else None,
                "priority": link.priority if link.priority != 1 else None,
                "port": link.port,
                "ping_interval": link.ping_interval_s and _milliseconds(link.ping_interval_s),
                "ping_timeout": link.ping_timeout_s and _milliseconds(link.ping_timeout_s),
                "pong_count": link.pong_count if old.pong_count != 2 else None,
            }
            entries[link.number] = _mapping(keys)
        return {"links": _mapping(entries | dict(added or {}))}

    def _unused_interfaces(self) -> list[str]:
        used = {end for link in self.tool.knet.links for end in self.tool.endpoints(link)}
        free = [
            {
                device.interface
                for device in self.plan.hosts
                if device.owner == self.plan.host(node).owner and device.name not in used
            }
            for node in self.tool.hosts
        ]
        return sorted(set.intersection(*free))

    def link_choices(self) -> Iterator[CandidateChange]:
        """Propose a different link mode, a different preferred link, or a fixed MTU."""
        tool, knet = self.tool, self.tool.knet
        if len(knet.links) > 1 and knet.link_mode is not LinkMode.ACTIVE:
            about = "every packet is then sent on all links, and a faulty link still needs repair"
            yield self._change(
                f"use all links of {tool.name} at once", Risk.SOME, {"link_mode": "active"}, about
            )
        best = max(knet.links, key=lambda link: (link.priority, -link.number))
        for link in knet.links if knet.link_mode is LinkMode.PASSIVE else ():
            if link is not best and best.priority < _MAX_PRIORITY:
                values = self._links(
                    replace(other, priority=best.priority + 1) if other is link else other
                    for other in knet.links
                )
                yield self._change(
                    f"prefer link {link.number} of {tool.name}", Risk.SOME, values, _NEEDS_REPAIR
                )
        for mtu in _FIXED_MTUS if tool.size > _SMALL_MESSAGE else ():
            if knet.mtu is None or mtu < knet.mtu:
                about = "the network still drops the large packets of other programs"
                text = f"set knet_mtu to {mtu} for {tool.name}"
                yield self._change(text, Risk.SOME, {"knet_mtu": str(mtu)}, about)

    def timers(self) -> Iterator[CandidateChange]:
        """Propose a shorter token timeout for a slow cluster, and a longer one to tolerate an outage."""
        tool, times = self.tool, self.tool.times
        token_s, step_s = self._configured_s()
        is_slow = tool.token_s + (times.consensus_s or CONSENSUS_FACTOR * tool.token_s) >= _SLOW_DETECTION_S
        if is_slow and step_s > _SHORT_COEFFICIENT_S and len(tool.hosts) > 2:
            text = f"set token_coefficient to {_milliseconds(_SHORT_COEFFICIENT_S)} for {tool.name}"
            yield self._change(text, Risk.NONE, self._timers(None, _SHORT_COEFFICIENT_S))
        if is_slow and (token_s > TOKEN_S or times.consensus_s is not None):
            text = f"use the default token and consensus timeouts for {tool.name}"
            yield self._change(text, Risk.NONE, self._timers(TOKEN_S, step_s))
        if token_s < TOKEN_S and not tool.transport.needs_multicast:
            text = f"use the default token timeout of {TOKEN_S:g} s for {tool.name}"
            yield self._change(text, Risk.NONE, self._timers(TOKEN_S, step_s))
        for _, change in self.longer_tokens(_LONGER_TOKENS_S if tool.fencing is None else _FENCING_TOKENS_S):
            yield change

    def longer_tokens(self, choices_s: Iterable[float]) -> Iterator[tuple[float, CandidateChange]]:
        """Yield those of some ascending token timeouts that are longer and safe, each with its change."""
        tool, fencing = self.tool, self.tool.fencing
        token_s, step_s = self._configured_s()
        if fencing is None and tool.transport.needs_multicast:
            return
        for longer_s in choices_s:
            total_s = (1 + CONSENSUS_FACTOR) * total_token_s(longer_s, step_s, len(self.tool.hosts))
            # The Proxmox watchdog is not fed during a stall, so one failed node could reset all the others.
            if fencing is not None and fencing.kind is FencingKind.PROXMOX and total_s >= fencing.safe_s:
                return
            if longer_s > token_s:
                about = f"the fault remains, and a failed node then stalls the cluster for {total_s:.0f} s"
                text = f"raise the token timeout of {tool.name} to {longer_s:g} s"
                yield longer_s, self._change(text, Risk.SOME, self._timers(longer_s, step_s), about)

    def _configured_s(self) -> tuple[float, float]:
        """Return the token timeout and its coefficient."""
        times = self.tool.times
        token_s = TOKEN_S if times.token_s is None else times.token_s
        step_s = TOKEN_COEFFICIENT_S if times.token_coefficient_s is None else times.token_coefficient_s
        return token_s, step_s

    def fence_delays(self) -> Iterator[CandidateChange]:
        """Propose a delay that lets one node of a two-node Pacemaker cluster win the fencing race."""
        tool, fencing = self.tool, self.tool.fencing
        if fencing is None or fencing.kind is not FencingKind.PACEMAKER or len(tool.hosts) != 2:
            return
        delays, grace_s = dict(fencing.delays), fencing.startup_grace_s
        for node, peer in (tool.hosts, tool.hosts[::-1]):
            delay_s = delays.get(peer, 0.0) + _FENCE_DELAY_S
            if delay_s <= delays.get(node, 0.0):
                continue
            keys = {
                "policy": fencing.kind.value,
                "delay": _mapping({name: f"{own_s:g}s" for name, own_s in {**delays, node: delay_s}.items()}),
                "startup_grace": None if grace_s == STARTUP_GRACE_S else f"{grace_s:g}s",
            }
            text = f"delay the fencing of {node} by {delay_s:g} s (pcmk_delay_base)"
            about = (
                f"{peer} then loses every fencing race, and takes over {delay_s:g} s later if {node} fails"
            )
            yield self._change(text, Risk.SOME, {"fencing": _mapping(keys)}, about)

    def _timers(self, token_s: float | None, step_s: float) -> dict[str, str]:
        values = {} if token_s is None else {"token": _milliseconds(token_s)}
        values["token_coefficient"] = _milliseconds(step_s)  # "token" alone would reset the coefficient
        if self.tool.times.consensus_s is not None:
            total_s = total_token_s(
                token_s or self.tool.times.token_s or TOKEN_S, step_s, len(self.tool.hosts)
            )
            values["consensus"] = _milliseconds(CONSENSUS_FACTOR * total_s)
        return values

    def unsafe_quorum(self) -> Iterator[CandidateChange]:
        """Propose correcting the settings that permit split brain."""
        tool = self.tool
        if tool.two_node and len(tool.hosts) > 2:
            yield self._change(f"disable two_node for {tool.name}", Risk.NONE, {"two_node": "false"})
        if tool.expected_votes < sum(tool.votes) and not tool.quorum.allow_downscale:
            text = f"raise the expected votes of {tool.name} to {sum(tool.votes)}"
            yield self._change(text, Risk.NONE, {"expected_votes": str(sum(tool.votes))})
        if tool.two_node and tool.quorum.wait_for_all is False:
            yield self._change(f"enable wait_for_all for {tool.name}", Risk.NONE, {"wait_for_all": "on"})

    def quorum_rules(self) -> Iterator[CandidateChange]:
        """Propose rules that keep one part of the cluster quorate in more situations."""
        tool, quorum = self.tool, self.tool.quorum
        if quorum.device is not None:
            yield from self._device_rules()
            return
        is_even = sum(tool.votes) % 2 == 0
        without_two_node = {"two_node": "false"} if tool.two_node else {}
        for server in self._servers() if is_even else ():
            values = {"quorum_device": f"{{on: {server}}}", **without_two_node}
            conflicts = ("auto_tie_breaker", "last_man_standing", "allow_downscale")
            values |= {key: "off" for key in conflicts if getattr(quorum, key)}
            if quorum.expected_votes is not None:
                values["expected_votes"] = str(max(quorum.expected_votes, sum(tool.votes) + 1))
            yield self._change(f"add a quorum device on {server} to {tool.name}", Risk.NONE, values)
        for end in ("lowest", "highest") if is_even else ():
            if not (quorum.auto_tie_breaker and quorum.auto_tie_breaker_node == end):
                text = f"give quorum to the half of {tool.name} that has the {end} node ID"
                about = "the other half has no quorum even if the preferred half has failed"
                yield self._change(text, Risk.SOME, {"auto_tie_breaker": end, **without_two_node}, about)
        if len(tool.hosts) >= _MIN_NODES_TO_SHRINK and not (quorum.last_man_standing or tool.two_node):
            text = f"enable last_man_standing and wait_for_all for {tool.name}"
            about = "the cluster then needs all of its nodes to start"
            yield self._change(text, Risk.SOME, {"last_man_standing": "on", "wait_for_all": "on"}, about)
        depends_on_waiting = tool.two_node or quorum.last_man_standing or quorum.auto_tie_breaker
        if quorum.wait_for_all and not depends_on_waiting and tool.expected_votes >= sum(tool.votes):
            about = "a majority then starts without waiting for the other nodes"
            yield self._change(
                f"disable wait_for_all for {tool.name}", Risk.SOME, {"wait_for_all": "off"}, about
            )

    def _device_rules(self) -> Iterator[CandidateChange]:
        tool, device = self.tool, self.tool.quorum.device
        assert device is not None
        if sum(tool.votes) % 2:
            about = "a single remaining node then has no quorum"
            text = f"remove the quorum device from {tool.name}, which has an odd number of votes"
            if tool.quorum.expected_votes is None:
                yield self._change(text, Risk.SOME, {"quorum_device": "off"}, about)
        host = self.plan.host(tool.qnetd_host)
        for server in self._servers():
            if server != host.owner:
                text = f"move the quorum device of {tool.name} to {server}"
                yield self._change(text, Risk.SOME, {"quorum_device.on": server})

    def _servers(self) -> list[str]:
        """Return the nodes outside the cluster, which could run qnetd."""
        members = {self.plan.host(node).owner for node in self.tool.hosts}
        return [node.name for node in self.plan.nodes if not node.node and node.name not in members][
            :_MAX_SERVERS
        ]


def _milliseconds(duration_s: float) -> str:
    return f"{round(duration_s * 1000)}ms"


def _mapping(values: Mapping[Any, Any]) -> str:
    return "{" + ", ".join(f"{key}: {value}" for key, value in values.items() if value is not None) + "}"
