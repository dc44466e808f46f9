"""What is legal and may not be meant: each has a warning with its place, and what is meant has none."""

from pathlib import Path

import pytest

from _mcast.errors import ScenarioError
from _mcast.plan.build import build_all

FILE = """\
scenario: A file that says what it means
source: RFC 4541
speed: 100
network:
  switches:
    sw: {count: 2, profile: juniper-ex}
  nodes:
    n: {count: 4, on: sw}
  links: chain
traffic:
  totem: {group: 239.192.0.1}
expect:
  - {deliver: totem, until: 300s, result: all}
"""
IPV6 = FILE.replace("239.192.0.1", '"ff05::1:3"')
BOTH = FILE.replace(
    "  totem: {group: 239.192.0.1}\n", '  totem: {group: 239.192.0.1}\n  six: {group: "ff05::3"}\n'
)


ALONE = "applies only to IGMP, and all groups in this scenario are IPv6 groups; for MLD,"
OFF = "applies only to IGMP, and MLD snooping is off on this switch; for MLD,"
LAB = "no speed is set, so a lab run takes"


def warnings(folder: Path, text: str) -> list[str]:
    path = folder / "x.scenario.yaml"
    path.write_text(text, encoding="utf-8")
    found = {warning for plan in build_all(path) for warning in plan.warnings}
    return [f"{one.line}:{one.column}: {one.message}" for one in sorted(found)]


def test_long_run_with_programs_is_advised_to_use_virtual_time(tmp_path: Path) -> None:
    text = FILE.replace("speed: 100\n", "programs: {app: {on: n1, run: [cat]}}\n")

    (warning,) = warnings(tmp_path, text)

    assert "--backend virtual" in warning
    assert "speed: 100" not in warning
    assert warnings(tmp_path, f"{text}speed: 1\n") == []


@pytest.mark.parametrize("text", [FILE, IPV6, BOTH])
def test_unambiguous_file_has_no_warnings(tmp_path: Path, text: str) -> None:
    assert warnings(tmp_path, text) == []


@pytest.mark.parametrize(
    ("file", "old", "new", "said"),
    [
        (
            IPV6,
            "juniper-ex}",
            "juniper-ex, snooping: on}",
            f'6:51: snooping {OFF} use "mld: {{snooping: on}}"',
        ),
        (
            BOTH,
            "juniper-ex}",
            "juniper-ex, snooping: on}",
            f'6:51: snooping {OFF} use "mld: {{snooping: on}}"',
        ),
        (
            IPV6,
            "juniper-ex}",
            "juniper-ex, mld: {snooping: on}, querier: {version: 3}}",
            f'6:71: querier {ALONE} use "mld: {{querier: ...}}"',
        ),
        (
            IPV6,
            "  nodes:\n",
            "  routers: {r1: {on: sw1}}\n  nodes:\n",
            "7:17: r1 sends only IGMP queries, but all groups in this scenario are IPv6 groups",
        ),
        (
            IPV6,
            "on: sw}",
            "on: sw, igmp_version: 2}",
            f"8:41: igmp_version {ALONE} set mld_version to 1 or 2",
        ),
        (
            IPV6,
            "expect:\n",
            "timeline: [{at: 9s, set: {switch: sw1, snooping: off}}]\nexpect:\n",
            f'12:50: snooping {ALONE} use "mld: {{snooping: off}}"',
        ),
        (
            IPV6,
            "expect:\n",
            "timeline: [{at: 9s, start_querier: sw1}]\nexpect:\n",
            f"12:36: start_querier {ALONE} use start_mld_querier",
        ),
        (
            FILE,
            ", profile: juniper-ex",
            "",
            "6:9: sw has no profile, so it is a Linux bridge, which floods",
        ),
        (
            FILE,
            "speed: 100\n",
            "backend: netns\n",
            f'13:29: {LAB} 5 minutes of real time; with "speed: 100" it takes 3 s',
        ),
        (
            FILE.replace("until: 300s, ", ""),
            "speed: 100\n",
            "duration: 10m\nbackend: netns\n",
            f'3:11: {LAB} 10 minutes of real time; with "speed: 100" it takes 6 s',
        ),
        (
            FILE,
            "count: 4, on: sw}",
            "count: 1, on: [sw1, sw2]}",
            "8:23: n defines 1 host but lists 2 switches, so none of its hosts is connected to sw2",
        ),
        (
            FILE,
            "count: 4, on: sw}",
            "on: sw}",
            "8:13: n defines 1 host but lists 2 switches, so none of its hosts is connected to sw2",
        ),
        (
            FILE,
            "239.192.0.1}",
            "239.192.0.1, ttl: 0}",
            (
                '11:36: with "ttl: 0", datagrams to an IPv4 group never leave the sender; use "ttl: 1" to '
                "reach the subnet"
            ),
        ),
        (
            FILE,
            "juniper-ex}",
            "netgear-m4300, querier: on}",
            '6:53: the querier of sw1 does not run because snooping is off; set "snooping: on"',
        ),
        (
            FILE,
            "result: all",
            "result: {loss: {at_most: 100%}}",
            "13:43: this expectation can never fail, because its bounds allow any value from 0% to 100%",
        ),
        (
            FILE,
            "deliver: totem, until: 300s, result: all",
            "load: non-members, at_least: 0%",
            "13:5: this expectation can never fail, because its bounds allow any value from 0% to 100%",
        ),
        (
            FILE,
            "expect:\n  - {deliver: totem, until: 300s, result: all}\n",
            "",
            "1:11: the scenario has no expectations, so a run can neither pass nor fail",
        ),
    ],
)
def test_suspicious_settings_produce_warnings(
    tmp_path: Path, file: str, old: str, new: str, said: str
) -> None:
    assert old in file
    assert said in "\n".join(warnings(tmp_path, file.replace(old, new)))


