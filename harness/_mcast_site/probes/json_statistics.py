"""Probe statistics in the format that all tools use for ``--json``.

Fractions range from 0 to 1, and times are in milliseconds.
"""

from __future__ import annotations

from typing import Any

from _mcast.net.protocols.probes.program import PeerStatistics

_MS = 1000.0


def as_json(figures: PeerStatistics) -> dict[str, Any]:
    """Return the unicast or multicast statistics of one peer. Missing values are None."""
    return {
        "sent": figures.sent,
        "received": figures.received,
        "duplicates": figures.duplicates,
        "loss": round(figures.loss, 6),
        "first": figures.first,
        "min_ms": _milliseconds(figures.least_s),
        "avg_ms": _milliseconds(figures.mean_s),
        "max_ms": _milliseconds(figures.most_s),
        "deviation_ms": _milliseconds(figures.deviation_s),
    }


def _milliseconds(time_s: float | None) -> float | None:
    return None if time_s is None else round(time_s * _MS, 3)
