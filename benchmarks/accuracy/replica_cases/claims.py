"""Read the causes of a diagnosis, whether rules, the model, an experiment or an injected fault found them."""

import re
from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from typing import Any

Json = Mapping[str, Any]
EXPERIMENT, HYPOTHESIS = "replica-experiment", "replica-hypothesis"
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
    """A cause in a diagnosis."""

    key: str
    hosts: Sequence[str]
    classes: Sequence[str]
    text: str
    probable: bool
    mechanism: str
    """The key and title of an inferred cause, the class of an experiment, or the kind of a hypothesis."""
    explained_by: Sequence[str] = ()


def contains(text: str, term: str) -> bool:
    """Return whether the text contains a whole term. For example, "eth0.10" does not contain "eth0"."""
    return bool(re.search(rf"(?<!\w){re.escape(term)}(?!\w|[.:]\w)", text, re.IGNORECASE))


def _join_texts(texts: Sequence[str], quotes: Sequence[str | None]) -> str:
    # A quoted JSON document contains the names of all attributes, whether or not they are at fault.
    plain = [quote for quote in quotes if quote and not re.match(r'\s*\[?\s*\{\s*"', quote)]
    return " | ".join([*texts, *plain])


def _read_experiment(found: Json, *, probable: bool) -> Claim:
    return Claim(
        key=EXPERIMENT,
        hosts=[found["host"]],
        classes=[found["class"]],
        text=_join_texts([found["text"]], [found["quote"]]),
        probable=probable,
        mechanism=found["class"],
    )


def _read_hypothesis(found: Json, *, probable: bool) -> Claim:
    link = str(found["link"]).removeprefix("link ")
    return Claim(
        key=HYPOTHESIS,
        hosts=found["devices"],
        classes=[],
        text=found["text"] if found["link"] is None else f"{found['text']} | link {link}",
        probable=probable,
        mechanism=found["kind"],
    )


def _read_inferred_cause(cause: Json, *, probable: bool) -> Claim:
    heading = f"{cause['key']} {cause['title']}".lower()
    texts = [cause["title"], cause.get("location") or "", *(support["text"] for support in cause["supports"])]
    return Claim(
        key=cause["key"],
        hosts=cause["devices"],
        classes=[name for name, words in _CLASS_WORDS.items() if re.search(words, heading)],
        text=_join_texts(texts, [quote["text"] for quote in cause["quotes"]]),
        probable=probable,
        mechanism=heading,
        explained_by=cause["explained_by"],
    )


def list_claims(answer: Json) -> list[Claim]:
    """Return the causes in their order. The hypotheses after the best match are only alternatives."""
    claims: list[Claim] = []
    for cause in answer.get("causes", ()):
        key, probable = cause["key"], cause["certainty"] == "probable"
        is_repeated = key in (EXPERIMENT, HYPOTHESIS) and any(claim.key == key for claim in claims)
        if not cause["fault"] or is_repeated:
            continue
        if key == EXPERIMENT:
            claims += [_read_experiment(found, probable=probable) for found in answer["replica"]["causes"]]
        elif key == HYPOTHESIS:
            for position, found in enumerate(answer["replica"]["hypotheses"]):
                claims.append(_read_hypothesis(found, probable=probable and not position))
        else:
            claims.append(_read_inferred_cause(cause, probable=probable))
    return claims
