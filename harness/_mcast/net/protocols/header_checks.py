"""Header checks that a switch applies before it processes an IGMP or MLD message (RFC 9776 section 4)."""

from __future__ import annotations

from typing import assert_never

from ..wire import membership
from .host_config import HostConfig
from .snooping_config import HeaderCheck, SnoopingConfig

_INTERNETWORK_CONTROL = 0xC0


def passes_header_checks(config: SnoopingConfig, read: membership.ControlFrame) -> bool:
    """Return whether a message passes the configured header checks (RFC 9776 section 4).

    One check always applies: an MLD query must come from a link-local address (RFC 9777 section 5.1.14), or
    from :: if it was sent by a switch without an address (RFC 4541 section 3). Reports are accepted from any
    source.
    """
    message, source = read.message, read.source
    valid = config.dialect.can_query_from(source) or source.is_unspecified
    if not valid and isinstance(message, membership.Query):
        return False
    for check in config.checks:
        match check:
            case HeaderCheck.ROUTER_ALERT:
                holds = read.router_alert
            case HeaderCheck.HOPS:
                holds = read.hops == 1
            case HeaderCheck.TRAFFIC_CLASS:
                applies = isinstance(message, membership.RecordReport) and read.source.version == 4
                holds = not applies or read.traffic_class == _INTERNETWORK_CONTROL
            case HeaderCheck.DESTINATION:
                holds = not isinstance(message, membership.Report) or read.destination == message.group
            case _:
                assert_never(check)
        if not holds:
            return False
    return True


def describe_header_defect(config: SnoopingConfig, host: HostConfig) -> str:
    """State why a host's reports fail a configured header check. Return "" if they pass all checks."""
    for check in config.checks:
        match check:
            case HeaderCheck.ROUTER_ALERT:
                defect = "" if host.router_alert else "they lack the Router Alert option"
            case HeaderCheck.HOPS:
                defect = "" if host.hops == 1 else f"their TTL is {host.hops} instead of 1"
            case HeaderCheck.TRAFFIC_CLASS:
                defect = ""
            case HeaderCheck.DESTINATION:
                # IGMPv3 and MLDv2 reports are exempt, but an older querier makes the host fall back.
                wrong = host.reports_to
                defect = "" if wrong is None else f"they are sent to {wrong} instead of the group address"
            case _:
                assert_never(check)
        if defect:
            return defect
    return ""
