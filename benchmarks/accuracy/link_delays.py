"""Measure the accuracy of link delays in virtual time, and the cost of links that a test can impair.

python -m benchmarks.accuracy.link_delays [--rounds 5]

For each delay, the link of one node is impaired in both directions. The node then pings a peer behind an
emulated switch, a Linux bridge and a router. Half of the increase in the round-trip time is the link's delay.
The second table compares the wall-clock time of an unimpaired lab with and without relays on its links.
Requires ping and a kernel from "mcast kernel build".
"""

import argparse
import re
import statistics
import tempfile
import time
from contextlib import nullcontext
from pathlib import Path
from unittest.mock import patch

from _mcast.testing.fixture import open_lab, session
from _mcast.testing.fixture.lab import Lab

NETWORK = """\
scenario: Three paths
source: a benchmark
network:
  switches: {sw: {count: 2, profile: class-c}}
  bridges: {br1: {snooping: off}}
  routers: {r1: {nics: {eth0: {on: sw1}, eth1: {on: sw2}}}}
  links: [[sw1, br1]]
  nodes: {n1: {on: sw1}, switched: {on: sw1}, bridged: {on: br1}, routed: {on: sw2}}
"""
PEERS = ("switched", "bridged", "routed")
DELAYS_US = (10, 200, 1000)


def ping(lab: Lab, peer: str, *options: str) -> tuple[float, float]:
    """Return the minimum and maximum round-trip time from n1 to a peer, in microseconds."""
    output = lab.nodes["n1"].run("ping", "-q", *(options or ("-c", "20")), lab.nodes[peer].address).stdout
    found = re.search(r"= ([\d.]+)/[\d.]+/([\d.]+)/", output)
    assert found is not None, output
    return float(found[1]) * 1000, float(found[2]) * 1000


def print_delays(file: Path) -> None:
    """Print the round-trip times for each delay and path."""
    print("delay (us)  round trip (us, minimum-maximum): " + ", ".join(PEERS))
    with open_lab(file, backend="virtual", folder=file.parent) as lab:
        for delay_us in (0, *DELAYS_US):
            if delay_us:
                lab.do(impair={"between": ["n1", "sw1"], "delay": f"{delay_us}us"})
            times = (ping(lab, peer) for peer in PEERS)
            print(f"{delay_us:10}  " + ", ".join(f"{least:.0f}-{most:.0f}" for least, most in times))
            if delay_us:
                lab.do(repair=["n1", "sw1"])


def time_lab(file: Path, *, has_relays: bool) -> float:
    """Return the wall-clock time that it takes to build a lab and exchange 1,000 pings."""
    direct = patch.object(session, "with_relays_on_demand", lambda plan: plan)
    began_s = time.monotonic()
    with (
        nullcontext() if has_relays else direct,
        open_lab(file, backend="virtual", folder=file.parent) as lab,
    ):
        ping(lab, "routed", "-c", "1000", "-i", "0.02")
    return time.monotonic() - began_s


def main() -> None:
    """Run the benchmark."""
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--rounds", type=int, default=5)
    rounds = parser.parse_args().rounds
    with tempfile.TemporaryDirectory() as folder:
        file = Path(folder) / "paths.scenario.yaml"
        file.write_text(NETWORK, encoding="utf-8")
        print_delays(file)
        times: dict[bool, list[float]] = {False: [], True: []}
        for _ in range(rounds):
            for has_relays, found in times.items():
                found.append(time_lab(file, has_relays=has_relays))
    for has_relays, found in times.items():
        name = "relays on demand" if has_relays else "direct links"
        print(f"{name:18}minimum {min(found):.2f} s, median {statistics.median(found):.2f} s")


if __name__ == "__main__":
    main()
