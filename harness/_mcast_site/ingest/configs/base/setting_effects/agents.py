"""Agents that provision or observe a switch, and the profiles that its default configuration contains."""

from ..line_rules import Effect
from .common import irrelevant, setting

AGENTS = (
    setting(
        Effect.RESTRICTS,
        "a management system can change any setting",
        r"pnp (?:profile|enable)|cwmp|amp-server|hpe-anw-central|cloud-management|smartmc|intersight",
        r"(?:cbd|findit) probe|unms|hiveagent|sz registrar|zero-touch-enable|autoinstall|auto-tftp",
        r"cluster (?:run|enable)|nap slave|load \S+-configuration|xml server",
    ),
    setting(
        Effect.INTERRUPTS,
        "agents and applications are not modelled",
        r"(?:zerotouch|ztd) cancel|sz (?:disable|active-list)|easy-operation|cvx|app-hosting",
        r"application install|agent \S+ environment|(?:ops|vm-manager|remote-unit)$|resource policy$",
    ),
    setting(
        Effect.TUNES,
        "flow statistics and diagnostics are not modelled",
        r"sampler|netstream|mls (?:flow|netflow|nde|aging)|(?:datalink|ipv6) flow monitor|et-analytics",
        r"ip nbar|traffic-insight|app-recognition|client track ip|ip client-tracker|alarm-profile",
        r"forward-path-detection|parity-error monitor|email|match-list",
    ),
    setting(
        Effect.INTERRUPTS,
        "this profile takes effect only where another statement applies it",
        r"(?:authentication-profile|free-rule-template|(?:portal|dot1x|mac)-access-profile) name",
        r"service-template|parameter-map type (?:webauth|subscriber)|(?:eap|identity) profile",
        r'device-profile (?:name|type "?aruba-ap)|fault-monitor profile|access (?:profile|radius-server)',
        r"qos-policy-(?:in|out)put|wred(?:-profile)?|drop-profile|diffserv(?:$| domain)",
    ),
    setting(
        Effect.INTERRUPTS,
        "this setting concerns only ports with authentication",
        r"(?:authentication|access-session) mac-move|authentication unified-mode|mac-delimiter|habp",
    ),
    setting(
        Effect.INTERRUPTS,
        "the protection of the management access is not modelled",
        r"security-enhanced level|secure-mode|security-suite syn protection|management-vrf",
        r"ip (?:management )?source-interface",
    ),
    irrelevant(
        "indicators, alarms and counters",
        r"led locator|chassislocate|savepower led|disable port leds|optical-monitor|enable optic-info-update",
        r"mac-(?:count-)?notify|\S+-options mac-notification|mac-movement notification|instrumentation",
        r"rate-interval|set flow-stat|l3-counters|link-bundle-(?:monitor|utilization)|relative-utilization",
        r"(?:monitor|set) (?:cpu|memory)-usage|acl-log-timer|vlan (?:access-log|ifdescr)|cts logging",
        r"debug destination|drop illegal-mac alarm|device analytics|ip arp inspection log-buffer",
    ),
    irrelevant(
        "discovery and local administration",
        r"bonjour|nsdp|upnp|nt?dp|usb(?:-port)?|bluetooth|fastboot|copyright-info|hotkey|userpassphrase",
        r"rest-interface|system-cli|session interactive-mode|configuration mode exclusive|ip identd",
        r"checkpoint post-configuration|set save-configuration|secure boot-\S+|enable password-display",
        r"ip show-\S+|proxy server|lineconfig|exit-vrf",
        r"(?:ecc|dsa) peer-public-key|encrypted (?:crypto|ip ssh-client|ssd)",
    ),
)
