"""The commands of a fix repair a customer's files and pass the change check. Their undo restores them."""

import re
import shutil
from pathlib import Path

import pytest

from _mcast.cli import execute
from _mcast.engine.runner.predict import predict
from _mcast.errors import ExitCode
from _mcast.plan.build import build
from _mcast.scenario.loader import load
from _mcast_site.emit.hosts import commands_between
from _mcast_site.search.fix.search import apply_changes, find_fixes
from multicast_harness import check_change

CUSTOMERS = Path(__file__).parents[2] / "scenarios" / "customers"
FIREWALL = "firewall-drops-igmp"
"""Re-importing keeps a scenario's firewall rules, so this bundle is imported into a new scenario."""


def inputs():
    files = (
        path for path in Path().iterdir() if path.suffix not in {".yaml", ".txt"} or path.name == "mail1.txt"
    )
    return sorted(files)


def imported(case):
    """Import the bundle in the working directory. The result has the expectations of a healthy network."""
    path = Path(f"{case}.scenario.yaml")
    if case == FIREWALL:
        path.unlink()
    assert execute(["import", *map(str, inputs()), "-o", str(path)]) is ExitCode.PASSED
    return apply_changes(load(path).variants[0], (), healthy(case))


def healthy(case):
    return None if case == FIREWALL else load(Path(f"{case}.scenario.yaml")).variant("healed")


def enter(device, lines):
    """Add commands to the end of a device's configuration, or of its iptables-save output."""
    hostname = re.compile(rf'(?m)^\s*(?:set system )?(?:host-?|sys)name "?{device}\b')
    (path,) = (path for path in inputs() if path.stem == device or hostname.search(path.read_text("utf-8")))
    text = path.read_text("utf-8")
    added = "\n".join(line.removeprefix("iptables ") for line in lines)
    end = re.search(r"(?m)^(?:end|return|COMMIT)\s*$|\Z", text).start()
    path.write_text(f"{text[:end]}\n{added}\n{text[end:]}", encoding="utf-8")


def behaviour(variant):
    plan = build(variant)
    switches = [
        (switch.name, switch.behaviour, [port.label for port in switch.ports]) for switch in plan.switches
    ]
    return switches, plan.links, [verdict.got for verdict in predict(plan).outcome.verdicts]


@pytest.mark.slow
@pytest.mark.parametrize("case", sorted(path.name for path in CUSTOMERS.iterdir()))
def test_the_commands_repair_the_configuration_and_the_undo_restores_it(case, tmp_path, monkeypatch):
    monkeypatch.chdir(shutil.copytree(CUSTOMERS / case, tmp_path / case))
    variant = imported(case)
    assert predict(build(variant)).outcome.exit_code is ExitCode.FAILED
    fix = find_fixes(variant, build(variant), expect=healthy(case)).fixes[0]
    parts = commands_between(variant.scenario, apply_changes(variant, fix.moves).scenario)
    address = str(variant.scenario.network.subnet[-2])
    for part in parts:
        assert part.steps.without == ()
        enter(
            part.device,
            [line.replace("ADDRESS", address) for step in part.steps.steps for line in step.lines],
        )
    assert predict(build(imported(case))).outcome.exit_code is ExitCode.PASSED
    report = check_change(CUSTOMERS / case, Path.cwd(), lab=False)
    assert report.exit_code is ExitCode.PASSED, "\n".join(report.lines(show_all=False))
    for part in parts:
        steps = reversed(part.steps.steps)
        enter(part.device, [line.replace("ADDRESS", address) for step in steps for line in step.undo])
    assert behaviour(imported(case)) == behaviour(variant)
