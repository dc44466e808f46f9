"""Statements that drop no traffic on a working network, but take effect during a failure or a recovery."""

from ..line_rules import Effect
from .common import (
    GATEWAY_GROUP,
    JUNOS_OPTIONS,
    JUNOS_PORT,
    JUNOS_STP,
    MLAG_DOMAIN,
    STP,
    STP_SCOPE,
    failover,
    setting,
)

_OVER_500 = r"(?:50[1-9]|5[1-9]\d|[6-9]\d\d|[1-9]\d{3,})"
"""Matches a delay of more than 500 ms. A shorter delay is well within the token timeout of a cluster."""
_OVER_1 = r"(?:[2-9]|[1-9]\d+)"
_OVER_2 = r"(?:[3-9]|[1-9]\d)"
_ROUTEROS_DELAY = rf"(?:{_OVER_500}(?:ms)?|[1-9]\d*[sm](?:\d\w*)?)"

AGGRESSIVE_UDLD = failover(Effect.INTERRUPTS, "aggressive UDLD", r"udld (?:port )?aggressive")
"""In this mode, a switch disables a silent port, and possibly one whose neighbour runs no UDLD."""

FAILURE_SETTINGS = (
    failover(
        Effect.INTERRUPTS,
        "a delayed change of the link state",
        # Without a unit, carrier-delay counts seconds, and 2 is the default of IOS.
        rf"carrier-delay (?:(?:up|down) )?(?:{_OVER_2}|msec {_OVER_500})|dampening",
        rf"(?:link[ -]debounce|{JUNOS_PORT} hold-time) (?:\S+ )*{_OVER_500}",
        rf"/interface bonding (?:mii-interval|up-delay|down-delay)={_ROUTEROS_DELAY}",
        r"link-delay (?!0$)\S+",
    ),
    failover(
        Effect.INTERRUPTS,
        "link state tracking",
        r"link state (?:group|track)|link tracking group|(?:protocols )?uplink-failure-detection",
        r"uplink-state-group|monitor-link group|port monitor-link",
    ),
    failover(
        Effect.INTERRUPTS,
        "this spanning tree setting",
        rf"{STP_SCOPE} (?:link-type shared|point-to\S+ (?:force-)?false|hello-time {_OVER_2})",
        rf"{STP} (?:uplink|backbone)fast|{JUNOS_STP} (?:hello-time {_OVER_2}|interface \S+ mode shared)",
        r"/interface bridge port point-to-point=no",
    ),
    failover(
        Effect.RESTRICTS,
        "the minimum number of member links",
        rf"(?:(?:lacp|port-channel) min-links |{JUNOS_OPTIONS} minimum-links ){_OVER_1}",
        rf"/interface bonding min-links={_OVER_1}",
    ),
    AGGRESSIVE_UDLD,
    failover(
        Effect.INTERRUPTS,  # a restarted peer may attract traffic before it can forward that traffic
        "an MLAG reload delay of less than 30 s",
        rf"{MLAG_DOMAIN} (?:reload-delay(?: \S*mlag)?|delay[ -]restore|linkup-delay-timer) [12]?\d",
    ),
    setting(
        Effect.INTERRUPTS,
        "this setting determines how an MLAG pair handles the failure or the restart of a peer",
        rf"{MLAG_DOMAIN} (?:reload-delay|delay[ -]restore|linkup-delay-timer|heartbeat-interval)",
    ),
    setting(
        Effect.ENABLES,
        "without this setting, a failure can cause a longer outage",
        rf"{MLAG_DOMAIN} peer-gateway$",
        rf"{MLAG_DOMAIN} (?:dual-primary|peer-address heartbeat|auto-recovery|ip(?:v6)? \S+ synchronize)",
        rf"{GATEWAY_GROUP} track(?:ed-object)?|redundancy (?:mode|protocol) sso|chassis redundancy",
        r"protocols \S+ nonstop-bridging|udld (?:enable|port$)",
        r"errdisable recovery cause|error-down auto-recovery|error-disable recovery|auto-recovery",
        rf"{STP} (?:loopguard|guard loop|loop-guard)",
    ),
    setting(
        Effect.RESTRICTS,
        "a disabled port stays down for longer than by default",
        r"errdisable recovery interval (?:30[1-9]|3[1-9]\d|[4-9]\d\d|\d{4,})",
    ),
)
