"""The diagnosis concerns the cluster's current state, and keeps past incidents and routine noise apart."""

import pytest

from multicast_harness import diagnose_case

DOWN = "corosync[7]:   [KNET  ] link: host: {} link: 0 is down"
UP = "corosync[7]:   [KNET  ] rx: host: {} link: 0 is up"
HANG = "kernel: e1000e 0000:00:1f.6 eth0: Detected Hardware Unit Hang:"
CARRIER = "kernel: igb 0000:01:00.0 eth0: NIC Link is Down"


def lines(host, time, *messages):
    return "".join(f"Mar  3 {time} {host} {message}\n" for message in messages)


def membership(ring, members, change):
    return (
        f"corosync[7]:   [TOTEM ] A new membership ({ring}) was formed. Members {change}",
        f"corosync[7]:   [QUORUM] Members[{len(members.split())}]: {members}",
    )


def status(host, members, date):
    return (
        f"root@{host}:~# corosync-quorumtool -s\nQuorum information\n------------------\n"
        f"Date:             {date} 2025\nNodes:            {members}\n"
        f"Quorate:          {'Yes' if members > 1 else 'No'}\n\nVotequorum information\n"
        f"----------------------\nExpected votes:   3\nTotal votes:      {members}\n"
    )


def recovered_hang():
    logs = {
        host: lines(host, "12:00:01", DOWN.format(2), *membership("1.8", "1 3", "left: 2"))
        + lines(host, "12:01:00", UP.format(2), *membership("1.c", "1 2 3", "joined: 2"))
        for host in ("ash", "cedar")
    }
    logs["birch"] = (
        lines("birch", "12:00:00", HANG)
        + lines("birch", "12:00:01", DOWN.format(1), DOWN.format(3), *membership("2.8", "2", "left: 1 3"))
        + lines("birch", "12:01:00", UP.format(1), UP.format(3), *membership("1.c", "1 2 3", "joined: 1 3"))
    )
    return logs


@pytest.fixture
def diagnose(tmp_path):
    def run(**files):
        for name, text in files.items():
            (tmp_path / f"{name}.txt").write_text(text)
        return diagnose_case([str(tmp_path / f"{name}.txt") for name in files], within_s=0).report

    return run


def keys(report):
    return [cause.key for cause in report.causes]


def test_a_node_is_not_counted_both_by_name_and_by_id(diagnose):
    report = diagnose(**recovered_hang())
    assert keys(report)[0] == "adapter-hang"
    assert "birch and 2 other nodes" in report.summary.impact


def test_an_incident_that_has_ended_does_not_explain_a_later_split(diagnose):
    report = diagnose(**recovered_hang(), state=status("cedar", 1, "Tue Mar  4 09:00:00"))
    assert "adapter-hang" not in keys(report)
    assert "cedar is alone" in report.summary.impact
    assert report.exit_code == 1


def test_status_captured_during_incident_is_attributed_to_it(diagnose):
    report = diagnose(**recovered_hang(), state=status("birch", 1, "Mon Mar  3 12:00:30"))
    assert keys(report)[0] == "adapter-hang"


@pytest.mark.parametrize(("date", "exit_code"), [("Tue Mar  4 09:00:00", 1), ("Thu Apr  3 09:00:00", 0)])
def test_a_healthy_cluster_has_only_a_past_incident(diagnose, date, exit_code):
    report = diagnose(**recovered_hang(), state=status("ash", 3, date))
    assert "healthy now" in report.summary.impact
    assert "3 Mar 12:00:00" in report.summary.impact
    assert report.exit_code == exit_code


def test_status_outputs_from_different_days_are_not_merged(diagnose):
    report = diagnose(
        old=status("ash", 3, "Mon Mar  3 09:00:00"), new=status("birch", 1, "Tue Mar  4 09:00:00")
    )
    assert "birch is alone" in report.summary.impact
    assert "ash" not in report.summary.impact


