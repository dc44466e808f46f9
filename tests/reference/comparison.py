"""Predict a network's delivery with the command line, and compare the prediction with a measurement.

Both sides are reduced to ``Losses``: for each stream, sender and receiver, the sending times of the datagrams
that did not arrive.
"""

import json
import re
import subprocess
import sys
from bisect import bisect_left
from collections.abc import Iterator
from itertools import permutations
from pathlib import Path

import yaml

from tests.reference import networks
from tests.reference.networks import DURATION_S, INTERVAL_S, Network

Losses = dict[str, list[int]]
"""Keyed by "stream sender receiver"."""

TOLERANCE_S = 20
"""A host delays its report by up to 10 s, and the kernel rounds each of two long timers up by up to 5 s."""
_MCAST = Path(sys.executable).with_name("mcast")
_WITHOUT_BOOLEANS = {
    first: [(tag, pattern) for tag, pattern in resolvers if not tag.endswith(":bool")]
    for first, resolvers in yaml.SafeLoader.yaml_implicit_resolvers.items()
}
"""Scenarios have a key called "on", which YAML 1.1 would read as true."""


class _Loader(yaml.SafeLoader):
    yaml_implicit_resolvers = _WITHOUT_BOOLEANS


class _Dumper(yaml.SafeDumper):
    yaml_implicit_resolvers = _WITHOUT_BOOLEANS


class CommandError(Exception):
    """A command of the product rejected the network."""


def _mcast(folder: Path, *arguments: str) -> str:
    done = subprocess.run((_MCAST, *arguments), cwd=folder, capture_output=True, text=True, check=False)
    if done.returncode not in (0, 1) or "Traceback" in done.stderr:
        raise CommandError(f"mcast {arguments[0]} exited with {done.returncode}: {done.stderr.strip()}")
    return done.stdout


def _add_workload(scenario: dict, network: Network) -> None:
    """Add the guests, which no imported file mentions, and replace the cluster's traffic with the streams."""
    devices = scenario["network"]
    bridges = devices.get("switches", {}) | devices.get("bridges", {})
    for number, host in enumerate(network.hosts, 1):
        for vlan in host.guests:
            bridge = f"pve{number}-{networks.guest_bridge(host, vlan)}"
            if bridge not in bridges:
                raise CommandError(f"the imported scenario has no bridge {bridge}")
            has_vlans = host.layout.startswith("aware") and "vlans" in bridges[bridge]
            tag = {"vlan": networks.guest_vlan(host, vlan)} if has_vlans else {}
            devices["nodes"][networks.guest_name(number, vlan)] = {"on": bridge, **tag}
    streams = networks.streams(network)
    scenario["traffic"] = {
        name: {
            "group": networks.GROUPS[name],
            "rate": f"{1 / INTERVAL_S}/s",
            "senders": [*members],
            "receivers": [*members],
        }
        for name, members in streams.items()
    }
    scenario["expect"] = [{"deliver": name, "result": "all"} for name in streams]
    scenario["duration"] = f"{DURATION_S}s"


def predict(network: Network, folder: Path) -> Losses:
    """Import the network's files in an empty folder and return the losses that the model predicts."""
    files = networks.files(network)
    for name, text in files.items():
        (folder / name).write_text(text)
    _mcast(folder, "import", *files, "-o", "imported.scenario.yaml")
    scenario = yaml.load((folder / "imported.scenario.yaml").read_text(), _Loader)
    _add_workload(scenario, network)
    (folder / "streams.scenario.yaml").write_text(yaml.dump(scenario, Dumper=_Dumper, sort_keys=False))
    _mcast(folder, "predict", "--folder", "runs", "streams.scenario.yaml")
    (records,) = folder.glob("runs/*/run.jsonl")
    return recorded_losses(records, networks.streams(network))


def recorded_losses(records: Path, streams: dict[str, dict[str, str]]) -> Losses:
    """Return the losses in a run.jsonl file. ``streams`` has the members of each stream, in file order."""
    missed = {
        f"{stream} {sender} {receiver}": set(range(0, DURATION_S - INTERVAL_S, INTERVAL_S))
        for stream, members in streams.items()
        for sender, receiver in permutations(members, 2)
    }
    for record in map(json.loads, records.read_text().splitlines()):
        if record["t"] == "arrived":
            stream, first = [*streams][record["stream"] - 1], record["sequence"]
            for receiver in set(record["hosts"]) - {record["sender"]}:
                times = (number * INTERVAL_S for number in range(first, first + record["count"]))
                missed[f"{stream} {record['sender']} {receiver}"].difference_update(times)
    return {pair: sorted(times) for pair, times in missed.items()}


def intervals(times: list[int]) -> str:
    """Format sending times, for example as "11-39 s, 261-599 s"."""
    runs: list[list[int]] = []
    for time in times:
        if runs and runs[-1][1] == time - INTERVAL_S:
            runs[-1][1] = time
        else:
            runs.append([time, time])
    return ", ".join(f"{first}-{last} s" for first, last in runs) or "nothing"


def _covers(times: list[int], others: list[int]) -> bool:
    """Return whether each of ``times`` is within the tolerance of one of ``others``."""
    nearest = (others[bisect_left(others, time - TOLERANCE_S) :][:1] for time in times)
    return all(found and found[0] <= time + TOLERANCE_S for time, found in zip(times, nearest, strict=True))


def _renumberings(network: Network) -> Iterator[dict[int, int]]:
    """Yield each way to exchange identical hosts if several of them compete to be the querier.

    Bridges that query from 0.0.0.0 yield to any query, so the timing of their start decides the election.
    """
    hosts = network.hosts
    for order in permutations(range(len(hosts))):
        moved = [(hosts[old], hosts[new]) for old, new in enumerate(order) if old != new]
        if all(_competes(old) and _competes(new) and _stack(old) == _stack(new) for old, new in moved):
            yield {old + 1: new + 1 for old, new in enumerate(order)}


def _competes(host: networks.Host) -> bool:
    return any("querier" in option for option in host.options)


def _stack(host: networks.Host) -> tuple:
    spelling = re.compile(r".*(mcquerier|multicast_querier).*")
    return host.layout, host.guests, [spelling.sub("querier", option) for option in host.options]


def differences(network: Network, real: Losses, predicted: Losses) -> list[str]:
    """Describe each pair whose losses differ by more than the tolerance."""

    def compare(numbers: dict[int, int]) -> Iterator[str]:
        for pair, lost in real.items():
            other = predicted[
                re.sub(r"(?<=pve)\d|(?<=vm)\d", lambda found: str(numbers[int(found[0])]), pair)
            ]
            if not (_covers(lost, other) and _covers(other, lost)):
                yield f"{pair}: the kernel lost {intervals(lost)}, the model {intervals(other)}"

    return min(([*compare(numbers)] for numbers in _renumberings(network)), key=len)
