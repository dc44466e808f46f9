"""``check-change`` accounts for every changed line and file."""

import json
from pathlib import Path

import click
import pytest
from click.testing import CliRunner
from multicast_harness.cli.configs.check_change import command
from multicast_harness.errors import ExitCode, Problem, ScenarioError

SWITCH = """\
hostname {0}
vlan 10
vlan 40
 name cluster
interface GigabitEthernet1/0/1
 description {1}
 switchport access vlan 40
interface GigabitEthernet1/0/2
 description printer-{0}
 switchport access vlan 10
interface GigabitEthernet1/0/9
 description spare
 switchport access vlan 40
interface GigabitEthernet1/0/24
 description {2}
 switchport trunk allowed vlan 10,40
 switchport mode trunk
"""
QUERIER = "ip igmp snooping querier\ninterface Vlan40\n ip address 10.40.0.2 255.255.255.0\n"
CLUSTER = """\
totem {
  version: 2
  cluster_name: c
  transport: udp
}
nodelist {
  node {
    name: n1
    ring0_addr: 10.40.0.11
  }
  node {
    name: n2
    ring0_addr: 10.40.0.12
  }
}
"""
LEFT, RIGHT = SWITCH.format("left", "n1", "right") + QUERIER, SWITCH.format("right", "n2", "left")
SITE = {"left.cfg": LEFT, "right.cfg": RIGHT, "corosync.conf": CLUSTER}
NODE, SPARE, UPLINK = (f"interface GigabitEthernet1/0/{number}\n" for number in (1, 9, 24))
FIREWALL = "*filter\n:INPUT ACCEPT [0:0]\n{}COMMIT\n"


@pytest.fixture
def check(tmp_path, monkeypatch):
    """Write the site twice, with edits to either side, and return the exit code and the JSON report."""
    monkeypatch.chdir(tmp_path)

    def run(new, old=(), options=()):
        for side, files in (("old", SITE | dict(old)), ("new", SITE | dict(old) | new)):
            for name, text in files.items():
                if text is not None:
                    Path(side, name).parent.mkdir(parents=True, exist_ok=True)
                    Path(side, name).write_text(text, encoding="utf-8", newline="")
        arguments = ["--json", "--jobs", "1", *options, "old", "new"]
        done = CliRunner().invoke(command, arguments, standalone_mode=False, catch_exceptions=False)
        return done.return_value, json.loads(done.stdout)

    return run


def places(report):
    return [(item["file"], item["line"]) for item in report["unverified"]]


@pytest.mark.parametrize(
    "addition",
    [
        f"{NODE} shutdown",
        f"{UPLINK} shutdown",
        f"{NODE} switchport protected",
        f"{NODE} speed 10",
        f"{NODE} mtu 1400",
        f"{UPLINK} switchport trunk native vlan 40",
        "vlan 40\n state suspend",
        "no vlan 40",
        "interface Vlan40\n shutdown",
        "ip igmp snooping vlan 40 immediate-leave",
        "ipv6 mld snooping",
        "a command from the future",
        "interface Vlan40\n standby 1 ip 10.40.0.1",
        "interface Vlan40\n ip helper-address 10.1.0.1",
        f"{SPARE} spanning-tree bpdufilter enable",
        "interface Vlan10\n ip address 10.40.0.200 255.255.255.128",
    ],
)
def test_a_change_outside_the_model_is_unverified_at_its_line(check, addition):
    text = f"{LEFT}{addition}\n"
    code, report = check({"left.cfg": text})
    assert (code, report["status"]) == (ExitCode.UNVERIFIED, "unverified")
    assert places(report) == [("new/left.cfg", len(text.splitlines()))]


@pytest.mark.parametrize(
    "text",
    [
        LEFT + "ntp server 192.0.2.1\nsnmp-server community s RO\nlogging host 192.0.2.2\naaa new-model\n",
        LEFT + "banner motd ^C\n shutdown\n^C\n",
        LEFT
        + "ip access-list standard MGMT\n permit 192.0.2.0 0.0.0.255\nline vty 0 4\n access-class MGMT in\n",
        LEFT + f"{SPARE} shutdown\n",
        LEFT + f"{SPARE} description camera\n switchport access vlan 10\n switchport port-security\n",
        LEFT + f"vlan 77\n name new\n{UPLINK} switchport trunk allowed vlan add 77\n",
        LEFT + "system mtu 9198\n",
        LEFT + "ip route 0.0.0.0 0.0.0.0 10.40.0.1\n",
        LEFT.replace("description n1", "description rack 4").replace("printer-left", "plotter"),
        LEFT.replace("hostname left", "hostname links"),
        LEFT.replace("\n", "\r\n").replace("\n ", "\n   "),
    ],
)
def test_a_harmless_change_passes(check, text):
    code, report = check({"left.cfg": text})
    assert (code, report["unverified"]) == (ExitCode.PASSED, [])


