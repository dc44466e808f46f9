"""Recognise the removed statements that served only a VLAN which the same change deletes."""

from functools import cached_property
from ipaddress import IPv4Network

from _mcast.net.addresses import parse_network
from _mcast_site.ingest.configs.base.line_coverage import Clause
from _mcast_site.ingest.configs.statement_values import is_pool_subnet, served_interface, served_subnet
from _mcast_site.model.devices import RoutedInterface
from ..line_diff import SettingChange
from .change import SwitchChange


class RetiredNetworks:
    """The VLAN interfaces that a switch loses together with their VLANs and subnets.

    The loss of their addresses is a separate finding, which the user must accept.
    """

    def __init__(self, switch: SwitchChange) -> None:
        self._switch = switch

    def explains(self, change: SettingChange) -> bool:
        """Return whether a removed statement configures a service only for such an interface or subnet."""
        if change.kind != "removed" or not self._interfaces:
            return False
        clause = change.setting.clause
        if name := served_interface(clause):
            return any(interface.name.lower() == name.lower() for interface in self._interfaces)
        return self._names_subnet(clause) or (clause.context or (clause.text,)) in self._pools

    def _names_subnet(self, clause: Clause) -> bool:
        subnet = _subnet(served_subnet(clause))
        return subnet is not None and any(_subnet(each.address) == subnet for each in self._interfaces)

    @cached_property
    def _pools(self) -> set[tuple[str, ...]]:
        """The blocks of the DHCP pools whose only subnets are retired."""
        coverage = self._switch.pair.old.coverage
        is_retired: dict[tuple[str, ...], bool] = {}
        for _, clause in coverage.all_clauses():
            if is_pool_subnet(clause):
                is_retired[clause.context] = is_retired.get(clause.context, True) and self._names_subnet(
                    clause
                )
        return {context for context in is_retired if is_retired[context]}

    @cached_property
    def _interfaces(self) -> list[RoutedInterface]:
        new = self._switch.pair.new.device
        # A new interface may be the successor of a removed interface, and need the same services.
        if new.routed.keys() - self._switch.pair.old.device.routed.keys():
            return []
        remaining: list[IPv4Network] = []
        for interface in new.routed.values():
            remaining += filter(None, map(_subnet, interface.addresses))
        retired = []
        for name, interface in self._switch.pair.old.device.routed.items():
            subnet = _subnet(interface.address)
            is_deleted = (
                interface.vlan is not None and interface.vlan not in new.vlans and name not in new.routed
            )
            if is_deleted and subnet is not None and not any(map(subnet.overlaps, remaining)):
                retired.append(interface)
        return retired


def _subnet(address: str) -> IPv4Network | None:
    subnet = parse_network(address)
    return subnet if isinstance(subnet, IPv4Network) else None
