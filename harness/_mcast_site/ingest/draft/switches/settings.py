"""Converts the settings of a switch for one VLAN to scenario settings.

Only explicit settings are converted. The profile supplies the platform's defaults for the rest, unless the
configuration settles a default that the profile can only assume.
"""

from collections.abc import Mapping

from _mcast.plan.settings.behaviour import ONE_VERSION_COMMAND
from _mcast.scenario import profiles
from _mcast_site.ingest.configs.read import PLATFORMS
from _mcast_site.model.devices import Device, Feature, Groups, RoutedInterface, Settings, State
from ..model import ScenarioValue
from .static_ports import NO_NEIGHBOURS, Neighbours, per_port_settings

_SECONDS = {
    "interval": "query_interval",
    "max_response": "max_response",
    "startup_interval": "startup_interval",
    "other_querier_interval": "other_querier_interval",
}
_COUNTS = {"startup_count": "startup_count", "robustness": "robustness", "version": "version"}
_SNOOPING_SETTINGS = {
    "membership_interval": "membership_interval",
    "router_port_interval": "router_port_interval",
}
_TOPOLOGY_CHANGE_SETTINGS = ("on_topology_change", "topology_change_queries")
_ROUTER_SETTINGS = {"igmp_interval": "query_interval", "igmp_max_response": "max_response"}
_PROFILE_NAMES = {platform.name: platform.profile for platform in PLATFORMS if platform.profile}


def vlan_settings(
    device: Device, vlan: int | None, there: Neighbours = NO_NEIGHBOURS
) -> dict[str, ScenarioValue]:
    """Return the settings of a switch for a VLAN. Pass None for a switch without VLANs.

    ``there`` maps the ports to the devices connected in that VLAN.
    """
    found = _snooping(device, vlan) | per_port_settings(device, device, vlan, there)
    if _is_known_not_to_snoop(device, vlan):
        found = {"snooping": False} | found
    if _restates_default(device, found.get("unregistered")):
        del found["unregistered"]
    svi = svi_of(device, vlan)
    if svi is not None and svi.is_igmp_querier and device.snooping.in_vlan(vlan).state.is_on is False:
        # A router queries without snooping, but the querier of a scenario's switch runs only with snooping.
        found |= {"snooping": True, "unregistered": "flood"}
    version = device.snooping.in_vlan(vlan).settings.get("version")
    if version is not None and device.platform in ONE_VERSION_COMMAND:
        found["newest_version"] = version
    querier = _querier(device, vlan)
    if querier is not None:
        found["querier"] = querier
    if not (isinstance(querier, dict) and "address" in querier) and (address := _address(device, vlan)):
        found["address"] = address  # the source address if a querier is enabled later
    mld = _snooping(device.mld, vlan) | per_port_settings(device, device.mld, vlan, there)
    if (querier := _mld_querier(device, vlan)) is not None:
        mld["querier"] = querier
    return found | ({"mld": mld} if mld else {})


def _is_known_not_to_snoop(device: Device, vlan: int | None) -> bool:
    """Return whether a VLAN without a snooping statement does not snoop, whatever the profile assumes.

    Junos with ELS snoops only where it is configured to, and its factory settings appear in the
    configuration. The default of AOS-CX depends on the release.
    """
    is_known = device.platform == "junos-els" or (device.platform == "aos-cx" and bool(device.release))
    return is_known and device.snooping.in_vlan(vlan).state is State.DEFAULT_DISABLED


def _restates_default(device: Device, unregistered: ScenarioValue | None) -> bool:
    """Return whether a configured rule for unregistered groups is the platform's verified default.

    Such a rule must be omitted from the scenario, where it would also override ``flood_until``.
    """
    if unregistered is None or device.platform not in _PROFILE_NAMES:
        return False
    profile = profiles.load(_PROFILE_NAMES[device.platform])
    return profile.source_of("unregistered").verified and profile.value_of("unregistered") == unregistered


def _snooping(groups: Groups, vlan: int | None) -> dict[str, ScenarioValue]:
    """Return the explicit IGMP or MLD snooping settings."""
    found: dict[str, ScenarioValue] = {}
    snooping = groups.snooping.in_vlan(vlan)
    if snooping.state in {State.ENABLED, State.DISABLED}:
        found["snooping"] = snooping.state is State.ENABLED
    if (fast := snooping.settings.get("fast_leave")) is not None:
        found["fast_leave"] = bool(fast)
    found |= _settings(snooping.settings, _SNOOPING_SETTINGS)
    if (unknown := _unregistered(snooping.settings)) is not None:
        found["unregistered"] = unknown
    if (suppression := snooping.settings.get("report_suppression")) is not None:
        found["report_suppression"] = bool(suppression)
    found |= {
        name: snooping.settings[name] for name in _TOPOLOGY_CHANGE_SETTINGS if name in snooping.settings
    }
    if (lookup := snooping.settings.get("lookup")) in {"ip", "mac"}:
        found["lookup"] = str(lookup)
    return found


def _unregistered(settings: Settings) -> str | None:
    """Return how unregistered groups are forwarded, or None if that is not configured."""
    if "flood_unregistered" in settings:
        return "flood" if settings["flood_unregistered"] else "router-ports"
    if "drop_unknown" in settings:
        return "router-ports" if settings["drop_unknown"] else "flood"
    return None


def _querier(device: Device, vlan: int | None) -> ScenarioValue | None:
    """Return the IGMP querier settings of a switch for a VLAN.

    A routed interface that sends queries in the VLAN takes precedence over the snooping querier.
    """
    own = device.querier.in_vlan(vlan)
    svi, address = svi_of(device, vlan), _address(device, vlan)
    if svi is not None and svi.is_igmp_querier:
        querier: dict[str, ScenarioValue] = {"address": address} if address else {}
        if "igmp_version" in svi.settings:
            querier["version"] = svi.settings["igmp_version"]
        return querier | _settings(svi.settings, _ROUTER_SETTINGS) or True
    is_usable = svi is not None and not svi.is_down
    return _own_querier(own, str(own.settings.get("address", address if is_usable else "")))


def _mld_querier(device: Device, vlan: int | None) -> ScenarioValue | None:
    """Return the MLD querier settings of a switch for a VLAN, as ``_querier`` does for IGMP.

    MLD queriers use link-local addresses and are off by default.
    """
    svi, own = svi_of(device, vlan), device.mld.querier.in_vlan(vlan)
    if svi is not None and svi.is_mld_querier:
        return True
    address = str(own.settings.get("address", ""))
    return _own_querier(own, address if address.lower().startswith("fe80:") else "") or None


def _own_querier(own: Feature, address: str) -> ScenarioValue | None:
    """Return the settings of the snooping querier, or None if it is not explicitly configured."""
    if own.state is not State.ENABLED:
        return False if own.state is State.DISABLED else None
    settings: dict[str, ScenarioValue] = {"address": address} if address else {}
    settings |= _settings(own.settings, _SECONDS)
    settings |= {key: own.settings[name] for name, key in _COUNTS.items() if name in own.settings}
    return settings or True


def svi_of(device: Device, vlan: int | None) -> RoutedInterface | None:
    """Return the switch's layer 3 interface in a VLAN, or None if the switch has no such interface."""
    return next(iter(device.svis(vlan)), None)


def _address(device: Device, vlan: int | None) -> str:
    svi = svi_of(device, vlan)
    return svi.address.partition("/")[0] if svi is not None and svi.address[:1].isdigit() else ""


def _settings(settings: Settings, names: Mapping[str, str]) -> dict[str, ScenarioValue]:
    return {key: f"{settings[name]}s" for name, key in names.items() if name in settings}