@pytest.mark.parametrize(
    ("new", "file"),
    [
        ({"right.cfg": None}, "old/right.cfg"),
        ({"right.cfg": "% Authorization failed.\n"}, "new/right.cfg"),
        ({"right.cfg": ""}, "new/right.cfg"),
        ({"corosync.conf": None}, "old/corosync.conf"),
        ({"third.cfg": SWITCH.format("third", "n3", "left")}, "new/third.cfg"),
        ({"deep/notes.txt": "shut the uplink at noon\n"}, "new/deep/notes.txt"),
    ],
)
def test_a_file_that_cannot_be_compared_is_unverified(check, new, file):
    code, report = check(new)
    assert (code, places(report)) == (ExitCode.UNVERIFIED, [(file, 0)])


def test_subfolders_are_compared(check):
    moved = RIGHT.replace("allowed vlan 10,40", "allowed vlan 10")
    code, _ = check({"access/right.cfg": moved}, old={"right.cfg": None, "access/right.cfg": RIGHT})
    assert code is ExitCode.FAILED


def test_a_renamed_file_is_matched_by_its_host_name(check):
    assert check({"right.cfg": None, "right-new.txt": RIGHT})[0] is ExitCode.PASSED


def test_an_unchanged_unknown_file_is_an_assumption_that_only_strict_rejects(check):
    code, report = check({}, old={"README": "Our switches.\n"})
    assert (code, [entry["file"] for entry in report["assumptions"]]) == (ExitCode.PASSED, ["new/README"])
    assert check({}, old={"README": "Our switches.\n"}, options=["--strict"])[0] is ExitCode.UNVERIFIED


def test_reordering_an_applied_access_list_is_unverified(check):
    template = f"{LEFT}{NODE} ip access-group A in\nip access-list extended A\n {{}}\n {{}}\n"
    entries = ("permit udp any any", "deny ip any any")
    code, report = check(
        {"left.cfg": template.format(*entries[::-1])}, {"left.cfg": template.format(*entries)}
    )
    assert code is ExitCode.UNVERIFIED
    assert {item["change"] for item in report["unverified"]} == {"moved"}


def test_snooping_is_not_approved_next_to_an_unchanged_igmp_filter(check):
    filtered = f"{RIGHT}{NODE} ip access-group A in\nip access-list extended A\n deny igmp any any\n"
    code, report = check({"right.cfg": filtered}, {"right.cfg": f"{filtered}no ip igmp snooping\n"})
    assert code is ExitCode.UNVERIFIED
    assert [item["text"] for item in report["unverified"]] == ["no ip igmp snooping"]


def test_removing_the_native_vlan_from_the_allowed_list_is_not_approved(check):
    trunk = f"{LEFT}{NODE} switchport mode trunk\n switchport trunk native vlan 40\n"
    code, _ = check({"left.cfg": f"{trunk} switchport trunk allowed vlan 10\n"}, {"left.cfg": trunk})
    assert code is ExitCode.UNVERIFIED


def test_a_longer_loss_than_before_is_a_regression(check):
    no_querier = LEFT.replace("ip igmp snooping querier\n", "no ip igmp snooping\n")
    cut = RIGHT.replace("allowed vlan 10,40", "allowed vlan none")
    code, report = check({"right.cfg": cut}, {"left.cfg": no_querier})
    assert code is ExitCode.FAILED
    assert {loss["lasts_s"] for loss in report["networks"][0]["worse"]} == {3600}


def test_every_changed_vlan_is_compared(check):
    def site(text, queriers):
        ports = "".join(
            f"interface GigabitEthernet2/0/{n}\n switchport access vlan {n}\n" for n in range(101, 113)
        )
        lines = "".join(f"ip igmp snooping vlan {n} querier\n" for n in queriers)
        return text.replace("10,40", "all").replace("ip igmp snooping querier\n", "") + ports + lines

    old = {"left.cfg": site(LEFT, range(101, 113)), "right.cfg": site(RIGHT, ())}
    code, report = check({"left.cfg": site(LEFT, ())}, old)
    assert code is ExitCode.FAILED
    assert [network["vlans"] for network in report["networks"]] == [[number] for number in range(101, 113)]


def test_a_vlan_with_one_host_does_not_crash(check):
    old = {
        "left.cfg": LEFT.replace("ip igmp snooping querier\n", ""),
        "right.cfg": RIGHT.replace("vlan 10\ni", "vlan 40\ni"),
    }
    assert check({"left.cfg": LEFT}, old)[0] is ExitCode.PASSED


def test_a_unicast_cluster_needs_no_querier_but_needs_its_vlan(check):
    old = {"corosync.conf": CLUSTER.replace("udp", "knet")}
    code, report = check({"left.cfg": LEFT + "no ip igmp snooping vlan 40 querier\n"}, old)
    assert (code, len(report["notes"])) == (ExitCode.PASSED, 1)
    assert check({"left.cfg": LEFT.replace("10,40", "10")}, old)[0] is ExitCode.FAILED


