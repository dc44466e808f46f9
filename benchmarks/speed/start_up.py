"""Measure how long the commands that need no lab take, from the start of the process to its exit.

python -m benchmarks.speed.start_up [--rounds 11] [--small FILE] [--all FOLDER]

Each command runs in a new process. An unmeasured first round creates the bytecode files in a temporary
folder. The baseline is `python -I -S -c pass`, and "dependencies" imports click, PyYAML and pydantic and
defines one model, which no command that reads a scenario can avoid. The table shows the median and maximum
elapsed time, the median CPU time, and the median elapsed time as a multiple of the baseline.

The exit code is 1 if the small prediction takes more than four times as long as "dependencies". That
prediction does not use the cache, whose contents would depend on earlier commands. The exit code is also 1
if the completion of a command name takes more than 1.5 times as long as `mcast --help`.
"""

import argparse
import os
import resource
import statistics
import subprocess
import sys
import tempfile
import time
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
SMALL = ROOT / "scenarios" / "querier-missing" / "juniper-ex.scenario.yaml"
FINE = (0, 1)
"""The exit codes of a command that produced a result."""
MAX_PREDICTION_RATIO = 4
MAX_COMPLETION_RATIO = 1.5
COMPLETION = "mcast dia<Tab>"
COMPLETION_REQUEST = ("_MCAST_COMPLETE=bash_complete", "COMP_WORDS=mcast dia", "COMP_CWORD=1")
BASELINE = "python -I -S -c pass"
DEPENDENCIES = "import gc; gc.disable(); import click, yaml, pydantic; pydantic.create_model('M', x=(int, 0))"


def processor_s() -> float:
    """Return the CPU time of the child processes that have exited."""
    used = resource.getrusage(resource.RUSAGE_CHILDREN)
    return used.ru_utime + used.ru_stime


def seconds(command: list[str], environment: dict[str, str]) -> tuple[float, float]:
    """Run a command, and return its elapsed time and its CPU time."""
    began_s, used_s = time.perf_counter(), processor_s()
    done = subprocess.run(command, env=environment, capture_output=True, text=True, check=False)
    took_s = time.perf_counter() - began_s
    if done.returncode not in FINE:
        sys.exit(f"{' '.join(command)} exited with {done.returncode}:\n{done.stderr[-2000:]}")
    return took_s, processor_s() - used_s


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawTextHelpFormatter)
    parser.add_argument("--rounds", type=int, default=11)
    parser.add_argument("--small", type=Path, default=SMALL, help="one small scenario file")
    parser.add_argument("--all", type=Path, default=ROOT / "scenarios", help="a folder of scenario files")
    given = parser.parse_args()
    mcast = [sys.executable, "-m", "multicast_harness"]
    small_prediction = f"mcast predict {given.small.name}"
    commands = {
        BASELINE: [sys.executable, "-I", "-S", "-c", "pass"],
        "dependencies": [sys.executable, "-c", f"{DEPENDENCIES}; gc.freeze()"],
        "mcast --help": [*mcast, "--help"],
        COMPLETION: ["env", *COMPLETION_REQUEST, *mcast],
        f"mcast check {given.small.name}": [*mcast, "check", "--quiet", str(given.small)],
        small_prediction: [*mcast, "predict", "--no-cache", str(given.small)],
        f"mcast check {given.all.name}/": [*mcast, "check", "--quiet", str(given.all)],
        f"mcast predict {given.all.name}/": [*mcast, "predict", "--quiet", str(given.all)],
    }
    with tempfile.TemporaryDirectory(prefix="mcast-start-up-") as compiled:
        environment = {key: value for key, value in os.environ.items() if key != "PYTHONDONTWRITEBYTECODE"}
        environment |= {"PYTHONPYCACHEPREFIX": compiled, "PYTHONPATH": str(ROOT)}
        taken: dict[str, list[tuple[float, float]]] = {name: [] for name in commands}
        for number in range(given.rounds + 1):
            for name, command in commands.items():
                once = seconds(command, environment)
                if number:
                    taken[name].append(once)
    width = max(len(name) for name in commands)
    medians_s = {}
    print(f"{'':{width}}  median   maximum  CPU      factor   ({given.rounds} rounds)")
    for name, values in taken.items():
        elapsed_s, cpu_s = zip(*values, strict=True)
        median_s = medians_s[name] = statistics.median(elapsed_s)
        times = "  ".join(f"{value:.3f} s" for value in (median_s, max(elapsed_s), statistics.median(cpu_s)))
        print(f"{name:{width}}  {times}  {median_s / medians_s[BASELINE]:4.0f}")
    ratio = medians_s[small_prediction] / medians_s["dependencies"]
    print(f"{small_prediction}: {ratio:.1f} times the dependencies (limit: {MAX_PREDICTION_RATIO})")
    completion_ratio = medians_s[COMPLETION] / medians_s["mcast --help"]
    print(f"{COMPLETION}: {completion_ratio:.1f} times the help (limit: {MAX_COMPLETION_RATIO})")
    return int(ratio > MAX_PREDICTION_RATIO or completion_ratio > MAX_COMPLETION_RATIO)


if __name__ == "__main__":
    sys.exit(main())
