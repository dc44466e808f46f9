"""Measure ``mcast check-change`` on large host firewalls.

    python -m benchmarks.speed.firewall_scale [--rules N] [--style NAME] [--change NAME] [--tool NAME]

Each firewall imitates a common style, and is written for iptables and for nft. The benchmark fails if a
result is wrong or unverified, or if a check needs more than a minute of CPU time.
"""

import argparse
import random
import sys
import tempfile
import time
from collections.abc import Callable, Iterator, Sequence
from ipaddress import IPv4Address
from itertools import product
from pathlib import Path
from typing import NamedTuple

import multicast_harness

CHANGES = {"port-opened": "passed", "port-closed": "failed", "replies-dropped": "failed", "renamed": "passed"}
"""The changes, each with the expected status. The last two changes affect all of the other rules."""
TOOLS = ("iptables", "nft")
MAX_CPU_S = 60
SYNTAX = {
    "source": ("-s {}", "ip saddr {}"),
    "destination": ("-d {}", "ip daddr {}"),
    "incoming": ("-i {}", 'iifname "{}"'),
    "outgoing": ("-o {}", 'oifname "{}"'),
    "tcp": ("-p tcp -m tcp --dport {}", "tcp dport {}"),
    "udp": ("-p udp -m udp --dport {}", "udp dport {}"),
    "state": ("-m conntrack --ctstate {}", "ct state {}"),
    "mark": ("-m mark --mark {0}/{0}", "meta mark & {0} == {0}"),
    "limit": ("-m limit --limit {}/second", "limit rate {}/second"),
    "comment": ('-m comment --comment "{}"', ""),
}
VERDICTS = ("accept", "drop", "reject", "return")


class Rule(NamedTuple):
    """A rule of the filter table. ``target`` is a verdict or a chain."""

    chain: str
    target: str
    matches: dict[str, object]


def address(rng: random.Random) -> str:
    return str(IPv4Address(rng.randrange(11 << 24, 126 << 24)))


