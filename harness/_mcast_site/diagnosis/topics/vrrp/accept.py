"""The rule for a VRRP master that drops the packets sent to its virtual address, because accept mode is off.

keepalived implements this with firewall rules. The setting is harmless if the address is only a gateway, so
it is a probable cause only if a ping to the address failed.
"""

from __future__ import annotations

import re
from collections.abc import Iterator

from _mcast.net.protocols.firewall.outcomes import Extent
from _mcast_site.diagnosis.cause_types import FaultSite
from _mcast_site.diagnosis.fact_index import FactIndex
from _mcast_site.diagnosis.findings import RuleFinding
from _mcast_site.diagnosis.graded_findings import Graded
from _mcast_site.diagnosis.rule_types import Weight
from _mcast_site.facts.canonical import parse_ip_address
from _mcast_site.facts.firewall import FirewallRules
from _mcast_site.facts.probes import Pinged
from _mcast_site.facts.traffic import VrrpNoAccept
from ..firewall.flows import HostFlow, Purpose
from ..firewall.host_firewall import Drop, host_firewalls
from .state import VirtualAddresses

_ECHO_REQUESTS = {4: ("1", 8), 6: ("58", 128)}
"""The IP protocol and the ICMP type of an echo request, by IP version."""
_OWN_RULE = re.compile(r"@vips\b|--match-set keepalived")
"""Matches a rule that refers to keepalived's set of virtual addresses by its default name."""


def _dropping_rule(case: FactIndex, host: str, target: str, *, is_configured: bool) -> Drop | None:
    """Return keepalived's firewall rule if it drops a ping to ``target`` on a host."""
    firewall = case.derived(host_firewalls).get(host)
    if firewall is None:
        return None
    for address in parse_ip_address(target):
        protocol, kind = _ECHO_REQUESTS[address.version]
        flow = HostFlow(purpose=Purpose.VRRP, protocol=protocol, message_type=kind, destination=target)
        drop = firewall.drop(flow)
        if drop is None or drop.extent not in {Extent.ALL, Extent.UNKNOWN}:
            continue
        # Without ipset support, keepalived adds one iptables rule for each address.
        if _OWN_RULE.search(drop.rule) or (is_configured and f" -d {target}/" in drop.rule):
            return drop
    return None


def _remedy(setting: VrrpNoAccept) -> str:
    change = f"remove {setting.keywords}"
    if setting.is_strict and setting.version == 2:
        change += " (adding accept is not enough, because strict mode ignores it in VRRP version 2)"
    elif "no_accept" not in setting.keywords:
        change = f"add accept to the instance, or {change}"
    return f"edit keepalived.conf on all routers and restart keepalived: {change}"


def _from_setting(case: FactIndex, setting: VrrpNoAccept, target: str) -> Graded:
    runs = [run for run in case.all(Pinged) if run.peer == target and run.sent]
    failed = [run for run in runs if not run.received]
    drop = _dropping_rule(case, setting.where, target, is_configured=True)
    text = f"keepalived.conf on {setting.where or 'a router'} has {setting.keywords}"
    text += f", the firewall has the resulting rule {drop.rule}" if drop else ""
    text += f", and {target} answered no ping" if failed else ""
    finding = RuleFinding(
        text=text,
        facts=(setting, *([drop.firewall] if drop else []), *failed),
        site=FaultSite(host=setting.where),
        title=f"keepalived drops the packets to the virtual address {target} because of {setting.keywords}",
        remedy=_remedy(setting),
    )
    if not failed:
        return None, finding
    # The setting explains the failure only while this router is the master.
    virtual = case.derived(VirtualAddresses)
    is_backup = any(setting.where in virtual.hosts_without(address) for address in parse_ip_address(target))
    if is_backup or len(failed) < len(runs):
        return Weight.SUGGESTS, finding
    return Weight.PROVES if drop else Weight.POINTS, finding


def find_dropped_pings(case: FactIndex) -> Iterator[Graded]:
    """Find failed pings that keepalived's settings, or else its firewall rules, explain."""
    settings = case.all(VrrpNoAccept)
    for setting in settings:
        yield from (_from_setting(case, setting, target) for target in setting.addresses)
    hosts = {rules.where for rules in case.all(FirewallRules)} - {setting.where for setting in settings}
    for run in (run for run in case.all(Pinged) if run.sent and not run.received):
        for host in sorted(hosts):
            drop = _dropping_rule(case, host, run.peer, is_configured=False)
            if drop is not None and drop.extent is Extent.ALL:
                text = f"{run.peer} answered no ping, and {host or 'a router'} has the rule {drop.rule}"
                yield (
                    Weight.PROVES,
                    RuleFinding(text=text, facts=(drop.firewall, run), site=FaultSite(host=host)),
                )
