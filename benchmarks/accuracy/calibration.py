"""Measure how accurately ``mcast calibrate`` recovers the settings of a switch.

python -m benchmarks.accuracy.calibration emulated [--first 0]
python -m benchmarks.accuracy.calibration faults [--count 300] [--first 0]
python -m benchmarks.accuracy.calibration clocks [--count 300] [--first 0]
python -m benchmarks.accuracy.calibration limits [--count 300] [--first 0]
python -m benchmarks.accuracy.calibration real [--count 30] [--first 0] [--kind ovs] [--loss 2] [--scale 0.2]

``emulated`` calibrates every built-in profile on a simulated clock: by default, with snooping, and with its
querier. ``faults`` adds 2% frame loss and a random fault to a random profile. ``clocks`` gives a switch
random timers that expire on a timer wheel or in sweeps, and makes the test host slow in half of the runs.
``limits`` delays, batches, queues or polices the IGMP and MLD messages of a random profile.
``real`` runs the command against Linux bridges and Open vSwitches with random settings, all at once and in
real time, which takes 20 minutes and needs root. Without loss, it also runs a scenario through a copy of each
switch, and compares the run with predictions.
The exit code is 1 if a measured value is wrong, or if ``emulated`` misses a value.
"""

import argparse
import json
import subprocess
import sys
import tempfile
import time
from collections import Counter
from concurrent.futures import ProcessPoolExecutor
from dataclasses import replace
from pathlib import Path
from random import Random

from _mcast.scenario import profiles
from _mcast.testing.calibration.inference import Finding, infer
from benchmarks.accuracy.calibration_cases import scenarios
from benchmarks.accuracy.calibration_cases.switches import KINDS, RandomSwitch
from support.fakes import emulated_bench
from support.fakes.emulated_bench import Conditions, EmulatedSwitch, observable, true_values, wrong_values

CONFIGURATIONS = {
    "default": {},
    "snooping": {"snooping": True, "mld_snooping": True, "querier": False},
    "querier": {"snooping": True, "querier": True},
}
FAULTS = (
    "loss only",
    "dead port",
    "port fails",
    "port flaps",
    "late port",
    "static router port",
    "external querier",
    "topology change",
    "restart",
    "interrupt",
)
CLOCKS = {
    **{f"timer wheel at {hz} Hz": emulated_bench.timer_wheel(hz) for hz in (100, 250, 300, 1000)},
    **{f"sweep every {tick_s} s": lambda _, tick_s=tick_s: tick_s for tick_s in (1, 5, 10, 30, 60)},
}
LIMITS = {
    "delay": lambda rng: emulated_bench.slow(rng.uniform(0.1, 5)),
    "batches": lambda rng: emulated_bench.batched(rng.uniform(0.3, 3)),
    "queue": lambda rng: emulated_bench.queued(rng.uniform(10, 100)),
    "port policer": lambda rng: emulated_bench.policed(rng.uniform(3, 30), rng.randint(3, 30)),
    "shared policer": lambda rng: emulated_bench.policed(rng.uniform(5, 30), rng.randint(5, 30), shared=True),
}
LAGS_S = (0.0, 0.0, 0.05, 0.3)
TIMERS = {"membership_interval", "router_port_interval", "querier_defaults.other_querier_interval"}
GENERIC = profiles.load("rfc-4541")
"""The base profile of the simulated calibrations, which therefore know nothing about the vendor."""


def score(name: str, findings: dict[str, Finding], values: dict, wanted: set[str]) -> Counter[str]:
    """Count and print the wrong and the missed values of one calibration."""
    wrong = wrong_values(findings, values)
    measured = {setting for setting, finding in findings.items() if finding.measured}
    lost = sorted(setting for setting, finding in findings.items() if finding.is_lost)
    if wrong or wanted - measured or (wanted and lost):
        print(f"{name}: wrong {wrong}, missed {sorted(wanted - measured)}, lost {lost}", flush=True)
    recovered = len(wanted & measured - set(wrong))
    return Counter(
        runs=1, observable=len(wanted), recovered=recovered, measured=len(measured), wrong=len(wrong)
    )


def emulated(arguments: argparse.Namespace) -> bool:
    """Calibrate each profile in each configuration."""
    total, longest_s = Counter[str](), 0.0
    for seed, name in enumerate(profiles.names(), arguments.first):
        for label, settings in CONFIGURATIONS.items():
            if label == "querier" and not profiles.load(name).last_member_count:
                continue  # Open vSwitch and the vSphere switches have no querier
            profile = replace(profiles.load(name), **settings)
            switch = EmulatedSwitch(profile)
            conditions = Conditions(seed=seed, uptime_s=Random(seed).uniform(200, 2000))
            procedure = emulated_bench.calibrate(switch, conditions)
            values = true_values(profile, switch)
            # These queriers send no group-specific queries, so the user has to identify them.
            is_stated = profile.querier and (profile.fast_leave or profile.querier_defaults.version == 1)
            findings = infer(procedure.observations, GENERIC, own_querier=is_stated)
            total += score(f"{name}, {label}", findings, values, observable(values))
            total["values"] += len(values)
            longest_s = max(longest_s, procedure.bench.now)
    print(dict(total), f"longest run {longest_s:.0f} s")
    return not total["wrong"] and total["recovered"] == total["observable"]


