"""A firewall change on several nodes, which tracked connections hide until a node restarts."""

from random import Random

from benchmarks.accuracy.replica_cases.sites import Site
from benchmarks.accuracy.replica_cases.values import Change

TRACKED = "tracked-firewall"
_CHAINS = (("input", "saddr", "-s"), ("output", "daddr", "-d"))


def draw_tracked_fault(site: Site, rng: Random) -> tuple[list[Change], list[Change]]:
    """Return the stateful rules that every node has from the start, and the later changes.

    The node of the first change is the one that restarts.
    """
    tool, by_port = rng.choice(("nft", "iptables")), rng.random() < 0.6
    first, last = site.port - rng.choice((0, 1, 400)), site.port + rng.choice((1, 7, 600))
    subnet, table = site.networks[0].subnet, f"inet {rng.choice(('hostfw', 'policy', 'baseline'))}"
    program = ("iptables" if site.version == 4 else "ip6tables") + site.iptables_suffix
    stateful, drops = [f"nft add table {table}"] * (tool == "nft"), []
    for chain, side, option in _CHAINS:
        if tool == "nft":
            stateful.append(f"nft 'add chain {table} {chain} {{ type filter hook {chain} priority 0; }}'")
            stateful.append(f"nft add rule {table} {chain} ct state established,related accept")
            address = f"{'ip' if site.version == 4 else 'ip6'} {side} {subnet} meta l4proto udp"
            match = f"udp dport {first}-{last}" if by_port else address
            drops.append(f"nft add rule {table} {chain} {match} counter drop")
        else:
            stateful.append(
                f"{program} -A {chain.upper()} -m conntrack --ctstate ESTABLISHED,RELATED -j ACCEPT"
            )
            match = f"-p udp --dport {first}:{last}" if by_port else f"{option} {subnet} -p udp"
            drops.append(f"{program} -A {chain.upper()} {match} -j DROP")
    changed = rng.sample(site.nodes, rng.randint(2, len(site.nodes)))
    return (
        [Change(host=host, kind=tool, commands=stateful, identifiers=[]) for host in site.nodes],
        [Change(host=host, kind=tool, commands=drops, identifiers=[]) for host in changed],
    )
