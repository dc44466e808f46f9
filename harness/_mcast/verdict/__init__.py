"""Decide every pass and every "verified", from the failures and the doubts of a result."""

from .decision import Decision, decide
from .exemptions import Claim, Context, can_hide_failure

__all__ = ["Claim", "Context", "Decision", "can_hide_failure", "decide"]
