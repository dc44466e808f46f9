"""Compare a cause with a fault outside the nodes, which has a mechanism and a location.

A cause locates the fault if it names the port, interface or link, and no device that is not involved. It
identifies the fault if it also describes its mechanism, or describes only the loss. A cause that blames
another mechanism at the right place identifies nothing, unless it is presented as an injected hypothesis.
"""

import re
from collections.abc import Sequence

from benchmarks.accuracy.replica_cases.claims import EXPERIMENT, HYPOTHESIS, Claim, Json, contains
from benchmarks.accuracy.replica_cases.outside_faults import OUTSIDE_KINDS

_SYMPTOM_KEYS = re.compile(
    r"link-|node-(absent|deaf|mute)|path-loses|one-way|interface-errors|configuration-fault|qdevice-no-vote"
    r"|(ring|membership)-unstable|stalled|messages-blocked"
)
"""Matches the keys of the causes that state where traffic is lost, but not why."""
_SHORT_PORT = re.compile(r"\b(Gi|Eth?)(?=\d)")


def _expand_ports(text: str) -> str:
    return _SHORT_PORT.sub(lambda found: "GigabitEthernet" if found[1] == "Gi" else "Ethernet", text)


def _describes_only_loss(claim: Claim) -> bool:
    return bool(_SYMPTOM_KEYS.search(claim.key))


def has_mechanism(claim: Claim, fault: Json) -> bool:
    kind = OUTSIDE_KINDS[fault["kind"]]
    if claim.key != EXPERIMENT:
        return bool(re.search(kind.mechanism, claim.mechanism))
    # An experiment blames a recorded setting, so the setting must be on the changed device.
    if kind.group == "cable" or claim.hosts != [fault["host"]]:
        return False
    return bool(re.search("switch" if kind.group == "switch" else kind.mechanism, claim.mechanism))


def locates(claim: Claim, fault: Json) -> bool:
    if not set(claim.hosts) <= set(fault["devices"]):
        return False
    text = _expand_ports(" ".join([*claim.hosts, "|", claim.text]))
    alternatives = [*fault["places"], *([fault["host"], *terms] for terms in fault["identifiers"])]
    return any(all(contains(text, term) for term in terms) for terms in alternatives)


def identifies(claim: Claim, fault: Json, nodes: Sequence[str]) -> bool:
    if has_mechanism(claim, fault):
        return locates(claim, fault)
    # Without the mechanism, naming every node or no device tells the user nothing.
    is_specific = bool(claim.hosts) and not set(nodes) <= set(claim.hosts)
    return is_specific and (_describes_only_loss(claim) or claim.key == HYPOTHESIS) and locates(claim, fault)


def is_vague(claim: Claim, fault: Json) -> bool:
    """Return whether an inferred cause is true, although it does not locate the fault."""
    is_elsewhere = bool(claim.hosts) and set(claim.hosts).isdisjoint(fault["devices"])
    if is_elsewhere or claim.key in (EXPERIMENT, HYPOTHESIS):
        return False
    return has_mechanism(claim, fault) or _describes_only_loss(claim)
