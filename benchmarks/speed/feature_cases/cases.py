"""The rows of the benchmark: each feature with its input, and the shell command of each interface."""

import json
import shlex
from collections.abc import Callable, Iterator
from dataclasses import dataclass
from functools import partial
from pathlib import Path

from support.sites.large_sites import Size, write_site
from . import scenarios

FILE = "it.scenario.yaml"
LIBRARIES = "import gc; gc.disable(); import click, yaml, pydantic; pydantic.create_model('M', x=(int, 0))"
_TEST = """\
import os
import pytest

SCALE = int(os.environ["SCALE"])

@pytest.mark.mcast_lab("network.scenario.yaml")
def test_feature(mcast_lab):
    lab = mcast_lab
    {body}
"""


@dataclass(frozen=True, slots=True, kw_only=True)
class Feature:
    """A feature's input and commands. The commands find the scale in the variable SCALE."""

    name: str
    write: Callable[[Path, int], None]
    commands: dict[str, str]
    """The command of each interface that offers the feature."""
    floor: str = "true"
    """The same work without the harness, which is added to the import of the libraries."""
    exit_code: int = 0


def floor_of(feature: Feature, interface: str) -> str:
    """Return the command that imports an interface's libraries, and then does the feature's bare work."""
    imports = f"{LIBRARIES}; import pytest" if interface in {"pytest", "fixture"} else LIBRARIES
    return f"python -c {shlex.quote(imports + '; gc.freeze()')} && {feature.floor}"


def _write_scenario(make: Callable[[int], scenarios.Data], folder: Path, scale: int, body: str = "") -> None:
    data = make(scale)
    (folder / FILE).write_text(json.dumps(data, indent=1), encoding="utf-8")
    network = {key: value for key, value in data.items() if key not in {"programs", "timeline", "expect"}}
    (folder / "network.scenario.yaml").write_text(json.dumps(network, indent=1), encoding="utf-8")
    (folder / "test_it.py").write_text(_TEST.format(body=body), encoding="utf-8")


def _write_site(change: str, folder: Path, scale: int) -> None:
    write_site(folder, Size(3 * scale, 24, 8), "star", change)


def _api(statement: str) -> str:
    return "python -c " + shlex.quote(f"import os, sys, multicast_harness as mcast\n{statement}")


def _each_variant(call: str) -> str:
    """Return a program that evaluates an expression for each variant, and exits with the highest code."""
    variants = f"mcast.load(pathlib.Path({FILE!r})).variants"
    return _api(f"import pathlib\nsys.exit(max(int({call}.exit_code) for variant in {variants}))")


def _predicted(make: Callable[[int], scenarios.Data], exit_code: int = 0) -> Feature:
    commands = {
        "pytest": f"pytest -q {FILE} --harness-backend model",
        "mcast": f"mcast predict --no-cache {FILE}",
        "API": _each_variant("mcast.predict(variant).outcome"),
    }
    write = partial(_write_scenario, make)
    return Feature(name=f"model: {make.__name__}", write=write, commands=commands, exit_code=exit_code)


def _namespaces(nodes: str, then: str = "true") -> str:
    """Return a command that connects plain namespaces to a bridge with ``ip -batch``."""
    node = "netns add n&\\nlink add p& up master sw1 type veth peer eth0 netns n&"
    script = (
        "mount -t tmpfs none /run && ip link add sw1 up type bridge && "
        f"seq {nodes} | sed 's/.*/{node}/' | ip -batch - && {then}"
    )
    return f"unshare --map-root-user --net --mount sh -c {shlex.quote(script)}"


def _in_labs(
    make: Callable[[int], scenarios.Data], backends: tuple[str, ...], floor: str, body: str, session: str = ""
) -> Iterator[Feature]:
    """Yield a feature for each backend. ``body`` is a Python test, and ``session`` uses a persistent lab."""
    for backend in backends:
        run = f"mcast.run_scenario(variant, {backend!r}, allow_programs=True)"
        commands = {
            "pytest": f"pytest -q {FILE} --harness-backend {backend} --harness-allow-programs",
            "mcast": f"mcast run {FILE} --backend {backend} --allow-programs",
            "API": _each_variant(run),
        }
        if body:
            commands["fixture"] = f"pytest -q test_it.py --harness-backend {backend}"
        if session:
            up = f"mcast up network.scenario.yaml --name $LAB --backend {backend}"
            commands["persistent"] = f"trap 'mcast down --lab $LAB' EXIT; set -e; {up}; {session}"
        yield Feature(
            name=f"{backend}: {make.__name__}",
            write=partial(_write_scenario, make, body=body),
            commands=commands,
            floor=floor,
        )


