"""Translates the status of firewalld and ufw to iptables rules, so that one evaluator serves all firewalls.

The order of evaluation follows firewalld.zones(5), firewalld.richlanguage(5) and ufw-framework(8). Anything
that cannot be translated becomes a match whose result is unknown.
"""

import re
from collections.abc import Iterator, Mapping, Sequence

from _mcast_site.model.firewall import ListedRule
from ..base.text import Line

Zone = tuple[str, Line, Mapping[str, str]]
"""The name of a firewalld zone, its first line, and its settings."""

_UNKNOWN = "-m not-translated"
_UNKNOWN_SERVICE = f"! -p igmp {_UNKNOWN}"
"""A service or an application profile opens unknown ports, but is assumed not to allow IGMP."""
_ESTABLISHED = "-m conntrack --ctstate RELATED,ESTABLISHED -j ACCEPT"
_SERVICES = {
    "high-availability": ("-p tcp --dport 5403", "-p udp --dport 5404:5412"),
    "vrrp": ("-p 112",),
}
_UNRELATED_SERVICES = re.compile(
    r"(?i)(?:open)?ssh|cockpit|dhcp(?:v6)?(?:-client)?|https?|mdns|dns|ntp|nfs3?|samba(?:-client)?|mysql|postgresql"
    r"|rpc-bind|mountd|smtps?|snmp|ceph(?:-mon)?|iscsi-target|libvirt(?:-tls)?|tftp|ftp|(?:nginx|apache).*"
)
_RICH = re.compile(r'(?P<key>source|destination) (?P<not>NOT )?address="(?P<value>[^"\s]+)"', re.IGNORECASE)
_UFW_END = re.compile(
    r"(?:Anywhere|(?P<address>[\da-f.:]*[.:][\da-f.:]*[.:][\da-f.:]*(?:/\d+)?))? ?(?P<ports>\d[\d,:]*)?"
    r"(?:/(?P<protocol>[a-z]+))?(?: on (?P<interface>[\w.+-]+))?"
)


def translate_zones(zones: Sequence[Zone], version: int) -> Iterator[ListedRule]:
    """Translate firewalld zones. Zones that are bound to sources take precedence over the others."""
    first = zones[0][1].number
    yield ListedRule(text=f"-A INPUT {_ESTABLISHED}", line=first)
    for key, option in (("sources", "-s"), ("interfaces", "-i")):
        for name, line, values in zones:
            for value in values.get(key, "").split():
                if key == "interfaces" or (":" in value) == (version == 6):
                    yield ListedRule(text=f"-A INPUT {option} {value} -j IN_{name}", line=line.number)
    active = [
        index for index, zone in enumerate(zones) if zone[2].get("interfaces") or "default" in zone[1].text
    ]
    default = [index for index in active if "default" in zones[index][1].text] or active or [0]
    for index in default:
        # Other interfaces belong to the default zone, which older versions do not mark.
        match = "" if index == default[-1] else f"{_UNKNOWN} "
        yield ListedRule(text=f"-A INPUT {match}-j IN_{zones[index][0]}", line=first)
    for zone in zones:
        for text, shown in _zone_rules(zone, version):
            yield ListedRule(text=text, line=zone[1].number, shown=shown)


def _zone_rules(zone: Zone, version: int) -> Iterator[tuple[str, str]]:
    """Yield the rules of a zone with their descriptions. The chains are named as firewalld names them."""
    name, _, values = zone
    other_family = f'family="ipv{10 - version}"'
    rich = [rule.strip() for rule in re.split(r"(?:^|\s)rule ", values.get("rich rules", "")) if rule.strip()]
    rich_rules: list[tuple[str, str]] = []
    for rule in sorted((rule for rule in rich if other_family not in rule), key=_rich_order):
        if verdict := re.search(r"\b(accept|drop|reject)\b", rule):
            target = "ACCEPT" if verdict[1] == "accept" else "DROP"
            shown = f"firewalld zone {name} has the rich rule {rule}"
            rich_rules += ((f"-A IN_{name}_pre {match} -j {target}", shown) for match in _rich_matches(rule))
    if rich_rules:
        yield from (*rich_rules, (f"-A IN_{name} -j IN_{name}_pre", ""))
    matches = [match for service in values.get("services", "").split() for match in _service(service)]
    matches += [
        _port("dport", *port.split("/", 1)) for port in values.get("ports", "").split() if "/" in port
    ]
    matches += [
        _port("sport", *port.split("/", 1)) for port in values.get("source-ports", "").split() if "/" in port
    ]
    matches += [f"-p {protocol}" for protocol in values.get("protocols", "").split()]
    yield from ((f"-A IN_{name} {match} -j ACCEPT", "") for match in matches)
    target = "ACCEPT" if values["target"] == "ACCEPT" else "DROP"
    yield f"-A IN_{name} -j {target}", f"firewalld zone {name} has no rule that allows this traffic"


