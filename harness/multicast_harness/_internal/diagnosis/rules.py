"""The rules of all causes, as one table.

A rule examines all facts and counts once, regardless of how many facts and sites support it. A cause's score
is the sum of the weights of its matching rules.
"""

from __future__ import annotations

from .causes import DEFINITIONS
from .rule_types import DiagnosisRule, Weight

__all__ = ["RULES", "DiagnosisRule", "Weight"]

RULES: tuple[DiagnosisRule, ...] = tuple(rule for definition in DEFINITIONS for rule in definition.rules)
