"""Parse the IP addresses and networks that appear in command output."""

from ipaddress import ip_address

from _mcast.net.addresses import parse_network, try_parse


def canonical_network(text: str) -> str:
    """Return an address or network in CIDR notation, or an empty string if the text is neither."""
    return str(parse_network(text) or "")


def is_group(text: str) -> bool:
    """Return whether the text is a multicast address."""
    address = try_parse(ip_address, text)
    return address is not None and address.is_multicast