def _lab_features() -> Iterator[Feature]:
    both, virtual = ("netns", "virtual"), ("virtual",)
    four = _namespaces("4")
    stream = "lab.do(join=dict(node='n2', stream='feed')); lab.sleep(0.2); lab.start_traffic(); "
    stream += "since = lab.now; lab.sleep({}); lab.expect(since, deliver='feed', result='all'{})"
    yield from _in_labs(scenarios.nodes, both, _namespaces("$((7 * SCALE))"), "assert lab.nodes", "true")
    yield from _in_labs(scenarios.timers, virtual, four, stream.format("240 * SCALE", ""))
    flaps = "for i in $(seq $((2 * SCALE))); do {}; {}; done"
    yield from _in_labs(
        scenarios.steps,
        both,
        _namespaces("4", flaps.format("ip link set p4 down", "ip link set p4 up")),
        "for _ in range(2 * SCALE): lab.do(link_down='n4'); lab.do(link_up='n4')",
        flaps.format("mcast set --lab $LAB link_down=n4", "mcast set --lab $LAB link_up=n4"),
    )
    repeated = "for i in $(seq $((3 * SCALE))); do {} echo done; done"
    yield from _in_labs(
        scenarios.programs,
        both,
        _namespaces("4", repeated.format("nsenter --net=/run/netns/n2")),
        "for _ in range(3 * SCALE): lab.nodes['n2'].run('echo', 'done')",
        repeated.format("mcast exec --lab $LAB n2 --"),
    )
    bounded = stream.format("8 * SCALE", ", latency={'at_most': '20ms'}, reordered=0")
    yield from _in_labs(scenarios.latency, virtual, four, bounded)
    yield from _in_labs(
        scenarios.bonds, virtual, _namespaces("$((3 * SCALE))"), stream.format(20, ""), "true"
    )
    yield from _in_labs(scenarios.firewalls, both, four, stream.format(2, ""), "true")
    yield from _in_labs(scenarios.cluster, virtual, _namespaces("5"), "")
    yield from _in_labs(scenarios.fixes, virtual, four, "")


def _tools() -> Iterator[Feature]:
    failure = partial(_write_scenario, scenarios.failure)
    html = {
        "pytest": f"pytest -q {FILE} --harness-backend model --harness-html=report.html",
        "mcast": f"mcast run {FILE} --backend model --no-cache --html report.html",
    }
    yield Feature(name="HTML report", write=failure, commands=html, exit_code=1)
    explain = {
        "mcast": f"mcast explain {FILE} --from n1 --to n2 --at 100s",
        "API": _api(f"sys.exit(not mcast.explain({FILE!r}, 'n1', 'n2', at='100s').delivered)"),
    }
    yield Feature(name="explain", write=failure, commands=explain)
    fix = {
        "mcast": f"mcast fix {FILE} --no-lab --no-cache",
        "API": _api(f"sys.exit(not mcast.find_fix({FILE!r}).found.fixes)"),
    }
    yield Feature(name="fix", write=failure, commands=fix)
    vary = {"mcast": f"mcast what-if {FILE} --no-cache --vary seed=1..$((6 * SCALE))"}
    yield Feature(name="what-if", write=lambda folder, _: failure(folder, 1), commands=vary)
    ring = partial(_write_scenario, scenarios.ring)
    audit = {
        "mcast": f"mcast audit {FILE} --no-cache",
        "API": _api(f"sys.exit(mcast.audit({FILE!r}).exit_code)"),
    }
    yield Feature(name="audit", write=ring, commands=audit, exit_code=1)
    budget = "mcast.Budget(schedules=3 * int(os.environ['SCALE']))"
    search = {
        "mcast": f"mcast search {FILE} --schedules $((3 * SCALE))",
        "API": _api(f"sys.exit(mcast.search_faults({FILE!r}, budget={budget}).exit_code)"),
    }
    yield Feature(name="search", write=lambda folder, _: ring(folder, 1), commands=search)


def _site_tool(change: str, command: str, call: str, exit_code: int = 1) -> Feature:
    """Return the feature of a command that reads a site before and after a change."""
    commands = {"mcast": f"mcast {command}", "API": _api(call)}
    write = partial(_write_site, change)
    return Feature(name=command.partition(" ")[0], write=write, commands=commands, exit_code=exit_code)


def _site_tools() -> Iterator[Feature]:
    yield _site_tool(
        "description", "import old --output site.scenario.yaml", "mcast.import_configurations('old')", 0
    )
    code = "sys.exit(mcast.{}.exit_code)".format
    yield _site_tool("trunk-vlan", "check-change old new --no-cache", code("check_change('old', 'new')"))
    yield _site_tool("querier-removed", "diagnose new --no-lab", code("diagnose_case('new', lab=False)"))
    yield _site_tool("trunk-vlan", "rehearse old new --no-lab", code("rehearse('old', 'new', lab=False)"))


def features() -> Iterator[Feature]:
    """Yield all rows."""
    yield from map(_predicted, (scenarios.nodes, scenarios.timers, scenarios.steps, scenarios.latency))
    yield from map(_predicted, (scenarios.bonds, scenarios.firewalls, scenarios.cluster, scenarios.campus))
    yield _predicted(scenarios.fixes)
    yield _predicted(scenarios.failure, exit_code=1)
    yield from _lab_features()
    yield from _tools()
    yield from _site_tools()
