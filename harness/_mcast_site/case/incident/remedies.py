"""The remedies to try under a replay, and the weakness that each of them removes."""

import json
import math
from collections.abc import Iterator
from dataclasses import dataclass, replace

from _mcast.analysis.verdicts.phrases import listed
from _mcast.errors import ScenarioError
from _mcast.net.protocols.firewall.packet import TCP, UDP
from _mcast.plan.types.fencing import FencingKind
from _mcast.search.failures.model import FailureKind
from _mcast_site.search.audit.model import FailureTrial, RemedyKind
from _mcast_site.search.audit.remedies import Adviser, Candidate
from _mcast_site.search.fix.cluster_candidates import permitted_tokens
from _mcast_site.search.fix.firewall_candidates import accept_port
from ..presentation.content import IncidentFactor
from .existing_networks import links_on_existing_networks
from .network import ReplayNetwork
from .outcome import IncidentOutcome
from .runs import ReplayRun, ReplaySetup
from .script import PRIORITY_DSCP

_ROUND_TOKENS_S = (5, 10, 20)
_MAX_OUTAGE_IN_TOKENS = 3
"""A node leaves the ring after 2.2 token timeouts, so a much longer outage needs no test."""
_SHARED_NETWORK = "other traffic can congest the new link, but corosync uses it only while link 0 is down"
_WEAKNESSES = {
    RemedyKind.FAST_SPANNING_TREE: (
        "slow-spanning-tree",
        "the spanning tree converges more slowly than the ring fails",
    ),
    RemedyKind.UPDELAY: ("early-fail-back", "the bonds fail back before the switch ports forward"),
    RemedyKind.LACP_RATE: ("slow-lacp", "LACP needs 90 s to remove a member that has stopped working"),
    RemedyKind.MIIMON: ("no-link-monitor", "the bonds do not monitor the carrier of their members"),
    RemedyKind.QUERIER: ("single-querier", "the cluster's multicast depends on one querier"),
    RemedyKind.UNICAST: ("needs-multicast", "the cluster depends on multicast"),
    RemedyKind.PING_TIMERS: ("slow-knet-timers", "kronosnet changes links only after the token is lost"),
    RemedyKind.LONGER_TOKEN: (
        "short-token",
        "the token timeout of {token_s:g} s is too short for this interruption",
    ),
    RemedyKind.SHORTER_TOKEN: (
        "long-token",
        "the token timeout of {token_s:g} s stalls the other nodes for too long",
    ),
    RemedyKind.PRIORITY: ("shared-queue", "corosync shares a queue with bulk traffic"),
    RemedyKind.QUORUM_DEVICE: ("no-tie-breaker", "the remaining nodes have no majority of the votes"),
    RemedyKind.WAIT_FOR_ALL: ("no-wait-for-all", "a node that starts alone has quorum"),
}
"""For each kind of remedy: the kind and the description of the weakness that it removes."""


@dataclass(slots=True, kw_only=True)
class RemedyTrial:
    """A remedy, the setup that contains it, and its runs so far.

    ``nominal`` has the times of the incident, and ``predicted`` and ``confirmed`` have the margin.
    ``drawback`` describes the cost of the remedy.
    """

    candidate: Candidate
    setup: ReplaySetup
    drawback: str = ""
    nominal: ReplayRun | None = None
    predicted: ReplayRun | None = None
    confirmed: ReplayRun | None = None

    @property
    def with_margin(self) -> ReplaySetup:
        """The setup in which each fault lasts as long as it possibly did."""
        return replace(self.setup, has_margin=True)

    @property
    def last_run(self) -> ReplayRun | None:
        """The most conclusive run, or None if the remedy has not been tested."""
        return self.confirmed or self.predicted or self.nominal

    @property
    def survives(self) -> bool:
        """Whether the most conclusive run has the margin, and is harmless regardless of timing."""
        run = self.last_run
        return run is not None and run.setup.has_margin and run.is_harmless and not self.depends_on_timing

    @property
    def depends_on_timing(self) -> bool:
        """Whether a longer token timeout is harmless in the model, but can split the real cluster.

        A longer token timeout also slows the pings, so the links return many seconds apart. The other
        remedies keep the timers, and the installed corosync survived them whenever the model did.
        """
        if self.candidate.kind is not RemedyKind.LONGER_TOKEN or self.nominal is None:
            return False
        return self.nominal.is_harmless and self.nominal.risks_token_loss