@pytest.mark.parametrize(
    ("rule", "expected"),
    [
        ("-A INPUT -p udp -m udp --dport 5407 -j DROP\n", ExitCode.UNVERIFIED),
        ("-A INPUT -p tcp -m tcp --dport 5403 -j DROP\n", ExitCode.UNVERIFIED),
        ("-A INPUT -m pkttype --pkt-type multicast -j DROP\n", ExitCode.FAILED),
        ("-A INPUT -p tcp -m tcp --dport 23 -j DROP\n", ExitCode.PASSED),
        ("-A INPUT -p igmp -j ACCEPT\n", ExitCode.PASSED),
    ],
)
def test_firewall_rules(check, rule, expected):
    code, _ = check({"n1.iptables": FIREWALL.format(rule)}, {"n1.iptables": FIREWALL.format("")})
    assert code is expected


def test_cluster_settings_are_unverified(check):
    code, report = check(
        {"corosync.conf": CLUSTER.replace("  version: 2\n", "  version: 2\n  netmtu: 8982\n")}
    )
    assert (code, places(report)) == (ExitCode.UNVERIFIED, [("new/corosync.conf", 3)])


def test_accepted_lines_pass_and_stay_visible(check):
    new = {"left.cfg": f"{LEFT}{NODE} speed 1000\n duplex full\n"}
    last = len(new["left.cfg"].splitlines())
    code, report = check(new, options=["--accept", f"new/left.cfg:{last}"])
    assert (code, places(report)) == (ExitCode.UNVERIFIED, [("new/left.cfg", last - 1)])
    code, report = check(new, options=["--accept", f"left.cfg:{last - 1}-{last}"])
    assert (code, len(report["accepted"])) == (ExitCode.PASSED, 2)


def test_accepting_a_line_does_not_hide_a_regression(check):
    code, _ = check(
        {"left.cfg": LEFT.replace("10,40", "10")},
        options=["--accept", "new/left.cfg", "--accept", "old/left.cfg"],
    )
    assert code is ExitCode.FAILED


def test_secrets_in_changed_lines_are_hidden(check):
    _, report = check({"left.cfg": LEFT + "frobnicate password Zebra4711\n"})
    assert len(report["unverified"]) == 1
    assert "Zebra4711" not in json.dumps(report)


def test_a_routing_change_is_an_assumption_unless_the_cluster_is_routed(check):
    new = {"left.cfg": LEFT + "ip route 10.41.0.0 255.255.255.0 Null0\n"}
    code, report = check(new)
    assert (code, [entry["line"] for entry in report["assumptions"]]) == (
        ExitCode.PASSED,
        [LEFT.count("\n") + 1],
    )
    assert (
        check(new, {"corosync.conf": CLUSTER.replace("10.40.0.12", "10.41.0.12")})[0] is ExitCode.UNVERIFIED
    )


def test_the_last_querier_matters_to_devices_behind_a_trunk(check):
    alone = {"right.cfg": None, "corosync.conf": None}
    code, _ = check({"left.cfg": LEFT.replace("ip igmp snooping querier\n", "")}, alone)
    assert code is ExitCode.UNVERIFIED


def test_a_vlan_that_does_not_exist_is_a_usage_error(check):
    with pytest.raises(click.BadParameter, match="VLAN 400"):
        check({}, options=["--vlan", "400"])


def test_a_bare_file_name_accepts_removed_lines_too(check):
    old = {"left.cfg": f"{LEFT}{NODE} speed 100\n"}
    code, report = check({"left.cfg": f"{LEFT}{NODE} speed 1000\n"}, old, ["--accept", "left.cfg"])
    assert (code, [item["change"] for item in report["accepted"]]) == (ExitCode.PASSED, ["removed", "added"])


def test_routing_matters_on_a_switch_with_a_vxlan(check):
    overlay = f"{LEFT}vlan 40\n vn-segment 10040\n"
    code, _ = check({"left.cfg": f"{overlay}ip route 10.9.0.0 255.255.0.0 Null0\n"}, {"left.cfg": overlay})
    assert code is ExitCode.UNVERIFIED


def test_a_failed_simulation_is_unverified_when_only_a_firewall_changed(check, monkeypatch):
    def fail(*_):
        raise ScenarioError((Problem(file=Path("draft"), line=1, column=1, message="invalid"),))

    monkeypatch.setattr("multicast_harness.workflows.rollout._gate.compare", fail)
    drop = "-A INPUT -m pkttype --pkt-type multicast -j DROP\n"
    new = {"n1.iptables": FIREWALL.format(f"-A INPUT -p igmp -j ACCEPT\n{drop}")}
    code, report = check(new, {"n1.iptables": FIREWALL.format(drop)})
    assert (code, places(report)) == (ExitCode.UNVERIFIED, [("new/n1.iptables", 0)])


def test_a_filter_makes_a_querier_change_unverified_even_if_its_line_has_no_keyword(check):
    old = LEFT + "vlan filter MAP vlan-list 40\n"
    change = "ip igmp snooping querier query-interval 30\n"
    assert check({"left.cfg": LEFT + change})[0] is ExitCode.PASSED
    code, report = check({"left.cfg": old + change}, old={"left.cfg": old})
    assert code is ExitCode.UNVERIFIED
    assert [item["text"] for item in report["unverified"]] == [change.strip()]
