"""The summary of a case names every host that has a fault."""

import pytest

import multicast_harness as mcast
from tests.model.diagnosis.case_files import corosync_conf, quorumtool

DROPS = "iptables-save\n*filter\n:INPUT ACCEPT [0:0]\n-A INPUT -p udp --dport 5405 -j DROP\nCOMMIT\n"


def summarise(folder, on_n2, on_n3):
    commands = {"n1": f"corosync-quorumtool\n{quorumtool('n1', ('n1',))}", "n2": on_n2, "n3": on_n3}
    (folder / "corosync.conf").write_text(corosync_conf(), encoding="utf-8")
    for host, text in commands.items():
        (folder / f"{host}.txt").write_text(f"root@{host}:~# {text}", encoding="utf-8")
    return mcast.diagnose_case(sorted(map(str, folder.iterdir()))).report.summary


def test_action_covers_a_killed_and_a_suspended_daemon(tmp_path):
    summary = summarise(
        tmp_path,
        "corosync-quorumtool\nCannot initialize CMAP service\n",
        "ps -C corosync -o pid,stat,wchan:20,comm\nPID STAT WCHAN COMMAND\n 20 Tsl do_signal_stop corosync\n",
    )
    assert "systemctl start corosync" in summary.action
    assert "`pkill -CONT -x corosync` on n3" in summary.action


@pytest.mark.slow
def test_cause_names_both_hosts_with_a_firewall(tmp_path):
    summary = summarise(tmp_path, DROPS, DROPS.replace("INPUT", "OUTPUT"))
    assert "n2" in summary.cause
    assert "n3" in summary.cause
