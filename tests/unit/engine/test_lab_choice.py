"""The lab that ``auto`` selects, on simulated hosts with and without privileges, features and a kernel."""

import json
import os
import sys
from pathlib import Path

import pytest

from _mcast.analysis.verdicts.model import result_assumptions
from _mcast.cli import execute
from _mcast.engine import host_checks, lab_choice
from _mcast.engine.common.real_switch import RealSwitch
from _mcast.engine.kernels import cache, support
from _mcast.engine.netns import NetnsBackend
from _mcast.engine.runner import trial
from _mcast.engine.runner.request import RunRequest
from _mcast.engine.virtual import VirtualBackend
from _mcast.plan.build import build_variants
from support import REPOSITORY

pytestmark = pytest.mark.skipif(not support.is_supported_host(), reason="needs Linux on x86-64; fix: use one")

SCENARIO = """\
scenario: two nodes
duration: {duration}s
network:
  switches: {{sw1: {{profile: class-d}}}}
  nodes: {{n1: {{on: sw1{node}}}, n2: {{on: sw1}}}}
traffic: {{one: {{group: 239.192.0.1, rate: {rate}/s}}}}
expect: [{{deliver: one, result: all}}]
{extra}
"""
FILE = "two.scenario.yaml"
SHORT_DELAY = "timeline: [{at: 1s, impair: {between: [n1, sw1], delay: 1ms}}]"
BOOT = REPOSITORY / "examples/boot/unsaved-fix.scenario.yaml"
PROGRAM = "programs: {worker: {on: n1, run: [sleep, infinity]}}"


def write(duration=300, rate=1, node="", extra=""):
    text = SCENARIO.format(duration=duration, rate=rate, node=node, extra=extra)
    Path(FILE).write_text(text, encoding="utf-8")
    return Path(FILE)


def linux(command):
    return f", linux: {{commands: ['{command}']}}"


def chosen(file, **options):
    """Return the lab for the last variant of a file."""
    variant, plan = build_variants(file)[-1]
    request = RunRequest(plan=plan, variant=variant, backend="auto", **options)
    return lab_choice.with_chosen_lab(request).backend


@pytest.fixture(autouse=True)
def host(tmp_path, monkeypatch, empty_kernel_wheel):
    """Return a function that sets the host's kernel for virtual time and its failing checks."""
    monkeypatch.chdir(tmp_path)
    monkeypatch.setenv("XDG_CACHE_HOME", str(tmp_path))
    monkeypatch.setattr(NetnsBackend, "check_programs", lambda *_: None)
    monkeypatch.setattr(trial, "check_virtual_time", lambda *_, **__: None)

    def configure(mark=cache.MARK, lacks=()):
        if mark:
            kernel = cache.folder() / f"6.1.0{mark}" / "linux"
            kernel.parent.mkdir(parents=True)
            kernel.write_text(f"#!/bin/sh\necho 6.1.0{mark}\n", encoding="ascii")
            kernel.chmod(0o755)
        failed = [
            host_checks.Finding(name=name, ok=False, detail="", needed=name == "privileges") for name in lacks
        ]
        monkeypatch.setattr(lab_choice, "_kernel_checks", lambda **_: failed)

    return configure


@pytest.mark.parametrize(
    ("scenario", "offer", "lab"),
    [
        ({}, {}, "virtual"),
        ({"extra": "speed: 100"}, {}, "netns"),
        ({"duration": 3}, {}, "netns"),
        ({"duration": 15}, {}, "netns"),
        ({"duration": 30}, {}, "virtual"),
        ({"rate": 10000}, {}, "netns"),
        ({"extra": PROGRAM}, {}, "netns"),
        ({"extra": PROGRAM}, {"lacks": ["netem"]}, "netns"),
        ({"extra": PROGRAM, "node": linux("ip link add name d0 type dummy")}, {"lacks": ["netem"]}, "netns"),
        (
            {"extra": PROGRAM, "node": linux("ip link add name b0 type bond")},
            {"lacks": ["bonding"]},
            "virtual",
        ),
        ({"extra": PROGRAM.replace("sleep", "/sbin/pimd")}, {"lacks": ["multicast routing"]}, "virtual"),
        ({}, {"mark": ""}, "netns"),
        ({"duration": 3}, {"lacks": ["privileges"]}, "virtual"),
        ({}, {"mark": "", "lacks": ["privileges"]}, "netns"),
        ({"duration": 3, "extra": SHORT_DELAY}, {}, "virtual"),
        ({"duration": 3, "extra": SHORT_DELAY}, {"mark": ""}, "virtual"),  # its error names the remedy
        ({"duration": 3}, {"lacks": host_checks.DATA_PLANE_CHECKS[-1:]}, "virtual"),
        ({"duration": 3}, {"lacks": ["netem"]}, "netns"),
        ({"duration": 3, "node": linux("ip link add name d0 type dummy")}, {}, "netns"),
        ({"duration": 3, "node": linux("ip link add name d0 type dummy")}, {"lacks": ["netem"]}, "virtual"),
        ({"node": linux("ip -d link add name w0 type wireguard")}, {"lacks": ["netem"]}, "netns"),
        ({"duration": 3, "extra": "date: 2030-01-01"}, {}, "virtual"),
    ],
)
def test_auto_selects_the_faster_of_the_capable_labs(host, scenario, offer, lab):
    host(**offer)
    assert chosen(write(**scenario)) == lab


def test_fix_runs_in_a_lab_that_can_also_run_its_fault(host):
    host()
    variants = f"variants:\n  fault: {{role: fault, {SHORT_DELAY}}}\n  fix: {{role: fix}}"
    assert chosen(write(duration=3, extra=variants)) == "virtual"


