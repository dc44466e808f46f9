"""Compare the keyfile parser with NetworkManager's own validation of incomplete and misspelt profiles."""

import os
import re
import subprocess
from dataclasses import replace
from itertools import combinations, product

import pytest

from _mcast_site.ingest.configs.base.line_coverage import LineStatus
from _mcast_site.ingest.configs.base.line_rules import Impact
from _mcast_site.ingest.configs.linux.keyfile_values import mark_trailing_blanks
from _mcast_site.ingest.configs.read import read
from _mcast_site.model.host_settings.defaults import resolve_bridge
from benchmarks.agreement.runbook_lab import machine

pytestmark = pytest.mark.slow

HEADER = "[connection]\nid=net0\n"
"""The daemon takes a missing ID from the name of the file, which nmcli does not know."""
PROFILES = {
    "card": "interface-name=net0 type=ethernet [ethernet] [ipv4] method=auto [ipv6] method=disabled",
    "bond port": "interface-name=net0 type=ethernet master=bond0 slave-type=bond [ethernet] [bond-port]",
    "bridge port": "interface-name=net0 type=ethernet master=br0 slave-type=bridge [ethernet] [bridge-port]",
    "bond": "interface-name=net0 type=bond [ethernet] [bond] mode=active-backup miimon=100",
    "bridge": "interface-name=net0 type=bridge [ethernet] [bridge]",
    "team": "interface-name=net0 type=team [team]",
    "vxlan": "interface-name=net0 type=vxlan [vxlan]",
}
BOOLEANS = "true|false|1|0|yes|no|on|off|True|False|"
MANUAL = "type=ethernet [ipv4] method=manual address1=192.0.2.1/24,192.0.2.9"
VALUES = [
    ("type=ethernet", "autoconnect", BOOLEANS),
    (MANUAL, "never-default", "true|false|yes"),
    (MANUAL, "address1", "192.0.2.2/24|192.0.2.2/255.255.0.0"),
    (MANUAL, "route-metric", "10|010"),
    ("type=bridge [bridge]", "stp", BOOLEANS),
    ("type=bridge [bridge] stp=false", "stp", "true|no"),
    ("type=bridge [bridge]", "stp-state", "false"),
    ("type=bridge [bridge]", "multicast-snooping", "false|no|False"),
    ("type=bridge [bridge]", "multicast-querier", "true|yes"),
    ("type=bridge [bridge]", "multicast_querier", "true"),
    ("type=bridge [bridge]", "multicast-query-use-ifaddr", "true|on"),
    ("type=bridge [bridge]", "vlan-filtering", "true|yes"),
    ("type=bridge [bridge] vlan-filtering=true", "vlan-default-pvid", "0|10|010|none|4095"),
    ("type=bridge [bridge]", "vlan-protocol", "802.1Q|"),
    ("type=bridge [bridge]", "multicast-router", "enabled|disabled|Enabled|permanent|2|"),
    ("type=bridge [bridge]", "multicast-query-interval", "6000|06000"),
    ("type=bridge [bridge]", "multicast-hash-max", "1024|1000"),
    ("type=bridge [bridge]", "forward-delay", "2|30|1|31|4s|4.0|010"),
    ("type=bridge [bridge]", "max-age", "6|40|5"),
    ("type=ethernet", "uuid", "4a1c7f7e-0000-4000-8000-000000000001|4a1c7f7e-0000-4000-8000-00000000000g"),
    ("type=ethernet [ethernet]", "mtu", "9000|9000 |09000|01500|auto"),
    ("type=ethernet [ipv4]", "method", "auto|auto |disabled|dhcp|ignore|Auto"),
    ("type=vlan [vlan] parent=eno1", "id", "10|010|4094|5000"),
    ("type=bond [bond]", "mode", "1|active-backup|active-backup |802.3ad|Active-Backup|lacp|static"),
    ("type=bond [bond] mode=802.3ad", "miimon", "50|50 |50ms|1s"),
    ("type=bond [bond] mode=802.3ad", "lacp_rate", "fast|1|Fast"),
    ("type=bond [bond] mode=802.3ad", "lacp-rate", "fast"),
    ("type=bond [bond] mode=1 arp_interval=100", "arp_ip_target", "192.0.2.1,192.0.2.2|192.0.2.1 192.0.2.2"),
]
"""The start of a profile, a key, and its values. NetworkManager applies each value that it writes back."""

PROFILES_BY_SECTION = {
    "connection": [MANUAL],
    "ipv4": [MANUAL, "type=ethernet [ipv4] method=auto", "type=ethernet [ipv4] method=disabled"],
    "ipv6": [f"{MANUAL} [ipv6] method={method}" for method in ("auto", "disabled", "ignore", "link-local")],
    "ethernet": [MANUAL],
    "ethtool": [MANUAL],
    "proxy": [MANUAL],
    "bridge": ["type=bridge [bridge]", MANUAL],
    "vlan": ["type=vlan [vlan] parent=eno1 id=10", MANUAL],
    "bond-port": ["type=ethernet master=bond0 slave-type=bond", MANUAL],
    "bridge-port": ["type=ethernet master=br0 slave-type=bridge", MANUAL],
}
"""The profiles in which each section is tried. nmcli lists the section's keys for the first one."""
PROBES = (
    "|-1|0|1|2|3|7|64|-7|999|1000|32768|999999999|9999999999|true|false|yes|mac|ll|stable|full|802.1Q|text"
    "|a b|example.org|example.org;a.b;|a..b|192.0.2.7|192.0.2.7;192.0.2.8;|192.0.2|2001:db8::7|1:2|1:9"
)


