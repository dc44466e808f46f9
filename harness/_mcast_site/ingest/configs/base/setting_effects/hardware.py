"""Modules, stacks, buffers and table sizes. They select no traffic, but a change may restart the switch."""

from ..line_rules import Effect
from .common import setting

HARDWARE = (
    setting(
        Effect.INTERRUPTS,
        "modules and port groups are not modelled",
        r"hw-module (?:uplink|switch|slot \d+ (?:logging|port-group))|hw-switch \S+ \d+ logging|upgrade fpd",
        r"flexible-module|allow-v\d-modules|device (?:board|card|chassis)|lpu-type|xbar|mdc \S+ id 1$",
        r"port-group \d+/\d+/\d+|switch-port-profile|(?:install )?feature-set|service-loopback group",
    ),
    setting(
        Effect.INTERRUPTS,
        "stack settings are not modelled",
        r"irf-port|mad (?:enable|bfd|arp|ip address|exclude)|switch virtual domain|nsf",
        r"mac-address (?:mac-roaming|mac-move)|mac[- ]address[- ]table (?:synchronize|move update)",
        r"\S+-options (?:nonstop-bridging|service-id)",
    ),
    setting(
        Effect.INTERRUPTS,
        "buffers and forwarding modes are not modelled",
        r"buffer(?:-boost|-profile|-sharing-full| apply)|fabric buffer-reserve|qd-(?:descriptor|buffer)",
        r"burst-mode|deep-buffer-mode|store-and-forward|(?:forwarding-options )?cut-through",
        r"system-working-mode|switch(?:ing)?-mode|switch-operating-mode Full-Switch|tcp-push-preserve",
        r"protocols (?:l2-learning global-mode switching|lacp ppm)",
    ),
    setting(
        Effect.INTERRUPTS,
        "the sizes of hardware tables are not modelled",
        r"cam-(?:acl\S*|partition)|hardware-resource|system-max|max-ecmp-num|ip(?:v6)? hardware fib",
        r"mls (?:cef|acl tcam)|port-profile default max-ports|enable acl-per-port-per-vlan",
    ),
)
