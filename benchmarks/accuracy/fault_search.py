"""Measure how quickly the fault search finds five bugs that are planted in a small Raft implementation.

    python -m benchmarks.accuracy.fault_search --seeds 1-10 --cores 2

The program is ``fault_search_cases/replica.c``. The benchmark needs a C compiler and a kernel for virtual
time. Each search runs alone in a new process, with the default settings and one job per core.
The parts are:

find     Search for each bug with each seed, without shrinking. At least 90% of the searches must succeed.
         The times include the start of Python and of the kernel, the run without faults and one replay.
correct  Search the correct program with the first seed. The search must pass.
singles  Check that no single fault triggers the two bugs that need a sequence. Both bugs are in the code
         that reads an existing write-ahead log, so no fault other than a crash can reach them. One crash is
         not enough either: one bug needs a log that an earlier recovery has continued, and the other needs
         a log in which a new leader has replaced entries. This part tries single faults to confirm that.
replay   Shrink and save each bug's failure for the first seeds. Replay each saved schedule in new processes,
         and in one process between the schedules of the other bugs. The failure must always be the same.
"""

import argparse
import json
import os
import statistics
import subprocess
import sys
import tempfile
import time
from functools import partial
from pathlib import Path

from multicast_harness import Budget, Faults, Lab, Nemesis, Node, replay_faults, search_faults
from support import REPOSITORY
from support.seeds import parse_seeds

SOURCE = Path(__file__).parent / "fault_search_cases" / "replica.c"
SEQUENCE_BUGS = ("recovery-keeps-old-entries", "checksum-not-restored")
BUGS = ("quorum-of-live-peers", "lease-counts-ticks", "late-append-truncates", *SEQUENCE_BUGS)
PARTS = ("find", "correct", "singles", "replay")
SCENARIO = "three.scenario.yaml"
NETWORK = """
scenario: Three replicas
source: The benchmark of the fault search
network:
  switches: {sw1: {profile: juniper-ex, querier: on}}
  nodes: {n: {count: 3, on: sw1}}
"""


def log_is_consistent(bug: str, lab: Lab, nemesis: Nemesis) -> None:
    """Assert that the replicas agree, that reads are never stale, and that the cluster recovers."""
    nodes = list(lab.nodes.values())
    programs, running = [], {}

    def start(node: Node) -> None:
        running[node] = node.start("./replica", bug, nodes.index(node), *(peer.address for peer in nodes))
        programs.append(running[node])

    for node in nodes:
        start(node)
    programs[0].wait_for("^apply", within=20)
    nemesis.run(on_boot=start)
    recovered_at = lab.now + 1
    lab.wait_until(
        lambda: all(app.lines("^apply", since=recovered_at) for app in running.values()), within=30
    )

    events = [line.text.split() for program in programs for line in program.lines("^(apply|read) ")]
    values: dict[str, str] = {}
    latest = 0
    # A read comes first if it has the same time stamp as a write.
    for kind, _, index, *value in sorted(events, key=lambda event: (int(event[1]), event[0] != "read")):
        if kind == "read":
            assert int(index) >= latest, f"a read returned entry {index} after entry {latest} was committed"
        else:
            assert values.setdefault(index, value[0]) == value[0], f"the replicas disagree on entry {index}"
            latest = max(latest, int(index))


def search(bug: str, seed: int, faults: dict, budget: dict, save: bool, jobs: int) -> dict:
    result = search_faults(
        SCENARIO,
        partial(log_is_consistent, bug),
        faults=Faults(**faults),
        budget=Budget(jobs=jobs, **budget),
        seed=seed,
        backend="virtual",
        save=save,
        folder=f"runs-{os.getpid()}",
    )
    return result.as_data()


def replay(saved: list[tuple[str, str]]) -> dict:
    """Replay each (bug, file) pair, and return the failure messages. A pass has an empty message."""
    messages = []
    for bug, file in saved:
        try:
            replay_faults(SCENARIO, partial(log_is_consistent, bug), file, backend="virtual")
            messages.append("")
        except AssertionError as error:
            messages.append(str(error))
    return {"messages": messages}


def in_new_process(call: tuple) -> dict:
    """Call ``search`` or ``replay`` in a new process, and add its real time to the result."""
    began_s = time.monotonic()
    command = [sys.executable, "-m", __spec__.name, "--call", json.dumps(call)]
    # The working directory is a temporary folder, from which the child cannot import this module.
    path = os.pathsep.join(filter(None, (os.environ.get("PYTHONPATH"), str(REPOSITORY))))
    environment = os.environ | {"PYTHONPATH": path}
    output = subprocess.run(command, env=environment, stdout=subprocess.PIPE, check=True).stdout
    return json.loads(output) | {"real_s": time.monotonic() - began_s}


def search_all(calls: list[tuple], arguments: argparse.Namespace) -> list[dict]:
    return [in_new_process(("search", *call, arguments.cores)) for call in calls]


def has_found(result: dict) -> bool:
    return bool(result["failure"] and result["failure"]["faults"])


