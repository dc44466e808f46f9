"""Decide whether a setting for host ports, such as a BPDU guard, may apply to a link between switches."""

from __future__ import annotations

from functools import cached_property

from multicast_harness._internal.ingest.configs.base.line_rules import Effect
from ..line_diff import SettingChange
from .change import SwitchChange
from .spanning_tree import WHOLE_SWITCH, ports_of, scopes


class BpduGuards:
    """The edge ports, BPDU guards and BPDU filters of a switch after a change."""

    def __init__(self, switch: SwitchChange) -> None:
        self._switch = switch

    def may_block_switch(self, change: SettingChange, effect: Effect) -> bool:
        """Return whether a setting that suits only hosts may now apply to a port that leads to a switch."""
        setting = change.setting
        ports = ports_of(self._switch.pair.new.device, setting.clause, setting.subjects)
        if effect is Effect.MARKS_EDGE:
            # An edge port is a risk only if a global filter or guard applies to all edge ports.
            if WHOLE_SWITCH in self._scopes[Effect.FILTERS_BPDUS]:
                return True
            if WHOLE_SWITCH not in self._scopes[Effect.BLOCKS_BPDUS]:
                return False
        elif not ports:
            ports = self._ports_under_global_guard(setting.clause.text)
        return any(self.may_lead_to_switch(port) for port in ports)

    def _ports_under_global_guard(self, statement: str) -> set[str]:
        """Return the ports to which a guard may apply if its statement names no known port."""
        # A digit suggests a port list that was not parsed, unless it is part of the keyword "layer2".
        may_list_ports = any(character.isdigit() for character in statement.replace("layer2", ""))
        if may_list_ports:
            return set(self._switch.old_ports)
        return self._scopes[Effect.MARKS_EDGE]

    def may_lead_to_switch(self, name: str) -> bool:
        """Return whether a port is a known link between switches, or a trunk to an unknown device."""
        switch = self._switch
        if name not in switch.new_ports or not switch.usage(name).may_have_host:
            return False
        port = switch.new_ports[name]
        group_name = port.lag or name
        end = (switch.name, group_name)
        if end in switch.inventory.link_ports:
            return True
        is_trunk = switch.new_lag_or_port(port).mode == "trunk"
        return is_trunk and end not in switch.inventory.node_ports | switch.inventory.card_ports

    @cached_property
    def _scopes(self) -> dict[Effect, set[str]]:
        """The edge ports and the ports with a BPDU guard or filter after the change, by effect."""
        effects = (Effect.MARKS_EDGE, Effect.BLOCKS_BPDUS, Effect.FILTERS_BPDUS)
        return {effect: scopes(self._switch.pair.new, effect) for effect in effects}
