"""Find out whether a packet filter drops the IGMP or MLD messages that snooping relies on."""

from collections.abc import Iterable
from dataclasses import replace

from _mcast.net.protocols.firewall.host import HostFirewall
from _mcast.net.protocols.firewall.packet import Direction
from _mcast.net.protocols.firewall.rules import TooManyRulesError, UnsupportedRuleError
from _mcast.net.wire.membership import Address
from _mcast.plan.types.filtering import dropping_rule, query_packet, report_packet, report_source
from _mcast.plan.types.model import Plan, PlanHost


def is_filtered(plan: Plan, host: PlanHost, group: Address, queriers: Iterable[Address]) -> bool:
    """Return whether the host's firewall or its switch may drop queries or the host's reports for a group.

    A firewall whose rules cannot be evaluated may drop them.
    """
    source = report_source(host, group)
    messages = [(Direction.IN, query_packet(querier)) for querier in queriers]
    messages += [(Direction.OUT, report_packet(source, group, records=records)) for records in (False, True)]
    for switch_filter in plan.switch(host.switch).filters:
        if any(dropping_rule(switch_filter.rules, packet) for _, packet in messages):
            return True
    try:
        firewall = HostFirewall.of(host.firewall, (plan.address_of(host),))
        if firewall is None:
            return False
        verdicts = [
            firewall.evaluate(direction, replace(packet, interface=host.interface))
            for direction, packet in messages
        ]
    except TooManyRulesError, UnsupportedRuleError:
        return True
    return not all(verdict.passes and verdict.is_certain for verdict in verdicts)