def spread(values: list[float]) -> str:
    return f"median {statistics.median(values):.0f}, maximum {max(values):.0f}" if values else "none"


def find(arguments: argparse.Namespace) -> bool:
    budget = {"seconds": arguments.budget, "shrink_schedules": 0}
    met = True
    for bug in arguments.bugs:
        results = search_all([(bug, seed, {}, budget, False) for seed in arguments.seeds], arguments)
        found = [result for result in results if has_found(result) and result["real_s"] <= arguments.budget]
        print(
            f"{bug}: found for {len(found)} of {len(results)} seeds; "
            f"schedules: {[result['schedules'] for result in found]}; "
            f"real s: {spread([result['real_s'] for result in found])}; "
            f"runs without a result: {sum(len(result['inconclusive']) for result in results)}"
        )
        met &= len(found) >= 0.9 * len(results)
    return met


def expect_passes(calls: list[tuple], arguments: argparse.Namespace) -> bool:
    results = search_all(calls, arguments)
    for (bug, *_), result in zip(calls, results, strict=True):
        print(f"{bug}: {result['status']}, {result['passed']} schedules in {result['real_s']:.0f} s")
        print(f"  faults: {result['coverage']}")
        for trial in filter(None, (result["failure"], *result["inconclusive"][:1])):
            print(*trial["timeline"], trial["report"], sep="\n")
    return all(result["status"] == "passed" for result in results)


def correct(arguments: argparse.Namespace) -> bool:
    budget = {"seconds": arguments.budget}
    return expect_passes([("none", arguments.seeds[0], {}, budget, False)], arguments)


def singles(arguments: argparse.Namespace) -> bool:
    calls = [
        (bug, arguments.seeds[0], {"max_faults": 1, "kinds": kinds}, {"schedules": 20}, False)
        for bug in arguments.bugs
        if bug in SEQUENCE_BUGS
        for kinds in ([], ["crash"])
    ]
    return expect_passes(calls, arguments)


def replay_saved(arguments: argparse.Namespace) -> bool:
    cases = [(bug, seed) for seed in arguments.seeds[: arguments.saved_seeds] for bug in arguments.bugs]
    results = search_all([(*case, {}, {"seconds": arguments.budget}, True) for case in cases], arguments)
    failures = [(case[0], result["failure"]) for case, result in zip(cases, results, strict=True)]
    failures = [(bug, failure) for bug, failure in failures if failure and failure["saved"]]
    saved = [(bug, failure["saved"]) for bug, failure in failures]
    together = in_new_process(("replay", saved * arguments.replays))
    alone = [in_new_process(("replay", [case])) for case in saved * arguments.replays]
    groups = [result["messages"][0] for result in alone], together["messages"]
    met = len(saved) == len(cases)
    print(f"saved {len(saved)} of {len(cases)} failures")
    for number, (bug, failure) in enumerate(failures):
        same = [
            sum(bool(message) and message in failure["report"] for message in messages[number :: len(saved)])
            for messages in groups
        ]
        print(
            f"{bug}: {failure['shrink_runs']} runs of shrinking, minimal: {failure['minimal']}; of "
            f"{arguments.replays} replays, {same[0]} failed alone and {same[1]} after other tests",
            *failure["timeline"],
            sep="\n  ",
        )
        met &= same == [arguments.replays] * 2
    return met


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawTextHelpFormatter)
    parser.add_argument("--seeds", type=parse_seeds, default="1-10", help="seeds and ranges, such as 1-10,15")
    parser.add_argument("--cores", type=int, default=2, help="the number of jobs in each search")
    parser.add_argument("--parts", nargs="+", choices=PARTS, default=PARTS)
    parser.add_argument("--bugs", nargs="+", choices=BUGS, default=BUGS)
    parser.add_argument("--budget", type=float, default=120, help="the real seconds for each search")
    parser.add_argument("--saved-seeds", type=int, default=1, help="the number of seeds in the replay part")
    parser.add_argument("--replays", type=int, default=20)
    parser.add_argument("--call", type=json.loads, help=argparse.SUPPRESS)
    arguments = parser.parse_args()
    if arguments.call:
        function, *values = arguments.call
        print(json.dumps({"search": search, "replay": replay}[function](*values)))
        return 0
    sys.stdout.reconfigure(line_buffering=True)
    parts = dict(zip(PARTS, (find, correct, singles, replay_saved), strict=True))
    missed = []
    began_s = time.monotonic()
    with tempfile.TemporaryDirectory() as directory:
        subprocess.run(["cc", "-O2", "-Wall", "-o", f"{directory}/replica", SOURCE], check=True)
        os.chdir(directory)
        Path(SCENARIO).write_text(NETWORK)
        for part in arguments.parts:
            print(f"== {part}")
            if not parts[part](arguments):
                missed.append(part)
    print(f"missed: {', '.join(missed) or 'nothing'}; {time.monotonic() - began_s:.0f} s in total")
    return bool(missed)


if __name__ == "__main__":
    sys.exit(main())
