"""Firewall rules and access lists that can match the traffic of a case.

``agreement.firewall_changes`` checks the matches of single packets. These rules check which packets of a
scenario reach a filter at all.
"""

from random import Random

from .draft import PORT, Draft, Section, pick

_MATCHES = (
    ("-p udp", "meta l4proto udp"),
    (f"-p udp --dport {PORT}", f"udp dport {PORT}"),
    (f"-p udp --sport {PORT - 1}:{PORT}", f"udp sport {PORT - 1}-{PORT}"),
    ("-m pkttype --pkt-type multicast", "meta pkttype multicast"),
    ("-m conntrack --ctstate ESTABLISHED,RELATED", "ct state established,related"),
    ("-m conntrack --ctstate NEW", "ct state new"),
    ("-m length --length 1000:65535", "meta length 1000-65535"),
)
"""Each match in the syntax of iptables and of nft."""
_MATCHES4 = (("-p igmp", "ip protocol igmp"), ("-s 10.77.0.2", "ip saddr 10.77.0.2"))
_MATCHES6 = (("-p ipv6-icmp", "meta l4proto ipv6-icmp"), ("-s fd77::2", "ip6 saddr fd77::2"))
_ACL_MATCHES = {
    "source": ("10.77.0.1", "10.77.0.2/31"),
    "destination": ("224.0.0.0/4", "10.77.0.3"),
    "source_ports": (f"{PORT - 1}-{PORT}",),
    "destination_ports": (PORT, f"{PORT}-{PORT + 9}"),
}


def draw_firewall(draft: Draft, chain: str) -> Section:
    """Return a firewall that either blocks one kind of packet, or accepts only a few kinds."""
    rng = draft.rng
    candidates = _MATCHES + (_MATCHES6 if draft.has_ipv6 else _MATCHES4)
    if draft.likely(0.5):
        policy, target, matches = "DROP", "ACCEPT", rng.sample(candidates, 3)
    else:
        policy, target, matches = "ACCEPT", rng.choice(("DROP", "REJECT")), rng.sample(candidates, 1)
    if draft.likely(0.4):
        lines = [f"type filter hook {chain.lower()} priority 0", f"policy {policy.lower()}"]
        lines += [f"{match} {target.lower()}" for _, match in matches]
        return {"nft": f"table inet filter {{ chain rules {{ {'; '.join(lines)}; }}; }}"}
    rules = [f"-P {chain} {policy}"] + [f"-A {chain} {match} -j {target}" for match, _ in matches]
    return {"ip6tables" if draft.has_ipv6 else "iptables": rules}


def draw_acl(rng: Random) -> list[Section]:
    """Return an access list that denies or permits some UDP traffic."""
    match = {"protocol": "udp", **pick(rng, _ACL_MATCHES, 0.4)}
    denying = [{"action": "deny", **match}, {"action": "permit"}]
    permitting = [{"action": "permit", **match}, {"action": "permit", "protocol": "igmp"}]
    return rng.choice((denying, permitting))
