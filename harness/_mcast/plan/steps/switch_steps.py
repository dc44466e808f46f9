"""Timeline steps that configure switches and start or stop queriers.

A switch's settings accumulate in chronological order, so each change carries the complete configuration that
applies from then on.
"""

from _mcast.net.protocols.dialect import Dialect
from _mcast.scenario.profiles import DataPlane
from _mcast.scenario.sections.configure import Configure
from _mcast.scenario.sections.switches import MldSettings
from _mcast.scenario.sections.timeline import SetSwitch
from ..resolve.names import ErrorCollector, Loc, Names
from ..settings.behaviour import NamedPorts, SwitchConfiguration, apply_settings, describe_settings
from ..settings.mld import SHARED_SETTINGS_PLATFORMS, derive_mld_from_igmp, shares_settings
from ..settings.open_vswitch import NO_QUERIER, find_unsupported_settings
from ..settings.shared_querier import reject_per_vlan_settings
from ..topology.ipv6 import resolve_mld_settings
from ..topology.network import PlannedNetwork
from ..topology.port_names import ports_named_in, with_labels
from ..topology.vlans import domains
from ..types.by_protocol import NEITHER, ByProtocol
from ..types.model import ActionKind, PlanSwitch
from ..types.routing import proxy_upstreams
from .changes import Change
from .no_ops import NoOpDetector
from .setting_history import SettingHistory
from .vlan_snooping import VlanSnoopingSteps

_QUERIERS = {Dialect.IGMP: ("querier", "querier"), Dialect.MLD: ("MLD querier", "mld_querier")}
"""Maps each protocol to the display name of its querier and the scenario key for a host's querier."""


