"""Simulations of a corosync cluster for ``check-change``, and the comparison of their results.

Changed settings matter only when something fails, so they are tried on an ideal network with one failure at a
time.
"""

import json
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass

from _mcast.analysis.observations.history import History
from _mcast.analysis.verdicts import phrases
from _mcast.analysis.verdicts.availability import Availability
from _mcast.analysis.verdicts.fencing import assess_cluster
from _mcast.config.cluster import ClusterConfig, Transport
from _mcast.engine.runner.predict import Prediction
from _mcast.plan.build import build
from _mcast.plan.types.model import Plan
from _mcast.plan.workloads.corosync import PlanCorosync
from _mcast.scenario.cluster_config.redaction import without_secrets
from _mcast.testing.trial import trial_scenario

_OBSERVED_S = 60
"""The length of the observation period that follows the time allowed for failure detection."""
_SERVER = "quorum-device"
_DEVICE_SUBNET = 9
"""The number of the quorum device's subnet. The corosync links use the numbers 0 to 7."""


@dataclass(frozen=True, slots=True, kw_only=True)
class ClusterResult:
    """The state of a cluster at the end of a simulation, and the outages that led to it.

    ``summary`` states the margin before fencing.
    """

    is_whole: bool
    quorate: tuple[str, ...]
    has_split_brain: bool
    fenced: tuple[str, ...]
    at_risk: tuple[str, ...]
    longest_pause_s: float
    summary: str
    fencing_conflict: str = ""


def measure_cluster(prediction: Prediction) -> ClusterResult:
    """Return the state of the only cluster in a prediction."""
    plan = prediction.outcome.plan
    history = History(prediction.records, plan)
    (cluster,) = plan.tools
    assert isinstance(cluster, PlanCorosync)
    log = history.clusters
    end_s = plan.duration_s - 1
    running = log.running(cluster.hosts, end_s)

    is_whole = True
    quorate = []
    for node in running:
        ring_members = log.members(cluster.number, node, end_s)
        if set(ring_members) != set(running):
            is_whole = False
        if log.is_quorate(cluster, node, end_s):
            quorate.append(node)

    assessment = assess_cluster(history, cluster)
    pauses_s = [pause.length_s for pause in assessment.pauses]
    return ClusterResult(
        is_whole=is_whole,
        quorate=tuple(quorate),
        has_split_brain=Availability(history, cluster).has_split_brain(),
        fenced=assessment.fenced,
        at_risk=assessment.at_risk,
        longest_pause_s=max(pauses_s, default=0.0),
        summary=assessment.summary,
        fencing_conflict=assessment.conflict,
    )


@dataclass(frozen=True, slots=True, kw_only=True)
class Failure:
    """A failure case to simulate. ``title`` completes a sentence that begins with "if"."""

    title: str
    crash: str = ""
    cut_links: tuple[int, ...] | None = ()
    """The links that fail between the two parts of the cluster. None stands for all links."""
    alone: str = ""
    """The only node in the second part. By default, the parts are the two halves of the cluster."""
    from_start: bool = False


def regression(before: ClusterResult, after: ClusterResult, failure: Failure) -> str:
    """Describe the most serious way in which a result is worse than before, or return an empty string."""
    if after.has_split_brain and not before.has_split_brain:
        return "two parts of the cluster would have quorum at the same time"
    if before.has_split_brain or failure.from_start:
        return ""  # In these cases, withholding quorum is the safe reaction.
    lost = [node for node in before.quorate if node not in after.quorate]
    problem = ""
    # A node that was already at risk may be fenced without counting as a regression.
    if len(after.fenced) > len(before.fenced) + len(before.at_risk):
        problem = f"{phrases.listed(after.fenced)} would be fenced"
    elif len(after.quorate) < len(before.quorate):
        problem = f"{phrases.listed(lost)} would have no quorum"
    elif before.is_whole and not after.is_whole:
        problem = "the ring would split"
    return f"{problem}: {after.summary}" if problem else ""


