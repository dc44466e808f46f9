"""An archive shows which state the boot scripts change, and contains none of their text."""

from fnmatch import fnmatch

import pytest

from _mcast.secrets import HIDDEN, redact_file
from _mcast_site.collect.boot_scripts import collect_boot_scripts

SCRIPT = "/usr/local/sbin/tune"


def summarise(files):
    def ask(requests):
        replies = []
        for request in requests:
            paths = [path for path in files if fnmatch(path, request["pattern"])]
            replies.append({"files": {path: {"status": "ok", "text": files[path]} for path in paths}})
        return replies

    return collect_boot_scripts(ask).text


@pytest.mark.parametrize(
    ("script", "subjects"),
    [
        ('set -e\nip link set "$1" txqueuelen 5000 # iptables\nethtool -K $1 gro off', []),
        ("for a in 1 2; do /sbin/iptables -A INPUT -s $a -j DROP; done", ["firewall"]),
        ("echo 1 >/proc/sys/net/ipv4/conf/$1/rp_filter\nip r add blackhole 10.0.0.1", ["route", "sysctl"]),
        ("curl -u admin:hunter2 example.org", ["unknown"]),
        ("ip link set veth101i0 master br0 up", []),
        ("ip link set veth101i0 mtu 1400", ["link"]),
        ("X=$(other)", ["unknown"]),
        ("$IPT -P INPUT DROP", ["unknown"]),
    ],
)
def test_summary_lists_the_state_that_the_script_of_a_hook_changes(script, subjects):
    files = {"/etc/network/interfaces": f" post-up {SCRIPT} hunter2\n", SCRIPT: f"#!/bin/sh\n{script}\n"}
    assert summarise(files).split() == ["/etc/network/interfaces", "1:", *subjects]


def test_summary_includes_the_script_of_a_unit():
    unit = "/etc/systemd/system/shape.service"
    files = {unit: f"[Service]\nExecStart={SCRIPT}\n", SCRIPT: "#!/bin/bash\ntc qdisc add dev eth0 root sfq"}
    assert summarise(files) == f"{unit} 0: qdisc\n"


@pytest.mark.parametrize(
    ("path", "schedule"),
    [("/etc/cron.d/block", "*/5 * * * * root"), ("/var/spool/cron/crontabs/root", "@reboot")],
)
def test_summary_includes_cron_jobs(path, schedule):
    text = f"MAILTO=root\n# {schedule} ip route add blackhole 10.0.0.1\n{schedule} iptables -P INPUT DROP\n"
    assert summarise({path: text}) == f"{path} 0: firewall\n"


def test_sysctl_file_keeps_only_numeric_network_settings():
    kept = "net.ipv4.conf.all.rp_filter = 1"
    text = f"{kept}\nnet.ipv4.tcp_fastopen_key = 1234-5678\nnet.ipv6.conf.all.stable_secret=12::1"
    assert redact_file("/etc/sysctl.d/a.conf", text).split("\n") == [kept, HIDDEN, HIDDEN]
