"""Explains why a cluster node has or lacks quorum, from its recorded votes and its configuration."""

from collections.abc import Iterator
from dataclasses import replace

from _mcast.net.protocols.quorum.config import QuorumConfig
from _mcast.plan.types.model import Cast
from _mcast.plan.workloads.corosync import PlanCorosync
from _mcast.plan.workloads.quorum_rules import device_interface, find_block, quorum_config
from ..observations.history import History
from ..observations.model import ClusterQuorum
from ..observations.phrases import describe_address_problem, format_time
from .configured_names import with_chassis_names
from .network_state import NetworkState
from .reasons import sentences
from .steps import describe_interface_fault
from .tools.messages import is_caused_by_step
from .trace import build_case, hops_between

_DEVICE_MESSAGE_BYTES = 64


def explain_quorum(history: History, cluster: PlanCorosync, node: str, at_s: float) -> str:
    """State why a node has or lacks quorum. Return an empty string if the run has no quorum records."""
    network = NetworkState(history, at_s)
    if not history.clusters.is_on(node, at_s):
        return sentences(network, f"{node} is off")
    if not history.clusters.is_running(node, at_s):
        return sentences(network, f"{node} has stopped corosync")
    if history.clusters.is_paused(node, at_s):
        return sentences(network, f"{node} is paused")
    addresses = [
        f"{node} {describe_address_problem(found.problem, found.address, found.port)}"
        for found in history.clusters.unusable_addresses(cluster.number, node, at_s)
        if not is_caused_by_step(history, found)
    ]
    interfaces = (cluster.endpoints(link)[cluster.hosts.index(node)] for link in cluster.knet.links)
    faults = (describe_interface_fault(history, interface, at_s) for interface in interfaces)
    addresses += (f"{node} {fault}" for fault in faults if fault)
    state = history.clusters.quorum(cluster.number, node, at_s)
    if state is None:
        has_reports = history.clusters.quorum_reports(cluster.number, node) is not None
        return sentences(network, f"{node} has not reported any votes", *addresses) if has_reports else ""
    case = _QuorumCase(network, cluster, state, at_s)
    clauses = case.why_quorate() if state.quorate else case.why_not_quorate()
    return with_chassis_names(network, sentences(network, *clauses, *addresses))


def explain_device_vote(history: History, cluster: PlanCorosync, node: str, at_s: float) -> str:
    """State why a node does not have the vote of the quorum device."""
    network = NetworkState(history, at_s)
    state = history.clusters.quorum(cluster.number, node, at_s)
    clauses = () if state is None else _QuorumCase(network, cluster, state, at_s).why_no_device_vote()
    return with_chassis_names(network, sentences(network, *clauses))