def link_numbers(config: ClusterConfig) -> tuple[int, ...]:
    """Return the numbers of the links that a configuration uses."""
    if config.transport is not Transport.KNET:
        return (0,)
    return tuple(link.number for link in config.knet.links)


def distinct_nodes(plans: Sequence[Plan]) -> tuple[str, ...]:
    """Return the first node, the last node, and one node for each other role in the quorum.

    Two nodes have the same role if, in every plan, they have equal votes and neither can break a tie.
    """
    clusters: list[PlanCorosync] = []
    for plan in plans:
        clusters += [tool for tool in plan.tools if isinstance(tool, PlanCorosync)]
    hosts = clusters[0].hosts
    first, last = hosts[0], hosts[-1]

    # The first and the last node are always chosen, so they represent their roles.
    node_by_role: dict[object, str] = {}
    for node in (first, last, *hosts):
        roles = tuple(_quorum_role(cluster, node) for cluster in clusters)
        node_by_role.setdefault(roles, node)
    chosen = {last, *node_by_role.values()}
    return tuple(node for node in hosts if node in chosen)


def _quorum_role(cluster: PlanCorosync, node: str) -> tuple[int, int | None]:
    """Return the votes of a node, and its node ID if the node may break a tie."""
    index = cluster.hosts.index(node)
    votes, node_id = cluster.votes[index], cluster.node_ids[index]
    tie_breakers = _tie_breakers(cluster)
    if not tie_breakers:
        return votes, None
    is_lowest_or_highest = node_id in {min(cluster.node_ids), max(cluster.node_ids)}
    if is_lowest_or_highest or node_id in tie_breakers:
        return votes, node_id
    return votes, None


def _tie_breakers(cluster: PlanCorosync) -> list[str | int]:
    """Return the tie breakers of the quorum device and of votequorum: "lowest", "highest" or node IDs."""
    quorum = cluster.quorum
    tie_breakers: list[str | int] = []
    if quorum.device is not None:
        tie_breakers.append(quorum.device.tie_breaker)
    has_custom_node = quorum.auto_tie_breaker_node != "lowest"
    if quorum.auto_tie_breaker or has_custom_node:
        if isinstance(quorum.auto_tie_breaker_node, str):
            tie_breakers.append(quorum.auto_tie_breaker_node)
        else:
            tie_breakers += quorum.auto_tie_breaker_node
    return tie_breakers


def failures(old: ClusterConfig, new: ClusterConfig, nodes: tuple[str, ...]) -> Iterator[Failure]:
    """Yield the single failures used to compare two configurations, including a crash of each given node."""
    for node in nodes:
        yield Failure(title=f"{node} fails", crash=node)
    links = link_numbers(old)
    if len(links) > 1:  # The failure of a cluster's only link is the split below.
        for number in links:
            yield Failure(title=f"link {number} fails", cut_links=(number,))
    if old.quorum.device is not None or new.quorum.device is not None:
        yield Failure(title="the quorum device fails", crash=_SERVER)
    yield Failure(title="the cluster splits in two", cut_links=None)
    yield Failure(title="the cluster starts in two parts", cut_links=None, from_start=True)


def isolations(nodes: tuple[str, ...]) -> Iterator[Failure]:
    """Yield the failures in which one of ``nodes`` keeps running but cannot reach the other nodes."""
    for node in nodes:
        yield Failure(title=f"{node} is cut off", cut_links=None, alone=node)
        yield Failure(title=f"{node} starts cut off", cut_links=None, alone=node, from_start=True)


