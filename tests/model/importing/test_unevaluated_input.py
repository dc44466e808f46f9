"""Pasted sessions and support reports must neither hide a change or a fault, nor raise a false alarm."""

import json

import pytest

from _mcast.cli import execute
from _mcast.errors import ExitCode, HarnessError
from _mcast_site.api.diagnosing import diagnose_case
from _mcast_site.api.importing import read_inputs
from support.sites.pasted_sessions import CONF, NODES, interfaces, sosreports, status, switch, write

STATEFUL = "-A INPUT -m conntrack --ctstate RELATED,ESTABLISHED -j ACCEPT\n"
ZONES = (
    "block\n  target: %%REJECT%%\n  interfaces: \n  services: \n\n"
    "public (active)\n  target: default\n  interfaces: eth0\n  services: high-availability ssh\n"
)


def pvereports(folder, outputs=lambda _: {}, groups=(NODES,)):
    files = {}
    for group in groups:
        for n in group:
            texts = {"hostname": f"n{n}\n", "cat /etc/network/interfaces": interfaces(n)}
            texts |= {"pvecm status": status(n, group), "cat /etc/pve/corosync.conf": CONF} | outputs(n)
            sections = "".join(f"\n# {command}\n{text}" for command, text in texts.items())
            files[f"n{n}.txt"] = f"==== general system info ====\n{sections}"
    return write(folder, files)


def check(old, new, *options):
    return execute(["check-change", old, new, *options])


@pytest.mark.parametrize("path", ["firewall/cluster.fw", "local/host.fw", "sdn/zones.cfg"])
def test_a_changed_section_of_a_pvereport_is_unverified(tmp_path, capsys, path):
    old = pvereports(tmp_path / "old", lambda _: {f"cat /etc/pve/{path}": "a\n"})
    new = pvereports(tmp_path / "new", lambda _: {f"cat /etc/pve/{path}": "a\nb\n"})
    assert check(old, new) is ExitCode.UNVERIFIED
    assert path in capsys.readouterr().out


@pytest.mark.slow
@pytest.mark.parametrize(
    ("item", "before", "after", "expected"),
    [
        ("etc/firewalld/zones/public.xml", "<zone/>", "<zone target='DROP'/>", ExitCode.FAILED),
        ("etc/sysctl.d/net.conf", "", "net.ipv4.conf.all.arp_ignore=8", ExitCode.UNVERIFIED),
        ("sos_commands/firewalld/firewall-cmd_--list-all-zones", ZONES, ZONES[:-22], ExitCode.UNVERIFIED),
        ("sos_commands/networking/ip_route_show_table_all", "", "blackhole 10.0.0.2", ExitCode.UNVERIFIED),
        ("sos_commands/networking/tc_-s_qdisc_show", " Sent 1 bytes", " Sent 2 bytes", ExitCode.PASSED),
        ("etc/motd", "a", "b", ExitCode.PASSED),
    ],
)
def test_changes_in_a_sosreport(tmp_path, item, before, after, expected):
    old, new = sosreports(tmp_path / "old", {item: before}), sosreports(tmp_path / "new", {item: after})
    assert check(old, new) is expected


@pytest.mark.slow
@pytest.mark.parametrize(
    ("rules", "is_lost"),
    [
        (STATEFUL + "-A INPUT -p udp -m udp --dport 5405 -j DROP\n", False),
        ("-A INPUT -p udp -m udp --dport 5405 -j DROP\n" + STATEFUL, True),
        ("-A INPUT -p udp -m udp --sport 5405 -j DROP\n" + STATEFUL, True),
    ],
)
def test_knet_traffic_is_an_established_connection(tmp_path, rules, is_lost):
    def site(name, text):
        table = f"*filter\n:INPUT ACCEPT [0:0]\n:FORWARD ACCEPT [0:0]\n:OUTPUT ACCEPT [0:0]\n{text}COMMIT\n"
        write(tmp_path / name, {"sw1.cfg": switch("20", "20", "20")})
        return pvereports(tmp_path / name, lambda _: {"iptables-save": table})

    # With the closed port accepted, only the cluster's needs can fail the change.
    code = check(site("old", STATEFUL), site("new", rules), "--accept-loss", "firewall")
    assert (code is ExitCode.FAILED) is is_lost


def test_a_status_next_to_a_configuration_is_an_observed_fault(tmp_path):
    text = f"root@n3:~# pvecm status\n{status(3, (3,))}root@n3:~# cat /etc/corosync/corosync.conf\n{CONF}"
    found = read_inputs([write(tmp_path, {"n3.txt": text})])
    assert "observed-fault" in {item.kind for item in found.assumptions}


def test_text_may_follow_only_a_pasted_corosync_conf(tmp_path):
    post = f"Hello,\n[CODE]root@n1:~# cat /etc/corosync/corosync.conf\n{CONF}[/CODE]\nThanks!\n"
    write(tmp_path, {"post.txt": post, "corosync.conf": f"{CONF}Thanks!\n"})
    assert len(read_inputs([str(tmp_path / "post.txt")]).cluster.nodes) == 3
    with pytest.raises(HarnessError):
        read_inputs([str(tmp_path / "corosync.conf")])


def test_an_include_line_is_only_an_assumption_in_a_healthy_cluster(tmp_path):
    case = diagnose_case(pvereports(tmp_path), within_s=0)
    assert case.exit_code is ExitCode.PASSED
    assert "includes other files" in json.dumps(case.as_data()["assumptions"])


def test_a_zone_is_explained_only_by_the_listing_of_the_zones(tmp_path):
    listed = sosreports(tmp_path / "a", {"sos_commands/firewalld/firewall-cmd_--list-all-zones": ZONES})
    assert diagnose_case(listed, within_s=0).exit_code is ExitCode.PASSED
    assert diagnose_case(sosreports(tmp_path / "b", {}), within_s=0).exit_code is ExitCode.UNVERIFIED


def test_a_vlan_missing_from_a_bridge_is_probable(tmp_path):
    wrong = {"cat /etc/network/interfaces": interfaces(3, vids="30")}
    path = pvereports(tmp_path, lambda n: wrong if n == 3 else {}, ((1, 2), (3,)))
    cause = diagnose_case(path).report.causes[0]
    assert (cause.key, cause.certainty) == ("bridge-port-blocked", "probable")


@pytest.mark.slow
def test_a_vlan_missing_from_a_node_port_names_the_node(tmp_path):
    write(tmp_path, {"sw1.cfg": switch("20", "20", "30")})
    cause = diagnose_case(pvereports(tmp_path, groups=((1, 2), (3,)))).report.causes[0]
    assert "port of n3" in cause.title


@pytest.mark.slow
def test_two_vlan_faults_are_both_located(tmp_path):
    write(tmp_path, {"sw1.cfg": switch("20,30", "20,30", "30")})
    wrong = {"cat /etc/network/interfaces": interfaces(2, vlan=30)}
    path = pvereports(tmp_path, lambda n: wrong if n == 2 else {}, ((1,), (2,), (3,)))
    places = " ".join(cause.location for cause in diagnose_case(path).report.causes)
    assert "n2" in places
    assert "GigabitEthernet1/0/3" in places
