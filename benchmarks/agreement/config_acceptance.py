"""Check that the harness and the installed corosync accept the same corosync.conf files.

python -m benchmarks.agreement.config_acceptance [--cases 200] [--first-seed 0]

Each case changes up to four settings of a valid file, to valid or invalid values. Corosync runs in new
network and mount namespaces, which requires root. The exit code is 1 if the two disagree about any file.
"""

import argparse
import random
import subprocess
import sys
from pathlib import Path

from _mcast.errors import ScenarioError
from _mcast.scenario.cluster_config.old_versions import corosync_3_errors
from _mcast.scenario.cluster_config.read import read

FLAG = ("0", "1", "1", "1", "yes", "2", "256")
VALUES = {
    "totem": {
        "version": ("2", "3", None),
        "transport": ("knet", "udp", "udpu", "udpu", "UDPU", "tcp"),
        "token": ("0", "20", "100", "126", "1000", "10000", "-5", "3s", "+4000"),
        "token_coefficient": ("0", "125", "650", "x"),
        "token_retransmit": ("0", "10", "30", "500"),
        "token_retransmits_before_loss_const": ("0", "1", "10", "200"),
        "token_warning": ("0", "50", "101"),
        "hold": ("0", "10", "14", "180"),
        "join": ("0", "20", "60", "9000"),
        "consensus": ("0", "20", "40", "6000"),
        "merge": ("0", "10", "200"),
        "downcheck": ("0", "5", "1000"),
        "max_messages": ("0", "20", "many"),
        "link_mode": ("passive", "active", "rr", "Passive", "round-robin"),
        "secauth": ("on", "off", "yes"),
        "crypto_cipher": ("none", "aes128", "aes256", "3des"),
        "crypto_hash": ("none", "sha1", "sha256", "sha3"),
        "knet_mtu": ("0", "1400", "auto"),
        "knet_compression_model": ("none", "zlib", "zip"),
        "netmtu": ("0", "1400", "9000"),
        "ip_version": ("ipv4", "ipv4-6", "4"),
        "config_version": ("0", "17", "1.5"),
        "unknown_key": ("1",),
    },
    "interface": {
        "linknumber": ("0", "1", "1", "2", "8"),
        "mcastport": ("5407", "70000"),
        "mcastaddr": ("239.1.2.3", "10.0.0.9"),
        "broadcast": ("yes", "no"),
        "ttl": ("0", "1", "5", "300"),
        "knet_link_priority": ("0", "1", "20", "256"),
        "knet_ping_interval": ("0", "500", "1s"),
        "knet_ping_timeout": ("0", "4000"),
        "knet_pong_count": ("0", "1", "5"),
        "knet_transport": ("udp", "tcp"),
    },
    "last node": {
        "nodeid": ("1", "0", "77", "70000", None),
        "name": (None,),
        "quorum_votes": ("0", "2", "one"),
        "ring0_addr": ("fd00::9",),
        "ring1_addr": ("10.0.1.99", None),
        "ring8_addr": ("10.0.8.99",),
    },
    "quorum": {
        "provider": ("corosync_voteqourum", None),
        "expected_votes": ("0", "1", "2", "5"),
        "last_man_standing_window": ("5000", "5s"),
        "auto_tie_breaker_node": ("lowest", "highest", "2 1", "first"),
        **dict.fromkeys(("two_node", "wait_for_all", "last_man_standing", "auto_tie_breaker"), FLAG),
        "allow_downscale": FLAG,
    },
    "device": {"votes": ("0", "1", "4", None), "timeout": ("5000", "5s"), "model": (None,)},
}
START = """
for folder in /run /dev/shm /var/lib/corosync /etc/corosync; do mount -t tmpfs tmpfs $folder; done
cat >/etc/corosync/corosync.conf
head -c 256 /dev/urandom >/etc/corosync/authkey
hostname n1
ip link set lo up
ip link add eth0 up type veth peer name eth1
ip link set eth1 up
ip address add 10.0.0.1/24 dev eth0
ip address add 10.0.1.1/24 dev eth1
exec timeout 30 corosync -f 2>&1
"""
LOCAL = """\
logging {
to_stderr: yes
to_syslog: no
blackbox: off
}
system {
sched_rr: no
move_to_root_cgroup: no
}
"""


def section(name: str, values: dict[str, str | None], *inner: str) -> str:
    lines = (f"{key}: {value}\n" for key, value in values.items() if value is not None)
    return f"{name} {{\n{''.join(lines)}{''.join(inner)}}}\n"


def generate(seed: int) -> str:
    """Return the configuration file for a seed."""
    rng = random.Random(seed)
    transport = rng.choice(("knet", "knet", "udpu", "udp"))
    links = rng.choice((1, 2)) if transport == "knet" or rng.random() < 0.2 else 1
    nodes: list[dict[str, str | None]] = [
        {"name": f"n{n}", "nodeid": str(n), **{f"ring{k}_addr": f"10.0.{k}.{n}" for k in range(links)}}
        for n in range(1, rng.randint(2, 5) + 1)
    ]
    parts: dict[str, dict[str, str | None]] = {
        "totem": {"version": "2", "cluster_name": "test", "transport": transport},
        "interface": {"linknumber": "0"},
        "last node": nodes[-1],
        "quorum": {"provider": "corosync_votequorum"},
        "device": {"model": "net", "votes": "1"},
    }
    has_device = rng.random() < 0.3
    for _ in range(rng.randint(1, 4)):
        part = rng.choice(("totem", "totem", "interface", "last node", "quorum", "quorum", "device"))
        key = rng.choice(list(VALUES[part]))
        parts[part][key] = rng.choice(VALUES[part][key])
    device = section("device", parts["device"], section("net", {"host": "10.0.0.99"})) if has_device else ""
    return (
        section("totem", parts["totem"], section("interface", parts["interface"]))
        + section("nodelist", {}, *(section("node", node) for node in nodes))
        + section("quorum", parts["quorum"], device)
        + LOCAL
    )


def corosync_error(config: str) -> str:
    """Start corosync and return its last message if it exits, or an empty string if it forms a ring."""
    command = ("unshare", "--net", "--mount", "--uts", "--pid", "--fork", "--kill-child", "sh", "-ec", START)
    last = "no output"
    with subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True) as process:
        assert process.stdin is not None
        assert process.stdout is not None
        process.stdin.write(config)
        process.stdin.close()
        for line in process.stdout:
            if "A new membership" in line:
                process.kill()
                return ""
            last = last if "Corosync Cluster Engine exiting" in line else line.strip() or last
    return last


def harness_error(config: str) -> str:
    try:
        parsed = read(config, Path("corosync.conf"))
    except ScenarioError as error:
        return error.problems[0].message
    return next((problem.message for problem in corosync_3_errors(parsed, Path("corosync.conf"))), "")


def main() -> int:
    parser = argparse.ArgumentParser(
        description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter
    )
    parser.add_argument("--cases", type=int, default=200)
    parser.add_argument("--first-seed", type=int, default=0)
    options = parser.parse_args()
    agreed = rejected = 0
    for seed in range(options.first_seed, options.first_seed + options.cases):
        config = generate(seed)
        theirs, ours = corosync_error(config), harness_error(config)
        rejected += bool(theirs)
        if bool(theirs) == bool(ours):
            agreed += 1
        else:
            print(
                f"seed {seed}\n  corosync: {theirs or 'starts'}\n  harness:  {ours or 'accepted'}", flush=True
            )
    print(f"{agreed} of {options.cases} agree; corosync rejects {rejected}")
    return int(agreed != options.cases)


if __name__ == "__main__":
    sys.exit(main())