@dataclass(frozen=True, slots=True, kw_only=True)
class IdealNetwork:
    """A network with two switches for each corosync link, and half of the nodes on each switch.

    Every node reaches the quorum device through an additional switch. The methods raise ScenarioError.
    """

    nodes: tuple[str, ...]
    fencing: Mapping[str, object]

    def plan(self, config: ClusterConfig, failure: Failure) -> Plan:
        """Return a plan that runs the cluster with the given configuration and injects one failure."""
        at_s = 0 if failure.from_start else _settled_s(config)
        steps: list[object] = []
        for number in link_numbers(config):
            is_cut = failure.cut_links is None or number in failure.cut_links
            if is_cut:
                switches = [f"a{number}", f"b{number}"]
                steps.append({"at": f"{at_s}s", "silence": {"between": switches}})
        # Only one of the two compared configurations may have a quorum device.
        is_missing_server = failure.crash == _SERVER and config.quorum.device is None
        if failure.crash and not is_missing_server:
            steps.append({"at": f"{at_s}s", "crash": failure.crash})
        duration_s = at_s + _settled_s(config) + _OBSERVED_S
        network = self._network(config, failure.alone)
        cluster = self._cluster(config, config.text)
        return build(trial_scenario(network, {"ring": cluster}, steps, duration_s=duration_s))

    def mixed_plan(self, config: ClusterConfig, other: ClusterConfig) -> Plan:
        """Return the plan of a cluster in which only the last node has the configuration ``other``.

        The configuration versions are removed. A running node reloads the new file, whereas the simulated
        nodes start, which makes the nodes with the older version exit.
        """
        text = without_secrets(config.text, omit=("config_version",))
        other_text = without_secrets(other.text, omit=("config_version",))
        network = self._network(config)
        cluster = self._cluster(config, text) | {"except": {self.nodes[-1]: {"config": other_text}}}
        return build(trial_scenario(network, {"ring": cluster}, [], duration_s=_settled_s(config)))

    def _cluster(self, config: ClusterConfig, text: str) -> dict[str, object]:
        """Return the ``traffic`` entry of a cluster whose corosync.conf is ``text``."""
        cluster: dict[str, object] = {
            "corosync": list(self.nodes),
            "links": {str(number): f"eth{number}" for number in link_numbers(config)},
            "version": 4,  # The ideal network has no IPv6 addresses.
            "config": without_secrets(text),
        }
        if config.quorum.device is not None:
            cluster["quorum_device"] = {"on": _SERVER}
        if self.fencing:
            cluster["fencing"] = self.fencing
        return cluster

    def _network(self, config: ClusterConfig, alone: str = "") -> str:
        """Return the ``network`` section. Link N has the switches aN and bN, and the quorum device has q0.

        The second half of the nodes, or only the node ``alone``, is on the b switches.
        """
        switches = []
        links = []
        for number in link_numbers(config):
            pair = [f"a{number}", f"b{number}"]
            switches += pair
            links.append({"between": pair})
        if config.quorum.device is not None:
            switches.append("q0")
        network = {
            "switches": {name: {"profile": "class-d"} for name in switches},
            "links": links,
            "nodes": self._hosts(config, alone),
        }
        return f"network: {json.dumps(network)}"

    def _hosts(self, config: ClusterConfig, alone: str) -> dict[str, object]:
        """Return the ``nodes`` section: the cluster's nodes, and the server of the quorum device."""
        has_device = config.quorum.device is not None
        half = (len(self.nodes) + 1) // 2
        second_part = (alone,) if alone else self.nodes[half:]
        hosts: dict[str, object] = {}
        for host_number, name in enumerate(self.nodes, start=1):
            side = "b" if name in second_part else "a"
            nics = {}
            for link in link_numbers(config):
                nics[f"eth{link}"] = _interface(f"{side}{link}", subnet=link, host=host_number)
            if has_device:
                nics[f"eth{_DEVICE_SUBNET}"] = _interface("q0", subnet=_DEVICE_SUBNET, host=host_number)
            hosts[name] = {"nics": nics}
        if has_device:
            hosts[_SERVER] = _interface("q0", subnet=_DEVICE_SUBNET, host=len(self.nodes) + 1)
        return hosts


def _interface(switch: str, *, subnet: int, host: int) -> dict[str, str]:
    return {"on": switch, "address": f"198.18.{subnet}.{host}/24"}


def _settled_s(config: ClusterConfig) -> int:
    """Return the time to allow for a cluster to start, or to detect a failure and recover."""
    return round(20 + 2 * config.token_s + config.consensus_s)
