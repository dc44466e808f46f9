"""Compare switch ports by their settings in all states of a change."""

from collections.abc import Sequence
from functools import cached_property

from _mcast_site.ingest.draft.switches.settings import vlan_settings
from _mcast_site.ingest.site_network.switches import SiteSwitch
from _mcast_site.model.devices import STANDARD_MTU
from _mcast_site.model.port_index import member_vlans, untagged_vlan
from ..state import SiteState
from .open_links import FreePort, OpenLink


class PortHistory:
    """The settings of the switch ports in the states of a change. The first state is OLD."""

    def __init__(self, states: Sequence[SiteState]) -> None:
        self._states, self._old = states, states[0]
        self._kinds: dict[FreePort, list[object]] = {}
        self._uses_multicast = any(state.config.transport.needs_multicast for state in states)
        self._off = {name for state in states for name in state.off if name in self._old.switches}

    def versions(self, name: str) -> list[SiteSwitch]:
        """Return the distinct versions of a switch, in the order of the states."""
        return list(dict.fromkeys(state.switches[name] for state in self._states if name in state.switches))

    def kind(self, port: FreePort) -> list[object]:
        """Return a value that is equal for two ports if the needs cannot tell them apart in any state."""
        if port not in self._kinds:
            kind: list[object] = []
            for name, member in port.ends:
                kind.append((name, [self._settings(switch, member) for switch in self.versions(name)]))
            self._kinds[port] = kind
        return self._kinds[port]

    def distinct(self, ports: Sequence[FreePort]) -> list[object]:
        """Return each kind among some ports once."""
        kinds: list[object] = []
        for port in ports:
            if self.kind(port) not in kinds:
                kinds.append(self.kind(port))
        return kinds

    def _settings(self, switch: SiteSwitch, member: str) -> tuple[object, ...]:
        """Return the settings that the needs use. The number of an unchanged untagged VLAN is omitted."""
        port = switch.group(member)
        first_untagged = untagged_vlan(self._old.switches[switch.name].group(member))
        untagged, carried = untagged_vlan(port), member_vlans(port)
        other_vlans = (carried & self._old.setting.vlans) - {first_untagged}
        return (
            switch.is_enabled(member),
            untagged == first_untagged or str(untagged),
            first_untagged in carried and switch.has_vlan(first_untagged or 0),
            frozenset(filter(switch.has_vlan, other_vlans)),
            (port.mode, port.mtu, switch.port(member).mtu, port.protected, port.tree),
            (len(port.members), port.lacp, port.lacp_rate),
            [switch.device.acls.get(name) for name in (port.acl_in, port.acl_out)],
            (port.storm_control, port.refused_groups, port.settings),
        )

    def _changes(self, port: FreePort) -> bool:
        for name, member in port.ends:
            first, *later = [self._settings(switch, member) for switch in self.versions(name)]
            is_removed = any(name not in state.switches for state in self._states)
            if name in self._off or is_removed or any(settings != first for settings in later):
                return True
        return False

    def loses_traffic(self, port: FreePort, vlans: frozenset[int], *, counts_power: bool) -> bool:
        """Return whether any state may stop some traffic that a port forwards in some VLANs in OLD."""
        for name, member in port.ends:
            first, *later = self.versions(name)
            carried = vlans & member_vlans(first.group(member))
            if carried and counts_power and name in self._off:
                return True
            if carried and any(_is_narrower(switch, first, member, carried) for switch in later):
                return True
        return False

    def multicast_settings(self, vlan: int | None) -> list[list[object]]:
        """Return the snooping and the querier of a VLAN in each version of each switch, if they matter."""
        by_switch: list[list[object]] = []
        for name in self._old.switches if self._uses_multicast and vlan else ():
            settings = [vlan_settings(switch.device, vlan) for switch in self.versions(name)]
            by_switch.append([(each.get("snooping"), bool(each.get("querier"))) for each in settings])
        return by_switch

    def may_matter(
        self,
        links: Sequence[OpenLink],
        ports: Sequence[FreePort],
        other_vlan: int | None = None,
        *,
        is_elsewhere: bool = False,
    ) -> bool:
        """Return whether any state changes the hosts of some links, some ports, or the path to the ports."""
        if any(map(self._changes, ports)):
            return True
        for link in links:
            old = self._old.hosts[link.host]
            hosts = [state.hosts.get(link.host, old) for state in self._states]
            if any(
                host.configuration is not old.configuration and host.device != old.device for host in hosts
            ):
                return True
        for first, *later in self.multicast_settings(other_vlan):
            if any(settings != first for settings in later):
                return True
        # A port on another switch or in another VLAN has another path to the other nodes.
        is_other_path = len(self._old.switches) > 1 and (is_elsewhere or other_vlan is not None)
        return is_other_path and (bool(self._off) or self._any_switch_changes)

    @cached_property
    def _any_switch_changes(self) -> bool:
        for name, old in self._old.switches.items():
            if any(switch.device != old.device for switch in self.versions(name)):
                return True
        return False


def _is_narrower(new: SiteSwitch, old: SiteSwitch, member: str, vlans: frozenset[int]) -> bool:
    """Return whether a port may forward less in some VLANs than in an earlier version of its switch."""
    before, after = old.group(member), new.group(member)
    if not new.is_enabled(member) or (after.mtu or STANDARD_MTU) < (before.mtu or STANDARD_MTU):
        return True
    for vlan in vlans:
        has_other_tag = (vlan == untagged_vlan(before)) != (vlan == untagged_vlan(after))
        if has_other_tag or vlan not in member_vlans(after) or old.has_vlan(vlan) > new.has_vlan(vlan):
            return True
    for name_before, name_after in ((before.acl_in, after.acl_in), (before.acl_out, after.acl_out)):
        if name_after and new.device.acls.get(name_after) != old.device.acls.get(name_before):
            return True
    return after.lacp != before.lacp or after.protected > before.protected
