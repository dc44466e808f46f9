"""``check-change`` compares the files of firewalld and Ceph by their meaning."""

import pytest

from tests.unit.changes.change_check.proxmox_files import CLUSTER, FAILED, PASSED, UNVERIFIED, places

PUBLIC = "n1/etc/firewalld/zones/public.xml"
SERVICE = '<service name="high-availability"/>\n'
ZONE = f'<zone>\n<service name="ssh"/>\n{SERVICE}<forward/>\n</zone>\n'
CEPH = "[global]\npublic_network = 10.44.0.0/24\nms_bind_ipv4 = true\n"


@pytest.mark.parametrize(
    ("files", "expected", "place"),
    [
        ({PUBLIC: ZONE.replace(SERVICE, "")}, FAILED, f"old/{PUBLIC}:3"),
        ({PUBLIC: ZONE.replace(SERVICE, f'{SERVICE}<service name="nfs"/>')}, PASSED, ""),
        ({PUBLIC: ZONE.replace(SERVICE, f'{SERVICE}<service name="nsf"/>')}, UNVERIFIED, f"new/{PUBLIC}:4"),
        ({PUBLIC: ZONE.replace("<forward/>", "<forward/><masquerade/>")}, UNVERIFIED, f"new/{PUBLIC}:4"),
        ({PUBLIC: ZONE.replace("</zone>", "")}, FAILED, ""),
        ({"n1/etc/firewalld/firewalld.conf": "DefaultZone=dmz\n"}, FAILED, ""),
        ({"n1/etc/firewalld/services/ssh.xml": "<service/>"}, FAILED, ""),
        ({"web1/etc/firewalld/zones/public.xml": ZONE}, UNVERIFIED, ""),
        ({"n2/etc/firewalld/zones/public.xml": ZONE}, FAILED, ""),  # The zone drops Ceph's traffic.
        ({"ceph.conf": f"# pools\n{CEPH.replace('c_n', 'c n')}osd pool default size = 3\n"}, PASSED, ""),
        ({"ceph.conf": CEPH.replace("/24", "/25")}, UNVERIFIED, ""),
        ({"ceph.conf": CEPH.replace("true", "false")}, UNVERIFIED, ""),
    ],
)
def test_change_to_the_files_of_a_service(check_hosts, files, expected, place):
    old = {"corosync.conf": CLUSTER, PUBLIC: ZONE, "ceph.conf": CEPH}
    report = check_hosts(old, old | files)
    assert report.exit_code is expected
    assert not place or places(report) == {place}


def profile(name, address, zone):
    path = f"n1/etc/NetworkManager/system-connections/{name}.nmconnection"
    connection = f"[connection]\nid={name}\ntype=ethernet\ninterface-name={name}\nzone={zone}\n"
    return {path: f"{connection}[ipv4]\nmethod=manual\naddress1={address}/24\n"}


@pytest.mark.parametrize(
    ("existed", "zone", "expected"),
    [(False, "drop", PASSED), (True, "drop", FAILED), (True, "trusted", PASSED), (False, "typo", UNVERIFIED)],
)
def test_narrower_zone_is_a_loss_only_for_an_existing_interface(check_hosts, existed, zone, expected):
    old = {PUBLIC: ZONE, **profile("eno1", "10.44.0.11", "public")}
    new = old | profile("eno2", "10.45.0.11", zone)
    if existed:
        old |= profile("eno2", "10.45.0.11", "public")

    assert check_hosts(old, new).exit_code is expected


@pytest.mark.parametrize(
    ("name", "cluster"), [("cluster.fw", {}), ("cluster.fw", {"corosync.conf": CLUSTER}), ("100.fw", {})]
)
@pytest.mark.parametrize(
    ("before", "after"),
    [
        ("IN ACCEPT -p tcp -dport 9100", "IN ACCEPT -source 0.0.0.0/0 -p tcp -dport 9100"),
        ("IN ACCEPT -p tcp -dport 8006", "IN ACCEPT -source 0.0.0.0/0 -p tcp -dport 8006"),
        ("IN SSH(ACCEPT)", "IN SSH(ACCEPT) -source 0.0.0.0/0"),
        ("IN ACCEPT -p icmp", "IN Ping(ACCEPT)"),
    ],
)
def test_narrowed_proxmox_rule_does_not_pass(check_hosts, name, cluster, before, after):
    old, new = ({name: f"[OPTIONS]\nenable: 1\n[RULES]\n{rule}\n"} for rule in (before, after))
    assert check_hosts(cluster | old, cluster | new).exit_code is not PASSED
