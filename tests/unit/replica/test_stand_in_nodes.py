"""Stand-ins replace the nodes of a cluster that have no archive."""

import pytest

from _mcast_site.ingest.bundles import open_inputs
from _mcast_site.replica.application import corosync_application
from _mcast_site.replica.kernel_state.daemon_files import COROSYNC
from _mcast_site.replica.kernel_state.hosts import Snapshots
from _mcast_site.replica.network import ReplicaNetwork
from support.sites.sosreports import RULES, write_sosreport


def restore(folder, **settings):
    snapshots = Snapshots(open_inputs([write_sosreport(folder, **settings)]))
    application = corosync_application(snapshots.states)
    addresses = {name: tuple(known.values()) for name, known in application.addresses.items()}
    hosts = snapshots.compare(addresses, application.model)
    return application, {host.state.name: host for host in hosts}


def commands(host):
    return [str(command) for command in host.state.commands]


def test_stand_in_shares_the_vlan_and_the_mtu_but_not_the_firewall(tmp_path):
    application, hosts = restore(tmp_path, vlan=50, mtu=9000, prefix=22, rules=RULES)
    assert application.stand_ins == {"n1.example.org": "n1", "n2.example.org": "n2"}
    assert {
        "ip link add link link0 name link0.50 type vlan id 50",
        "ip link set dev link0 mtu 9000",
        "ip address add 10.0.0.1/22 dev link0.50",
    } <= set(commands(hosts["n1"]))
    assert hosts["n1"].state.documents == {COROSYNC: hosts["n3"].state.documents[COROSYNC]}
    assert not hosts["n1"].suspects


def test_ordinary_host_has_no_suspects(tmp_path):
    assert not restore(tmp_path, vlan=50, mtu=9000, prefix=22, gateway="10.0.0.254")[1]["n3"].suspects


def test_subnet_that_excludes_the_peers_is_suspect(tmp_path):
    (suspect,) = restore(tmp_path, prefix=30)[1]["n3"].suspects
    assert suspect.text == "the prefix length of 10.0.0.13/30 on eno2 (the stand-in for n1 has /24)"


def test_stand_in_of_another_subnet_is_behind_the_router(tmp_path):
    application, hosts = restore(tmp_path, gateway="10.0.0.254", peers=("10.0.1.1", "10.0.2.1"))
    assert "ip route add 10.0.0.13/32 via 10.0.1.2 dev link0" in commands(hosts["n1"])
    router = ReplicaNetwork([host.state for host in hosts.values()], application, None).router
    expected = {f"ip address add {gateway}/24 dev net1" for gateway in ("10.0.0.254", "10.0.1.2", "10.0.2.2")}
    assert expected <= set(map(str, router.commands))
    assert not hosts["n3"].suspects


@pytest.mark.parametrize(("chain", "tool"), [("INPUT", "iptables-nft"), ("input", "nft")])
def test_table_that_iptables_created_is_repaired_with_iptables(tmp_path, chain, tool):
    application, hosts = restore(tmp_path, rules=RULES.replace("INPUT", chain))
    (suspect,) = hosts["n3"].suspects
    assert suspect.repairs(application.paths)[0].commands[0].argv[0] == tool
