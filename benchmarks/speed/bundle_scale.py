"""Measure the time and peak memory of ``mcast diagnose`` on bundles with large logs.

Each run generates one archive per node in the format of ``mcast collect``, with the given total size of logs,
and runs the real command on them. ``zcat | grep -c`` on the same archives is the baseline. The workloads are:

    syslog        mostly messages of unrelated programs and of the kernel
    retransmits   a storm of retransmit lists, each with different sequence numbers
    flaps         links that fail and recover, with the resulting membership changes

The last node is isolated at the end of every workload, and the benchmark checks that the diagnosis says so.

    python -m benchmarks.speed.bundle_scale [--nodes 16] [--megabytes 25 50 100] [--workload NAME]
"""

import argparse
import io
import json
import os
import random
import subprocess
import sys
import tarfile
import tempfile
import time
from collections.abc import Callable, Iterator
from datetime import UTC, datetime, timedelta
from itertools import count
from pathlib import Path

START = datetime(2025, 3, 3, tzinfo=UTC)
PERIOD = timedelta(days=6)
COROSYNC = "corosync[1201]:   "
Workload = Callable[[int, int, random.Random], Iterator[str]]


def syslog(node: int, nodes: int, rng: random.Random) -> Iterator[str]:
    """Yield the messages of a busy host whose cluster is healthy."""
    for number in count():
        port, token = rng.randrange(1024, 65000), f"{rng.getrandbits(64):016x}"
        yield f"sshd[{port}]: Accepted publickey for root from 192.0.2.{node} port {port} ssh2: {token}"
        yield f"systemd[1]: Started session-{number}.scope - Session {number} of User root."
        yield f"kernel: audit: type=1400 audit({number}.{port}): operation=mount name=/run/{token}"
        yield f"pveproxy[{port}]: worker {number} finished after {rng.randrange(nodes * 100)} requests"
        yield f"kernel: [UFW BLOCK] IN=eno9 OUT= SRC=198.51.100.7 DST=192.0.2.1 PROTO=TCP SPT={port} DPT=23"


def retransmits(_node: int, _nodes: int, rng: random.Random) -> Iterator[str]:
    """Yield retransmit lists."""
    for number in count():
        lost = " ".join(f"{number + offset:x}" for offset in range(rng.randrange(1, 6)))
        yield f"{COROSYNC}[TOTEM ] Retransmit List: {lost}"


def flaps(node: int, nodes: int, rng: random.Random) -> Iterator[str]:
    """Yield link failures and the membership changes that follow them."""
    everyone = range(1, nodes + 1)
    for ring in count(step=8):
        peer = rng.choice([other for other in everyone if other != node])
        rest = " ".join(str(other) for other in everyone if other != peer)
        yield from (
            COROSYNC + message
            for message in (
                f"[KNET  ] link: host: {peer} link: 0 is down",
                f"[KNET  ] host: host: {peer} has no active links",
                f"[TOTEM ] Token has not been received in {rng.randrange(2000, 9000)} ms",
                f"[TOTEM ] A new membership ({node:x}.{ring:x}) was formed. Members left: {peer}",
                f"[TOTEM ] Failed to receive the leave message. failed: {peer}",
                f"[QUORUM] Members[{nodes - 1}]: {rest}",
                f"[KNET  ] rx: host: {peer} link: 0 is up",
                f"[KNET  ] host: host: {peer} (passive) best link: 0 (pri: 1)",
                f"[TOTEM ] A new membership ({node:x}.{ring + 4:x}) was formed. Members joined: {peer}",
                f"[QUORUM] Members[{nodes}]: {' '.join(map(str, everyone))}",
            )
        )


WORKLOADS: dict[str, Workload] = {"syslog": syslog, "retransmits": retransmits, "flaps": flaps}