class SwitchSteps:
    """Resolves switch and querier steps in chronological order and collects validation errors."""

    def __init__(
        self, names: Names, network: PlannedNetwork, idle: NoOpDetector, errors: ErrorCollector
    ) -> None:
        self._names = names
        self._network = network
        self._idle = idle
        self._errors = errors
        self._configured = dict(network.configured)
        self.vlan_snooping = VlanSnoopingSteps(network.switches, self._configured, errors)
        self._history = SettingHistory()

    def configurations(self) -> dict[str, ByProtocol[SwitchConfiguration]]:
        """Return the current configuration of each broadcast domain."""
        return dict(self._configured)

    def reconfigure(self, names: Names, network: PlannedNetwork, step: Configure) -> None:
        """Continue with the network after a ``configure`` step.

        The settings of earlier ``set`` and querier steps still apply, unless the step specifies them.
        """
        self._names, self._network = names, network
        self._history.forget_overridden(step, names)
        # A port that an earlier step has named may no longer exist, which is not an error.
        replay = SwitchSteps(names, network, NoOpDetector(network), self._errors.scratch())
        for settings in self._history:
            replay.set(settings, ())
        for switch in network.switches:
            if not switch.querier_group:  # a configure step cannot change such a bridge
                self._configured[switch.name] = replay._configured[switch.name]

    def queriers(self, name: str, dialect: Dialect, loc: Loc, *, on: bool) -> tuple[Change, ...]:
        """Start or stop the querier of a host or switch.

        For a switch with VLANs, the step applies to each VLAN. A router has one querier per interface: r1
        selects all of the router's queriers, and r1.eth0 selects a single querier.
        """
        names, kind = self._names, "switch, router or node"
        if self.vlan_snooping.reject_single_vlan(name, loc):
            return ()
        if name in names.routers:
            upstream = proxy_upstreams(self._network.routes).values()
            among = tuple(interface for interface in names.interfaces_of(name) if interface not in upstream)
        else:
            among = names.expanded(name, names.routers) or domains(
                name, names, loc, self._errors, kind=kind, others=names.hosts
            )
        for target in among:
            if target in self._configured:
                self._history.add_querier(target, dialect, on=on)
        changes = (self._querier(target, dialect, loc, on=on) for target in among)
        return tuple(change for change in changes if change is not None)

    def turn(self, name: str, dialect: Dialect, loc: Loc, *, on: bool) -> Change | None:
        """Start or stop the querier of a host or a broadcast domain.

        Return None if the device has no such querier, or if the querier is already in that state.
        """
        configured = self._configured.get(name, NEITHER).get(dialect)
        if configured is None:
            runs = self._idle.runs_querier(name, dialect)
        else:
            runs = configured.behaviour.querier is not None
        return None if runs is None or runs is on else self._querier(name, dialect, loc, on=on)

    def _querier(self, name: str, dialect: Dialect, loc: Loc, *, on: bool) -> Change | None:
        label, key = _QUERIERS[dialect]
        if any(host.name == name and dialect not in host.querier for host in self._network.hosts):
            self._errors.add(
                loc, f'{name} has no {label}; add "{key}: off" to define one that is initially stopped'
            )
            return None
        before = self._configured.get(name, NEITHER).get(dialect)
        ran = None if before is None else before.behaviour.querier is not None
        self._idle.querier(name, dialect, loc, on=on, switch=ran)
        if before is not None:
            platform = self._switch(name).platform
            if platform is DataPlane.OPENVSWITCH:
                self._errors.add(loc, NO_QUERIER)
                return None
            if platform is DataPlane.LINUX_BRIDGE and dialect is Dialect.MLD:
                verb = "start" if on else "stop"
                self._errors.add(
                    loc,
                    f"a Linux bridge has a single querier for both IGMP and MLD; use {verb}_querier instead",
                )
                return None
            self._configure(name, before.with_querier(on))
        return Change(
            kind=ActionKind.START_QUERIER if on else ActionKind.STOP_QUERIER,
            text=f"{name}: {label} {'on' if on else 'off'}",
            target=name,
            configured=self._configured.get(name, NEITHER),
            dialect=dialect,
        )

    def _configure(self, name: str, after: SwitchConfiguration, source_filtering: bool | None = None) -> None:
        """Store a switch's new configuration, and update MLD too if the platform shares the settings."""
        dialect = after.behaviour.dialect
        both = self._configured[name] | {dialect: after}
        if dialect is Dialect.IGMP and Dialect.MLD in both and self._mld_follows_igmp(name):
            both |= {Dialect.MLD: derive_mld_from_igmp(after, both[Dialect.MLD], source_filtering)}
        self._configured[name] = both

    def _mld_follows_igmp(self, name: str) -> bool:
        """Return whether a switch shares its settings. An emulated bridge may have separate MLD settings."""
        switch = self._switch(name)
        if switch.platform in SHARED_SETTINGS_PLATFORMS:
            return True
        igmp, mld = self._configured[name][Dialect.IGMP], self._configured[name][Dialect.MLD]
        return shares_settings(switch) and derive_mld_from_igmp(igmp, mld).behaviour == mld.behaviour

    def _switch(self, name: str) -> PlanSwitch:
        return next(switch for switch in self._network.switches if switch.name == name)

    def set(self, settings: SetSwitch, loc: Loc) -> tuple[Change, ...]:
        """Change the settings of a switch in the named VLAN, or in all of its VLANs."""
        name = settings.switch
        targets = domains(name, self._names, (*loc, "switch"), self._errors)
        switches = tuple(switch for switch in self._network.switches if switch.name in targets)
        on = settings.vlan_snooping
        if on is not None and switches and not self.vlan_snooping.can_switch(name, switches[0], loc, on=on):
            return ()
        shared = self.vlan_snooping.shared(name)
        if shared is not None and reject_per_vlan_settings(shared, settings, loc, self._errors):
            return ()
        ports = tuple(port for switch in switches for port in switch.ports)
        complete = self._network.complete
        named = ports_named_in(name, ports, settings, loc, self._names, self._errors, complete=complete)
        for switch in switches:
            self._history.add(switch.name, settings)
        changes = (self._set_one(switch, switches, settings, named, loc) for switch in switches)
        return tuple(change for change in changes if change is not None)

    def _set_one(
        self,
        switch: PlanSwitch,
        among: tuple[PlanSwitch, ...],
        settings: SetSwitch,
        named: NamedPorts,
        loc: Loc,
    ) -> Change | None:
        """Apply a "set" step to one broadcast domain (a switch or one of its VLANs).

        ``among`` holds all broadcast domains that the step targets, and ``named`` holds the per-port settings
        with resolved port names.
        """
        name = switch.name
        own = named.among({port.name for port in switch.ports})
        if switch.platform is DataPlane.OPENVSWITCH:
            self._errors.add_all(loc, find_unsupported_settings(settings))
        words = [describe_settings(settings, own)]
        if settings.vlan_snooping is not None:
            words.insert(0, self.vlan_snooping.switch(switch, on=settings.vlan_snooping))
        try:
            after = apply_settings(self._configured[name][Dialect.IGMP], settings, own)
        except ValueError as error:
            self._errors.add((*loc, "querier"), str(error))
            return None
        self._configure(name, after, settings.source_filtering)
        if settings.mld is not None:
            words.append(self._set_mld(switch, among, settings.mld, (*loc, "mld")))
        description = ", ".join(part for part in words if part)
        if not description:
            self._errors.add(loc, f"this step specifies no settings for {settings.switch}")
            return None
        return Change(
            kind=ActionKind.CONFIGURE,
            text=f"{name}: {with_labels(description, switch.ports)}",
            target=name,
            configured=self._configured[name],
        )

    def _set_mld(
        self, switch: PlanSwitch, among: tuple[PlanSwitch, ...], settings: MldSettings, loc: Loc
    ) -> str:
        """Apply MLD settings and describe them, e.g. ``MLD snooping off``. On error, nothing is changed."""
        name, complete = switch.name, self._network.complete
        before = self._configured[name].get(Dialect.MLD)
        if before is None:
            return "MLD"
        after = resolve_mld_settings(
            switch, before, settings, loc, self._names, self._errors, complete=complete, among=among
        )
        if after is None:
            return "MLD"
        self._configure(name, after)
        behaviour = after.behaviour
        named = NamedPorts(
            router_ports=None if settings.router_ports is None else behaviour.static_router_ports,
            fast_leave_ports=(
                None if settings.fast_leave_ports is None else tuple(sorted(behaviour.fast_leave_ports))
            ),
            no_unregistered_ports=(
                None
                if settings.no_unregistered_ports is None
                else tuple(sorted(behaviour.no_unregistered_ports))
            ),
            static_groups=None if settings.static_groups is None else behaviour.static_groups,
            refused_groups=None if settings.refused_groups is None else behaviour.refused_groups,
        )
        words = describe_settings(settings, named)
        if switch.platform in SHARED_SETTINGS_PLATFORMS:  # these settings do not start the querier
            words = words.replace("querier on", "querier")
        return f"MLD {words}" if words else ""
