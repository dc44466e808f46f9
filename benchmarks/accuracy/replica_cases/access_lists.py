"""Translate the entries of an extended IPv4 access list into nftables rules."""

from ipaddress import IPv4Address, IPv4Network

_VERDICTS = {"permit": "return", "deny": "drop"}
_PROTOCOLS = ("ip", "udp", "tcp", "icmp", "igmp")
_OPERATORS = {"eq": "", "neq": "!= ", "gt": "> ", "lt": "< "}


def _take_address(tokens: list[str], side: str) -> list[str]:
    first = tokens.pop(0)
    if first == "any":
        return []
    if first == "host":
        return [f"ip {side} {IPv4Address(tokens.pop(0))}"]
    if "/" not in first:
        first += f"/{32 - int(IPv4Address(tokens.pop(0))).bit_length()}"
    return [f"ip {side} {IPv4Network(first, strict=False)}"]


def _take_ports(tokens: list[str], side: str) -> list[str]:
    if not tokens or tokens[0] not in (*_OPERATORS, "range"):
        return []
    operator, first = tokens.pop(0), int(tokens.pop(0))
    if operator == "range":
        return [f"th {side} {first}-{int(tokens.pop(0))}"]
    return [f"th {side} {_OPERATORS[operator]}{first}"]


def translate_entry(entry: str) -> str:
    """Return the rule for an entry such as "deny udp any any eq 5405". Raise ValueError if it is invalid."""
    tokens = entry.split()
    try:
        verdict, protocol = _VERDICTS[tokens.pop(0)], tokens.pop(0)
        matches = [] if protocol == "ip" else [f"ip protocol {protocol}"]
        matches += _take_address(tokens, "saddr") + _take_ports(tokens, "sport")
        matches += _take_address(tokens, "daddr") + _take_ports(tokens, "dport")
    except LookupError as error:
        raise ValueError(f"incomplete access list entry: {entry}") from error
    if protocol not in _PROTOCOLS or tokens not in ([], ["log"]):
        raise ValueError(f"unsupported access list entry: {entry}")
    return " ".join([*matches, verdict])
