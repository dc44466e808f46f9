"""Ordinary additions to the status of a healthy cluster raise no alarm, but real errors in them do."""

import pytest

import multicast_harness as mcast

STATUS = """\
[root@db1 ~]# pcs quorum status
Quorum information
------------------
Quorum provider:  corosync_votequorum
Nodes:            2
Node ID:          1
Quorate:          Yes

Votequorum information
----------------------
Expected votes:   {expected}
Total votes:      2
Quorum:           2
Flags:            Quorate

Membership information
----------------------
    Nodeid      Votes    Qdevice Name
         1          1         NR db1 (local)
         2          1 {second:>10} db2
"""
HEALTHY = STATUS.format(expected=2, second="NR")


def diagnose(tmp_path, text):
    path = tmp_path / "paste.txt"
    path.write_text(text, encoding="utf-8")
    return mcast.diagnose_case(path).report


def test_qdevice_column_without_a_device_is_not_a_fault(tmp_path):
    assert diagnose(tmp_path, HEALTHY).exit_code == 0


def test_missing_vote_without_a_registered_device_does_not_pass(tmp_path):
    assert diagnose(tmp_path, STATUS.format(expected=3, second="NR")).exit_code != 0


def test_device_that_is_registered_on_only_one_node_is_a_fault(tmp_path):
    report = diagnose(tmp_path, STATUS.format(expected=3, second="A,NV,NMW"))
    assert "qdevice-no-vote" in [cause.key for cause in report.causes]


@pytest.mark.parametrize(
    ("command", "output", "exit_code"),
    [
        ("df -h", "Filesystem Size Used Avail Use% Mounted on\n/dev/sda1 94G 8G 82G 9% /", 0),
        ("zpool status", "  pool: tank\n state: ONLINE\n\nerrors: No known data errors", 0),
        ("ceph -s", "  cluster:\n    health: HEALTH_OK\n\n  services:\n    mon: 3 daemons", 0),
        ("ceph -s", "  cluster:\n    health: HEALTH_WARN\n\n  services:\n    mon: 3 daemons", 7),
        ("df -h; netcheck", "uplink B missing", 7),
    ],
)
def test_resource_output_matters_only_if_it_reports_an_error(tmp_path, command, output, exit_code):
    assert diagnose(tmp_path, f"{HEALTHY}[root@db1 ~]# {command}\n{output}\n").exit_code == exit_code


def test_unparsed_settings_of_a_pvereport_are_listed(tmp_path):
    report = (
        "==== general system info ====\n\n# hostname\ndb1\n\n==== info about network ====\n\n"
        "# cat /etc/pve/sdn/zones.cfg\nvxlan: overlay\n\tpeers 10.0.0.1,10.0.0.2\n\n"
        f"==== info about cluster ====\n\n# pvecm status\n{HEALTHY.partition(chr(10))[2]}"
    )
    assert "the settings in /etc/pve/sdn/zones.cfg" in diagnose(tmp_path, report).not_checked
