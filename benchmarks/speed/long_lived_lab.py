"""Show that the calls of a Python test cost the same in an old lab as in a young lab.

python -m benchmarks.speed.long_lived_lab [--calls 100 10000] [--backend virtual] [KIND ...]

Each kind of call is repeated in a new lab with three nodes and a running stream. The benchmark prints the
processor time of one call, as the mean of the last 100 calls, and the number of open files after these calls.
Both figures include the lab's processes. The lab runs for one second between two calls, which is not timed
separately. The exit code is 1 if a call costs more than twice as much after the largest count as after the
smallest, or if more files are open.
"""

import argparse
import os
import sys
import tempfile
from collections.abc import Callable, Iterator
from contextlib import suppress
from pathlib import Path

from multicast_harness import Lab, open_lab, scenario_from_data

SCENARIO = {
    "network": {
        "switches": {"sw1": {"profile": "rfc-4541", "querier": "on"}},
        "nodes": {"n": {"count": 3, "on": "sw1"}},
    },
    "traffic": {"video": {"group": "239.1.2.3", "senders": "n1", "rate": "2/s"}},
}
STEPS = ("link_down=n3", "link_up=n3", "join={node: n3, stream: video}", "leave={node: n3, stream: video}")
CALLS: dict[str, Callable[[Lab, int], object]] = {
    "run": lambda lab, _: lab.nodes["n2"].run("hostname"),
    "do": lambda lab, number: lab.do(STEPS[number % len(STEPS)]),
    "expect": lambda lab, _: lab.expect(deliver="video", to="n2", result="all", until="1s"),
    "tables": lambda lab, _: lab.tables("sw1"),
}
TIMED_CALLS = 100
MAX_GROWTH = 2.0


def process_tree(process: int) -> Iterator[Path]:
    """Yield the folders in /proc of a process and its descendants."""
    folder = Path(f"/proc/{process}")
    yield folder
    for children in folder.glob("task/*/children"):
        with suppress(OSError):
            for child in children.read_text().split():
                yield from process_tree(int(child))


def usage() -> tuple[float, int]:
    """Return the processor time and the number of open files of this process and its descendants."""
    time_ns = files = 0
    for folder in process_tree(os.getpid()):
        with suppress(OSError):
            time_ns += int((folder / "schedstat").read_text().split()[0])
            files += len(list((folder / "fd").iterdir()))
    return time_ns / 1e9, files


def measure(kind: str, counts: list[int], backend: str) -> Iterator[tuple[float, int]]:
    """Yield the time of one call and the number of open files after each number of calls."""
    with (
        tempfile.TemporaryDirectory() as folder,
        open_lab(scenario_from_data(SCENARIO), backend=backend, folder=folder) as lab,
    ):
        lab.do(join={"node": "n2", "stream": "video"})
        lab.start_traffic()
        lab.sleep(1)
        began_s = 0.0
        for number in range(counts[-1]):
            if number + TIMED_CALLS in counts:
                began_s, _ = usage()
            CALLS[kind](lab, number)
            lab.sleep(1)
            if number + 1 in counts:
                ended_s, files = usage()
                yield (ended_s - began_s) / TIMED_CALLS, files


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawTextHelpFormatter)
    parser.add_argument("kinds", nargs="*", default=list(CALLS), help=f"any of {', '.join(CALLS)}")
    parser.add_argument("--calls", type=int, nargs=2, default=[100, 10_000], help="the two numbers of calls")
    parser.add_argument("--backend", default="virtual")
    arguments = parser.parse_args()
    few, many = arguments.calls
    has_grown = False
    for kind in arguments.kinds:
        (early_s, early_files), (late_s, late_files) = measure(kind, arguments.calls, arguments.backend)
        print(
            f"{kind}: {1000 * early_s:.1f} ms and {early_files} files after {few} calls, "
            f"{1000 * late_s:.1f} ms and {late_files} files after {many} calls",
            flush=True,
        )
        has_grown |= late_s > MAX_GROWTH * early_s or late_files > early_files
    return int(has_grown)


if __name__ == "__main__":
    sys.exit(main())
