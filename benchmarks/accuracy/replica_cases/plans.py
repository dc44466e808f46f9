"""Decide which kind of fault a seed gets, and draw a site in which that fault can occur."""

from collections.abc import Mapping
from dataclasses import replace
from itertools import count
from random import Random
from typing import Any

from benchmarks.accuracy.replica_cases.outside_faults import OUTSIDE_KINDS, SNOOPING_LAYOUT
from benchmarks.accuracy.replica_cases.sites import Site, generate_site
from benchmarks.accuracy.replica_cases.tracked_faults import TRACKED

HEALTHY, HOST = "healthy", "host"
ALL_KINDS = (HEALTHY, HOST, TRACKED, *OUTSIDE_KINDS)
GROUPS = ("host", "switch", "cable", "guest")
_CYCLE, _HEALTHY_SLOTS, _OUTSIDE_SLOTS = 13, (0, 4, 8), (2, 5, 7, 11)
_TRACKED_SHARE = 0.12


def choose_kind(seed: int) -> str:
    """Return the kind of a seed. Of 13 consecutive seeds, 3 are healthy and 4 have a fault outside the nodes.

    The outside kinds are dealt from a shuffled deck, so that a small set of labs contains most of them.
    """
    cycle, slot = divmod(seed, _CYCLE)
    if slot in _HEALTHY_SLOTS:
        return HEALTHY
    if slot not in _OUTSIDE_SLOTS:
        return TRACKED if Random(f"kind {seed}").random() < _TRACKED_SHARE else HOST
    deck, card = divmod(cycle * len(_OUTSIDE_SLOTS) + _OUTSIDE_SLOTS.index(slot), len(OUTSIDE_KINDS))
    return Random(f"deck {deck}").sample(list(OUTSIDE_KINDS), len(OUTSIDE_KINDS))[card]


def get_kind(truth: Mapping[str, Any]) -> str:
    return truth.get("kind") or (HOST if truth["faults"] else HEALTHY)


def get_group(truth: Mapping[str, Any]) -> str:
    kind = get_kind(truth)
    if kind in OUTSIDE_KINDS:
        return OUTSIDE_KINDS[kind].group
    return HEALTHY if kind == HEALTHY else HOST


def _suits(site: Site, kind: str) -> bool:
    if kind in (HEALTHY, HOST):
        return True
    # A macvlan interface delivers multicast from a work queue, which causes retransmissions on a busy host.
    if site.needs_guest_kernel or (site.stacking, site.transport) == ("macvlan", "udp"):
        return False
    if kind == TRACKED:
        return site.transport == "knet"
    outside = OUTSIDE_KINDS[kind]
    return outside.suits(site) and (outside.group != "guest" or site.stacking == "plain")


def _draw_layout(site: Site, kind: str, rng: Random) -> dict[str, Any]:
    if site.needs_guest_kernel:
        return {}
    outside = OUTSIDE_KINDS.get(kind)
    group = outside.group if outside else kind
    layout: dict[str, Any] = {
        "platform": rng.choice(("ios", "ios", "nxos", "eos")),
        "switch_count": rng.choice((1, 1, 2)),
        "shows_configuration": rng.random() < (0.7 if group == "switch" else 0.5),
    }
    if group == "guest" or (not outside and site.stacking == "plain" and rng.random() < 0.25):
        layout["hypervisor_count"] = rng.choice((1, 2))
    if kind == HEALTHY and site.transport == "udp" and site.version == 4 and rng.random() < 0.6:
        layout |= SNOOPING_LAYOUT
    if not outside:
        return layout
    if site.transport != "knet":
        # With corosync's default, a ring that loses messages stalls for minutes before it re-forms.
        layout["fail_recv_const"] = rng.choice((0, 100))
        layout["netmtu"] = rng.choice((0, 8900)) if site.networks[0].mtu > 1500 else 0
    return layout | dict(outside.layout)


def plan(seed: int, node_count: int | None, kind: str | None = None) -> dict[str, Any]:
    """Return the description of a case from which ``build_site`` derives its site."""
    kind, rng = kind or choose_kind(seed), Random(f"layout {seed}")
    if kind not in (HEALTHY, HOST):
        # With two nodes, the evidence cannot show which end of a link has failed.
        node_count = max(node_count or rng.choices((3, 4), (9, 1))[0], 3)
    if kind in OUTSIDE_KINDS and "has_quorum_device" in OUTSIDE_KINDS[kind].layout:
        node_count = 2
    draw = next(draw for draw in count() if _suits(generate_site(seed, node_count, draw), kind))
    site = generate_site(seed, node_count, draw)
    layout = _draw_layout(site, kind, rng)
    return {"seed": seed, "kind": kind, "node_count": len(site.nodes), "draw": draw, "layout": layout}


def build_site(case: Mapping[str, Any]) -> Site:
    """Return the site of a plan, or of the ground truth of a recorded lab."""
    site = generate_site(case["seed"], case["node_count"], case.get("draw", 0))
    return replace(site, **case.get("layout", {}))