def banned_addresses(rng: random.Random, count: int) -> Iterator[Rule]:
    """Yield three fail2ban jails."""
    for port in (22, 25, 443):
        yield Rule("services", f"f2b-{port}", {"tcp": port})
        yield from (Rule(f"f2b-{port}", "reject", {"source": address(rng)}) for _ in range(count // 3))
        yield Rule(f"f2b-{port}", "return", {})


def containers(rng: random.Random, count: int) -> Iterator[Rule]:
    """Yield Docker's rules for many networks and published ports."""
    yield Rule("FORWARD", "ISOLATION-1", {})
    for number in range(count // 20):
        bridge = f"br-{rng.getrandbits(48):012x}"
        yield Rule("FORWARD", "accept", {"outgoing": bridge, "state": "related,established"})
        yield Rule("FORWARD", "DOCKER", {"outgoing": bridge})
        yield Rule("FORWARD", "accept", {"incoming": bridge})
        yield Rule("ISOLATION-1", "ISOLATION-2", {"incoming": bridge})
        yield Rule("ISOLATION-2", "drop", {"outgoing": bridge})
        for host in range(2, 17):
            container = IPv4Address("172.16.0.0") + number * 256 + host
            yield Rule("DOCKER", "accept", {"destination": container, "outgoing": bridge, "tcp": 8000 + host})


def pods(rng: random.Random, count: int) -> Iterator[Rule]:
    """Yield Kubernetes services without endpoints, and a network policy chain for each pod."""
    yield from (Rule(chain, "KUBE-SERVICES", {"state": "new"}) for chain in ("services", "FORWARD"))
    for number in range(count // 8):
        service, chain = IPv4Address("10.96.0.0") + number, f"pod-{number}"
        comment = f"team/service-{number} has no endpoints"
        yield Rule(
            "KUBE-SERVICES", "reject", {"destination": service, "tcp": 80 + number % 900, "comment": comment}
        )
        yield Rule("FORWARD", chain, {"outgoing": f"cali{rng.getrandbits(44):011x}"})
        yield Rule(chain, "accept", {"state": "related,established"})
        yield Rule(chain, "drop", {"state": "invalid"})
        for _ in range(2):
            yield Rule(chain, "accept", {"source": address(rng), "tcp": rng.randrange(1024, 9000)})
        yield Rule(chain, "return", {"mark": "0x10000"})
        yield Rule(chain, "drop", {})


def many_services(rng: random.Random, count: int) -> Iterator[Rule]:
    """Yield one long chain that mixes bans, trusted hosts, and services for certain clients."""
    for _ in range(count):
        kind, port = rng.random(), {rng.choice(("tcp", "udp")): rng.randrange(1024, 30000)}
        if kind < 0.2:
            yield Rule("services", "drop", {"source": address(rng)})
        elif kind < 0.22:
            yield Rule("services", "accept", {"source": address(rng)})
        elif kind < 0.25:
            yield Rule("services", "accept", {**port, "limit": rng.randrange(1, 100)})
        else:
            clients = {"source": f"10.{rng.randrange(256)}.{rng.randrange(256)}.0/24"} if kind < 0.8 else {}
            yield Rule("services", "accept", clients | port)


STYLES: dict[str, Callable[[random.Random, int], Iterator[Rule]]] = {
    "fail2ban": banned_addresses,
    "docker": containers,
    "kubernetes": pods,
    "services": many_services,
}


def firewall(style: str, count: int, change: str) -> dict[str, list[Rule]]:
    """Return the rules of each chain."""
    ports = {"port-opened": (22, 443, 993), "port-closed": (22,)}.get(change, (22, 443))
    rules = [] if change == "replies-dropped" else [Rule("INPUT", "accept", {"state": "related,established"})]
    rules += [Rule("INPUT", "services", {}), *STYLES[style](random.Random(1), count)]
    rules += (Rule("services", "accept", {"tcp": port}) for port in ports)
    names = (
        {"services": "public", "DOCKER": "CONTAINERS", "KUBE-SERVICES": "KUBE"} if change == "renamed" else {}
    )
    chains: dict[str, list[Rule]] = {"INPUT": [], "FORWARD": []}
    for chain, target, matches in rules:
        name = names.get(chain, chain)
        chains.setdefault(name, []).append(Rule(name, names.get(target, target), matches))
    return chains


def lines(tool: str, chains: dict[str, list[Rule]]) -> Iterator[str]:
    """Yield a firewall in the syntax of iptables-save or of nft."""
    syntax = {name: forms[TOOLS.index(tool)] for name, forms in SYNTAX.items()}
    if tool == "iptables":
        yield "*filter"
        yield from (f":{name} {'DROP' if name in ('INPUT', 'FORWARD') else '-'} [0:0]" for name in chains)
    else:
        yield "table ip filter {"
    for name, rules in chains.items():
        if tool == "nft":
            yield f"chain {name} {{"
            if name in ("INPUT", "FORWARD"):
                yield f"type filter hook {name.lower()} priority filter; policy drop;"
        for _, target, matches in rules:
            text = " ".join(syntax[key].format(value) for key, value in matches.items())
            if tool == "nft":
                yield f"{text} {target if target in VERDICTS else f'jump {target}'}"
            else:
                yield f"-A {name} {text} -j {target.upper() if target in VERDICTS else target}"
        if tool == "nft":
            yield "}"
    yield "COMMIT" if tool == "iptables" else "}"


def measure(tool: str, style: str, count: int, change: str) -> tuple[str, float]:
    """Return the status of a check and its CPU time in seconds."""
    with tempfile.TemporaryDirectory() as folder:
        for side, edit in (("old", ""), ("new", change)):
            text = "\n".join(lines(tool, firewall(style, count, edit)))
            Path(folder, side).mkdir()
            Path(folder, side, "host.rules").write_text(f"{text}\n", encoding="utf-8")
        began_s = time.process_time()
        report = multicast_harness.check_change(Path(folder, "old"), Path(folder, "new"))
        return report.status, time.process_time() - began_s


def main(arguments: Sequence[str] | None = None) -> int:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawTextHelpFormatter)
    parser.add_argument("--rules", type=int, default=10_000, help="default: %(default)s")
    for name, choices in (("style", STYLES), ("change", CHANGES), ("tool", TOOLS)):
        parser.add_argument(f"--{name}", action="append", choices=choices, help="repeatable (default: all)")
    options = parser.parse_args(arguments)
    failures = 0
    print(f"{'style':<12}{'tool':<10}{'change':<17}{'status':<12}{'CPU s':>6}")
    for style, tool, change in product(
        options.style or STYLES, options.tool or TOOLS, options.change or CHANGES
    ):
        status, cpu_s = measure(tool, style, options.rules, change)
        print(f"{style:<12}{tool:<10}{change:<17}{status:<12}{cpu_s:>6.1f}", flush=True)
        failures += status != CHANGES[change] or cpu_s > MAX_CPU_S
    print(f"\n{failures} checks are wrong or too slow." if failures else "\nAll requirements are met.")
    return 1 if failures else 0


if __name__ == "__main__":
    sys.exit(main())