def list_remedies(
    fault: ReplayRun, logged: IncidentOutcome, imported: ReplayNetwork
) -> Iterator[tuple[Candidate, str]]:
    """Yield each remedy with its drawback, in the order of preference.

    ``imported`` has the guessed fencing policy, which limits the token timeout.
    """
    network, script = fault.setup.network, fault.setup.script
    failure = script.failure
    if fault.outcome.multicast_loss is not None and fault.impact.began_s > network.audited.node_loss_s:
        # The nodes stay connected, and lose multicast only when the snooping timers expire.
        failure = replace(failure, kinds=(FailureKind.QUERIER,))
    trial = FailureTrial(failure=failure, impact=fault.impact)
    for candidate in Adviser(network.audited, network.inventory).candidates(trial):
        # A transfer can also saturate another network, and the replay congests only the logged path.
        if candidate.kind is RemedyKind.INDEPENDENT_LINK and not script.has_transfer:
            for existing in links_on_existing_networks(network.site):
                yield existing, _SHARED_NETWORK
        if candidate.edits:
            yield candidate, ""
        if candidate.kind in {RemedyKind.INDEPENDENT_LINK, RemedyKind.QUORUM_DEVICE}:
            for extended in _with_firewall_rules(candidate, network):
                yield extended, ""
    if script.has_transfer:
        text = f"Mark corosync's packets with DSCP {PRIORITY_DSCP}, and serve them first in every queue."
        edit = ("traffic", network.cluster.name, "dscp"), PRIORITY_DSCP
        yield Candidate(kind=RemedyKind.PRIORITY, text=text, edits=(edit,)), ""
    # A longer token only outlasts a fault, so it needs a known length. A reset can have cut the fault short.
    is_cut_short = bool(logged.fenced) and not all(episode.is_logged for episode in script.episodes)
    if not (is_cut_short or script.has_transfer) and _token_matters(fault):
        yield from _longer_tokens(fault, imported)


def _token_matters(fault: ReplayRun) -> bool:
    """Return whether a run lost members because the token timed out."""
    return not fault.setup.script.is_planned and fault.outcome.multicast_loss is None


def _with_firewall_rules(candidate: Candidate, network: ReplayNetwork) -> Iterator[Candidate]:
    """Yield a remedy that needs a new subnet or port again, with rules that accept its traffic."""
    nodes = network.audited.variant.scenario.network.nodes
    if not any(node.firewall for node in nodes.values()):
        return
    try:
        repaired = network.revised(candidate.edits)
    except ScenarioError:  # The remedy does not suit this site.
        return
    cluster = repaired.cluster
    if candidate.kind is RemedyKind.QUORUM_DEVICE and cluster.quorum.device is not None:
        protocol, port = TCP, cluster.quorum.device.port
        traffic = f"connections to TCP port {port}"
    else:
        number = _new_link(network, repaired)
        link = next(link for link in cluster.knet.links if link.number == number)
        protocol, port = UDP, cluster.port_of(link)
        traffic = f"UDP port {port}"
    edits = list(candidate.edits)
    for place, rules in accept_port(nodes, repaired.audited.plan, protocol, port):
        edits.append((place, json.loads(rules)))
    text = f"{candidate.text.removesuffix('.')}, and accept {traffic} in the firewalls."
    yield replace(candidate, text=text, edits=tuple(edits))


def _new_link(before: ReplayNetwork, after: ReplayNetwork) -> int:
    """Return the number of the corosync link that a remedy has added or moved."""
    node = after.cluster.hosts[0]
    changed = after.endpoints(node).items() - before.endpoints(node).items()
    return max(number for number, _ in changed)


def _outage_s(fault: ReplayRun) -> float:
    """Return the time from the first step until the recovery, or else the longest of several pauses."""
    script = fault.setup.script
    if script.is_pause and len(script.episodes) > 1:
        return max(episode.end.time_s - episode.start.time_s for episode in script.episodes)
    start_s = fault.setup.clock.convert(fault.setup.script.start_s)
    return (fault.outcome.end_s or start_s) - start_s


