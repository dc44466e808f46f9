"""``check-change`` follows each corosync link by its number, whichever numbers the cluster uses."""

import pytest

from _mcast.errors import ExitCode

NODES, LINKS = (1, 2), (0, 1, 2)


def site(links, version, *, shut=None):
    """Return two nodes with a card, a switch port and a VLAN for each possible link."""
    files, switch, nodes = {}, "version 15.2\nhostname oak\n!\nvlan 30-32\n!\n", ""
    for node in NODES:
        stanzas = (f"auto eno{n}\niface eno{n} inet static\n\taddress 10.3{n}.0.{node}/24\n" for n in LINKS)
        files[f"hv{node}/interfaces"] = "".join(stanzas)
        rings = "".join(f"  ring{n}_addr: 10.3{n}.0.{node}\n" for n in links)
        nodes += f" node {{\n  name: hv{node}\n  nodeid: {node}\n{rings} }}\n"
        for n in LINKS:
            switch += f"interface GigabitEthernet1/0/{node}{n}\n description hv{node} eno{n}\n"
            switch += f" switchport access vlan 3{n}\n switchport mode access\n"
            switch += " shutdown\n!\n" if (node, n) == (1, shut) else "!\n"
    totem = f"totem {{\n version: 2\n cluster_name: mill\n config_version: {version}\n}}\n"
    quorum = "quorum {\n provider: corosync_votequorum\n}\n"
    return files | {"oak.cfg": f"{switch}end\n", "corosync.conf": f"{totem}{quorum}nodelist {{\n{nodes}}}\n"}


@pytest.mark.slow
@pytest.mark.parametrize(("old", "new"), [((0, 1, 2), (1, 2)), ((1, 2), (0, 1, 2))])
def test_first_link_can_be_removed_or_added(check_hosts, old, new):
    report = check_hosts(site(old, 1), site(new, 2))
    assert report.exit_code in {ExitCode.PASSED, ExitCode.UNVERIFIED}
    assert report.result.cluster.remarks and not report.result.cluster.worse


@pytest.mark.slow
def test_lost_link_is_found_while_the_first_link_is_removed(check_hosts):
    report = check_hosts(site((0, 1, 2), 1), site((1, 2), 2, shut=2))
    assert report.exit_code is ExitCode.FAILED
