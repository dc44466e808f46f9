"""Timeline steps that switch a Linux bridge between shared and per-VLAN snooping state."""

from collections.abc import Iterable, MutableMapping

from _mcast.net.protocols.dialect import Dialect
from _mcast.scenario.profiles import load
from ..resolve.names import ErrorCollector, Loc
from ..settings.behaviour import SwitchConfiguration, factory_defaults
from ..settings.mld import derive_mld_from_igmp
from ..settings.shared_querier import describe_shared, with_context
from ..types.by_protocol import ByProtocol
from ..types.model import PlanSwitch

_Configured = ByProtocol[SwitchConfiguration]


class VlanSnoopingSteps:
    """Tracks which Linux bridges share their snooping state between VLANs as the timeline progresses.

    The class updates ``configured``, which maps each broadcast domain to its current snooping configuration.
    """

    def __init__(
        self,
        switches: Iterable[PlanSwitch],
        configured: MutableMapping[str, _Configured],
        errors: ErrorCollector,
    ) -> None:
        self._switches = {switch.name: switch for switch in switches if switch.querier_group}
        self._configured = configured
        self._errors = errors
        self._inactive: dict[str, _Configured] = {}
        """The currently unused snooping settings of each broadcast domain in which ``vlan_snooping`` has been
        toggled.

        The kernel keeps the bridge-wide settings while the per-VLAN settings are in use, and the reverse.
        """

    def shared(self, name: str) -> PlanSwitch | None:
        """Return the named broadcast domain if it currently shares its snooping state with the other VLANs of
        its bridge.

        Otherwise, return None.
        """
        switch = self._switches.get(name)
        if switch is None or self._configured[name][Dialect.IGMP].behaviour.vlan_snooping:
            return None
        return switch

    def reject_single_vlan(self, name: str, loc: Loc) -> bool:
        """Reject a timeline step that targets a single VLAN of a bridge whose VLANs share their snooping
        state.

        If ``name`` refers to such a VLAN, report an error and return True.
        """
        switch = self.shared(name)
        if switch is not None:
            self._errors.add(loc, describe_shared(switch, "this step cannot be applied to one VLAN"))
        return switch is not None

    def can_switch(self, name: str, switch: PlanSwitch, loc: Loc, *, on: bool) -> bool:
        """Return whether a timeline step may change ``vlan_snooping`` on the named switch.

        If not, report a validation error.
        """
        if name != switch.chassis:
            problem = f'"vlan_snooping" applies to the whole bridge; use "switch: {switch.chassis}"'
        elif not switch.querier_group:
            problem = (
                f'"vlan_snooping" cannot be changed on {name}; a step can change it only on a Linux bridge '
                'that has VLANs and starts with "vlan_snooping: off"'
            )
        elif on and not switch.vlan_aware:
            problem = (
                f'"vlan_snooping: on" requires a VLAN-aware bridge; remove "vlan_aware: off" from {name}'
            )
        else:
            return True
        self._errors.add((*loc, "vlan_snooping"), problem)
        return False

    def switch(self, switch: PlanSwitch, *, on: bool) -> str:
        """Change a broadcast domain to its per-VLAN or its bridge-wide snooping settings.

        Return a description of the change.
        """
        before = self._configured[switch.name]
        text = f"VLAN snooping {'on' if on else 'off'}"
        if before[Dialect.IGMP].behaviour.vlan_snooping == on:
            return text
        context = self._inactive.get(switch.name) or _defaults(switch, before)
        self._inactive[switch.name] = before
        self._configured[switch.name] = ByProtocol(
            {
                dialect: with_context(own, context[dialect], vlan_snooping=on)
                for dialect, own in before.items()
            }
        )
        stops = on and before[Dialect.IGMP].behaviour.querier and not context[Dialect.IGMP].behaviour.querier
        return f"{text} (stops the bridge-wide querier)" if stops else text


def _defaults(switch: PlanSwitch, configured: _Configured) -> _Configured:
    """Return the default snooping settings that the kernel gives to a new VLAN of a Linux bridge."""
    igmp = factory_defaults(load("linux-bridge"), mac=switch.mac, address=switch.address)
    igmp = igmp.in_subnet(configured[Dialect.IGMP].ready.prefix_length)
    found = {Dialect.IGMP: igmp}
    if (mld := configured.get(Dialect.MLD)) is not None:
        found[Dialect.MLD] = derive_mld_from_igmp(igmp, mld, source_filtering=False)
    return ByProtocol(found)