def faulty_run(seed: int) -> tuple[str, dict[str, Finding], dict]:
    """Calibrate a random profile with frame loss and a fault. Return the fault, findings and true values."""
    rng, fault = Random(seed), FAULTS[seed % len(FAULTS)]
    configuration = CONFIGURATIONS[rng.choice(("snooping", "snooping", "querier"))]
    profile = replace(profiles.load(rng.choice(profiles.names())), **configuration)
    conditions = Conditions(seed=seed, loss=0.02, ports=rng.choice((3, 4)), uptime_s=rng.uniform(0, 2000))
    port, at_s = rng.choice(emulated_bench.PORTS[: conditions.ports]), rng.uniform(1, 900)
    until_s = at_s + rng.choice((0.05, 0.5, 3, 35))
    outages = {"dead port": (0, 1e9), "port fails": (at_s, 1e9), "port flaps": (at_s, until_s)}
    start_s, end_s = (outages | {"late port": (0, rng.uniform(1, 50))}).get(fault, (0, 0))
    conditions.blocked = lambda name, now: name == port and start_s <= now < end_s
    conditions.events = {
        "port flaps": [
            (at_s, lambda machine, now: machine.port_down(port, now)),
            (until_s, lambda machine, now: machine.port_up(port, now)),
        ],
        "topology change": [(rng.choice((0.5, at_s)), lambda machine, now: machine.topology_change(now))],
        "restart": [(at_s, lambda machine, now: machine.restart(now))],
    }.get(fault, [])
    conditions.external_querier = fault == "external querier"
    if fault == "interrupt":
        conditions.interrupt_s = at_s
    switch = EmulatedSwitch(profile, static_router_ports=(port,) if fault == "static router port" else ())
    findings = infer(emulated_bench.calibrate(switch, conditions).observations, GENERIC)
    values = true_values(profile, switch)
    values["querier"] = switch.machines[emulated_bench.Dialect.IGMP].config.effective_querier() is not None
    return fault, findings, values


def faults(arguments: argparse.Namespace) -> bool:
    """Calibrate under faults, which may cost values but must not falsify any."""
    totals = {fault: Counter[str]() for fault in FAULTS}
    for seed in range(arguments.first, arguments.first + arguments.count):
        fault, findings, values = faulty_run(seed)
        totals[fault] += score(f"seed {seed}, {fault}", findings, values, set())
        totals[fault]["observable without the fault"] += len(observable(values))
    for fault, total in totals.items():
        print(f"{fault}: {dict(total)}")
    return not any(total["wrong"] for total in totals.values())


def clocks(arguments: argparse.Namespace) -> bool:
    """Calibrate switches with coarse clocks, and score the timers that the clock delays."""
    totals, longest_s = {clock: Counter[str]() for clock in CLOCKS}, 0.0
    for seed in range(arguments.first, arguments.first + arguments.count):
        rng, clock = Random(seed), list(CLOCKS)[seed % len(CLOCKS)]
        base, querier_s = profiles.load(rng.choice(("linux-bridge", "juniper-ex"))), rng.uniform(30, 290)
        profile = replace(
            base,
            querier=rng.random() < 0.35,
            membership_interval_s=rng.uniform(30, 290),
            router_port_interval_s=querier_s,
            querier_defaults=replace(base.querier_defaults, other_querier_interval_s=querier_s),
        )
        switch = EmulatedSwitch(profile)
        with emulated_bench.coarse_clock(CLOCKS[clock]):
            procedure = emulated_bench.calibrate(switch, Conditions(seed=seed, lag_s=rng.choice(LAGS_S)))
        findings, values = infer(procedure.observations, GENERIC), true_values(profile, switch)
        totals[clock] += score(f"seed {seed}, {clock}", findings, values, observable(values) & TIMERS)
        longest_s = max(longest_s, procedure.bench.now)
    for clock, total in totals.items():
        print(f"{clock}: {dict(total)}")
    print(f"longest run {longest_s:.0f} s")
    return not any(total["wrong"] for total in totals.values())


def limits(arguments: argparse.Namespace) -> bool:
    """Calibrate switches that process messages slowly or limit their rate."""
    totals = {limit: Counter[str]() for limit in LIMITS}
    for seed in range(arguments.first, arguments.first + arguments.count):
        rng, limit = Random(seed), list(LIMITS)[seed % len(LIMITS)]
        profile = replace(profiles.load(rng.choice(profiles.names())), **CONFIGURATIONS["snooping"])
        switch = EmulatedSwitch(profile)
        procedure = emulated_bench.calibrate(switch, Conditions(seed=seed, ingress=LIMITS[limit](rng)))
        findings, values = infer(procedure.observations, GENERIC), true_values(profile, switch)
        totals[limit] += score(f"seed {seed}, {profile.name}, {limit}", findings, values, observable(values))
    for limit, total in totals.items():
        print(f"{limit}: {dict(total)}")
    return not any(total["wrong"] for total in totals.values())


