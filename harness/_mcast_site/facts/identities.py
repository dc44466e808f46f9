"""Facts that identify an adapter, or that locate the owner of a MAC address."""

from __future__ import annotations

from dataclasses import dataclass
from typing import ClassVar

from .hosts import Interface
from .observation import Fact


@dataclass(frozen=True, slots=True, kw_only=True)
class AdapterNamed(Fact):
    """The kernel's message that it has renamed an adapter. ``bus`` is the adapter's PCI address."""

    subject: ClassVar[str] = Interface.subject

    name: str
    former_name: str
    bus: str = ""

    def describe(self) -> str:
        """Describe both names of the adapter."""
        return f"{self.former_name} was renamed to {self.name}"


@dataclass(frozen=True, slots=True, kw_only=True)
class LearnedAddress(Fact):
    """A MAC address that a Linux bridge has learned on one of its ports."""

    subject: ClassVar[str] = Interface.subject

    mac: str
    port: str

    def describe(self) -> str:
        """Describe the address and its port."""
        return f"{self.mac} was learned on {self.port}"


@dataclass(frozen=True, slots=True, kw_only=True)
class SwitchMacEntry(Fact):
    """A dynamic entry in the MAC address table of a switch."""

    mac: str
    port: str

    def describe(self) -> str:
        """Describe the address and its port."""
        return f"{self.mac} was learned on the switch port {self.port}"
