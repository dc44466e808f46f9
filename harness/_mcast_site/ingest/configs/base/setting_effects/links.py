"""Settings of the spanning tree and of physical links."""

from ..line_rules import Effect
from .common import JUNOS_OPTIONS, JUNOS_PORT, JUNOS_STP, ROUTEROS_BRIDGE, STP, STP_SCOPE, setting

_SPANNING_TREE = "spanning tree settings are not modelled"
_LINK = "link settings are not modelled"

ROOT_ELECTION = setting(
    Effect.TUNES,
    _SPANNING_TREE,
    rf"{STP_SCOPE} (?:(?:port-)?priority|(?:path-?)?cost|root (?:primary|secondary))|{STP} pathcost\S*",
    rf"{JUNOS_STP}(?: msti \S+)? bridge-priority|{JUNOS_STP} interface \S+ (?:cost|priority)",
    rf"{ROUTEROS_BRIDGE} (?:priority|(?:internal-)?path-cost|port-cost-mode)",
)
"""The priorities and path costs. They remove no path, but the tree converges again when they change."""
ROOT_GUARD = setting(
    Effect.BLOCKS_BPDUS,
    _SPANNING_TREE,
    rf"{STP} (?:\S+ )*(?:guard root|root-?(?:guard|protect\S*))",
    rf"{JUNOS_STP} (?:\S+ )*no-root-port|/interface bridge port restricted-role=yes",
)

SPANNING_TREE_SETTINGS = (
    ROOT_ELECTION,
    setting(
        Effect.TUNES,
        _SPANNING_TREE,
        rf"{STP} (?:\S+ ){{0,3}}(?:bpdu-?(?:guard|filter) disable|guard none)",
        rf"{STP_SCOPE} (?:link-type|point-to\S+)|/interface bridge port point-to-point",
        rf"{STP_SCOPE} (?:hello-time|max-hops|timer hello|transmit)",
        rf"{STP} (?:extend|logging|log|trap|etherchannel guard)",
        rf"{STP} (?:tcn-guard|optimize|root super)",
        rf"{JUNOS_STP}(?: msti \S+)? hello-time",
        rf"{JUNOS_STP} interface \S+ mode",
        r"/interface bridge transmit-hold-count",
        r"loop-protect|loop\w*-detect(?:ion)?|/interface \S+ loop-protect\S*",
    ),
    setting(
        Effect.FILTERS_BPDUS,
        _SPANNING_TREE,
        rf"{STP} (?:\S+ )*bpdu-?filter|{STP} (?:mode none|disable)|{JUNOS_STP}(?: interface \S+)? disable",
        r"/interface bridge protocol-mode=none",
    ),
    setting(
        Effect.BLOCKS_BPDUS,
        _SPANNING_TREE,
        rf"{STP} (?:\S+ )*bpdu-?(?:guard|protection)",
        r"stp-bpdu-guard",
        r"(?:\S+-options|protocols layer2-control) bpdu-block",
        rf"{JUNOS_STP} (?:\S+ )*bpdu-block\S*",
        r"/interface bridge port bpdu-guard=yes",
    ),
    ROOT_GUARD,
    setting(
        Effect.MARKS_EDGE,
        _SPANNING_TREE,
        rf"{STP} (?:\S+ )*(?:portfast(?! network)|edged?-?port|admin-edge\S*|type edge)",
        rf"{JUNOS_STP} interface \S+ edge|switchport host|/interface bridge port edge",
    ),
    setting(
        Effect.RUNS_SPANNING_TREE,
        _SPANNING_TREE,
        rf"{STP}(?: vlan(?:-id)? [\d,-]+| (?:global )?enable| 802-1w)?$|{JUNOS_STP}(?: interface \S+)?$",
    ),
    setting(
        Effect.INTERRUPTS,
        _SPANNING_TREE,
        r"spanning-tree|stp|mstp|rstp|global-stp|protocol spanning-tree|/interface bridge msti",
        r"fast port-span|bpdu enable",
        r"protocols (?:stp|rstp|mstp|vstp|layer2-control)|/interface bridge (?:protocol-mode|region-\S+)",
    ),
)

INGRESS_FILTERING = setting(Effect.RESTRICTS, _LINK, rf"{ROUTEROS_BRIDGE} ingress-filtering=yes")
"""Drops the frames of VLANs that a port is not a member of. Every port of the model does so."""
UNTAGGED_FRAMES_ONLY = "frame-types=admit-only-untagged-and-priority-tagged"
"""The RouterOS property that leaves no frames for ingress filtering to drop."""

DYNAMIC_LACP = setting(Effect.INTERRUPTS, _LINK, r"lacp (?:active|passive)$")
"""Lets a ProCurve port form a dynamic LAG. A member of a configured LAG does not have this statement."""