def calibrate_real(switch: RandomSwitch, loss: int, folder: Path) -> dict:
    """Build a switch, and run the command against it."""
    command = [sys.executable, "-m", "multicast_harness", "calibrate", *switch.interfaces, "--json"]
    command += ["--base", switch.base, "--model", switch.base, "--firmware", "installed"]
    command += ["--max-timer", f"{switch.max_timer_s:g}s", "-o", str(folder / "measured.profile.yaml")]
    if switch.has_querier and switch.expected()["fast_leave"]:
        command.append("--own-querier")
    with switch.built(loss):
        started_s = time.monotonic()
        done = subprocess.run(command, capture_output=True, text=True, check=False)
    if not done.stdout:
        raise RuntimeError(done.stderr)
    return json.loads(done.stdout) | {"duration_s": time.monotonic() - started_s}


def findings_of(result: dict) -> dict[str, Finding]:
    """Return the findings in the output of the command."""
    findings = {}
    for setting, found in result["settings"].items():
        value = tuple(found["value"]) if isinstance(found["value"], list) else found["value"]
        findings[setting] = Finding(
            setting=setting, value=value, measured=found["measured"], is_lost=found["lost"]
        )
    return findings


def run_real(switch: RandomSwitch, folder: Path) -> list[str]:
    """Build a switch, and run the scenario through it."""
    with switch.built():
        switch.wait_until_forwarding()
        return scenarios.run_through(switch, folder)


def real(arguments: argparse.Namespace) -> bool:
    """Calibrate real switches, and compare predictions with runs through them."""
    seeds = range(arguments.first, arguments.first + arguments.count)
    switches = {
        f"{kind}-{seed}": KINDS[kind](seed, arguments.scale)
        for kind in arguments.kind or KINDS
        for seed in seeds
    }
    folder = Path(tempfile.mkdtemp(prefix="calibration-"))
    print(f"results are in {folder}", flush=True)
    totals = {
        kind: {part: Counter[str]() for part in ("values", "measured profile", "built-in profile")}
        for kind in KINDS
    }
    longest_s = 0.0
    with ProcessPoolExecutor(2 * len(switches), max_tasks_per_child=1) as pool:
        calibrations, runs = {}, {}
        for name, switch in switches.items():
            (folder / name).mkdir()
            calibrations[name] = pool.submit(calibrate_real, switch, arguments.loss, folder / name)
            if not arguments.loss:
                runs[name] = pool.submit(run_real, switch, folder / name)
            time.sleep(3)  # spreads the processor load
        for name, switch in switches.items():
            total = totals[switch.base]
            errors = [job.exception() for job in (calibrations[name], runs.get(name)) if job is not None]
            if errors[0] is None:
                result = calibrations[name].result()
                (folder / name / "result.json").write_text(json.dumps(result))
                longest_s = max(longest_s, result["duration_s"])
                wanted = observable(switch.expected())
                if switch.snooping and switch.has_querier:  # Linux repeats its start-up when it takes over
                    wanted.add("querier_defaults.startup_interval")
                total["values"] += score(name, findings_of(result), switch.expected(), wanted)
            if any(errors):
                print(f"{name}: {errors}", flush=True)
                total["values"]["errors"] += 1
            elif name in runs and result["profile"]:
                statuses = runs[name].result()
                (folder / name / "real.json").write_text(json.dumps(statuses))
                for part, profile in (("built-in", switch.base), ("measured", "./measured.profile.yaml")):
                    counts = scenarios.compare(switch, profile, statuses, folder / name)
                    total[f"{part} profile"] += counts + Counter(
                        {"scenarios that differ": bool(counts["differ"])}
                    )
                if counts["differ"]:
                    print(f"{name}: {dict(counts)}", flush=True)
    for kind, total in totals.items():
        for part, counts in total.items():
            print(f"{kind}, {part}: {dict(counts)}")
    print(f"longest calibration {longest_s:.0f} s")
    return not any(total["values"]["wrong"] or total["values"]["errors"] for total in totals.values())


def main() -> int:
    """Run one part of the benchmark."""
    parts = {part.__name__: part for part in (emulated, faults, clocks, limits, real)}
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawTextHelpFormatter)
    parser.add_argument("part", choices=parts)
    parser.add_argument("--count", type=int, help="the number of seeds")
    parser.add_argument("--first", type=int, default=0, help="the first seed")
    parser.add_argument("--kind", action="append", choices=KINDS, help="the kind of real switch")
    parser.add_argument("--loss", type=int, default=0, help="the frame loss on real links, in percent")
    parser.add_argument("--scale", type=float, default=1.0, help="a factor for the timers of real switches")
    arguments = parser.parse_args()
    arguments.count = arguments.count or (30 if arguments.part == "real" else 300)
    return 0 if parts[arguments.part](arguments) else 1


if __name__ == "__main__":
    sys.exit(main())
