"""``check-change`` reports each VLAN once and counts each pair of hosts once."""

from dataclasses import replace

import pytest

from _mcast_site.api.changes import check_change
from _mcast_site.cli.configs.change_formats import format_junit

NODE = "node {{\nname: n{0}\nnodeid: {0}\nring0_addr: 10.40.0.1{0}\n{1}}}\n"
ALLOWED = "switchport trunk allowed vlan"


QUERIER = "ip igmp snooping querier"


def check(tmp_path, hosts, kept, second_link="", transport="knet"):
    """Prune the trunk between two switches, each of which has one node and the (name, VLAN) ``hosts``.

    With the udp transport, the querier is removed too.
    """
    nodes = "".join(NODE.format(n, second_link and f"ring1_addr: {second_link}{n}\n") for n in (1, 2))
    for side in ("old", "new"):
        (tmp_path / side).mkdir()
        totem = f"totem {{\nversion: 2\ncluster_name: c\ntransport: {transport}\n}}\n"
        files = {"corosync.conf": f"{totem}nodelist {{\n{nodes}}}\n"}
        for n in (1, 2):
            ports = "".join(
                f"interface GigabitEthernet1/0/{port}\n description {name}{n}\n"
                f" switchport access vlan {vlan}\n"
                for port, (name, vlan) in enumerate((("n", 40), *hosts), 1)
            )
            files[f"sw{n}.cfg"] = (
                f"hostname sw{n}\nvlan 40\nvlan 41\nvlan 42\n{ports}"
                f"interface GigabitEthernet1/0/24\n description sw{3 - n}\n switchport mode trunk\n"
                f" {ALLOWED} {kept if (side, n) == ('new', 1) else '1,40-42'}\n"
                + "".join(
                    f"interface Vlan{vlan}\n ip address 10.{vlan}.0.{n} 255.255.255.0\n"
                    for vlan in (40, 41, 42)
                )
            )
        if (side, transport) == ("old", "udp"):
            files["sw1.cfg"] += f"!\n{QUERIER}\n"
        for name, text in files.items():
            (tmp_path / side / name).write_text(text, encoding="utf-8")
    return check_change(tmp_path / "old", tmp_path / "new", fencing="none")


def test_other_hosts_in_the_cluster_vlan_share_its_section(tmp_path):
    report = check(tmp_path, [("printer", 40)], "1,40-42", transport="udp")
    nodes, everything = (set(found.worse) for found in report.result.comparisons)
    assert nodes < everything
    assert sorted(report.worse) == sorted(everything)
    section, _ = report.sections
    assert section.title == "VLAN 40 (cluster)"
    assert sum(line.startswith("responsible:") for line in section.lines) == 1
    assert any(line.startswith("the nodes together with the other hosts") for line in section.lines)
    assert format_junit(report).count('name="VLAN 40') == 1

    # The section also fails if only the other hosts lose traffic.
    nodes, everything = report.result.comparisons
    intact = replace(nodes, differences=(replace(nodes.differences[0], worse={}),), responsible=())
    report = replace(report, result=replace(report.result, comparisons=(intact, everything)))
    assert report.status == "failed"
    assert [line.text for line in report.responsible] == [QUERIER]


@pytest.mark.parametrize(
    ("hosts", "second_link"), [([("n", 41)], "10.41.0.1"), ([("n", 40)], "10.40.0.2")], ids=["41", "40"]
)
def test_lost_corosync_links_are_reported_only_as_needs(tmp_path, hosts, second_link):
    report = check(tmp_path, hosts, "1", second_link=second_link)
    assert [section.title for section in report.sections] == ["Lost connectivity", "Needs of the cluster"]
    assert {"quorum", "link0", "link1"} <= {need.latest.name for need in report.needs if need.is_worse}
