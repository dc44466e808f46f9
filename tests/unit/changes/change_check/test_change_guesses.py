"""``check-change`` lists the importer's guesses whenever they can influence its result."""

from pathlib import Path

import pytest

from _mcast_site.api.changes import check_change

PORTS = (("n1", 40), ("n1", 41), ("n2", 40), ("n2", 41), ("printer", 41))
SWITCH = "hostname sw1\nvlan 40\nvlan 41\n" + "".join(
    f"interface Gi1/0/{n}\n description {name}\n switchport access vlan {vlan}\n"
    for n, (name, vlan) in enumerate(PORTS, 1)
)
NODES = "".join(f"node {{\nname: n{n}\nnodeid: {n}\nring0_addr: 10.40.0.1{n}\n}}\n" for n in (1, 2))
CLUSTER = f"totem {{\nversion: 2\ncluster_name: c\n}}\nnodelist {{\n{NODES}}}\n"
DEVICE = "quorum {\nprovider: corosync_votequorum\ndevice {\nmodel: net\nnet {\nhost: 10.9.0.9\n}\n}\n}\n"
SHUTDOWN = "interface Gi1/0/2\n shutdown\n"


@pytest.fixture
def reasons(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)

    def run(added, cluster=CLUSTER, **options):
        for side, text in (("old", SWITCH), ("new", SWITCH + added)):
            Path(side).mkdir()
            Path(side, "sw1.cfg").write_text(text, encoding="utf-8")
            Path(side, "corosync.conf").write_text(cluster, encoding="utf-8")
        return [entry.reason for entry in check_change("old", "new", **options).result.assumptions]

    return run


@pytest.mark.parametrize(
    ("added", "options", "count"),
    [
        (SHUTDOWN, {}, 1),
        (SHUTDOWN, {"vlan": 40}, 1),
        ("vlan 99\n", {}, 1),
        ("ntp server 10.0.0.1\ninterface Gi1/0/5\n description plotter\n", {}, 0),
    ],
)
def test_guessed_vlan_is_listed(reasons, added, options, count):
    assert sum("assumed to be the cluster VLAN" in reason for reason in reasons(added, **options)) == count


def test_guessed_default_before_change_is_listed(reasons):
    assert any("whether snooping is enabled" in reason for reason in reasons("exit\nno ip igmp snooping\n"))


def test_stand_in_for_the_quorum_device_is_listed(check_hosts):
    old = {"sw1.cfg": SWITCH, "corosync.conf": CLUSTER + DEVICE}
    guesses = check_hosts(old, old | {"sw1.cfg": f"{SWITCH}vlan 99\n"}).as_data()["need_assumptions"]
    assert any(guess["code"] == "replica-stand-in" and "10.9.0.9" in guess["reason"] for guess in guesses)


@pytest.mark.parametrize(("host_on_core", "status"), [(False, "unverified"), (True, "failed")])
def test_trunk_that_may_connect_the_switches_does_not_fail_a_change(check_hosts, host_on_core, status):
    def switch(name, access_ports, multicast):
        text = f"hostname {name}\nfeature lldp\nvlan 20\nvlan configuration 20\n{multicast}"
        for number in range(1, access_ports + 1):
            text += f"interface Ethernet1/{number}\n  switchport access vlan 20\n"
        return text + "interface Ethernet1/48\n  switchport mode trunk\n  switchport trunk allowed vlan 20\n"

    def site(core, tor):
        files = {"core.cfg": switch("core", int(host_on_core), core), "tor.cfg": switch("tor", 3, tor)}
        return files | {"corosync.conf": CLUSTER}

    old = site(core="  ip igmp snooping querier 10.40.0.2\n", tor="")
    new = site(core="", tor="  no ip igmp snooping\n")
    assert check_hosts(old, new).status == status