@pytest.mark.parametrize("has_returned", [True, False])
def test_a_shutdown_passes_only_if_the_node_returned(diagnose, has_returned):
    stop = ("corosync[7]:   [CFG   ] Node 3 was shut down by sysadmin", *membership("1.8", "1 2", "left: 3"))
    back = (UP.format(3), *membership("1.c", "1 2 3", "joined: 3")) if has_returned else ()
    logs = {n: lines(n, "12:00:00", *stop) + lines(n, "12:03:00", *back) for n in ("n1", "n2")}
    assert keys(diagnose(**logs)) == []
    later = "pmxcfs[9]: [dcdb] notice: data verification successful"
    report = diagnose(**{n: log + lines(n, "13:00:00", later) for n, log in logs.items()})
    assert keys(report) == ([] if has_returned else ["node-absent"])
    assert ("degraded" in report.summary.impact) is not has_returned


def test_a_dead_corosync_sees_no_members(diagnose):
    report = diagnose(
        log=lines("n3", "12:00:00", *membership("1.c", "1 2 3", "joined: 1 2")),
        state="root@n3:~# corosync-quorumtool -s\nCannot initialize CMAP service\n",
    )
    assert "not running on n3" in report.summary.impact
    assert "sees" not in report.summary.impact


@pytest.mark.parametrize(
    ("message", "exit_code"),
    [
        ("kernel: vmbr1: port 2(tap200i1) entered disabled state", 0),
        ("kernel: Memory cgroup out of memory: Killed process 5 (java) total-vm:1kB", 0),
        ("smartd[3]: Device: /dev/sdb, 1 Offline uncorrectable sectors", 0),
        ("kernel: vmbr1: port 1(eth0) entered disabled state", 7),
    ],
)
def test_only_messages_that_can_concern_the_cluster_are_unexplained(diagnose, message, exit_code):
    log = "root@n1:~# journalctl\n" + lines("n1", "08:00:00", message)
    assert diagnose(paste=status("n1", 3, "Mon Mar  3 09:00:00") + log).exit_code == exit_code


@pytest.mark.parametrize("has_state", [True, False])
def test_included_interface_files_matter_only_without_the_running_state(diagnose, has_state):
    paste = status("n1", 3, "Mon Mar  3 09:00:00") + (
        "root@n1:~# cat /etc/network/interfaces\nauto eth0\niface eth0 inet static\n"
        "    address 10.0.0.1/24\n\nsource /etc/network/interfaces.d/*\n"
    )
    state = (
        "root@n1:~# ip address\n2: eth0: <BROADCAST,MULTICAST,UP,LOWER_UP> mtu 1500 qdisc mq state UP\n"
        "    link/ether 02:00:00:00:00:01 brd ff:ff:ff:ff:ff:ff\n    inet 10.0.0.1/24 scope global eth0\n"
    )
    report = diagnose(paste=paste + state * has_state)
    assert report.exit_code == 0
    assert any("includes other files" in entry.reason for entry in report.assumptions) is not has_state


def test_the_oom_killer_is_the_cause_of_the_crash(diagnose):
    log = lines("n1", "11:00:00", *membership("1.c", "1 2 3", "joined: 2 3"))
    log += lines("n1", "12:00:00", "kernel: Out of memory: Killed process 7 (corosync) total-vm:1kB")
    summary = diagnose(log=log).summary
    assert "out of memory" in summary.cause
    assert "power" not in summary.action


def test_a_carrier_loss_on_all_nodes_points_at_their_switch(diagnose):
    logs = {
        f"n{own}": lines(f"n{own}", f"12:00:0{own}", CARRIER, *(DOWN.format(peer) for peer in peers))
        + lines(f"n{own}", "12:00:09", *membership(f"{own}.8", own, f"left: {' '.join(peers)}"))
        for own, peers in (("1", "23"), ("2", "13"), ("3", "12"))
    }
    assert keys(diagnose(**logs))[0] == "switch-outage"
