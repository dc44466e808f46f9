"""Find the switch settings whose effective value differs between two configurations.

An omitted setting has the platform's default. Adding or removing a setting that equals the default is
therefore not a change, and a command for it would have an undo command that leaves the wrong value behind.
"""

from collections.abc import Iterator, Mapping
from dataclasses import dataclass, replace

from _mcast.scenario.profiles import Profile
from ..model.devices import STANDARD_MTU
from .settings import ScenarioSetting, Settings, Value
from .substitution import ANY_ADDRESS

NO_ADDRESS = "0.0.0.0"  # noqa: S104  a query source address, not a bind address
_WITHOUT_PROFILE_VALUE: dict[str, Value] = {"mtu": STANDARD_MTU, "storm_control": False, "mld.querier": False}
"""The defaults that are the same on all platforms."""


@dataclass(frozen=True, slots=True)
class Default:
    """The factory default of a setting, and whether it has been verified for the platform."""

    value: Value
    verified: bool


Defaults = Mapping[str, Default]
"""The factory defaults of a platform, keyed like ``ScenarioSetting.key``."""


@dataclass(frozen=True, slots=True, kw_only=True)
class Change:
    """A setting with its explicit old and new values. None means that the setting is omitted."""

    setting: ScenarioSetting
    old: Value | None
    new: Value | None
    default: Value | None = None

    @property
    def effective(self) -> tuple[Value | None, Value | None]:
        """The old and new values, with the default in place of an omitted value."""
        return self.default if self.old is None else self.old, self.default if self.new is None else self.new

    @property
    def is_redundant(self) -> bool:
        """Whether the effective value stays the same."""
        old, new = self.effective
        return old == new and type(old) is type(new)  # a rate of 0 is not the same as "off"


def profile_defaults(profile: Profile) -> Defaults:
    """Return the values of the settings that a switch with this profile does not configure."""
    found = {key: Default(value, verified=True) for key, value in _WITHOUT_PROFILE_VALUE.items()}
    for origin in profile.provenance:
        key = origin.setting.replace("querier_defaults.", "querier.").replace("mld_snooping", "mld.snooping")
        value = profile.value_of(origin.setting)
        if not isinstance(value, tuple):
            found[key] = Default(value, origin.verified)
    return found


def is_verified_default(setting: ScenarioSetting, settings: Settings, defaults: Defaults) -> bool:
    """Return whether a switch with its factory defaults needs no command for one of the given settings."""
    default = _default_of(setting, settings, defaults)
    if default is None or not default.verified:
        return False
    return Change(setting=setting, old=default.value, new=settings[setting]).is_redundant


def changes_between(before: Settings, after: Settings, defaults: Defaults) -> Iterator[Change]:
    """Yield the switch settings that differ between two configurations.

    A new setting that equals an unverified default is yielded too, because the real switch may need it. If a
    querier is to stop sending from 0.0.0.0, the change specifies that the querier needs a source address.
    """
    for setting in dict.fromkeys((*before, *after)):
        default = _default_of(setting, after, defaults)
        change = Change(
            setting=setting,
            old=before.get(setting),
            new=after.get(setting),
            default=None if default is None else default.value,
        )
        may_be_needed = change.old is None and default is not None and not default.verified
        if (change.is_redundant and not may_be_needed) or _is_superseded(change, after, defaults):
            continue
        if setting.key == "querier.address" and change.new is None and change.old == NO_ADDRESS:
            change = replace(change, new=ANY_ADDRESS)
        yield change


def _default_of(setting: ScenarioSetting, settings: Settings, defaults: Defaults) -> Default | None:
    """Return the default of a setting. A port has no default if a switch-wide value replaces it."""
    default = defaults.get(setting.key)
    switch_wide = settings.get(ScenarioSetting(key=setting.key, vlan=setting.vlan)) if setting.port else None
    return default if default is not None and switch_wide in {None, default.value} else None


def _is_superseded(change: Change, after: Settings, defaults: Defaults) -> bool:
    """Return whether a removed setting needs no command because of another new setting.

    The options of a querier that is disabled can stay. Removing its address could even remove the switch's
    own address. Per-VLAN snooping can stay if the new switch-wide setting has the same value.
    """
    setting = change.setting
    if change.new is not None:
        return False
    if setting.key.startswith("querier."):
        runs_by_default = defaults["querier"].value if "querier" in defaults else None
        return after.get(ScenarioSetting(key="querier", vlan=setting.vlan), runs_by_default) is False
    return setting.key == "snooping" and after.get(ScenarioSetting(key="snooping")) == change.old