class _QuorumCase:
    """The quorum state of one node at one time."""

    def __init__(
        self, network: NetworkState, cluster: PlanCorosync, state: ClusterQuorum, at_s: float
    ) -> None:
        self._network = network
        self._log = network.history.clusters
        self._cluster = cluster
        self._state = state
        self._node = state.host
        self._at_s = at_s
        self._config: QuorumConfig = quorum_config(cluster, state.host)
        self._members = self._log.members(cluster.number, state.host, at_s) or (state.host,)
        self._needed = state.expected_votes // 2 + 1
        self._count = f"{state.host} has {state.votes} of {state.expected_votes} expected votes"
        self._member_votes = sum(self._votes_of(member) for member in self._members)

    def why_quorate(self) -> Iterator[str]:
        """Yield the reasons why the node has quorum."""
        config, state = self._config, self._state
        if state.votes >= self._needed:
            yield f"{self._count}, which is a majority"
        elif config.is_two_node:
            yield f"{self._count}, but two_node gives quorum to any partition of one or two nodes"
        elif config.tie_breaker is not None:
            yield f"{self._count}, and auto_tie_breaker gives quorum to this half"
        else:
            yield self._count
        if config.device is not None and state.votes > self._member_votes:
            yield "the quorum device votes for this partition"
        elif state.expected_votes < sum(config.votes):
            if config.last_man_standing and not config.expected_votes:
                yield f"last_man_standing has lowered the expected votes from {sum(config.votes)}"
            elif config.expected_votes:
                yield f"expected_votes is {config.expected_votes}, but there are {sum(config.votes)} votes"
        if self._member_votes < state.votes - config.device_votes:
            yield "these votes belong to the previous ring, because the current ring is still synchronising"

    def why_not_quorate(self) -> Iterator[str]:
        """Yield the reasons why the node has no quorum."""
        config, state = self._config, self._state
        if self._member_votes > state.votes:
            yield f"{self._node} has joined a larger ring, but that ring has not finished synchronising"
        elif config.waits_for_all and (
            config.is_two_node or state.votes >= self._needed or self._has_won_tie
        ):
            implied = "" if config.wait_for_all else ", which two_node implies,"
            yield f"{self._count}, and wait_for_all{implied} withholds quorum until all of them are present"
        elif state.votes >= self._needed:
            yield f"{self._count}, but the votes needed for quorum do not fall when the expected votes do"
        else:
            yield f"{self._count} and needs {self._needed}"
            yield from self._options()
        if off := [host for host in self._cluster.hosts if not self._log.is_on(host, self._at_s)]:
            yield f"{' and '.join(off)} {'is' if len(off) == 1 else 'are'} off"
        absent = (host for host in self._cluster.hosts if not self._log.is_running(host, self._at_s))
        if stopped := [host for host in absent if host not in off]:
            yield f"corosync is stopped on {' and '.join(stopped)}"
        if config.device is not None and state.votes <= self._member_votes:
            yield from self.why_no_device_vote()

    @property
    def _is_half(self) -> bool:
        return self._state.votes == self._state.expected_votes // 2

    @property
    def _has_won_tie(self) -> bool:
        """Whether the node's partition has half of the votes and contains the auto_tie_breaker node."""
        choice, ids = self._config.tie_breaker, self._cluster.node_ids
        if choice is None or not self._is_half:
            return False
        preferred = choice[0] if isinstance(choice, tuple) else min(ids) if choice == "lowest" else max(ids)
        return preferred in ids and self._cluster.hosts[ids.index(preferred)] in self._members

    def _options(self) -> Iterator[str]:
        config, state = self._config, self._state
        if config.expected_votes and state.expected_votes > config.expected_votes:
            yield (
                f"expected_votes is set to {config.expected_votes}, but corosync raises it to the highest "
                "number of votes that it has seen"
            )
        if config.auto_tie_breaker is not None and self._is_half:
            if config.tie_breaker is None:
                yield "corosync disables auto_tie_breaker if the votes are odd and wait_for_all is off"
            elif not self._has_won_tie:
                yield "auto_tie_breaker prefers a node that is not in this half"
        if config.last_man_standing and max(config.votes) > 1:
            yield "corosync disables last_man_standing if a node has more than one vote"
        elif config.last_man_standing:
            yield (
                "last_man_standing lowers the expected votes only in a partition that has kept quorum for "
                f"{format_time(config.last_man_standing_window_s)}"
            )

    def why_no_device_vote(self) -> Iterator[str]:
        """Yield the reasons why the node does not have the vote of the quorum device."""
        plan, cluster, node = self._network.plan, self._cluster, self._node
        missing = "the vote of the quorum device is missing"
        if not cluster.qnetd_host:
            yield f"{missing} because the lab does not run qnetd"
            return
        server = plan.host(cluster.qnetd_host).owner
        block = find_block(plan, cluster, node)
        if not self._config.runs_device:
            yield f'{missing} because ffsplit requires "votes: 1" for the device and one vote for each node'
        elif not self._log.is_on(server, self._at_s):
            host = "the host qnetd" if server == "qnetd" else f"{server}, which runs qnetd,"
            yield f"{missing} because {host} is off"
        elif block is not None and block.rule:
            yield missing
            yield f"the firewall on {block.host} drops the TCP connection to qnetd: {block.rule}"
        elif cause := self._path_fault():
            yield f"{missing} because {node} cannot reach qnetd on {server}"
            yield cause
        elif winners := [host for host in cluster.hosts if self._has_device_vote(host)]:
            yield f"the quorum device votes for the partition of {' and '.join(winners)}"
        elif self._is_ffsplit and 2 * len(self._members) < len(cluster.hosts):
            yield "the ffsplit algorithm never votes for fewer than half of the nodes"
        else:
            yield f"the quorum device on {server} has not granted its vote to {node}"

    @property
    def _is_ffsplit(self) -> bool:
        return self._config.device is not None and self._config.device.algorithm == "ffsplit"

    def _has_device_vote(self, host: str) -> bool:
        number, at_s = self._cluster.number, self._at_s
        state = self._log.quorum(number, host, at_s)
        members = self._log.members(number, host, at_s)
        return (
            state is not None
            and host not in self._members
            and state.votes > sum(map(self._votes_of, members))
        )

    def _votes_of(self, host: str) -> int:
        return self._cluster.on(host).votes[self._cluster.hosts.index(host)]

    def _path_fault(self) -> str:
        """Return the cause of a drop between the node and qnetd in either direction, or an empty string."""
        network, cluster = self._network, self._cluster
        ends = (device_interface(network.plan, cluster, self._node), network.hosts[cluster.qnetd_host])
        if ends[0].owner == ends[1].owner:
            return ""
        stream = replace(cluster.answers()[0], cast=Cast.UNICAST, size=_DEVICE_MESSAGE_BYTES, ttl=64)
        if cluster.quorum.device is not None:
            stream = replace(stream, port=cluster.quorum.device.port)
        for sender, receiver in (ends, ends[::-1]):
            case = build_case(network, stream, sender.name, receiver.name, self._at_s)
            if stop := next((hop for hop in hops_between(case) if hop.passes is False), None):
                return stop.cause or stop.why
        return ""