def test_real_switch_and_held_lab_use_namespaces(host):
    host()
    assert chosen(write(), real_switch=RealSwitch.parse("sw1:n1=eth1,n2=eth2")) == "netns"
    assert chosen(write(), hold=True) == "netns"


@pytest.mark.parametrize(
    ("backend", "lacks", "extra", "is_assumed"),
    [
        ("auto", ["privileges"], PROGRAM, True),
        ("auto", ["privileges"], "", False),
        ("auto", [], PROGRAM, False),
        ("virtual", [], PROGRAM, False),
    ],
)
def test_auto_assumes_instant_computing_for_programs_in_virtual_time(host, backend, lacks, extra, is_assumed):
    host(lacks=lacks)
    plan = build_variants(write(extra=extra))[0][1]
    assert has_computing_assumption(RunRequest(plan=plan, backend=backend)) is is_assumed


@pytest.mark.parametrize(("until", "is_assumed"), [("", False), (", until: 100s", True)])
def test_program_on_booted_node_needs_the_assumption_only_for_a_deadline(host, until, is_assumed):
    host()
    images = "images: {base: {debian: trixie, installed: true, packages: [systemd-sysv]}}"
    file = write(node=", image: base, init: {}", extra=f"{images}\n{PROGRAM}")
    text = file.read_text(encoding="utf-8").replace("deliver: one, result: all", f"exits: worker{until}")
    file.write_text(text, encoding="utf-8")
    plan = build_variants(file)[0][1]
    assert has_computing_assumption(RunRequest(plan=plan, backend="auto")) is is_assumed


def has_computing_assumption(request):
    plan = lab_choice.with_chosen_lab(request).plan
    return "instant-computing" in [item.code for item in result_assumptions(plan, ())]


@pytest.mark.parametrize(("mark", "lab"), [(cache.MARK, "virtual"), ("-mcast8", "netns")])
def test_booted_nodes_need_a_current_kernel(host, monkeypatch, mark, lab):
    host(mark)
    monkeypatch.setattr(NetnsBackend, "check_tools", lambda *_: None)
    assert chosen(BOOT) == lab


@pytest.mark.parametrize(("uid", "lab"), [(0, "netns"), (1000, "virtual")])
def test_image_without_root_keeps_its_owners_in_virtual_time(host, monkeypatch, uid, lab):
    host()
    monkeypatch.setattr(os, "geteuid", lambda: uid)
    assert chosen(write(duration=3, node=", image: base", extra="images: {base: {debian: trixie}}")) == lab


def test_link_types_of_the_virtual_kernel_are_enabled_in_its_options():
    options = Path(support.__file__).with_name("options.config").read_text(encoding="ascii").split()
    names = {
        "bond": "BONDING",
        "vlan": "VLAN_8021Q",
        "vrf": "NET_VRF",
        "team": "NET_TEAM",
        "ipip": "NET_IPIP",
    }
    others = ("bridge", "dummy", "geneve", "ifb", "ipvlan", "macsec", "macvlan", "veth", "vxlan", "wireguard")
    for link_type in (*names, *others):
        is_enabled = f"CONFIG_{names.get(link_type, link_type.upper())}=y" in options
        assert support.has_link_type(link_type) == is_enabled, link_type


@pytest.mark.parametrize(
    ("key", "options", "code"),
    [("", (), 0), ("auto", (), 0), ("virtual", (), 0), ("auto", ("--backend", "netns"), 4), ("model", (), 4)],
)
def test_check_uses_the_key_unless_an_option_overrides_it(host, key, options, code):
    host(mark="")
    write(extra=f"{SHORT_DELAY}\n" + (f"backend: {key}" if key else ""))
    assert execute(["check", "-q", FILE, *options]) == code


@pytest.fixture
def failing_labs(monkeypatch):
    """Make both labs fail as soon as they start."""
    for backend in (NetnsBackend, VirtualBackend):
        monkeypatch.setattr(backend, "run", lambda *_: sys.exit(1))
    monkeypatch.setattr(NetnsBackend, "check_host", lambda _: None)
    monkeypatch.setattr(VirtualBackend, "prepare", lambda _: None)


@pytest.mark.parametrize(
    ("scenario", "mark", "options", "lab", "note"),
    [
        ({}, cache.MARK, (), "virtual", None),
        ({}, cache.MARK, ("--backend=netns",), "netns", f"run: mcast run --backend auto {FILE}"),
        (
            {},
            "",
            ("--backend=netns",),
            "netns",
            f"{cache.REMEDY}, and then run: mcast run --backend auto {FILE}",
        ),
        ({}, "", (), "netns", f'300 s in real time unless it sets "speed"; fix: {cache.REMEDY}'),
        ({"rate": 10000}, cache.MARK, (), "netns", "at least 300 s in real time"),
        ({"duration": 60}, cache.MARK, ("--backend=netns",), "netns", None),
        ({"extra": "backend: auto"}, cache.MARK, (), "virtual", None),
        ({"extra": "backend: netns"}, cache.MARK, ("--backend=auto",), "virtual", None),
    ],
)
@pytest.mark.usefixtures("failing_labs")
def test_run_names_its_lab_and_announces_a_long_wait(host, capsys, scenario, mark, options, lab, note):
    host(mark)
    execute(["run", "--json", "--junit=junit.xml", str(write(**scenario)), *options])

    out, err = capsys.readouterr()
    assert json.loads(out)["backend"] == lab
    assert Path(f".harness/two-base-{lab}-1").is_dir()
    notes = [line for line in err.splitlines() if line.startswith("note: ")]
    assert [line.endswith(note) for line in notes] == ([True] if note else [])