def _rich_order(rule: str) -> tuple[int, bool]:
    priority = re.search(r'priority="(-?\d{1,5})"', rule)
    return int(priority[1]) if priority else 0, re.search(r"\baccept\b", rule) is not None


def _rich_matches(rule: str) -> Iterator[str]:
    common = [f"{'! ' if m['not'] else ''}-{m['key'][0]} {m['value']}" for m in _RICH.finditer(rule)]
    if re.search(r"\b(?:ipset|mac)=|\b(?:accept|drop|reject)\b.*\blimit\b|priority=\"[1-9]|\bicmp-", rule):
        common.append(_UNKNOWN)
    elements: Sequence[str] = [""]
    if service := re.search(r'service name="([^"]+)"', rule):
        elements = _service(service[1])
    elif port := re.search(r'(source-)?port port="([\d-]+)" protocol="(\w+)"', rule):
        elements = [_port("sport" if port[1] else "dport", port[2], port[3])]
    elif protocol := re.search(r'protocol value="(\w+)"', rule):
        elements = [f"-p {protocol[1]}"]
    return (" ".join((element, *common)) for element in elements)


def _service(name: str) -> Sequence[str]:
    return _SERVICES.get(name, () if _UNRELATED_SERVICES.fullmatch(name) else (_UNKNOWN_SERVICE,))


def _port(side: str, ports: str, protocol: str) -> str:
    return f"-p {protocol} --{side} {ports.replace('-', ':')}"


def translate_ufw(
    rows: Sequence[tuple[re.Match[str], Line]], defaults: Line, version: int
) -> Iterator[ListedRule]:
    """Translate the rows of ``ufw status``. ``defaults`` is the line with the default policies, if any."""
    for chain, way, default in (("INPUT", "incoming", "deny"), ("OUTPUT", "outgoing", "allow")):
        policy = match[1] if (match := re.search(rf"(\w+) \({way}\)", defaults.text)) else default
        yield ListedRule(text=f"-A {chain} {_ESTABLISHED}", line=defaults.number)
        for row, line in rows:
            is_ipv6 = re.search(r"\(v6\)|::", line.text) is not None
            if (
                is_ipv6 == (version == 6)
                and " FWD " not in line.text
                and (" OUT " in line.text) == (chain == "OUTPUT")
            ):
                target = "DROP" if row["does"] in {"DENY", "REJECT"} else "ACCEPT"
                shown = f"ufw has the rule {' '.join(line.text.partition(' #')[0].split())}"
                for text in _ufw_matches(row, chain):
                    yield ListedRule(text=f"-A {chain} {text} -j {target}", line=line.number, shown=shown)
        if policy != "allow":
            shown = f"ufw's default policy is {policy}, and no rule allows this traffic"
            yield ListedRule(text=f"-A {chain} -j DROP", line=defaults.number, shown=shown)


def _ufw_matches(row: re.Match[str], chain: str) -> Iterator[str]:
    texts = [
        re.sub(r" \((?:v6|out|log(?:-all)?)\)", "", row[key].partition("#")[0]).strip()
        for key in ("to", "of")
    ]
    to, origin = (_UFW_END.fullmatch(text) for text in texts)
    if to is None or origin is None:
        if not _UNRELATED_SERVICES.fullmatch(texts[0]):
            yield _UNKNOWN_SERVICE
        return
    protocol = to["protocol"] or origin["protocol"]
    for name in [protocol] if protocol else ["udp", "tcp"] if to["ports"] or origin["ports"] else [""]:
        options = [f"-p {name}"] if name else []
        for side, end in (("d", to), ("s", origin)):
            options += [f"-{side} {end['address']}"] if end["address"] else []
            options += [f"-m multiport --{side}ports {end['ports']}"] if end["ports"] else []
            options += [f"-{chain[0].lower()} {end['interface']}"] if end["interface"] else []
        yield " ".join(options)
