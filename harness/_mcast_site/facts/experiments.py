"""Facts that are established by experiment on a replica."""

from __future__ import annotations

from dataclasses import dataclass

from .observation import Fact


@dataclass(frozen=True, slots=True, kw_only=True)
class ResetSetting(Fact):
    """A rule or setting whose reset heals a replica. ``quote`` shows it in the syntax of its tool."""

    text: str
    quote: str

    def describe(self) -> str:
        """Describe the setting."""
        return f"has {self.text}"
