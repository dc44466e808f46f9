"""Configuration generator and log parser for an installed corosync running on a lab host."""

from __future__ import annotations

import re
from collections.abc import Iterable, Mapping
from dataclasses import dataclass

from multicast_harness.ingest.outputs.probes.probe_lines import OmpingParser, ProbeEvent
from multicast_harness.net.protocols.probes.program import Event
from multicast_harness.net.wire.membership import Address
from multicast_harness.plan.workloads.corosync import PlanCorosync
from multicast_harness.scenario.cluster_config.model import Times, Transport

_FORMED = re.compile(r"\bA new membership \((?P<ring>[0-9]+\.[0-9a-f]+)\) was formed")
_MEMBERS = re.compile(r"\[QUORUM\] Members\[[0-9]+\]:(?P<nodes>[0-9 ]*)")

_KNET = {"secauth": "on", "key": "harness-" * 16}
"""The corosync.conf options that enable encryption for the knet transport.

Newer corosync versions reject knet without encryption, and the key must be at least 128 bytes long. No MTU is
set, because knet fragments packets itself.
"""


@dataclass(frozen=True, slots=True, kw_only=True)
class RingLogged(Event):
    """An event for a corosync log message that says that the node joined a new ring.

    ``members`` contains the host names of the ring's members.
    """

    ring: str
    members: tuple[str, ...]


class CorosyncLines:
    """Parses corosync's log, in which the test application's omping-style output is interleaved."""

    def __init__(self, tool: PlanCorosync) -> None:
        self._hosts = tool.hosts
        self._application = OmpingParser()
        self._ring = ""

    def feed(self, line: str) -> Iterable[ProbeEvent | Event]:
        """Parse a line and return its events."""
        if formed := _FORMED.search(line):
            self._ring = formed["ring"]
        elif members := _MEMBERS.search(line):
            nodes = [int(node) for node in members["nodes"].split()]
            known = tuple(self._hosts[node - 1] for node in nodes if node <= len(self._hosts))
            return (RingLogged(ring=self._ring, members=known),)
        return self._application.feed(line)

    def close(self) -> Iterable[ProbeEvent]:
        """Signal the end of the corosync log and return the remaining events.

        The result is always empty, because this parser does not buffer events.
        """
        return ()


def configuration(tool: PlanCorosync, addresses: tuple[Address, ...]) -> str:
    """Return the contents of corosync.conf for a cluster in the plan."""
    totem = {
        "version": 2,
        "cluster_name": tool.cluster_name,
        "transport": tool.transport.value,
        **(_KNET if tool.transport is Transport.KNET else {"netmtu": tool.net_mtu}),
        **_times(tool.times),
    }
    interface: dict[str, object] = {"linknumber": 0, "mcastport": tool.port}
    if tool.transport.needs_multicast:
        interface |= {"bindnetaddr": addresses[0], "mcastaddr": tool.group, "ttl": tool.hops}
    nodes = [
        _section("node", {"ring0_addr": address, "nodeid": number, "quorum_votes": votes})
        for number, (address, votes) in enumerate(zip(addresses, tool.votes, strict=True), 1)
    ]
    quorum = {"provider": "corosync_votequorum", "expected_votes": tool.expected_votes}
    quorum |= {"two_node": 1} if tool.two_node else {}
    logging = {"to_stderr": "yes", "to_syslog": "no", "to_logfile": "no", "blackbox": "off"}
    system = {"sched_rr": "no", "move_to_root_cgroup": "no"}
    return "\n".join(
        (
            _section("totem", totem, _section("interface", interface)),
            _section("nodelist", {}, *nodes),
            _section("quorum", quorum),
            _section("logging", logging),
            _section("system", system),
            "",
        )
    )


def _times(times: Times) -> dict[str, int]:
    """Return the Totem timers and counts that the scenario sets, keyed by their corosync.conf
    option names.
    """
    seconds = {
        "token": times.token_s,
        "token_coefficient": times.token_coefficient_s,
        "token_retransmit": times.retransmit_s,
        "hold": times.hold_s,
        "consensus": times.consensus_s,
        "join": times.join_s,
        "merge": times.merge_s,
    }
    counts = {
        "token_retransmits_before_loss_const": times.retransmits_before_loss,
        "fail_recv_const": times.fail_recv_const,
        "seqno_unchanged_const": times.seqno_unchanged_const,
        "miss_count_const": times.miss_count_const,
        "window_size": times.window_size,
        "max_messages": times.max_messages,
    }
    milliseconds = {key: round(value * 1000) for key, value in seconds.items() if value is not None}
    return milliseconds | {key: value for key, value in counts.items() if value is not None}


def _section(name: str, values: Mapping[str, object], *inner: str) -> str:
    return "\n".join((f"{name} {{", *(f"{key}: {value}" for key, value in values.items()), *inner, "}"))