LINK_SETTINGS = (
    DYNAMIC_LACP,
    setting(
        Effect.TUNES,
        _LINK,
        r"flow-?control|priority-flow-control|link-debounce|link debounce|carrier-delay|keepalive|eee|delay",
        r"green-mode|energy-efficient-ethernet|hold-queue|mdix auto|speed auto$|duplex auto$",
        r"errdisable recovery",
        r"green-ethernet|back-pressure|symmetrical-flow-control|link-delay 0$|trunk-load-balance",
        r"hash-algorithm|load-balancing|link-aggregation port-priority",
        r"transceiver (?:qsfp default-mode 4x10G|type all|monitor\S*)|switchport trunk encapsulation dot1q",
        r"lacp (?:rate|timer|timeout|period|(?:port|system)-priority)|hashing-mode|hash|load-balance",
        r"port-channel (?:load-\S+|linktrap|resilient-hashing|hash\S*)|lag (?:load-balance|resilient\S+)",
        r"link-aggregation (?:global )?load-sharing|forwarding-options (?:enhanced-)?hash-key",
        rf"{JUNOS_PORT} hold-time|{JUNOS_OPTIONS} (?:(?:no-)?flow-control|lacp periodic)",
        r"/interface ethernet (?:[rt]x-flow-control|disable-running-check|(?:orig-)?mac-address)",
        r"/interface bridge (?:port hw|fast-forward)",
        r"/interface bonding (?:transmit-hash-policy|lacp-rate|mii-interval|primary|(?:up|down)-delay)",
    ),
    setting(
        Effect.ENABLES,
        _LINK,
        r"(?:allow|service)[ -]unsupported-transceiver|lacp fallback|port-channel lacp fallback",
        r"chassis aggregated-devices|voice vlan|switchport voice|\S+-options voip|switchport phone",
        r"voice-vlan|surveillance-vlan",
    ),
    setting(
        Effect.RESTRICTS,
        _LINK,
        r"udld|dldp|uld|errdisable|error-down|error-disable|(?:lacp|port-channel) (?:min-links|max-bundle)",
        rf"{JUNOS_OPTIONS} minimum-links|/interface bonding min-links",
        r"autostate",
        r"link-keepalive|fefd(?:-global)?|link-error-disable|mac address-table loop-detect",
    ),
    INGRESS_FILTERING,
    setting(Effect.STOPS_NEGOTIATION, _LINK, r"switchport nonegotiate"),
    setting(Effect.ENABLES, _LINK, r"/interface bridge(?: port)? ingress-filtering=no"),
    setting(
        Effect.INTERRUPTS,
        _LINK,
        r"speed|duplex|speed-duplex|(?:auto-)?negotiat(?:e|ion)|mdix|mdi|mdix-mode|media-type|medium|fec|phy",
        r"link|error-correction|gig-default|transceiver|combo|(?:interface )?breakout|lacp|chassis",
        r"port-channel (?:lacp|system)|lag system|primary-port|deploy",
        r"port (?:fec|media|negotiation|auto-power-down|up-mode|lacptimeout)|savepower port-low-pwr",
        r"device transceiver|transceiver-type-check|intf-type|wavelength|error-control|downshift-enable",
        r"link-flap prevention|link-fault-signal|shutdown-interval|dfe-tuning-delay|lnp disable",
        rf"{JUNOS_OPTIONS} (?:ieee-802-3az-eee|mdi-mode|local-bias)|{JUNOS_PORT} (?:optics-options|enable$)",
        r"switchport (?:trunk encapsulation|autostate)|mac-address \S+$|port-type",
        rf"mac security|macsec|mka|{JUNOS_PORT} (?:speed|link-mode)",
        rf"{JUNOS_OPTIONS} (?:(?:no-)?auto-negotiation|fec|link-\S+|speed)",
        r"/interface ethernet (?:speed|advertise|auto-negotiation|full-duplex|sfp-\S+|fec-mode)",
    ),
    setting(
        Effect.RESTRICTS,
        "power over Ethernet is not modelled",
        r"power inline (?:never|\S*(?: )?(?:max|consumption))",
        r"poe (?:\S+ )*disabled?|/interface \S+ (?:poe )?poe-out=off",
    ),
    setting(
        Effect.ENABLES,
        "power over Ethernet is not modelled",
        r"power inline|poe|power-over-ethernet|inline power|/interface ethernet (?:poe )?poe-\S+",
        r"legacy-inline-power",
    ),
    setting(
        Effect.INTERRUPTS, "power over Ethernet is not modelled", r"poe-(?:lldp-detect|allocate-by|value)"
    ),
)
