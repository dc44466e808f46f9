"""Recorded state is restored exactly on the real kernel, and the resets and their undo commands work."""

import json
import subprocess
import sys
import tarfile
from pathlib import Path

import pytest

HEALTHY = """
for name in default e0 e1; do sysctl -qw net.ipv6.conf.$name.accept_dad=0; done
ip link add name br0 address 02:00:00:00:00:01 type bridge
ip link set dev e1 master br0
for name in lo e0 e1 br0; do ip link set dev $name up; done
ip address add 192.168.1.11/24 dev e0
ip address add 10.0.0.11/24 dev br0
ip address add fd00::11/64 dev br0
ip route add default via 192.168.1.1
"""
CHANGES = (
    "ip link set dev e0 mtu 1400",
    "ip link set dev br0 multicast off",
    "ip link set dev br0 type bridge ageing_time 0",
    "bridge link set dev e1 isolated on",
    "bridge fdb add 02:00:00:00:00:09 dev e1 master static",
    "ip address add 10.0.0.12/32 dev lo",
    "ip route prepend 10.0.0.0/24 via 192.168.1.1",
    "ip route add blackhole 10.0.0.13",
    "ip -6 route del fd00::/64",
    "ip rule add priority 9 to 10.0.0.0/24 ipproto udp dport 5000-6000 prohibit",
    "ip rule del priority 32767",
    "ip neighbour add 10.0.0.14 dev br0 lladdr 02:00:00:00:00:0e",
    "sysctl -qw net.ipv4.conf.br0.arp_ignore=8",
    "tc qdisc add dev e1 root handle 1: pfifo limit 0",
)


@pytest.mark.slow
@pytest.mark.parametrize("form", ["collect", "sosreport"])
def test_each_change_is_restored_reset_and_undone(form, tmp_path):
    script = Path(__file__).parents[1] / "restored_hosts.py"
    arguments = (HEALTHY, "\n".join(CHANGES), form, tmp_path)
    done = subprocess.run(
        ["unshare", "--map-root-user", "--net", sys.executable, script, *arguments],
        capture_output=True,
        text=True,
        check=False,
    )
    assert done.returncode == 0, done.stderr
    assert json.loads(done.stdout) == {"restore": [], "reset": [], "undo": [], "suspects": len(CHANGES)}


def test_collected_state_has_ipsec_policies_but_no_keys(tmp_path):
    script = f"""
    sysctl -qw net.ipv6.conf.lo.stable_secret=5ec2:e7:: net.ipv4.tcp_fastopen_key=5ec2e700-1-2-3
    ip xfrm policy add dst 10.0.0.12 dir out action block
    {Path(sys.executable).with_name("mcast")} collect --name n1 --output {tmp_path}
    """
    subprocess.run(
        ["unshare", "--map-root-user", "--net", "sh", "-ec", script], capture_output=True, check=True
    )
    with tarfile.open(next(tmp_path.glob("*.tar.gz"))) as archive:
        files = {
            each.name.partition("/")[2]: archive.extractfile(each).read() for each in archive if each.isfile()
        }
    assert b"action block" in files["state/ip-xfrm-policy.txt"]
    assert b"net.ipv6.conf.lo.suppress_frag_ndisc" in files["state/sysctl.txt"]
    assert b"5ec2" not in files["state/sysctl.txt"] + files["commands/sysctl.txt"]
    items = json.loads(files["manifest.json"])["items"]
    assert {item["status"] for item in items if item.get("path", "").startswith("state/")} <= {"ok", "absent"}
