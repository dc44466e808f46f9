"""Build a switch's MLD configuration by applying the rules of its vendor profile to IPv6 (RFC 4541 section
3).

Vendor switches have separate IGMP and MLD settings, so IGMP settings do not apply to MLD. A Linux bridge
shares its settings between the protocols, except for the version and address of the MLD querier. The bridge
sends no MLD queries unless it has a link-local address.
"""

from collections.abc import Mapping
from dataclasses import replace

from _mcast.net.protocols.dialect import Dialect
from _mcast.scenario.profiles import DataPlane, Profile
from _mcast.scenario.sections.switches import MldSettings
from ..resolve.addresses6 import link_local
from ..types.devices import PlanSwitch
from .behaviour import NO_ADDRESS, NamedPorts, SwitchConfiguration, apply_settings, factory_defaults

MLD_VERSIONS: Mapping[int, int] = {1: 1, 2: 1, 3: 2}
"""Maps each IGMP version to the MLD version with the same messages (RFC 3810 section 1)."""
_BRIDGE_QUERIER_KEYS = {"address", "version"}
SHARED_SETTINGS_PLATFORMS = (DataPlane.LINUX_BRIDGE, DataPlane.OPENVSWITCH)
"""The platforms on which IGMP and MLD share their settings, and which reject separate MLD settings."""


def shares_settings(switch: PlanSwitch) -> bool:
    """Return whether a switch's IGMP settings also apply to MLD.

    This includes the emulated profiles that are based on the Linux bridge.
    """
    igmp = switch.behaviour.get(Dialect.IGMP)
    return switch.platform in SHARED_SETTINGS_PLATFORMS or (igmp is not None and igmp.is_linux_bridge)


def mld_factory_defaults(
    profile: Profile,
    igmp: SwitchConfiguration,
    *,
    mac: str,
    root: bool = False,
    source_filtering: bool | None = None,
) -> SwitchConfiguration:
    """Return a switch's factory default MLD configuration.

    The querier is off and uses the link-local address derived from ``mac``. ``igmp`` is the IGMP
    configuration, which a Linux bridge also uses for MLD. ``source_filtering`` is the value set in the
    scenario file, if any. ``root`` is true for the spanning tree root.
    """
    shipped = factory_defaults(profile, mac=mac, address=NO_ADDRESS, root=root)
    ready = replace(
        shipped.ready,
        dialect=Dialect.MLD,
        address=link_local(mac),
        version=MLD_VERSIONS[shipped.ready.version],
        zero_address_wins=False,
    )
    behaviour = replace(
        shipped.behaviour,
        dialect=Dialect.MLD,
        snooping=profile.mld_snooping,
        newest_version=MLD_VERSIONS[profile.newest_version],
        querier=None,
        querier_needs_address=True,
        learn_router_from_zero=False,
        zero_is_querier=False,
    )
    configured = replace(shipped, behaviour=behaviour, ready=ready)
    return (
        derive_mld_from_igmp(igmp, configured, source_filtering)
        if profile.data_plane in SHARED_SETTINGS_PLATFORMS or behaviour.is_linux_bridge
        else configured
    )


def derive_mld_from_igmp(
    igmp: SwitchConfiguration, mld: SwitchConfiguration, source_filtering: bool | None = None
) -> SwitchConfiguration:
    """Update the MLD configuration after an IGMP change, on a switch where both protocols share settings.

    The MLD querier keeps the address and version that it has in ``mld``. The exception is that setting
    ``source_filtering`` changes the version.
    """
    ready = replace(
        igmp.ready,
        dialect=Dialect.MLD,
        address=mld.ready.address,
        version=mld.ready.version,
        zero_address_wins=False,
    )
    behaviour = replace(
        igmp.behaviour,
        dialect=Dialect.MLD,
        querier=None,
        querier_needs_address=True,
        learn_router_from_zero=False,
        zero_is_querier=False,
        source_filtering=mld.behaviour.source_filtering,
        newest_version=MLD_VERSIONS[igmp.behaviour.newest_version],
        static_groups=mld.behaviour.static_groups,
        refused_groups=(),
        storm_control=(),
    )
    after = replace(mld, behaviour=behaviour, ready=ready, fixed=igmp.fixed)
    after = after.with_querier(igmp.behaviour.querier is not None)
    return after if source_filtering is None else after.with_sources(source_filtering)


def apply_mld_settings(
    configured: SwitchConfiguration,
    settings: MldSettings,
    ports: NamedPorts,
    *,
    platform: DataPlane,
) -> SwitchConfiguration:
    """Return the switch's MLD configuration with ``settings`` applied.

    Raises ValueError with a user-facing message if the settings are invalid or the platform does not support
    them.
    """
    if platform is DataPlane.OPENVSWITCH:
        raise ValueError(
            'Open vSwitch uses the same settings for IGMP and MLD; move these settings out of "mld"'
        )
    if platform is DataPlane.LINUX_BRIDGE:
        return _bridge_changed(configured, settings, ports)
    after = apply_settings(configured, settings, ports)
    if settings.querier and not after.behaviour.snooping:
        raise ValueError(
            'the MLD querier cannot run because MLD snooping is off; add "snooping: on" under "mld"'
        )
    return after


def _bridge_changed(
    configured: SwitchConfiguration, settings: MldSettings, ports: NamedPorts
) -> SwitchConfiguration:
    given = settings.model_fields_set
    querier = settings.querier
    foreign = isinstance(querier, bool) or (querier and querier.model_fields_set - _BRIDGE_QUERIER_KEYS)
    if given - {"querier", "static_groups"} or foreign:
        raise ValueError(
            'a Linux bridge uses the same settings for IGMP and MLD; move these settings out of "mld", '
            "which accepts only static_groups and the querier's address and version"
        )
    runs = configured.behaviour.querier is not None
    return apply_settings(configured, settings, ports).with_querier(runs)
