"""Vary the table limit of Linux bridges by the IPv6 groups that the bridges themselves join.

A bridge with a link-local address joins ff02::6a and its solicited-node group. The model counts these groups
in the bridge's own table, but sends no reports for them.
"""

from collections.abc import Iterator
from dataclasses import replace
from functools import partial
from ipaddress import IPv6Address

from _mcast.net.protocols.dialect import Dialect, solicited_node
from _mcast.net.protocols.snooping_config import SnoopingConfig
from _mcast.plan.snooping_settings import change_linux_bridges, snooping_configurations
from _mcast.plan.types.model import Plan
from _mcast.plan.workloads.probe_replies import all_reply_streams
from _mcast.scenario.profiles import DataPlane

_OWN_GROUPS = 2


def with_other_table_sizes(plan: Plan) -> Iterator[tuple[str, Plan]]:
    """Yield each variation that can move an overflow, with a clause that describes the difference."""
    bridges = [switch for switch in plan.switches if switch.platform is DataPlane.LINUX_BRIDGE]
    groups: set[IPv6Address] = set()
    for switch in bridges:
        mld = switch.querier_ready.get(Dialect.MLD)
        if mld is not None and isinstance(mld.address, IPv6Address) and not mld.address.is_unspecified:
            groups.add(solicited_node(mld.address))
    if not groups or not _may_overflow(plan):
        return
    groups.difference_update(*(host.own_groups for host in plan.hosts))
    if foreign := min(len(groups), len({switch.chassis for switch in bridges}) - 1):
        condition = "if the table of a Linux bridge also holds the IPv6 groups of the other bridges"
        yield condition, change_linux_bridges(plan, partial(_move_limit, -foreign))
    if any(switch.vlan is not None for switch in bridges):
        condition = "if a Linux bridge is in none of its VLANs, so that its table lacks its own IPv6 groups"
        yield condition, change_linux_bridges(plan, partial(_move_limit, _OWN_GROUPS))


def _may_overflow(plan: Plan) -> bool:
    """Return whether the groups of the whole network could fill the table of a Linux bridge."""
    entries = _OWN_GROUPS * len(plan.switches) + sum(len(host.own_groups) for host in plan.hosts)
    for stream in (*plan.streams, *all_reply_streams(plan)):
        entries += 1 + len(stream.senders) * stream.source_specific
    has_forgeries = any(action.forgery is not None for action in plan.actions)
    for _, config in snooping_configurations(plan):
        is_small = config.most_groups <= entries + len(config.static_groups)
        if config.is_linux_bridge and config.snooping and (is_small or has_forgeries):
            return True
    return False


def _move_limit(entries: int, config: SnoopingConfig) -> SnoopingConfig:
    return replace(config, most_groups=max(1, config.most_groups + entries)) if config.most_groups else config
