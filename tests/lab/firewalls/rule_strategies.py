"""Hypothesis strategies for the matches of firewall rules."""

from hypothesis import strategies as st

PORTS = ("67", "698", "5353", "5404", "5405", "5404:5405", "5405:", ":5404")
V4 = ("10.0.0.1", "10.0.0.0/24", "10.0.0.2", "224.0.0.0/4", "239.192.0.1", "224.0.0.0/24", "10.0.0.255")
V6 = ("fe80::/10", "fd00::/64", "fd00::1", "fd00::2", "ff00::/8", "ff15::1:2", "ff02::/16")
KINDS = ("MULTICAST", "LOCAL", "UNICAST")
STATES = ("NEW", "INVALID", "UNTRACKED", "ESTABLISHED", "NEW,UNTRACKED", "RELATED,ESTABLISHED")


def maybe_not(words):
    return st.sampled_from(("", "! ")).map(lambda sign: sign + words)


def one_of(template, values):
    """An option with one of some values, perhaps negated."""
    return st.sampled_from(values).flatmap(lambda value: maybe_not(template.format(value)))


def matches(version):
    """Conditions of one iptables rule: the protocol first, then what may follow it."""
    addresses = V4 if version == 4 else V6
    hops = "-m ttl {}--ttl-{} {}" if version == 4 else "-m hl {}--hl-{} {}"
    with_ports = st.tuples(
        st.just("-p udp"),
        st.one_of(
            st.just(""),
            one_of("--dport {}", PORTS),
            one_of("--sport {}", ("40000", "5353", "1024:")),
            one_of("--dports {}", ("5404,5405", "67,5000:5404", "698")).map("-m multiport {}".format),
            one_of("--ports {}", ("5353,5405", "68")).map("-m multiport {}".format),
        ),
    ).map(" ".join)
    other = one_of("-p {}", ("igmp", "udp", "icmp") if version == 4 else ("icmpv6", "udp", "58"))
    protocol = st.one_of(st.just(""), with_ports, other)
    more = st.one_of(
        one_of("-d {}", addresses),
        one_of("-s {}", addresses),
        one_of("--dst-type {}", KINDS).map("-m addrtype {}".format),
        one_of("--src-type {}", KINDS).map("-m addrtype {}".format),
        one_of("--pkt-type {}", ("unicast", "broadcast", "multicast")).map("-m pkttype {}".format),
        one_of("--ctstate {}", STATES).map("-m conntrack {}".format),
        one_of("--length {}", ("0:128", "88:1000", "48")).map("-m length {}".format),
        st.builds(
            hops.format,
            st.sampled_from(("", "! ")),
            st.just("eq"),
            st.sampled_from((1, 32, 64, 255)),
        ),
        one_of("--mark {}", ("0", "7")).map("-m mark {}".format),
    )
    return st.tuples(protocol, st.lists(more, max_size=2, unique_by=_key)).map(
        lambda found: " ".join((found[0], *found[1]))
    )


def _option(words):
    """An option may stand once in a rule, and so may a match."""
    return words.lstrip("! ").split()[:2] if words.lstrip("! ").startswith("-m") else words.lstrip("! ")[:2]


def _key(words):
    return str(_option(words))
