"""Monitoring and administration, which do not affect forwarding."""

import re

from ..line_rules import Effect
from .common import JUNOS_ANY, JUNOS_UNIT, irrelevant, setting

MANAGEMENT_BLOCK = re.compile(
    r"line|user-interface|console|management|oobm|vrf context management|apply access-list"
    r"|aaa(?:$| group| authentication-server| server| attribute| ias-user)|(?:hw)?tacacs|radius|ldap"
    r"|(?:local-user|user-group|user-identity|role|domain) |crypto|pki|public-key|rsa|ssl|key-string|user-key"
    r"|ip (?:ssh pubkey-chain|dns )|username \S+$|netconf|restconf|nxapi|aruba-central|cli-session"
    r"|archive|log config|logging (?:filter|policy|tls-profile)|call-?home|event-monitor|wsma |ip flow-top"
    r"|flow |telemetry|sflow$|daemon |queue-monitor|monitor |protocol lldp|snmp-server (?:group|context)"
    r"|reload-type|support-assist|mail-server|snmp mib "
    r"|snmp-server community |(?:ecc|dsa) peer-public-key|logging (?:host )?[\d.]+$"
    r"|(?:s?ntp|clock|lldp|snmp)$",
    re.IGNORECASE,
)
"""Matches the irrelevant statements that open a block, whose statements are irrelevant too.

A statement that is indented below any other irrelevant statement is classified by itself.
"""

MANAGEMENT = (
    setting(Effect.ENABLES, "phones learn their VLAN here", r"(?:lldp (?:med )?)?network-policy"),
    setting(Effect.INTERRUPTS, "the VRF of the management port is not modelled", r"interface management$"),
    irrelevant(
        "accounts and sessions",
        r"[a-z]+-username|userrole|security (?:passwords|authentication failure)|secure-cli|command-alias",
        r"motd|(?:exec|motd)-banner|session-limit|logout-warning|front-panel-security",
    ),
    irrelevant(
        "management services",
        r"(?:[st]?ftp|scp|ssh|http|s?ntp|syslog|mail)-server|smtp|webui|gnxi|gnmi\S*|grpc",
        r"ipv6 (?:name-server|host)|summer-time",
    ),
    irrelevant(
        "inventory and vendor support",
        r"asset-tag|contact|locator-led|eula-consent|support-assist|util-threshold|process cpu threshold",
    ),
    irrelevant(
        "monitoring",
        r"snmp\S*|rmon|logging|log|info-center|syslog|sflow|flow|ip flow|netflow|event-history|telemetry",
        r"archive|hidekeys|notify syslog|call-home|lldp|cdp|isdp|fdp|(?:load|flow)-interval",
        r"bandwidth|beacon|location|diagnostic|exception",
        r"service (?:timestamps|call-home|sequence-numbers|compress-config)|feature (?:lldp|sflow)",
        r"system (?:syslog|location|archival|commit|max-configuration\S+|auto-snapshot|phone-home)",
        r"protocols (?:lldp|lldp-med|sflow)|protocol lldp|accounting-options|enable (?:snmp|log)",
        r"services (?:analytics|rpm|flow-monitoring)|forwarding-options sampling|daemon TerminAttr",
        r"queue-monitor|event-monitor|fault-finder(?!.*disable)|ip accounting|chassis alarm|callhome",
        rf"{JUNOS_ANY}(?:traceoptions|(?:no-)?traps$)|{JUNOS_UNIT} family \S+ sampling",
        r"/(?:snmp|system (?:logging|note|leds|health|resource)|ip (?:neighbor|traffic-flow|accounting))",
        r"/tool (?:e-mail|graphing|bandwidth-server|sms|sniffer)",
        r"/(?:lcd|dude|system (?:ups|gps))|monitor (?:connectivity|layer1|telemetry)|icam|hardware counter",
        r"ip flow-(?:export|cache|top-talkers)|ipv6 ioam|device-sensor|device classifier|epm logging",
        r"(?:counters|statistics) per-entry|platform qfp utilization|ip sla (?:responder|enable)",
    ),
    # Backup tools such as Oxidized replace some commands with a placeholder. "<removed>" may be any command.
    irrelevant("placeholder for a secret", r"<(?:secret|password|community|hash) (?:hidden|removed)>$"),
    irrelevant(
        "time and name services",
        r"s?ntp|ntp-service|timesync|time|clock|timezone|ip timep|feature ntp|system (?:ntp|time-zone)",
        r"ip (?:domain\S*|name[- ]server|host|dns)|dns",
        r"system (?:host-name|domain-\S+|name-server|static-host\S+)|/system (?:clock|ntp)|/ip (?:dns|cloud)",
    ),
    irrelevant(
        "administrative access",
        r"aaa(?! \S+ (?:dot1x|network))|radius\S*|tacacs\S*|hwtacacs\S*|ldap\S*|ip (?:radius|tacacs)|role",
        r"user(?:name|s|-group|-interface)?|local-user|system-user|passwords?|password-\S+|super|domain",
        r"enable (?:secret|password|algorithm-type|aaa|authentication|\S+-password|telnet|user|strict\S+)",
        r"privilege|login|line|(?:exec|session|idle)-timeout|transport (?:input|output|preferred)|alias",
        r"console|serial|terminal|cli|cli-session|prompt|set prompt|banner|header|set clibanner",
        r"ssh|sshcon|stelnet|sftp|scp|telnet|telnetcon|telnet-server|t?ftp|https?|https-server",
        r"ip (?:ssh|scp|telnet|https?|t?ftp|finger|bootp|rcmd|authorized-managers)|web-management|web",
        r"rest|restconf|netconf\S*|nxapi|aruba-central|configuration-lockout|activate|manager|oobm|serviceport",
        r"crypto (?:pki|key|certificate|ca|engine compliance)|pki|public-key|rsa|ssl|key(?! chain)",
        r"(?:include|encrypt)-credentials|wsma|parser (?:cache|config|view)|shell processing|setup express",
        r"management (?:api|ssh|console|telnet|security|access-list|access-class|route|cvx|defaults)",
        r"management egress-interface-selection|reload-type",
        r"service (?:password-\S+|pad|tcp-\S+|udp-\S+)|key-string|server-private|vstack",
        r"encrypted (?:radius|tacacs|snmp|sntp|ip ssh)\S*",
        r"feature (?:ssh|telnet|nxapi|tacacs\+?|scp-server|sftp-server|bash-shell)",
        r"system (?:login|services(?! dhcp)|root-authentication|(?:radius|tacplus)-\S+|authentication-order)",
        r"system (?:accounting|ports)|security (?:ssh-known-hosts|certificates|pki)",
        r"/(?:user|radius|certificate|console|port|ip (?:service|ssh|smb|upnp)|tool (?:mac-server|romon))",
        r"/(?:file|special-login|system console|ip (?:tftp|media|socks))|platform console|mop|mmi",
        r"management (?:accounts|tech-support|ldap)|file (?:prompt|verify)|vrf context management",
        r"feature (?:netconf|restconf|grpc|openconfig|telemetry|netflow|privilege)",
        r"system (?:management-instance|(?:inet6-)?backup-router|extensions|schema|name-resolution)",
    ),
    irrelevant(
        "not a setting",
        r"boot-(?:start|end)-marker|(?:Building|Current|Running|Startup) configuration|ssd\S*|file ssd",
        r"(?:conf(?:ig(?:ure)?)?(?: t\w*)?|wr(?:ite)?(?: mem\w*)?|\^C)$|copy run\S* start\S*",
        r"Enter(?:ing)? (?:system view|configuration)",
    ),
)
