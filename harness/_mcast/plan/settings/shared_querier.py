"""Plan Linux bridges whose VLANs share one querier state, which is the kernel's default.

Such a bridge has one set of snooping settings for all VLANs. With ``mcast_vlan_snooping 1``, the kernel
instead uses separate settings for each VLAN. The per-VLAN settings start at their default values, regardless
of the bridge-wide values.
"""

from collections.abc import Mapping
from dataclasses import replace

from _mcast.net.protocols.snooping_config import SnoopingConfig
from _mcast.scenario.sections.switches import SwitchSettings
from ..resolve.names import ErrorCollector, Loc
from ..types.by_protocol import ByProtocol
from ..types.devices import PlanSwitch
from .behaviour import SwitchConfiguration
from .switch_entry import SwitchEntry

_CONTEXT_FIELDS = (
    "querier",
    "membership_interval_s",
    "router_port_interval_s",
    "other_querier_interval_s",
    "last_member_interval_s",
    "last_member_count",
    "static_router_ports",
    "source_filtering",
)
"""The snooping settings for which a Linux bridge stores both a bridge-wide value and a separate value for
each VLAN.
"""


def apply_shared_queriers(
    switches: tuple[PlanSwitch, ...], entries: Mapping[str, SwitchEntry], errors: ErrorCollector
) -> tuple[PlanSwitch, ...]:
    """Validate the Linux bridges whose VLANs share a querier, and enable that sharing in their initial
    configuration.

    These bridges have a ``querier_group``. ``entries`` maps the name of each physical switch to its
    definition in the scenario file.
    """
    groups = {switch.querier_group: switch for switch in switches if switch.querier_group}
    # An entry with a count has several chassis but one location.
    for switch in {entries[chassis].loc: switch for chassis, switch in groups.items()}.values():
        _validate(switch, entries[switch.chassis], errors)
    return tuple(
        replace(switch, behaviour=switch.behaviour.each(_shared)) if switch.querier_group else switch
        for switch in switches
    )


def with_shared_state(
    configured: Mapping[str, ByProtocol[SwitchConfiguration]], switches: tuple[PlanSwitch, ...]
) -> dict[str, ByProtocol[SwitchConfiguration]]:
    """Return the switch configurations with per-VLAN snooping disabled on bridges whose VLANs share a
    querier.

    The MLD settings and the effects of timeline steps are later derived from these configurations.
    """
    return dict(configured) | {
        switch.name: configured[switch.name].each(lambda own: replace(own, behaviour=_shared(own.behaviour)))
        for switch in switches
        if switch.querier_group
    }


def _shared(behaviour: SnoopingConfig) -> SnoopingConfig:
    return replace(behaviour, vlan_snooping=False)


def _validate(switch: PlanSwitch, entry: SwitchEntry, errors: ErrorCollector) -> None:
    written = entry.written
    if not any(config.is_linux_bridge for config in switch.behaviour.values()):
        key = "vlan_snooping" if written.vlan_aware else "vlan_aware"
        errors.add(
            (*entry.loc, key),
            f'"{key}: off" applies only to a Linux bridge, but {switch.chassis} has the profile '
            f"{switch.profile}; remove the key",
        )
        return
    for number, vlan in (written.vlans or {}).items():
        reject_per_vlan_settings(switch, vlan, (*entry.loc, "vlans", str(number)), errors)


def reject_per_vlan_settings(
    switch: PlanSwitch, settings: SwitchSettings, loc: Loc, errors: ErrorCollector
) -> bool:
    """Report an error for settings that cannot be set per VLAN because the bridge's VLANs share their
    snooping state.

    Return True if any such setting was found.
    """
    keys = settings.context_keys
    for key in keys:
        errors.add((*loc, key), describe_shared(switch, f'"{key}" cannot be set for one VLAN'))
    return bool(keys)


def describe_shared(switch: PlanSwitch, problem: str) -> str:
    """Return the error message for a per-VLAN setting or timeline step on a bridge whose VLANs share their
    snooping state.
    """
    remedy = 'set "vlan_snooping: on" first' if switch.vlan_aware else "use a VLAN-aware bridge"
    return (
        f"{problem}, because all VLANs of {switch.chassis} share one snooping state; apply it to the whole "
        f"bridge, or {remedy}"
    )


def with_context(
    configured: SwitchConfiguration, context: SwitchConfiguration, *, vlan_snooping: bool
) -> SwitchConfiguration:
    """Return a copy of a switch configuration with the multicast context settings taken from ``context``.

    These settings are the querier, the timers, the protocol version and the static router ports.
    """
    values = {name: getattr(context.behaviour, name) for name in _CONTEXT_FIELDS}
    behaviour = replace(configured.behaviour, vlan_snooping=vlan_snooping, **values)
    return replace(context, behaviour=behaviour)
