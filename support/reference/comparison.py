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

from support.reference import networks
from support.reference.networks import DURATION_S, INTERVAL_S, Network

Losses = dict[str, list[int]]
"""Keyed by "stream sender receiver"."""

TOLERANCE_S = 20
"""A host delays its report by up to 10 s, and the kernel rounds each of two long timers up by up to 5 s."""
SETTLED_S = 45
"""Earlier losses are not compared.

The reference switch floods reports during its first 10 s, which suppresses the reports of random members
until the second query. The measurements of two kernels differ in the same way.
"""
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


def _import(folder: Path, name: str, *arguments: str) -> dict:
    _mcast(folder, "import", *arguments, "-o", f"{name}.scenario.yaml")
    return yaml.load((folder / f"{name}.scenario.yaml").read_text(), _Loader)


def _add_guests(scenario: dict, network: Network, vlan: int) -> bool:
    """Add the guests of a VLAN, which no imported file mentions. Return False if a bridge is missing."""
    devices = scenario["network"]
    bridges = devices.get("switches", {}) | devices.get("bridges", {})
    guests = {}
    for number, host in enumerate(network.hosts, 1):
        if vlan in host.guests:
            bridge = f"pve{number}-{networks.guest_bridge(host, vlan)}"
            if bridge not in bridges:
                return False
            own = networks.guest_vlan(host, vlan)
            if host.layout == "plain":  # the guest is untagged, like its host
                own = devices["nodes"][f"pve{number}"].get("vlan")
            tag = {"vlan": own} if own and "vlans" in bridges[bridge] else {}
            guests[networks.guest_name(number, vlan)] = {"on": bridge, **tag}
    devices["nodes"] |= guests
    return True


def _run(folder: Path, name: str, scenario: dict, streams: dict, command: tuple[str, ...]) -> Losses:
    """Replace a scenario's traffic with the streams, and return their losses."""
    scenario["traffic"] = {
        stream: {
            "group": networks.GROUPS[stream],
            "rate": f"{1 / INTERVAL_S}/s",
            "senders": [*members],
            "receivers": [*members],
        }
        for stream, members in streams.items()
    }
    scenario["expect"] = [{"deliver": stream, "result": "all"} for stream in streams]
    scenario["duration"] = f"{DURATION_S}s"
    (folder / f"{name}.scenario.yaml").write_text(yaml.dump(scenario, Dumper=_Dumper, sort_keys=False))
    _mcast(folder, *command, "--folder", name, f"{name}.scenario.yaml")
    (records,) = folder.glob(f"{name}/*/run.jsonl")
    return recorded_losses(records, streams)


def predict(network: Network, folder: Path, command: tuple[str, ...] = ("predict",)) -> Losses:
    """Import the network's files in an empty folder and return the losses in the model, or in a lab.

    The cluster's scenario has only the bridges that the cluster uses. Guests on other bridges get a scenario
    for their own VLAN.
    """
    files = networks.files(network)
    for name, text in files.items():
        (folder / name).write_text(text)
    cluster = _import(folder, "imported", *files)
    streams, losses = networks.streams(network), {}
    for vlan in (networks.CLUSTER, networks.OFFICE):
        if not _add_guests(cluster, network, vlan):
            name = f"guests{vlan}"
            other = _import(folder, f"imported{vlan}", "--vlan", str(vlan), *[*files][:-1])
            if not _add_guests(other, network, vlan):
                raise CommandError(f"the scenario for VLAN {vlan} lacks the bridges of the guests")
            losses |= _run(folder, name, other, {name: streams.pop(name)}, command)
    return losses | _run(folder, "streams", cluster, streams, command)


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
    times = [time for time in times if time >= SETTLED_S]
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
                yield f"{pair}: the reference lost {intervals(lost)}, the product {intervals(other)}"

    return min(([*compare(numbers)] for numbers in _renumberings(network)), key=len)
