"""Write the scenario in which a replica's cluster receives a fault, and then its fix."""

import math
from collections.abc import Iterable, Iterator, Sequence
from copy import copy
from dataclasses import dataclass

from _mcast.config.cluster import ClusterConfig, Transport
from _mcast.config.linux_commands import command
from _mcast.plan.workloads.knet import joining_s
from _mcast.testing.scenario_data import BlockList, OneLine, Section
from _mcast.testing.trial import duration
from ..model.scripts.kernel_commands import Subject, Verb, parse_kernel_command
from .hypotheses import Hypothesis
from .kernel_state.model import HostChange
from .lab_corosync import with_image
from .linux_states import LinuxStates, format_commands
from .site_replica import SiteReplica

FAULT, FIX = "fault", "fix"
"""The names of the variants."""
CLUSTER = "cluster"
_START_S = 12
"""The time that corosync needs to start and to bring up its links."""
_DEVICE_S = 10
"""The further time until a quorum device votes."""
_NEIGHBOUR_EXPIRY_S = 55
"""The time after which Linux has revalidated every neighbour entry (arp(7))."""
_GIVE_UP_S = 150
"""The time that the token needs for 2,500 rotations (fail_recv_const) under the light load."""
HEAD_START_S = 3
_MAX_INLINE_LENGTH = 70
_LOAD = {"messages": "0.5/s", "size": 8000}
"""A burst of full packets every two seconds. Few bursts are much faster to simulate than a steady stream."""
HEAVY_LOAD = {"messages": "1/s", "size": 64000}
_FLUSH_NEIGHBOURS = command("ip", "neighbour", "flush", "all")


@dataclass(frozen=True, slots=True, kw_only=True)
class Onset:
    """How a fault begins. By default, the cluster starts in the recorded state.

    With ``healthy``, the cluster starts with these changes, and they are reverted while it runs. The nodes in
    ``late`` start after that, and the hosts in ``forgetful`` then lose their neighbour entries.
    Corosync then restarts on the nodes in ``restarted``. With ``first_sender``, that node starts before the
    others. ``injection`` is a fault outside the recorded state. ``permanent`` holds changes that are never
    reverted.
    """

    healthy: tuple[HostChange, ...] = ()
    late: tuple[str, ...] = ()
    forgetful: tuple[str, ...] = ()
    restarted: tuple[str, ...] = ()
    first_sender: str = ""
    injection: Hypothesis | None = None
    permanent: tuple[HostChange, ...] = ()
    is_prolonged: bool = False
    """Whether the fault lasts long enough for a ring that cannot deliver a message to give up."""

    @property
    def starts_healthy(self) -> bool:
        """Whether the fault begins while the cluster is running."""
        return bool(self.healthy) or self.injection is not None