def run_nmcli(text, key, value):
    """Set a property of a profile. In offline mode, nmcli contacts no daemon."""
    if not machine.TOOLS.exists():
        pytest.skip(machine.MISSING_TOOLS)
    nmcli = machine.TOOLS / "usr/bin/nmcli"
    libraries = os.pathsep.join(map(str, machine.TOOLS.glob("usr/lib/*-linux-gnu")))
    command = [nmcli, "--offline", "connection", "modify", key, value]
    environment = {"LD_LIBRARY_PATH": libraries}
    return subprocess.run(command, input=text, env=environment, capture_output=True, text=True, check=False)


def rewrite(text):
    """Return a profile as NetworkManager understands it, or an empty string if it is rejected."""
    result = run_nmcli(text, "connection.id", "net0")
    return result.stdout if result.returncode == 0 else ""


def profile(start, section="connection", line=""):
    """Return a keyfile that has a line at the end of one section."""
    sections = {"connection": ["id=net0", "interface-name=net0"]}
    name = "connection"
    for token in start.split():
        if token.startswith("["):
            name = token.strip("[]")
            sections[name] = []
        else:
            sections[name].append(token)
    sections.setdefault(section, []).append(line)
    return "".join("\n".join((f"[{name}]", *lines, "")) for name, lines in sections.items())


def list_keys(start, section):
    """Return the keys of a section, which nmcli lists in its error for an unknown key."""
    error = run_nmcli(profile(start), f"{section}.unknown", "1").stderr
    return re.search(r"'unknown' not among \[(.*)]", error)[1].split(", ")


def is_doubted(configuration):
    coverage = configuration.coverage
    is_unknown = any(coverage.fate(line) is LineStatus.NOT_UNDERSTOOD for line in coverage.lines if line.text)
    return is_unknown or bool(configuration.device.tooling.omissions)


def is_change_doubted(configuration, key):
    coverage = configuration.coverage
    impacts = [coverage.impact(line) for line in coverage.lines if line.text.startswith(f"{key}=")]
    return is_doubted(configuration) or Impact.ON_CHANGE in impacts


def settings(configuration):
    """Return the parsed settings, with the defaults that nmcli omits and without line numbers."""
    device = configuration.device
    routes = [replace(route, line=0) for route in device.routes]
    bridges = []
    for bridge in device.bridges.values():
        states = {key: getattr(bridge, key).value.removeprefix("default-") for key in ("snooping", "querier")}
        bridges.append(replace(bridge, settings=resolve_bridge(bridge), **states))
    return device.network.interfaces, device.routed, device.ports, device.lags, bridges, routes


@pytest.mark.parametrize("name", PROFILES)
def test_omission_is_reported_exactly_if_networkmanager_rejects_the_profile(name):
    lines = PROFILES[name].split()
    rejected, reported = set(), set()
    for omitted in ((), *combinations(lines, 1), *combinations(lines, 2)):
        text = HEADER + "".join(f"{line}\n" for line in lines if line not in omitted)
        if not rewrite(text):
            rejected.add(omitted)
        if any(omission.is_rejected for omission in read(text).device.tooling.omissions):
            reported.add(omitted)

    assert rejected
    assert reported == rejected


@pytest.mark.parametrize(("start", "key", "values"), VALUES)
def test_value_is_read_like_networkmanager_or_else_doubted(start, key, values):
    for value in values.split("|"):
        line = f"{key}={value}"
        text = HEADER + "\n".join(("interface-name=net0", *start.split(), line, ""))
        parsed, rewritten = read(mark_trailing_blanks(text)), rewrite(text)

        if line in rewritten.split("\n"):
            assert not is_doubted(parsed), line
        if not is_doubted(parsed):
            assert rewritten, line
            assert settings(parsed) == settings(read(rewritten)), line


@pytest.mark.parametrize(
    "line",
    ["# note", "  # note", "# note \\", "id=net0\\", "; note", "  ; note", ";[ipv6]", "// note", "id=a\\\nb"],
)
def test_comment_is_doubted_exactly_if_networkmanager_rejects_the_profile(line):
    text = f"{HEADER}interface-name=net0\n{line}\ntype=ethernet\n"

    assert is_doubted(read(text)) is not bool(rewrite(text))


@pytest.mark.parametrize("section", PROFILES_BY_SECTION)
@pytest.mark.parametrize("stride", [pytest.param(1, marks=pytest.mark.sweep(0)), 61])
def test_no_value_of_any_key_is_accepted_unless_networkmanager_agrees(section, stride):
    starts = PROFILES_BY_SECTION[section]
    cases = list(product(starts, list_keys(starts[0], section), PROBES.split("|"), ["", " "]))
    mismatches = []
    for start, key, value, blank in cases[::stride]:
        text = profile(start, section, f"{key}={value}{blank}")
        parsed = read(mark_trailing_blanks(text))
        if is_change_doubted(parsed, key):
            continue
        rewritten = rewrite(text)
        if not rewritten or settings(parsed) != settings(read(rewritten)):
            mismatches.append((start, key, value + blank, "differs" if rewritten else "rejected"))

    assert mismatches == []