def _longer_tokens(fault: ReplayRun, imported: ReplayNetwork) -> Iterator[tuple[Candidate, str]]:
    """Yield the permitted token timeouts that may outlast the outage, starting with the shortest."""
    permitted = permitted_tokens(imported.audited.plan, imported.cluster)
    outage_s = _outage_s(fault)
    choices_s = {*_ROUND_TOKENS_S, math.ceil(outage_s), max(permitted, default=0)}
    # The script of a flapping link contains several outages, each of which may be much shorter.
    shortest_s = outage_s / _MAX_OUTAGE_IN_TOKENS if len(fault.setup.script.episodes) == 1 else 0
    for token_s, change in permitted.items():
        if token_s in choices_s and token_s >= shortest_s:
            text = f"Raise the token timeout to {token_s * 1000:.0f} ms."
            yield Candidate(kind=RemedyKind.LONGER_TOKEN, text=text, edits=change.changes), change.about


def explain_token_limit(fault: ReplayRun, imported: ReplayNetwork) -> str:
    """Return the reason why no token timeout is as long as the outage of a run, or an empty string."""
    longest_s = max(permitted_tokens(imported.audited.plan, imported.cluster), default=None)
    if longest_s is None or _outage_s(fault) <= longest_s or not _token_matters(fault):
        return ""
    policy = imported.cluster.fencing
    harm = "each failure of a node would stall the cluster for over a minute"
    if policy is not None and policy.kind is FencingKind.PROXMOX:
        harm = "the failure of one node could make the watchdogs reset the others"
    return (
        f"The outage lasts at least {_outage_s(fault):.0f} s, and with a token timeout above "
        f"{longest_s:g} s, {harm}."
    )


def find_weakness(trial: RemedyTrial, fault: ReplayRun) -> IncidentFactor:
    """Return the weakness that a remedy removes."""
    network, script, kind = fault.setup.network, fault.setup.script, trial.candidate.kind
    if kind is RemedyKind.PORTFAST:
        ports = script.failure.blocking_ports
        names = listed([f"{port.label or 'the port'} on {port.switch}" for port in ports], noun="ports")
        is_switch = ports[0].switch in network.inventory.switches
        reason = "without portfast" if is_switch else "with STP"
        verb = "blocks" if len(ports) == 1 else "block"
        text = f"{reason}, {names} {verb} for {ports[0].delay_s:g} s after link-up"
        return IncidentFactor(kind="no-portfast", device=ports[0].switch, interface=ports[0].label, text=text)
    if kind is not RemedyKind.INDEPENDENT_LINK:
        key, text = _WEAKNESSES[kind]
        return IncidentFactor(kind=key, text=text.format(token_s=network.cluster.token_s))
    numbers = [str(link.number) for link in network.cluster.knet.links]
    if len(numbers) == 1:
        text = "corosync has only one link"
        if script.has_transfer:
            text += ", which it shares with the transfer"
        return IncidentFactor(kind="single-link", text=text)
    switches = [name for name in script.failure.devices if name in network.inventory.switches]
    device = switches[0] if len(switches) == 1 and network.is_imported(switches[0]) else ""
    shared = device or "the same part of the network"
    text = f"corosync links {listed(numbers)} {'both' if len(numbers) == 2 else 'all'} depend on {shared}"
    return IncidentFactor(kind="shared-path", device=device, text=text)


def remedy_settings(trial: RemedyTrial, before: ReplayNetwork) -> dict[str, object]:
    """Return the values that a remedy sets, for programs that apply it."""
    after = trial.setup.network
    match trial.candidate.kind:
        case RemedyKind.PORTFAST:
            remaining = {port.name for port in after.blocking_ports(())}
            return {"ports": [port.name for port in before.blocking_ports(()) if port.name not in remaining]}
        case RemedyKind.UPDELAY:
            return {"updelay_ms": round(after.audited.updelay_s * 1000)}
        case RemedyKind.LONGER_TOKEN | RemedyKind.SHORTER_TOKEN:
            times = after.cluster.times
            values_s = {"token_ms": times.token_s, "token_coefficient_ms": times.token_coefficient_s}
            return {key: round(value_s * 1000) for key, value_s in values_s.items() if value_s is not None}
        case RemedyKind.INDEPENDENT_LINK:
            return {"link": _new_link(before, after)}
        case RemedyKind.PRIORITY:
            return {"dscp": PRIORITY_DSCP}
    return {}