@pytest.mark.parametrize(
    ("file", "old", "new"),
    [
        (IPV6, "profile: juniper-ex", "snooping: on, profile: linux-bridge"),
        (IPV6, "juniper-ex}", "juniper-ex, snooping: off}"),
        (FILE, "speed: 100", "speed: 1"),
        (FILE.replace("speed: 100", "speed: 10"), "juniper-ex}", "netgear-m4300, snooping: on, querier: on}"),
        (IPV6, '"ff05::1:3"', '"ff05::1:3", ttl: 0'),
        (FILE, ", profile: juniper-ex", ", emulated: on"),
        (FILE, "result: all", "result: {loss: {at_most: 99%}}"),
    ],
)
def test_intentional_settings_produce_no_warnings(tmp_path: Path, file: str, old: str, new: str) -> None:
    assert old in file
    assert warnings(tmp_path, file.replace(old, new)) == []


def test_steps_without_effect_produce_warnings(tmp_path: Path) -> None:
    steps = (
        "stop_querier: sw2",
        "start_querier: sw2",
        "start_querier: sw2",
        "link_up: n1",
        "link_down: [sw1, sw2]",
        "link_down: [sw1, sw2]",
        "start_querier: core",
        "start_querier: core",
        "start_mld_querier: r",
        "stop_mld_querier: r",
    )
    timeline = "".join(f"  - {{at: {at}s, {step}}}\n" for at, step in enumerate(steps, start=1))
    text = FILE.replace("  nodes:\n", "  routers: {r: {on: sw1, mld_querier: on}}\n  nodes:\n")
    core = "    core: {profile: cisco-catalyst, vlans: {10: {querier: on}, 20: {}}}\n  routers:"
    text = text.replace("  routers:", core).replace("links: chain", "links: [[sw1, sw2]]")

    found = warnings(tmp_path, text.replace("expect:", f"timeline:\n{timeline}expect:"))

    assert [told for told in found if "is not connected" not in told] == [
        "15:28: this step has no effect: the querier of sw2 is already off at that time",
        "17:29: this step has no effect: the querier of sw2 is already on at that time",
        "18:23: this step has no effect: the link n1 - sw1:p1 is already up at that time",
        "20:25: this step has no effect: the link sw1:p4 - sw2:p3 is already down at that time",
        "22:29: this step has no effect: the querier of core.10 is already on at that time",
        "22:29: this step has no effect: the querier of core.20 is already on at that time",
        "23:33: this step has no effect: the MLD querier of r is already on at that time",
    ]


VARIANTS = """\
variants:
  as-shipped:
    role: fault
    expect: [{deliver: totem, from: 270s, result: none, why: aged out}]
  querier-on:
    role: fix
    network: {switches: {sw: {querier: on}}}
    expect: [{deliver: totem, from: 270s, result: RESULT}]
"""


def test_fix_variant_with_same_expectations_as_fault_produces_warning(tmp_path: Path) -> None:
    file = FILE.replace("expect:\n  - {deliver: totem, until: 300s, result: all}\n", VARIANTS)

    assert warnings(tmp_path, file.replace("RESULT", "all")) == []
    (told,) = warnings(tmp_path, file.replace("RESULT", "none"))
    assert told.startswith(
        "16:3: the fix variant querier-on has the same expectations as the fault variant as-shipped, "
        "so this file cannot distinguish them"
    )
    controls = file.replace("RESULT", "none").replace("role: fix", "role: control")
    assert warnings(tmp_path, controls) == []


def test_one_host_cannot_be_on_two_switches(tmp_path: Path) -> None:
    with pytest.raises(ScenarioError, match=r":8:13: n has only one interface .*count: 2.*nics: "):
        warnings(tmp_path, FILE.replace("count: 4, on: sw}", "on: [sw1, sw2]}"))


def test_former_profile_name_produces_warning_with_reason(tmp_path: Path) -> None:
    (said,) = warnings(tmp_path, FILE.replace("juniper-ex", "linux-3.11"))
    assert said.startswith(
        "6:29: the profile linux-3.11 was renamed to linux-3.9, which filters multicast even without a "
        "querier"
    )
    plan = build_all(tmp_path / "x.scenario.yaml")[0]
    assert {switch.profile for switch in plan.switches} == {"linux-3.9"}


def test_querier_with_node_address_produces_warning(tmp_path: Path) -> None:
    file = FILE.replace("juniper-ex", "juniper-ex, querier: {address: 10.77.0.2}")
    first, _ = warnings(tmp_path, file)
    assert first.endswith("the querier of sw1 uses the same address as n2, so n2 ignores its queries")
