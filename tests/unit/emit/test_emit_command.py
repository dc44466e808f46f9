"""``mcast emit``, and the lines that ``mcast fix`` prints."""

import json
import textwrap

import pytest
from click.testing import CliRunner

from _mcast.errors import ExitCode
from _mcast_site.cli.configs.emit import command as emit
from _mcast_site.cli.configs.fix import command as fix

FORGETS = """\
    scenario: two switches that forget
    source: made up
    speed: 100
    duration: 300s
    network:
      subnet: 10.0.44.0/24
      switches:
        old: {profile: PROFILE, vlans: {44: {snooping: on}}}
        new: {profile: cisco-nxos, vlans: {44: {}}}
      nodes: {n: {count: 4, on: [old, new], vlan: 44}}
      links: [[old, new]]
    traffic:
      totem: {group: 239.192.3.20}
    expect: [{deliver: totem, result: all}]
    """


@pytest.fixture
def scenario(tmp_path):
    def write(profile, *changes):
        text = textwrap.dedent(FORGETS).replace("PROFILE", profile)
        for old, new in changes:
            assert old in text
            text = text.replace(old, new)
        path = tmp_path / "x.scenario.yaml"
        path.write_text(text, encoding="utf-8")
        return str(path)

    return write


def output(command, *arguments):
    done = CliRunner().invoke(command, arguments, standalone_mode=False)
    assert done.exception is None, done.exception
    assert done.return_value is ExitCode.PASSED
    return done.stdout


def test_emit_prints_commands_for_one_switch(scenario):
    file = scenario(
        "juniper-ex",
        (
            "new: {profile: cisco-nxos, vlans: {44: {}}}",
            "new: {profile: cisco-nxos, vlans: {44: {querier: {address: 10.0.44.2}}}}",
        ),
    )
    printed = output(emit, file, "--switch", "new")
    assert "       vlan configuration 44\n        ip igmp snooping querier 10.0.44.2\n" in printed
    assert "        no ip igmp snooping querier 10.0.44.2\n" in printed
    assert "set protocols" not in printed
    (part,) = json.loads(output(emit, file, "--switch", "new", "--json"))["base"]
    assert part["steps"][0]["lines"] == ["vlan configuration 44", " ip igmp snooping querier 10.0.44.2"]
    assert "  no command is needed for these default settings: snooping on in VLAN 44\n" in output(
        emit, file, "--switch", "old"
    )


def test_platform_option_supplies_templates_for_generic_profile(scenario):
    file = scenario("class-c")
    assert 'profile "class-c" has no command templates' in output(emit, file, "--switch", "old")
    assert " ip igmp snooping\n" in output(emit, file, "--switch", "old", "--platform", "dell-os10")


def test_unknown_switch_error_suggests_closest_name(scenario):
    done = CliRunner().invoke(emit, [scenario("juniper-ex"), "--switch", "newer"])
    assert done.exit_code != 0
    assert 'did you mean "new"?' in done.stderr


def test_fix_prints_commands_and_prerequisites(scenario):
    printed = output(fix, "--no-lab", scenario("juniper-ex"))
    before, _, after = printed.partition("old: Juniper EX before ELS")
    assert "If the nodes have Linux bridges with snooping enabled, as on Proxmox VE, do this first:" in before
    assert "ip link set dev BRIDGE type bridge mcast_snooping 0" in before
    assert "set protocols igmp interface vlan.44 version 3" in before
    assert " 1. create the routed interface of VLAN 44\n" in after
    assert " 2. querier on in VLAN 44\n       set protocols igmp interface vlan.44\n" in after
    assert "     undo: delete protocols igmp interface vlan.44\n" in after


def test_equal_fixes_prefer_verified_commands(scenario):
    """The querier of a Dell N has lines that nobody has verified; that of the Nexus has."""
    printed = output(fix, "--no-lab", scenario("dell-n"))
    assert "1. enable a querier on new in VLAN 44: recommended\n" in printed
    assert "2. enable a querier on old in VLAN 44: recommended\n" in printed


BRIDGES = """\
    scenario: bridges behind a plain switch
    source: made up
    speed: 20
    duration: 300s
    network:
      switches: {plain: {profile: class-d}, sw1: {profile: arista, vlans: {44: {unregistered: router-ports}}}}
      bridges: {vmbr1: {}, vmbr2: {}, vmbr3: {}}
      nodes: {n: {count: 3, on: [vmbr1, vmbr2, vmbr3]}, m: {count: 2, on: sw1, vlan: 44}}
      links: [{between: [plain, sw1], vlan: 44}, [plain, vmbr1], [plain, vmbr2], [plain, vmbr3]]
    traffic:
      totem: {group: 239.192.3.20}
    expect: [{deliver: totem, result: all}]
    """


def test_precaution_for_snooping_bridges_includes_commands_and_reason(tmp_path):
    path = tmp_path / "x.scenario.yaml"
    path.write_text(textwrap.dedent(BRIDGES), encoding="utf-8")
    printed = output(fix, "--no-lab", str(path))
    assert (
        "\nDo this first: configure the new querier to send IGMPv3 queries\n"
        "       ip igmp snooping vlan 44 querier version 3\n"
        "     with this step: all nodes are already losing multicast and recover "
    ) in printed
    assert "     without this step: 2 of 5 nodes lose multicast for up to " in printed


@pytest.mark.slow
def test_long_rule_list_shows_first_and_last_rules(scenario):
    rules = ", ".join(f"-A INPUT -p tcp --dport {port} -j ACCEPT" for port in range(1, 200))
    firewall = f"vlan: 44, firewall: {{iptables: [-P INPUT DROP, {rules}]}}"
    queries = ("vlans: {44: {}}", "vlans: {44: {querier: on}}")
    printed = output(fix, "--no-lab", scenario("cisco-nxos", ("vlan: 44", firewall), queries))
    (written,) = [
        line for line in printed.splitlines() if "MULTICAST" in line and "firewall.iptables" in line
    ]
    assert len(written) < 400
    assert written.endswith('"-I INPUT -m addrtype --dst-type MULTICAST -j ACCEPT"]')
    assert "       iptables -I INPUT -m addrtype --dst-type MULTICAST -j ACCEPT\n" in printed
