"""Measure the time and the memory that a cached image adds to each node.

python -m benchmarks.speed.images [--nodes 50] [--runs 5] [--backend netns] [--baseline PYTHON]

Each run opens a lab, executes one command on every node, and closes the lab. Runs with and without the image
alternate, and the fastest of each kind counts. The memory is the size of the nodes' writable layers.

--baseline is the interpreter of an environment with another release. Both releases then run a scenario
without images, with the built-in and with the installed corosync, and their CPU times are compared.
The exit code is 1 if an image adds more than 20 ms or 1 MB per node.
"""

import argparse
import math
import os
import subprocess
import sys
import tempfile
import time
from pathlib import Path

from multicast_harness import open_lab

MAX_ADDED_MS = 20
MAX_LAYER_BYTES = 1_000_000
NETWORK = """\
scenario: Nodes with and without an image
source: a benchmark
network:
  switches: {sw1: {profile: class-d}}
  nodes: {n: {count: %d, on: sw1}}
"""
VARIANTS = """\
variants:
  host: {}
  image:
    images: {debian: {debian: bookworm, packages: [corosync]}}
    network: {nodes: {n: {image: debian}}}
"""
CLUSTER = """\
traffic: {ring: {corosync: all, transport: knet, tool: %s}}
expect: [{cluster: ring, at: 8s, ring: whole}]
"""


def time_lab(folder: Path, variant: str, backend: str) -> tuple[float, int]:
    """Return the lifetime of a lab in seconds, and the bytes in use in its nodes' root file systems."""
    began_s, used = time.monotonic(), 0
    with open_lab(f"a.scenario.yaml::{variant}", backend=backend, directory=folder, folder=folder) as lab:
        for node in lab.nodes.values():
            total, free, size = map(int, node.run("stat", "-fc", "%b %f %S", "/").stdout.split())
            used += (total - free) * size
    return time.monotonic() - began_s, used


def compare_releases(folder: Path, baseline: str, backend: str, runs: int) -> None:
    """Print the lowest CPU time of each release for scenarios without images."""
    for tool in ("native", "system"):
        (folder / "b.scenario.yaml").write_text(NETWORK % 3 + CLUSTER % tool)
        best_s = {baseline: math.inf, sys.executable: math.inf}
        for python in list(best_s) * runs:
            before = os.times()
            command = (python, "-m", "multicast_harness", "run", "b.scenario.yaml", "--backend", backend)
            subprocess.run(command, cwd=folder, capture_output=True, check=True)
            after = os.times()
            used_s = (
                after.children_user + after.children_system - before.children_user - before.children_system
            )
            best_s[python] = min(best_s[python], used_s)
        print(
            f"no image, tool: {tool}: {best_s[sys.executable]:.2f} CPU s (baseline: {best_s[baseline]:.2f})"
        )


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawTextHelpFormatter)
    parser.add_argument("--nodes", type=int, default=50)
    parser.add_argument("--runs", type=int, default=5)
    parser.add_argument("--backend", default="netns")
    parser.add_argument("--baseline", metavar="PYTHON")
    options = parser.parse_args()
    with tempfile.TemporaryDirectory() as name:
        folder = Path(name)
        (folder / "a.scenario.yaml").write_text(NETWORK % options.nodes + VARIANTS)
        plain, imaged = [], []
        for _ in range(options.runs):
            plain.append(time_lab(folder, "host", options.backend))
            imaged.append(time_lab(folder, "image", options.backend))
        (plain_s, _), (image_s, used) = min(plain), min(imaged)
        added_ms = (image_s - plain_s) * 1000 / options.nodes
        print(f"{options.nodes} nodes: {plain_s:.2f} s without an image, {image_s:.2f} s with an image")
        print(f"per node: {added_ms:+.1f} ms, {used / options.nodes / 1000:.0f} kB of private files")
        if options.baseline:
            compare_releases(folder, options.baseline, options.backend, options.runs)
    return int(added_ms > MAX_ADDED_MS or used > MAX_LAYER_BYTES * options.nodes)


if __name__ == "__main__":
    sys.exit(main())
