"""Time the FRR example's test of a silent link failure in virtual time, and the same test in munet.

python -m benchmarks.speed.frr_recovery [--rounds 3]

Three routers run zebra, ospfd and pimd with their default timers. A stream arrives, its link silently drops
all frames, and the stream resumes on the longer path. munet uses the host's kernel, so both sides use a
unicast stream if that kernel cannot route multicast.

Each run is a new process, and the two sides alternate. The times include starting Python, and building and
removing the network. Only the harness's time also includes pytest and the boot of a kernel. munet requires
root, and runs in its own network, mount and PID namespaces.

The exit code is 1 if a run fails, if an outage is not that of OSPF's dead interval, or if the median time in
munet is not more than ten times the median in virtual time.
"""

import argparse
import os
import re
import statistics
import subprocess
import sys
import tempfile
import time
from collections.abc import Callable
from pathlib import Path

REPOSITORY = Path(__file__).resolve().parents[2]
TEST = "examples/frr/test_frr.py::test_stream_recovers_after_a_silent_link_failure"
ADDRESSES = {"multicast": "239.1.2.3", "unicast": "10.3.0.10"}
MIN_OUTAGE_S, MAX_OUTAGE_S = 29, 45
TARGET_SPEED_UP = 10
TIMEOUT_S = 600


def build_virtual_command(stream: str, folder: str) -> list[str]:
    """Return the command that runs the example's test."""
    options = ["--quiet", "--capture=no", f"--harness-folder={folder}"]
    return [sys.executable, "-m", "pytest", *options, f"{TEST}[{stream}]"]


def build_munet_command(stream: str, folder: str) -> list[str]:
    """Return the command that runs the test in munet, apart from the host's interfaces and processes."""
    unshare = ["unshare", "--net", "--mount", "--pid", "--mount-proc", "--kill-child"]
    return [*unshare, sys.executable, "-m", "benchmarks.speed.peers.munet_frr", ADDRESSES[stream], folder]


SIDES: dict[str, Callable[[str, str], list[str]]] = {
    "virtual time": build_virtual_command,
    "munet": build_munet_command,
}


def measure(side: str, stream: str) -> float:
    """Run the test once, print its result, and return its wall-clock time."""
    with tempfile.TemporaryDirectory() as folder:
        began_s = time.monotonic()
        result = subprocess.run(
            SIDES[side](stream, folder),
            cwd=REPOSITORY,
            env=os.environ | {"TMPDIR": folder},
            capture_output=True,
            text=True,
            timeout=TIMEOUT_S,
            check=False,
        )
        wall_s = time.monotonic() - began_s
    outage = re.search(r"outage: ([\d.]+) s", result.stdout)
    if result.returncode or not outage or not MIN_OUTAGE_S <= float(outage[1]) <= MAX_OUTAGE_S:
        sys.exit(f"the test failed in {side}:\n{result.stdout}{result.stderr}")
    print(f"{side}: {wall_s:.1f} s, outage {outage[1]} s, load {os.getloadavg()[0]:.1f}", flush=True)
    return wall_s


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawTextHelpFormatter)
    parser.add_argument("--rounds", type=int, default=3, help="the number of runs of each side")
    arguments = parser.parse_args()
    stream = "multicast" if Path("/proc/net/ip_mr_vif").exists() else "unicast"
    print(f"stream: {stream}")
    times: dict[str, list[float]] = {side: [] for side in SIDES}
    for _ in range(arguments.rounds):
        for side in SIDES:
            times[side].append(measure(side, stream))
    virtual_s, munet_s = statistics.median(times["virtual time"]), statistics.median(times["munet"])
    print(
        f"medians: virtual time {virtual_s:.1f} s, munet {munet_s:.1f} s, speed-up {munet_s / virtual_s:.1f}"
    )
    return int(munet_s / virtual_s <= TARGET_SPEED_UP)


if __name__ == "__main__":
    sys.exit(main())
