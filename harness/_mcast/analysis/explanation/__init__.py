"""Hop-by-hop explanations of why a datagram was or was not delivered, from the plan and a run's records.

This package works with any backend and uses no I/O, clocks or randomness. It does not depend on expectations,
so the same text serves both the explain command and failure reports.

Each switch's recorded tables are loaded into the model to find the rule that applied. The last related event
is usually only a symptom, such as an expired entry. The explanation therefore follows the IGMP exchange
backwards: the entry, the report, the query, the querier and the timeline step.

The time of the last report is inferred from the expiry, and random loss cannot be traced to single frames.
For a table expectation, only the last change is reported.
"""

from .model import Explanation, Hop, HopKind
from .text import lines
lazy from .trace import explain

__all__ = ["Explanation", "Hop", "HopKind", "explain", "lines"]
