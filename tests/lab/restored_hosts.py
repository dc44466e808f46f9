"""Builds hosts with plain commands in network namespaces, records them, and lists their state for comparison.

The functions move the whole process between namespaces, so a test calls them in a child process.
"""

import json
import os
import re
import subprocess
import sys
import time
from ipaddress import ip_address
from pathlib import Path

from _mcast.engine.netns.hosts.commands import run_commands
from _mcast.engine.netns.linux.tools import PATH
from _mcast_site.collect import state
from _mcast_site.collect.agent import answer_all
from _mcast_site.collect.archive import Collection, write_archive
from _mcast_site.collect.kernel_state import collect_kernel_state
from _mcast_site.collect.node import inspect_node
from _mcast_site.ingest.bundles import open_inputs
from _mcast_site.replica.kernel_state.hosts import Snapshots

CLONE_NEWNET = 0x40000000
SOS_COMMANDS = (
    "ip -d address",
    "ip -s -d link",
    "ip route show table all",
    "ip -6 route show table all",
    "ip -4 rule list",
    "ip -6 rule list",
    "ip -s -s neigh show",
    "ip neigh show nud noarp",
    "tc -s qdisc show",
    "bridge -d vlan show",
    "bridge -s -s -d -t fdb show",
)
"""The commands of the networking plugin of sos."""
LISTING = """
ip -d address; ip -4 route show table all; ip rule; ip -6 rule; ip neigh show nud permanent; ip xfrm policy
ip neigh show proxy; ip -6 route show table all | grep -v -e fe80: -e ff00:; bridge vlan; tc qdisc
bridge fdb | grep -e static -e dst
for name in $(tc qdisc | awk '$3 != "0:" {print $5}' | uniq); do
    tc class show dev $name; for hook in "" ingress egress; do tc filter show dev $name $hook; done
done
grep -r --exclude=stable_secret --exclude=accept_dad --exclude-dir=default . /proc/sys/net/ipv[46]/conf \
    /proc/sys/net/ipv4/ip_* /proc/sys/net/ipv4/neigh/*/*_solicit
"""
_VOLATILE = re.compile(
    r"(?m)^\d+: |@if\d+| link-netnsid \d+| nodad| tentative|\w+_timer +\S+|qdisc no.*?(?= state| master|$)"
    r"|(?:port_id|port_no|designated_\w+|tso_max_\w+) \S+"
    r"|(?:index|refcnt|direct_packets_stat|police|link_failure_count|used|bridge_id) \S+"
)


def shell(script):
    """Run a script in the current namespace, and return its output."""
    done = subprocess.run(
        ["/bin/sh", "-c", script], capture_output=True, text=True, env={"PATH": PATH}, check=False
    )
    return done.stdout


def new_namespace():
    os.unshare(CLONE_NEWNET)
    return os.open("/proc/self/ns/net", os.O_RDONLY)


class Namespace:
    """A network namespace with adapters that are down. Their far ends are in a second namespace."""

    def __init__(self, adapters, unplugged=()):
        self.far, self.near = new_namespace(), new_namespace()
        # The kernel delays the carrier of a veth by up to a second if both ends have the same index.
        shell("ip link add name unused type veth peer name unused2; ip link del unused")
        far = f"/proc/{os.getpid()}/fd/{self.far}"
        shell(
            "\n".join(f"ip link add name {name} type veth peer name {name} netns {far}" for name in adapters)
        )
        self.connect(name for name in adapters if name not in unplugged)

    def connect(self, adapters, link_state="up"):
        os.setns(self.far, CLONE_NEWNET)
        shell("\n".join(f"ip link set dev {name} {link_state}" for name in adapters))
        self.enter()

    def enter(self):
        os.setns(self.near, CLONE_NEWNET)

    def build(self, script):
        """Run plain commands, and fail if one of them fails."""
        self.enter()
        assert shell(f"set -e; exec 2>&1\n{script}\necho built") == "built\n", script

    def run(self, commands):
        """Run commands as a replica does, and return the error messages."""
        self.enter()
        results = zip(commands, run_commands(commands), strict=True)
        return [f"{command}: {result.error}" for command, result in results if result.error]

    def listing(self):
        self.enter()
        return [line for line in _VOLATILE.sub("", shell(LISTING)).splitlines() if line]

    def settled_listing(self):
        """Return the state once every interface is operational and has its link-local address."""
        self.enter()
        deadline = time.monotonic() + 20
        while time.monotonic() < deadline:
            links = [line for line in shell("ip -br address").splitlines() if not line.startswith("lo ")]
            if all(" UP " in line and "fe80:" in line for line in links) and not shell(
                "ip address show tentative"
            ):
                break
            time.sleep(0.05)
        return self.listing()

    def differences(self, expected, timeout_s=20):
        """Return the lines by which the state differs, once the kernel has processed its link events."""
        deadline = time.monotonic() + timeout_s
        while (difference := set(self.listing()) ^ set(expected)) and time.monotonic() < deadline:
            time.sleep(0.1)
        return sorted(f"{'-' if line in expected else '+'} {line}" for line in difference)

    def collect(self, host, folder):
        """Write the network part of an archive."""
        self.enter()
        node = inspect_node(answer_all)
        items = (*state.collect_network(answer_all, node), *collect_kernel_state(answer_all, node))
        return write_archive(Collection(host=host, time=node.time, items=items), folder)

    def sosreport(self, host, folder):
        """Write the network part of a sosreport."""
        self.enter()
        root = Path(folder, f"sosreport-{host}-2026-01-05-abcdefg")
        (root / "sos_commands/networking").mkdir(parents=True)
        (root / "hostname").write_text(host)
        names = re.findall(r"(?m)^\d+: ([^:@]+)", shell("ip link"))
        filters = [f"tc -s filter show dev {name}{hook}" for name in names for hook in ("", " ingress")]
        for line in (*SOS_COMMANDS, *filters, "sysctl -a"):
            (root / "sos_commands/networking" / line.replace(" ", "_")).write_text(shell(line))
        return root


def round_trip(healthy_script, change, form, folder):
    """Restore a changed host, reset all suspects and undo the resets. Return the problems of each stage."""
    original = Namespace(["e0", "e1"])
    original.build(healthy_script)
    healthy = original.settled_listing()
    original.build(change)
    changed = original.settled_listing()
    recorded = getattr(original, form)("n1", Path(folder))
    (host,) = Snapshots(open_inputs([recorded])).compare({"n1": [ip_address("10.0.0.11")]})
    replica = Namespace([interface.name for interface in host.state.interfaces if not interface.kind])
    resets = [command for suspect in host.suspects for command in suspect.reset.commands]
    undo = [command for suspect in reversed(host.suspects) for command in suspect.reset.undo]
    return {
        "restore": replica.run(host.state.commands) + replica.differences(changed),
        "reset": replica.run(resets) + replica.differences(healthy),
        "undo": replica.run(undo) + replica.differences(changed),
        "suspects": len(host.suspects),
    }


if __name__ == "__main__":
    json.dump(round_trip(*sys.argv[1:]), sys.stdout)
