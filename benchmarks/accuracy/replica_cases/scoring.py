"""Compare a diagnosis with the changes that were made in a lab.

A cause identifies a change if it names the change's host, belongs to the change's class of state, and
contains all terms of one of the change's identifiers. If it identifies several changes, the longest match
counts, so a cause that describes a harmless change earns nothing for resembling the harmful one.
"""

from __future__ import annotations

import re
import statistics
from collections import Counter
from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from typing import Any

from benchmarks.accuracy.replica_cases.experiments import normalise_rule
from benchmarks.accuracy.replica_cases.grammar import KINDS

Json = Mapping[str, Any]
RIGHT_TARGET, WRONG_LIMIT = 0.9, 0.02
_NO_FAULT, _FAULT, _UNVERIFIED = 0, 1, 7
_EXPERIMENT = "replica-experiment"
_COMMENT = re.compile(r" -m comment (?:--comment \S+|<hidden>)")
"""Matches the comment of an iptables rule, which the diagnosis hides because it can contain a secret."""
_CLASS_WORDS = {
    "firewall": "firewall|forward-drop",
    "link": "interface|mtu|bond|mac address",
    "bridge": "bridge|isolated|snooping",
    "address": "address|netmask|subnet",
    "route": "route",
    "routing rule": "route|routing",
    "neighbour": "neighbour|arp",
    "sysctl": "sysctl|setting|host-ignores",
    "queueing discipline": "queue|qdisc|rate",
    "IPsec policy": "ipsec|xfrm",
    "file": "hosts|name|loopback",
}
"""A cause that a rule inferred has no class, so its key or title must contain one of these words."""


@dataclass(frozen=True, slots=True, kw_only=True)
class Claim:
    """A cause in a diagnosis, whether it was found by experiment or by a rule."""

    key: str
    hosts: Sequence[str]
    classes: Sequence[str]
    text: str
    probable: bool
    explained_by: Sequence[str] = ()


@dataclass(frozen=True, slots=True, kw_only=True)
class Score:
    truth: Json
    answer: Json
    claims: Sequence[Claim]
    reproduced: bool
    named_first: bool
    names_all: bool
    wrong: Sequence[Claim]
    """The probable causes that identify no harmful change and are not presented as the effect of one."""
    imprecise: Sequence[Claim]
    """The probable causes, inferred by rules, that have the right host and class but identify no change."""

    @property
    def right(self) -> bool:
        return self.reproduced and self.named_first

    @property
    def verdict(self) -> str:
        if not self.truth["faults"]:
            return {_NO_FAULT: "ok", _UNVERIFIED: "UNVERIFIED"}.get(self.answer["exit_code"], "ALARM")
        problems = ["NOT REPRODUCED"] * (not self.reproduced) + ["NOT NAMED FIRST"] * (not self.named_first)
        return ", ".join(problems + ["WRONG PROBABLE CAUSE"] * bool(self.wrong)) or "ok"


def _join_texts(texts: Sequence[str], quotes: Sequence[str | None]) -> str:
    # A quoted JSON document contains the names of all attributes, whether or not they are at fault.
    plain = [quote for quote in quotes if quote and not re.match(r'\s*\[?\s*\{\s*"', quote)]
    return " | ".join([*texts, *plain])


def _list_claims(answer: Json) -> list[Claim]:
    claims: list[Claim] = []
    for cause in answer.get("causes", ()):
        key, probable = cause["key"], cause["certainty"] == "probable"
        if not cause["fault"] or (key == _EXPERIMENT and any(claim.key == key for claim in claims)):
            continue
        if key == _EXPERIMENT:
            for found in answer["replica"]["causes"]:
                text = _join_texts([found["text"]], [found["quote"]])
                claims.append(
                    Claim(
                        key=key, hosts=[found["host"]], classes=[found["class"]], text=text, probable=probable
                    )
                )
            continue
        heading = f"{key} {cause['title']}".lower()
        texts = [cause["title"], *(support["text"] for support in cause["supports"])]
        claim = Claim(
            key=key,
            hosts=cause["devices"],
            classes=[name for name, words in _CLASS_WORDS.items() if re.search(words, heading)],
            text=_join_texts(texts, [quote["text"] for quote in cause["quotes"]]),
            probable=probable,
            explained_by=cause["explained_by"],
        )
        claims.append(claim)
    return claims


def _contains(text: str, term: str) -> bool:
    """Return whether the text contains a whole term. For example, "eth0.10" does not contain "eth0"."""
    return bool(re.search(rf"(?<!\w){re.escape(term)}(?!\w|[.:]\w)", text, re.IGNORECASE))


def _has_host_and_class(claim: Claim, change: Json) -> bool:
    return change["host"] in claim.hosts and not set(claim.classes).isdisjoint(KINDS[change["kind"]].classes)


def _measure_match(claim: Claim, change: Json) -> int:
    """Return the length of the longest identifier of a change that the claim contains, or 0."""
    if not _has_host_and_class(claim, change):
        return 0
    text = _COMMENT.sub("", normalise_rule(claim.text))
    identifiers = ([_COMMENT.sub("", term) for term in terms] for terms in change["identifiers"])
    found = [terms for terms in identifiers if all(_contains(text, term) for term in terms)]
    return max((len("".join(terms)) for terms in found), default=0)


