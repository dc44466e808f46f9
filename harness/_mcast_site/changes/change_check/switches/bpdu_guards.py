"""Decide whether a setting for host ports, such as a BPDU guard, may apply to a link between switches."""

from _mcast_site.ingest.configs.base.line_rules import Effect
from _mcast_site.ingest.configs.base.line_scope import ports_of
from _mcast_site.model.switch_settings.features import WHOLE_SWITCH
from ..line_diff import SettingChange
from .change import SwitchChange


class BpduGuards:
    """The edge ports, BPDU guards and BPDU filters of a switch after a change."""

    def __init__(self, switch: SwitchChange) -> None:
        self._switch, self._scopes = switch, switch.new.scopes

    def may_block_switch(self, change: SettingChange, effect: Effect) -> bool:
        """Return whether a setting that suits only hosts may now apply to a port that leads to a switch."""
        setting = change.setting
        ports = ports_of(self._switch.pair.new.device, setting.clause, setting.subjects)
        if effect is Effect.MARKS_EDGE:
            # An edge port is a risk only if a global filter or guard applies to all edge ports.
            if WHOLE_SWITCH in self._scopes.bpdu_filters:
                return True
            if WHOLE_SWITCH not in self._scopes.bpdu_guards | self._scopes.root_guards:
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
        return self._scopes.edge_ports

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