def log(workload: Workload, node: int, nodes: int, size: int) -> bytes:
    """Return a node's log, which ends with the isolation of the last node."""
    text = io.StringIO()
    messages = workload(node, nodes, random.Random(node))
    while (written := text.tell()) < size:
        stamp = (START + PERIOD * written / size).isoformat(timespec="microseconds")
        text.writelines(f"{stamp} n{node} {next(messages)}\n" for _ in range(10))
    stamp = (START + PERIOD + timedelta(hours=2)).isoformat(timespec="microseconds")
    for peer in range(1, nodes) if node == nodes else (nodes,):
        text.write(f"{stamp} n{node} {COROSYNC}[KNET  ] link: host: {peer} link: 0 is down\n")
    return text.getvalue().encode()


def write_archive(folder: Path, node: int, nodes: int, content: bytes) -> Path:
    """Write the archive of one node."""
    node_list = "".join(
        f"  node {{\n    name: n{other}\n    nodeid: {other}\n    ring0_addr: 10.0.0.{other}\n  }}\n"
        for other in range(1, nodes + 1)
    )
    config = f"totem {{\n  version: 2\n  transport: knet\n}}\nnodelist {{\n{node_list}}}\n"
    manifest = {
        "format": "mcast-collect",
        "version": 1,
        "host": f"n{node}",
        "collected_at": (START + PERIOD + timedelta(hours=3)).isoformat(),
        "items": [
            {
                "path": "files/etc/corosync/corosync.conf",
                "file": "/etc/corosync/corosync.conf",
                "status": "ok",
            },
            {"path": "logs/corosync.log", "file": "/var/log/syslog", "status": "ok"},
        ],
    }
    members = {
        "manifest.json": json.dumps(manifest).encode(),
        "files/etc/corosync/corosync.conf": config.encode(),
        "logs/corosync.log": content,
    }
    path = folder / f"mcast-n{node}.tar.gz"
    with tarfile.open(path, "w:gz", compresslevel=1) as archive:
        for name, data in members.items():
            entry = tarfile.TarInfo(f"mcast-n{node}/{name}")
            entry.size = len(data)
            archive.addfile(entry, io.BytesIO(data))
    return path


def measure(command: list[str]) -> tuple[float, float, float, bytes]:
    """Run a command, and return its elapsed time, its CPU time, its peak memory in MB and its output."""
    began = time.perf_counter()
    with subprocess.Popen(command, stdout=subprocess.PIPE) as process:
        assert process.stdout is not None
        output = process.stdout.read()
        _, status, usage = os.wait4(process.pid, 0)
        process.returncode = os.waitstatus_to_exitcode(status)
    return time.perf_counter() - began, usage.ru_utime + usage.ru_stime, usage.ru_maxrss / 1024, output


def main() -> None:
    """Print one row for each workload and size."""
    parser = argparse.ArgumentParser(
        description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter
    )
    parser.add_argument("--nodes", type=int, default=16)
    parser.add_argument("--megabytes", type=int, nargs="+", default=[25, 50, 100])
    parser.add_argument("--workload", choices=WORKLOADS, nargs="+", default=list(WORKLOADS))
    options = parser.parse_args()
    print(f"{'workload':<12}{'MB':>5}{'time':>9}{'CPU':>9}{'memory':>9}{'zcat|grep':>11}  first cause")
    for name in options.workload:
        for megabytes in options.megabytes:
            with tempfile.TemporaryDirectory() as folder:
                size = megabytes * 1_000_000 // options.nodes
                nodes = options.nodes
                archives = [
                    str(write_archive(Path(folder), node, nodes, log(WORKLOADS[name], node, nodes, size)))
                    for node in range(1, nodes + 1)
                ]
                baseline_s = measure(["sh", "-c", 'zcat "$@" | grep -ac "is down"', "sh", *archives])[0]
                elapsed_s, cpu_s, memory, output = measure(
                    [sys.executable, "-m", "multicast_harness", "diagnose", "--json", *archives]
                )
            causes = json.loads(output)["causes"]
            if not any(f"n{options.nodes}" in cause["devices"] for cause in causes):
                sys.exit(f"{name}: the diagnosis does not name the isolated node")
            print(
                f"{name:<12}{megabytes:>5}{elapsed_s:>7.1f} s{cpu_s:>7.1f} s{memory:>6.0f} MB"
                f"{baseline_s:>9.2f} s  {causes[0]['key']}",
                flush=True,
            )


if __name__ == "__main__":
    main()
