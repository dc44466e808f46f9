"""The definition of a switch in the scenario file, for use by the planning stages that refine its broadcast
domains.
"""

from collections.abc import Mapping
from dataclasses import dataclass, field

from _mcast.scenario.sections.switch_ports import SwitchPort
from _mcast.scenario.sections.switches import Switch
from ..resolve.names import Loc

MlagPorts = Mapping[tuple[str, str], tuple[tuple[str, str], ...]]
"""Maps each planned port that has members on two MLAG peers to the switch and port-channel of each member."""


@dataclass(frozen=True, slots=True, kw_only=True)
class SwitchEntry:
    """The settings of one switch and their location in the scenario file.

    ``access_vlans`` maps the generated name of each connected access port, such as p3, to the VLAN that the
    scenario file specifies. For a port in a secondary private VLAN, that VLAN differs from the VLAN of the
    port's broadcast domain.
    """

    written: Switch
    loc: Loc
    access_vlans: Mapping[str, int] = field(default_factory=dict)

    def port(self, label: str) -> SwitchPort | None:
        """Return the scenario file's settings for the switch port with the given name (``Port.label``).

        Return None for an unnamed port.
        """
        return self.written.ports.get(label)
