"""Remember the settings of ``set`` and querier steps, so that they outlast ``configure`` steps."""

from collections.abc import Iterator, Mapping
from typing import Any

from _mcast.net.protocols.dialect import Dialect
from _mcast.scenario.sections.configure import Configure
from _mcast.scenario.sections.switches import MldSettings, SwitchSettings
from _mcast.scenario.sections.timeline import SetSwitch
from _mcast.scenario.values import split_vlan
from ..resolve.names import Names


class SettingHistory:
    """The settings that timeline steps have given to each broadcast domain, in chronological order."""

    def __init__(self) -> None:
        self._steps: list[SetSwitch] = []

    def __iter__(self) -> Iterator[SetSwitch]:
        return iter(self._steps)

    def add(self, domain: str, settings: SetSwitch) -> None:
        """Record a ``set`` step for one broadcast domain."""
        self._steps.append(settings.model_copy(update={"switch": domain}))

    def add_querier(self, domain: str, dialect: Dialect, *, on: bool) -> None:
        """Record a step that starts or stops a querier."""
        if dialect is Dialect.MLD:
            self._steps.append(SetSwitch.model_construct(switch=domain, mld=MldSettings(querier=on)))
        else:
            self._steps.append(SetSwitch.model_construct(switch=domain, querier=on))

    def forget_overridden(self, step: Configure, names: Names) -> None:
        """Remove the settings that a ``configure`` step specifies, and those of the VLANs that it removes."""
        changes = {}
        for entry, change in (step.switches | step.bridges).items():
            changes.update(dict.fromkeys(names.several.get(entry, (entry,)), change))
        remaining = []
        for settings in self._steps:
            switch, vlan = split_vlan(settings.switch)
            of_switch = changes.get(switch, {})
            vlans = of_switch.get("vlans")
            of_vlan = vlans.get(vlan, {}) if isinstance(vlans, dict) else {}
            if of_vlan is not None:
                remaining.append(_without(_without(settings, of_switch), of_vlan))
        self._steps = remaining


def _without(settings: SetSwitch, change: Mapping[str, Any]) -> SetSwitch:
    cleared: dict[str, Any] = dict.fromkeys(change.keys() & SwitchSettings.model_fields.keys())
    if settings.mld is not None and isinstance(change.get("mld"), dict):
        cleared["mld"] = settings.mld.model_copy(update=dict.fromkeys(change["mld"]))
    return settings.model_copy(update=cleared)