class ClusterScenario:
    """The times and the sections of the scenario for one onset. All times are whole seconds."""

    def __init__(self, replica: SiteReplica, onset: Onset, *, is_installed: bool) -> None:
        self._replica = replica
        self.onset = onset
        self._is_installed = is_installed
        application = replica.application
        assert application.cluster is not None
        self._config = application.cluster
        self.stable_s = math.ceil(application.stable_s)
        self._start_s = max(_START_S, math.ceil(_link_start_s(self._config)) + 2)
        if application.quorum_server:
            self._start_s += _DEVICE_S
        self.fault_s = 0
        self.effect_s = self._start_s
        """The time from which the fault has had its first effect."""
        if onset.starts_healthy:
            self.fault_s = self._start_s
            self.effect_s = self.fault_s + _detection_s(replica)

        # Cached neighbours and group memberships can delay the full effect. An injected fault acts at once.
        membership_expiry_s = 0 if onset.injection else math.ceil(replica.expiry_s)
        neighbour_expiry_s = _NEIGHBOUR_EXPIRY_S if onset.healthy else self.stable_s
        delay_s = max(neighbour_expiry_s, membership_expiry_s + self.stable_s)
        if onset.is_prolonged:
            delay_s += _GIVE_UP_S
        self.observed_s = self.effect_s + delay_s + self.stable_s
        """The time at which the fault variant ends, and at which the fix is applied."""
        # After IGMP works again, the memberships return with the next query.
        next_query_s = membership_expiry_s // 2
        self.recovered_s = self.observed_s + max(_NEIGHBOUR_EXPIRY_S, next_query_s) + self.stable_s
        """The time by which the fix must have healed the cluster."""
        self._restart_s = self._start_s + _extra_restart_s(self._config)
        rolling_restart_s = len(application.daemon_hosts) * self._restart_s
        self.restarted_s = self.recovered_s + rolling_restart_s + self.stable_s
        """The time by which the cluster must be healthy again, after each node has restarted corosync."""

    def for_replica(self, replica: SiteReplica) -> ClusterScenario:
        """Return the scenario with the same times for a reduced replica."""
        scenario = copy(self)
        scenario._replica = replica
        return scenario

    def sections(self, fix: Sequence[HostChange] | None = None, *, restarts: bool = True) -> Section:
        """Return the scenario without expectations. It has the variant ``fix`` if a ``fix`` is given."""
        onset = self.onset
        states = LinuxStates(self._replica)
        network = states.network((*onset.permanent, *onset.healthy), "healthy")
        if onset.injection is not None:
            network["nodes"] |= onset.injection.nodes
        variants: Section = {FAULT: {"role": FAULT, "duration": duration(self.observed_s + 1)}}
        timeline = BlockList(self._fault_steps(states))
        if fix is not None:
            end_s = self.restarted_s if restarts else self.recovered_s
            variants[FIX] = {"fixes": FAULT, "duration": duration(end_s + 1)}
            fix_timeline = BlockList(self._fix_steps(states, fix, restarts=restarts))
            if fix_timeline:
                variants[FIX]["timeline"] = fix_timeline
        sections = {
            "scenario": "A replica",
            "source": "mcast diagnose",
            "speed": 1,
            "network": network,
            "traffic": {CLUSTER: self._traffic()},
            "timeline": timeline,
            "variants": variants,
            "linux_states": states.blocks,
        }
        if self._is_installed:
            nodes = self._replica.application.daemon_hosts
            sections = with_image(sections, self._replica.corosync.image, nodes)
        return {key: value for key, value in sections.items() if value}

    def whole_before_fault(self) -> Section:
        """Return the expectation that the cluster has formed when the fault begins."""
        return {"cluster": CLUSTER, "at": duration(self.fault_s - 1), "ring": "whole", "quorate": "all"}

    def healthy_at(self, at_s: int) -> Section:
        """Return the expectation that the cluster is complete, and has been stable for a while."""
        check: Section = {"cluster": CLUSTER, "at": duration(at_s), "since": duration(at_s - self.stable_s)}
        check |= {"ring": "whole", "quorate": "all", "new_rings": 0}
        if self._replica.application.quorum_server is not None and self._is_installed:
            check["device_vote"] = "all"
        if self._config.transport is Transport.KNET:
            check["links"] = "up"
        return check

    def _traffic(self) -> Section:
        """Return the traffic entry that runs the cluster under load."""
        application = self._replica.application
        traffic: Section = {"corosync": list(application.daemon_hosts)}
        if application.paths[0].source.version == 6:
            traffic["version"] = 6
        if self._is_installed:
            traffic["tool"] = "system"  # the nodes' files specify everything else
            if application.quorum_server is not None:
                traffic["quorum_device"] = application.quorum_server.name
        else:
            traffic |= self._built_in_node_settings()
        traffic |= HEAVY_LOAD if self._replica.is_busy else _LOAD
        if starts := self._delayed_starts():
            traffic["starts"] = starts
        return traffic

    def _built_in_node_settings(self) -> Section:
        """Return the settings of corosync.conf that the built-in cluster node needs."""
        application = self._replica.application
        settings: Section = {
            "transport": self._config.transport.value,
            "port": application.paths[0].port,
            "token": duration(self._config.token_s),
        }
        if self._config.transport is Transport.KNET:
            first_node = application.daemon_hosts[0]
            links = sorted(application.addresses[first_node])
            settings["links"] = [self._replica.network.endpoint(first_node, link) for link in links]
        return settings

    def _delayed_starts(self) -> Section:
        """Return the start time of each node that does not start at once."""
        first_sender = self.onset.first_sender
        if first_sender:
            nodes = self._replica.application.daemon_hosts
            return {node: duration(HEAD_START_S) for node in nodes if node != first_sender}
        return dict.fromkeys(self.onset.late, duration(self.fault_s + 1))

    def _fault_steps(self, states: LinuxStates) -> Iterator[Section]:
        """Yield the timeline steps with which the fault begins."""
        onset = self.onset
        initial_changes = (*onset.permanent, *onset.healthy)
        steps = list(states.configure(before=initial_changes, after=onset.permanent))
        steps += states.revert(onset.healthy, "healthy")
        for host in onset.forgetful:
            flush = {"node": host, "commands": format_commands([_FLUSH_NEIGHBOURS])}
            steps.append({"linux": flush})
        steps += [{"restart_corosync": node} for node in onset.restarted]
        yield from _at(self.fault_s, steps)
        if onset.injection is not None:
            for offset_s, step in onset.injection.steps:
                yield from _at(self.fault_s + offset_s, [step])

    def _fix_steps(
        self, states: LinuxStates, fix: Sequence[HostChange], *, restarts: bool
    ) -> Iterator[Section]:
        """Yield the timeline steps that apply a fix, and those that then restart one node at a time."""
        permanent = self.onset.permanent
        steps = list(states.configure(before=permanent, after=(*permanent, *fix)))
        steps += states.apply(fix, "fixed")
        if not restarts:
            for node in self.nodes_leaving_group(fix):
                if (restart := {"restart_corosync": node}) not in steps:
                    steps.append(restart)
        if self.onset.injection is not None:
            steps += self.onset.injection.removal
        yield from _at(self.observed_s + 1, steps)
        if restarts:
            for index, node in enumerate(self._replica.application.daemon_hosts):
                restart_s = self.recovered_s + 1 + index * self._restart_s
                yield from _at(restart_s, [{"restart_corosync": node}])

    def nodes_leaving_group(self, fix: Sequence[HostChange]) -> Iterator[str]:
        """Yield the nodes on which a fix creates the interface of a multicast ring again.

        A socket loses its group together with the interface, so corosync has to restart.
        """
        if not self._config.transport.needs_multicast:
            return
        application = self._replica.application
        for node, change in fix:
            if node not in application.daemon_hosts:
                continue
            commands = [parse_kernel_command(entry.argv) for entry in change.commands]
            actions = {(entry.subject, entry.verb) for entry in commands}
            if {(Subject.LINK, Verb.DELETE), (Subject.ADDRESS, Verb.ADD)} <= actions:
                yield node


