"""Accounts for every changed rule of a host's firewall."""

from __future__ import annotations

import re
from collections import Counter
from collections.abc import Iterator, Sequence
from dataclasses import replace

from multicast_harness.assumptions import Assumption
from multicast_harness.ingest.draft._site import quote
from multicast_harness.ingest.draft.evidence import HostRules
from multicast_harness.workflows.rollout._line_diff import Unverified

_ACCEPTS = re.compile(r"(?: -j ACCEPT|\baccept)(?: comment .*)?$")
_DROPS = re.compile(r"(?: -j (?:DROP|REJECT.*)|\b(?:drop|reject.*))$")
_TCP_PORTS = re.compile(
    r"(?:^-A .*(?<!!) -p tcp .*(?<!!) --dports? |\btcp dport )(?P<ports>[\d,]+|\{[\d, ]+\}) "
)
_CLUSTER_TCP_PORTS = frozenset(
    (
        *("5403", "21064", "2224", "3121"),  # corosync-qnetd, DLM, pcsd, Pacemaker Remote
        *("22", "8006"),  # Proxmox VE nodes use SSH and the API between each other
        *("111", "2049", "3260", "3300", "6789"),  # NFS, iSCSI and the Ceph monitors
    )
)


def unverified_rules(old: Sequence[HostRules], new: Sequence[HostRules]) -> Iterator[Unverified | Assumption]:
    """Yield the changed firewall rules that may drop more cluster traffic than before.

    The simulated traffic does not use the cluster's own group and ports, so passing it proves nothing. Adding
    an accepting rule and removing a dropping rule are harmless. Rules for other TCP ports are assumptions.
    """
    before, after = list(_rules(old)), list(_rules(new))
    common = Counter(text for text, _ in before) & Counter(text for text, _ in after)
    sequences = []
    for kind, rules, harmless in (("removed", before, _DROPS), ("added", after, _ACCEPTS)):
        available = common.copy()
        kept = []
        for text, place in rules:
            available[text] -= 1
            if available[text] >= 0:
                kept.append((text, place))
            elif harmless.search(text) and "policy" not in text:
                continue
            elif _is_unrelated_tcp(text):
                yield replace(place, reason="TCP services are not checked").out_of_scope()
            else:
                yield replace(place, change=kind)
        sequences.append(kept)
    for (was, _), (now, place) in zip(*sequences, strict=True):
        if was != now:
            yield replace(place, change="moved")


def _rules(tables: Sequence[HostRules]) -> Iterator[tuple[str, Unverified]]:
    reason = "firewall rules are not evaluated against the cluster's actual addresses and ports"
    for table in tables:
        for text, number in zip(table.lines, table.numbers or (0,) * len(table.lines), strict=True):
            yield text.strip(), Unverified(file=table.source, line=number, text=quote(text), reason=reason)


def _is_unrelated_tcp(rule: str) -> bool:
    match = _TCP_PORTS.search(rule)
    return match is not None and _CLUSTER_TCP_PORTS.isdisjoint(re.findall(r"\d+", match["ports"]))
