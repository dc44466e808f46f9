"""Decide every pass and every "verified", from the failures and the doubts of a result."""

from __future__ import annotations

from multicast_harness._internal.verdict.decision import Decision, decide
from multicast_harness._internal.verdict.exemptions import Claim, Context, can_hide_failure

__all__ = ["Claim", "Context", "Decision", "can_hide_failure", "decide"]
