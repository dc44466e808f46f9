"""Report the injected faults that match the evidence, and the checks that tell them apart."""

from collections.abc import Iterable, Iterator

from _mcast.terminal import replace_unprintable
from _mcast_site.diagnosis.cause_types import Cause, CauseEvidence, FaultSite, KnownCause
from _mcast_site.diagnosis.risks import EXPIRY_CAUSES
from _mcast_site.diagnosis.rule_types import Weight
from _mcast_site.replica.hypotheses import Hypothesis, HypothesisKind
from _mcast_site.replica.investigation import Investigation
from _mcast_site.replica.site_replica import SiteReplica
from ..filtered_network import FILTERED_KEY
from ..presentation.content import ReplicaHypothesis
from .description import describe_run

HYPOTHESIS_KEY = "replica-hypothesis"
_SUSPECTED = {
    HypothesisKind.FOREIGN_DEVICE: ("duplicate-address",),
    HypothesisKind.PAUSED_NODE: ("corosync-suspended", "host-too-busy"),
    HypothesisKind.SIZE_LIMIT: ("mtu-mismatch", "size-limit"),
    HypothesisKind.RATE_LIMIT: ("rate-limit", "high-latency"),
    HypothesisKind.RANDOM_LOSS: ("interface-errors", "path-loses", "link-flapping"),
    HypothesisKind.MULTICAST_LOSS: (
        "snooping-without-querier",
        "all-multicast-filtered",
        "node-deaf",
        "node-mute",
    ),
}
"""The causes of the diagnosis rules that each kind of injected fault imitates."""
RESTORED_CAUSES = (
    "no-route",
    "host-firewall-",
    "host-ignores",
    "bridge-port-blocked",
    "bridged-forward-drop",
)
"""The prefixes of the causes that lie in the state of a host, which a replica restores."""
_CAPTURE = "tcpdump -ni {adapter} udp port {port}"
_PROBE = "mcast omping {nodes}"
_CABLE = "check the transceiver, the cable and the switch port of {place}"
_ADVICE = {
    HypothesisKind.ONE_WAY_LOSS: (_CAPTURE, "only one end receives the other's packets", _CABLE),
    HypothesisKind.TOTAL_LOSS: (_CAPTURE, "neither end receives the other's packets", _CABLE),
    HypothesisKind.RANDOM_LOSS: ("ping -c 100 -i 0.2 {peer}", "some small packets are lost", _CABLE),
    HypothesisKind.SIZE_LIMIT: (
        "ping -c 5 -M do -s 1472 {peer}",
        "these packets are lost, although small packets arrive",
        "raise the MTU of the switch ports and tunnels on the path of {place}",
    ),
    HypothesisKind.MULTICAST_LOSS: (
        _PROBE,
        "it runs on all nodes, and shows that unicast arrives and multicast does not",
        "check the snooping, the querier and the multicast filters on the path of {place}",
    ),
    HypothesisKind.RATE_LIMIT: (
        "ping -c 500 -i 0.01 -s 1000 {peer}",
        "fast pings are lost or delayed, although slow pings are not",
        "remove the policer or the storm control on the path of {place}",
    ),
    HypothesisKind.FOREIGN_DEVICE: (
        "arping -D -c 3 -I {adapter} {address}",
        "another device answers",
        "disconnect the other device that uses {address}",
    ),
    HypothesisKind.PAUSED_NODE: (
        "journalctl -u corosync --grep 'not scheduled|pause detected'",
        "the pauses coincide with the incidents",
        "find what stops {host}, such as a snapshot, a backup or a lack of memory",
    ),
}
"""For each kind: the command that checks it, the result that confirms it, and the remedy."""


def suspected_kinds(causes: Iterable[Cause]) -> list[HypothesisKind]:
    """Return the kinds of fault that imitate some causes, in the order of the causes."""
    kinds = []
    for cause in causes:
        kinds += [kind for kind, keys in _SUSPECTED.items() if cause.key in keys]
    return kinds


def is_refuted(cause: Cause, investigation: Investigation) -> bool:
    """Return whether a cause is in host state with which the real daemon was healthy in the replica."""
    is_tested = investigation.runs_real_daemon and not investigation.omissions
    # The healthy run of a replica can end before a membership expires.
    return is_tested and cause.key.startswith(RESTORED_CAUSES) and cause.key not in EXPIRY_CAUSES