def _identify_faults(claim: Claim, truth: Json) -> set[int]:
    # Naming every node does not locate a fault.
    if len(claim.hosts) >= truth["node_count"]:
        return set()
    threshold = max([1, *(_measure_match(claim, change) for change in truth["harmless"])])
    return {index for index, fault in enumerate(truth["faults"]) if _measure_match(claim, fault) >= threshold}


def _is_imprecise(claim: Claim, truth: Json) -> bool:
    """Return whether a cause is true but vague, such as "n1 has no route to n2" for a blackhole route."""
    return (
        claim.key != _EXPERIMENT
        and any(_has_host_and_class(claim, fault) for fault in truth["faults"])
        and not any(_measure_match(claim, change) for change in truth["harmless"])
    )


def score(truth: Json, answer: Json) -> Score:
    claims = _list_claims(answer)
    identified = [_identify_faults(claim, truth) for claim in claims]
    right_keys = {claim.key for claim, faults in zip(claims, identified, strict=True) if faults}
    wrong, imprecise = [], []
    for claim, faults in zip(claims, identified, strict=True):
        if claim.probable and not faults and not right_keys.intersection(claim.explained_by):
            (imprecise if _is_imprecise(claim, truth) else wrong).append(claim)
    return Score(
        truth=truth,
        answer=answer,
        claims=claims,
        reproduced="reproduced" in (_get_status(answer, "replica"), _get_status(answer, "reproduction")),
        named_first=bool(claims) and bool(identified[0]) and answer["exit_code"] == _FAULT,
        names_all=len(set().union(*identified)) == len(truth["faults"]),
        wrong=wrong,
        imprecise=imprecise,
    )


def _get_status(answer: Json, key: str) -> str:
    return (answer.get(key) or {}).get("status", "not-attempted")


def format_details(result: Score) -> list[str]:
    """Return the ground truth and the answer of a case."""
    truth, answer = result.truth, result.answer
    lines = [f"  lab: {truth['site']}; {truth['outage'] or 'healthy'}"]
    for change in truth["faults"] or truth["harmless"]:
        label = "truth" if truth["faults"] else "harmless"
        lines.append(f"  {label}: {change['host']}: {'; '.join(change['commands'])}")
    statuses = f"replica {_get_status(answer, 'replica')}, model {_get_status(answer, 'reproduction')}"
    lines.append(f"  answer: exit code {answer['exit_code']}, {answer.get('error', statuses)}")
    for position, claim in enumerate(result.claims):
        if position < 3 or claim in result.wrong:
            label = (
                "wrong probable" if claim in result.wrong else "probable" if claim.probable else "possible"
            )
            place = ", ".join([*claim.hosts, *claim.classes])
            lines.append(f"    {position + 1}. {claim.key} ({label}; {place}): {claim.text[:400]}")
    return lines


def format_distribution(truths: Sequence[Json]) -> list[str]:
    kinds = Counter(fault["kind"] for truth in truths for fault in truth["faults"])
    counts = Counter(len(truth["faults"]) for truth in truths)
    features = Counter(feature for truth in truths for feature in truth["site"].split(", "))
    return [
        f"labs: {counts[0]} healthy, {counts[1]} with one harmful change, {counts[2]} with two",
        "sites: " + ", ".join(f"{feature} ({count})" for feature, count in sorted(features.items())),
        f"harmless changes: {sum(len(truth['harmless']) for truth in truths)}",
        f"discarded attempts: {sum(len(truth['discarded']) for truth in truths)}",
        "harmful changes:",
        *(f"  {kind:12}{count:4}{count / kinds.total():6.0%}" for kind, count in kinds.most_common()),
    ]


def _format_row(name: str, group: Sequence[Score]) -> str:
    return (
        f"{name:14}{len(group):4}{sum(result.reproduced for result in group):12}"
        f"{sum(result.named_first for result in group):13}{sum(result.right for result in group):6}"
        f"{sum(result.names_all for result in group):11}{sum(bool(result.wrong) for result in group):16}"
        f"{sum(bool(result.imprecise) for result in group):11}"
    )


def summarise(scores: Sequence[Score]) -> list[str]:
    groups: dict[str, list[Score]] = {}
    broken = [result for result in scores if result.truth["faults"]]
    for result in broken:
        faults = result.truth["faults"]
        groups.setdefault(faults[0]["kind"] if len(faults) == 1 else "two faults", []).append(result)
    healthy = Counter(result.verdict for result in scores if not result.truth["faults"])
    lines = [f"{'change':14}labs  reproduced  named first  both  all named  wrong probable  imprecise"]
    lines += [_format_row(name, group) for name, group in [*sorted(groups.items()), ("all", broken)]]
    lines.append(
        f"healthy labs: {healthy.total()}; no fault found: {healthy['ok']}; "
        f"unverified (exit code 7): {healthy['UNVERIFIED']}; alarm or no answer: {healthy['ALARM']}"
    )
    for count in sorted({result.truth["node_count"] for result in scores}):
        times = [result.answer["elapsed_s"] for result in scores if result.truth["node_count"] == count]
        median_s = statistics.median(times)
        lines.append(f"time per case, {count} nodes: median {median_s:.0f} s, maximum {max(times):.0f} s")
    return lines


def meets_targets(scores: Sequence[Score]) -> bool:
    broken = [result for result in scores if result.truth["faults"]]
    return (
        bool(scores)
        and sum(result.right for result in broken) >= RIGHT_TARGET * len(broken)
        and sum(bool(result.wrong) for result in broken) <= WRONG_LIMIT * len(broken)
        and all(result.verdict != "ALARM" for result in scores)
    )
