"""The scenario entry of a switch, as the stages that refine its planned broadcast domains need it."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass, field

from multicast_harness.plan.resolve.names import Loc
from multicast_harness.scenario._switch_ports import SwitchPort
from multicast_harness.scenario.switches import Switch


@dataclass(frozen=True, slots=True, kw_only=True)
class SwitchEntry:
    """The settings of one switch and their location in the file.

    ``access_vlans`` maps the planned name (p3) of each connected access port to the VLAN that the file
    specifies. That VLAN differs from the port's broadcast domain if it is a secondary private VLAN.
    """

    written: Switch
    loc: Loc
    access_vlans: Mapping[str, int] = field(default_factory=dict)

    def port(self, label: str) -> SwitchPort | None:
        """Return the settings of the planned port with this ``Port.label``, or None if it is unnamed."""
        return self.written.ports.get(label)
