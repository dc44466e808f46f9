"""Timeline steps that switch a Linux bridge between shared and per-VLAN snooping state."""

from __future__ import annotations

from collections.abc import Iterable, MutableMapping

from multicast_harness.net.protocols.dialect import Dialect
from multicast_harness.plan.resolve.names import ErrorCollector, Loc
from multicast_harness.plan.settings._shared_querier import describe_shared, with_context
from multicast_harness.plan.settings.behaviour import SwitchConfiguration, factory_defaults
from multicast_harness.plan.settings.mld import derive_mld_from_igmp
from multicast_harness.plan.types.by_protocol import ByProtocol
from multicast_harness.plan.types.model import PlanSwitch
from multicast_harness.scenario.profiles import load

_Configured = ByProtocol[SwitchConfiguration]


class VlanSnoopingSteps:
    """Tracks which bridges share their state. It updates ``configured``, which is keyed by domain."""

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
        """The settings that the kernel keeps but does not use, for each domain that has been switched."""

    def shared(self, name: str) -> PlanSwitch | None:
        """Return the broadcast domain with this name if it currently shares its state, otherwise None."""
        switch = self._switches.get(name)
        if switch is None or self._configured[name][Dialect.IGMP].behaviour.vlan_snooping:
            return None
        return switch

    def reject_single_vlan(self, name: str, loc: Loc) -> bool:
        """Report an error and return True if ``name`` is one VLAN of a bridge with shared state."""
        switch = self.shared(name)
        if switch is not None:
            self._errors.add(loc, describe_shared(switch, "this step cannot be applied to one VLAN"))
        return switch is not None

    def can_switch(self, name: str, switch: PlanSwitch, loc: Loc, *, on: bool) -> bool:
        """Return whether a step for ``name`` can set ``vlan_snooping``, and report the error if it cannot."""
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
        """Make a domain use its per-VLAN or its bridge-wide settings, and describe the change."""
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
    """Return the settings with which the kernel creates a VLAN."""
    igmp = factory_defaults(load("linux-bridge"), mac=switch.mac, address=switch.address)
    igmp = igmp.in_subnet(configured[Dialect.IGMP].ready.prefix_length)
    found = {Dialect.IGMP: igmp}
    if (mld := configured.get(Dialect.MLD)) is not None:
        found[Dialect.MLD] = derive_mld_from_igmp(igmp, mld, source_filtering=False)
    return ByProtocol(found)