def repeats_cause(investigation: Investigation, cause: Cause) -> bool:
    """Return whether the best hypothesis only restates a duplicate address or a network without multicast."""
    hypothesis, _ = investigation.injections.matches[0]
    if hypothesis.kind is HypothesisKind.FOREIGN_DEVICE and cause.key == "duplicate-address":
        return not cause.doubtful and set(hypothesis.hosts) <= set(cause.devices)
    is_everywhere = not _is_located(hypothesis, investigation.replica)
    return is_everywhere and hypothesis.kind is HypothesisKind.MULTICAST_LOSS and cause.key == FILTERED_KEY


def imitates_cause(investigation: Investigation, cause: Cause) -> bool:
    """Return whether the best hypothesis injects a cause's kind of fault at the hosts of that cause."""
    if cause.key == HYPOTHESIS_KEY:
        return True
    hypothesis, _ = investigation.injections.matches[0]
    hosts = set(cause.devices).intersection(investigation.replica.hosts)
    is_same_place = not hosts or not hosts.isdisjoint(hypothesis.hosts)
    # An injected loss has the effect of an expired membership, but no querier would end it.
    return is_same_place and hypothesis.kind in suspected_kinds([cause]) and cause.key not in EXPIRY_CAUSES


def list_matches(investigation: Investigation) -> Iterator[ReplicaHypothesis]:
    """Yield the matching hypotheses, the most likely first."""
    for hypothesis, _ in investigation.injections.matches:
        command, result, _ = _advice(hypothesis, investigation.replica)
        yield ReplicaHypothesis(
            kind=hypothesis.kind.value,
            devices=hypothesis.hosts,
            link=hypothesis.links[0],
            text=replace_unprintable(hypothesis.text),
            command=command,
            confirmed_if=result,
        )


def hypothesis_cause(investigation: Investigation) -> Cause:
    """Return the most likely hypothesis. It is never probable, because an injection proves no cause."""
    hypothesis, run = investigation.injections.matches[0]
    replica = investigation.replica
    command, result, remedy = _advice(hypothesis, replica)
    kind = KnownCause(
        key=HYPOTHESIS_KEY,
        title=replace_unprintable(hypothesis.text),
        command=command,
        at=hypothesis.hosts[0],
        tells=f"this is the fault if {result}",
        remedy=remedy,
    )
    text = f"a replica is healthy, and matches the evidence after this fault is injected: {describe_run(run)}"
    return Cause(
        kind=kind,
        score=Weight.PROVES,
        supports=(CauseEvidence(text=replace_unprintable(text), facts=(), weight=Weight.FITS),),
        against=(),
        doubtful=True,
        sites=tuple(_sites(hypothesis, replica)),
    )


def _is_located(hypothesis: Hypothesis, replica: SiteReplica) -> bool:
    return hypothesis.hosts != replica.application.daemon_hosts


def _sites(hypothesis: Hypothesis, replica: SiteReplica) -> Iterator[FaultSite]:
    """Yield the hosts or the ports of a fault, unless it could be at any node."""
    if not _is_located(hypothesis, replica):
        return
    for host in hypothesis.hosts:
        if hypothesis.kind is HypothesisKind.PAUSED_NODE:
            yield FaultSite(host=host)
            continue
        for link in hypothesis.links:
            for adapter in replica.network.segments.link_adapters.get((host, link), ()):
                switch_port = replica.network.real_port((host, adapter))
                if switch_port is None:
                    yield FaultSite(host=host, interface=adapter)
                else:
                    switch, port = switch_port
                    yield FaultSite(host=host, interface=adapter, switch=switch, port=port)


def _advice(hypothesis: Hypothesis, replica: SiteReplica) -> tuple[str, str, str]:
    """Return the command that checks a hypothesis, the result that confirms it, and the remedy."""
    application = replica.application
    host, link = hypothesis.hosts[0], hypothesis.links[0]
    sent = [path for path in application.paths if path.sender == host and path.link == link]
    to_peers = [path for path in sent if path.receiver != host]
    path = to_peers[0]  # The commands use this path as an example.
    sites = list(_sites(hypothesis, replica))
    place = "; ".join(str(site) for site in sites)
    values = {
        "host": host,
        "address": path.source,
        "peer": path.receiver_address,
        "port": path.port,
        "adapter": replica.network.endpoint(host, link),
        "nodes": " ".join(application.addresses),
        "place": place or "the nodes",
    }
    templates = _ADVICE[hypothesis.kind]
    command, result, remedy = [replace_unprintable(template.format(**values)) for template in templates]
    if not sites and hypothesis.kind is not HypothesisKind.MULTICAST_LOSS:
        result += "; repeat the command between all nodes to locate the fault"
    return command, result, remedy
