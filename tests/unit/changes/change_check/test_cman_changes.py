"""``check-change`` compares each attribute of a cluster.conf separately."""

from pathlib import Path

import pytest

from _mcast_site.api.changes import check_change

NODES = ("ash", "elm")
SWITCH = "hostname sw1\nvlan 40\nno ip igmp snooping\n" + "".join(
    f"interface GigabitEthernet1/0/{n}\n description {name}\n switchport access vlan 40\n"
    for n, name in enumerate(NODES, 1)
)
KEY = 'keyfile="/var/lib/pve-cluster/corosync.authkey"'


@pytest.fixture
def check(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    nodes = "".join(f'<clusternode name="{name}" nodeid="{n}"/>\n' for n, name in enumerate(NODES, 1))

    def run(*versions):
        for number, (side, text) in enumerate(zip(("old", "new"), versions, strict=True)):
            Path(side).mkdir()
            Path(side, "sw1.cfg").write_text(SWITCH, encoding="utf-8")
            Path(side, "cluster.conf").write_text(
                f'<cluster name="c" config_version="{number}">\n{text}\n'
                f"<clusternodes>\n{nodes}</clusternodes>\n</cluster>\n",
                encoding="utf-8",
            )
        return check_change("old", "new")

    return run


@pytest.mark.parametrize("separator", [" ", "\n  "])
def test_change_to_unicast_passes_and_quotes_the_attribute(check, separator):
    report = check(f"<cman {KEY}/>", f'<cman {KEY}{separator}transport="udpu"/>')
    assert report.status == "passed"
    assert '<cman transport="udpu"/>' in [assumption.text for assumption in report.result.assumptions]


@pytest.mark.parametrize(
    "new",
    [
        '<cman keyfile="/etc/other" transport="udpu"/>',
        f'<cman {KEY} transport="udpu" cluster_id="7"/>',
        f'<cman {KEY} transport="udpu"/><totem secauth="off"/>',
        f"<cman {KEY}/><unknown/>",
    ],
)
def test_other_attribute_on_the_same_line_stays_unverified(check, new):
    assert check(f"<cman {KEY}/>", new).status == "unverified"
