"""Write the snooping and querier commands of Brocade and Netgear switches from the templates of ``emit``.

No editor can apply these commands to a configuration, so they remain untested.
"""

from functools import lru_cache

from _mcast.scenario.profiles import load
from _mcast.scenario.sections.switches import Switch as ScenarioSwitch
from _mcast_site.changes.change_check.switches.multicast_settings import changed_multicast_keys
from _mcast_site.emit.changes import profile_defaults
from _mcast_site.emit.effects import platform_of
from _mcast_site.emit.settings import Settings, settings_of
from _mcast_site.emit.steps import ChangeStep, steps_between
from _mcast_site.ingest.draft.switches.settings import vlan_settings
from _mcast_site.ingest.site_network.switches import SiteSwitch
from _mcast_site.model.devices import Device

SESSIONS = {"fastiron": (("configure terminal",), ("end",)), "fastpath": ((), ())}
"""The commands before and after the templates of each platform. Those of FASTPATH change modes themselves."""
_WRITTEN_KEYS = frozenset(
    {"snooping.state", "querier.state", "querier.address", "querier.version", "querier.interval"}
)
_ENABLED_BY_TEMPLATES = frozenset({"snooping.global", "querier.global"})


@lru_cache(maxsize=32)
def multicast_steps(old: SiteSwitch, new: SiteSwitch) -> tuple[ChangeStep, ...]:
    """Return the steps for all multicast settings that change, with the querier before snooping.

    The result is empty unless the templates cover all these settings, and all their values are known.
    """
    platform = platform_of(new.device)
    if platform is None or new.device.platform not in SESSIONS or old.device.platform != new.device.platform:
        return ()
    vlans = []
    for vlan in sorted({*old.device.vlans, *new.device.vlans}):
        keys = set(changed_multicast_keys(old.device, new.device, vlan))
        if not keys.issubset(_WRITTEN_KEYS | _ENABLED_BY_TEMPLATES):
            return ()
        if keys and not (old.device.has_vlan(vlan) and new.device.has_vlan(vlan)):
            return ()  # The templates neither create nor delete a VLAN.
        if keys:
            vlans.append(vlan)
    if not vlans:
        return ()
    profile = new.configuration.platform.profile
    steps = steps_between(
        platform,
        _settings(old.device, vlans),
        _settings(new.device, vlans),
        vlans=tuple(vlans),
        defaults=profile_defaults(load(profile)),
    )
    if steps.without or any(step.names for step in steps.steps):
        return ()
    return steps.steps


def _settings(device: Device, vlans: list[int]) -> Settings:
    entries = {}
    for vlan in vlans:
        settings = vlan_settings(device, vlan)
        entries[vlan] = {key: settings[key] for key in ("snooping", "querier", "address") if key in settings}
    return settings_of(ScenarioSwitch.model_validate({"vlans": entries}))