def injection_duration_s(replica: SiteReplica) -> int:
    """Return the time for which an injected fault lasts."""
    return _detection_s(replica) + 2 * math.ceil(replica.application.stable_s)


def _link_start_s(config: ClusterConfig) -> float:
    """Return the time that a node needs to bring up its kronosnet links, or 0 for another transport."""
    return joining_s(config.knet, config.token_s) if config.transport is Transport.KNET else 0.0


def _extra_restart_s(config: ClusterConfig) -> int:
    """Return the time by which long timeouts can delay a restart, if the peers wait for the old process."""
    rejoin_s = config.token_s + config.consensus_s + _link_start_s(config)
    return max(0, math.ceil(rejoin_s) - _START_S)


def _detection_s(replica: SiteReplica) -> int:
    """Return the time within which the cluster forms a new ring after it has lost a node."""
    config = replica.application.cluster
    assert config is not None
    return math.ceil(config.token_s + config.consensus_s) + 2


def _at(at_s: float, steps: Iterable[Section]) -> Iterator[Section]:
    """Yield some steps with a time. A step whose commands would wrap has one command per line."""
    for step in steps:
        commands = step.get("linux", {}).get("commands", ())
        style = dict if len(str(commands)) > _MAX_INLINE_LENGTH else OneLine
        yield style(at=duration(at_s), **step)
