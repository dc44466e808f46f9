"""A Linux bridge or an Open vSwitch with random settings, configured with iproute2 and ovs-vsctl.

Nothing here uses the harness. The expected values follow from ip-link(8), bridge(8) and
ovs-vswitchd.conf.db(5). Every switch is built in a new network namespace.
"""

import ctypes
import os
import subprocess
import tempfile
import time
from collections.abc import Iterator
from contextlib import ExitStack, contextmanager
from pathlib import Path
from random import Random

CLONE_NEWNET = 0x40000000
PORTS = 4
RFC_BEHAVIOUR = {
    "floods_ipv4_link_local": True,
    "newest_mld_version": 2,
    "newest_version": 3,
    "lookup": "ip",
    "any_source_in_ssm": True,
    "floods_link_groups": False,
    "checks": (),
    "report_suppression": False,
}


def run(*commands: str) -> None:
    """Run commands whose arguments contain no spaces."""
    for command in commands:
        subprocess.run(command.split(), check=True, stdout=subprocess.DEVNULL)


class RandomSwitch:
    """The settings that both kinds of switch have. ``scale`` shortens the configurable timers."""

    base = ""

    def __init__(self, seed: int, scale: float) -> None:
        self.rng = rng = Random(f"{self.base} {seed}")
        self.scale = scale
        self.interfaces = [f"e{number}" for number in range(1, rng.choice((3, 4)) + 1)]
        self.snooping = rng.random() < 0.9
        self.router_port = rng.randint(1, len(self.interfaces)) if rng.random() < 0.15 else 0
        self.membership_s = self.timer(40, 290)
        self.has_querier = False
        self.max_timer_s = 310 * scale

    def timer(self, shortest_s: int, longest_s: int) -> int:
        """Return a random number of seconds."""
        return max(2, round(self.rng.uniform(shortest_s, longest_s) * self.scale))

    def expected(self) -> dict[str, object]:
        """Return the true value of each setting that a calibration may report."""
        raise NotImplementedError

    def configure(self, stack: ExitStack) -> None:
        """Create the switch with the ports s1 to s4."""
        raise NotImplementedError

    def wait_until_forwarding(self) -> None:
        """Wait for the spanning tree, if there is one."""
        for _ in range(60):
            states = subprocess.run(["bridge", "link"], capture_output=True, text=True, check=True).stdout
            if "listening" not in states and "learning" not in states:
                return
            time.sleep(1)

    @contextmanager
    def built(self, loss_percent: int = 0) -> Iterator[None]:
        """Move this process to a new namespace, in which e1 to e4 are cabled to the switch."""
        if ctypes.CDLL(None, use_errno=True).unshare(CLONE_NEWNET):
            raise OSError(ctypes.get_errno(), "cannot create a network namespace")
        Path("/proc/sys/net/ipv6/conf/default/disable_ipv6").write_text("1")
        Path("/proc/sys/net/ipv4/igmp_link_local_mcast_reports").write_text("0")
        for number in range(1, PORTS + 1):
            run(f"ip link add e{number} type veth peer name s{number}")
            run(f"ip link set e{number} up", f"ip link set s{number} up")
        if loss_percent:
            # A drop would report an error to the sender, which a lossy cable does not.
            run(
                "nft add table netdev loss",
                "ip link add sink up type veth peer name drain",
                "ip link set drain up",
            )
            for number in range(1, PORTS + 1):
                for name in (f"e{number}", f"s{number}"):
                    hook = f"{{ type filter hook egress device {name} priority 10 ; }}"
                    run(f"nft add chain netdev loss {name} {hook}")
                    run(f"nft add rule netdev loss {name} numgen random mod 100 < {loss_percent} fwd to sink")
        with ExitStack() as stack:
            self.configure(stack)
            time.sleep(2)  # the kernel reports carrier changes once a second
            yield


class LinuxBridge(RandomSwitch):
    """The kernel bridge."""

    base = "linux-bridge"

    def __init__(self, seed: int, scale: float) -> None:
        super().__init__(seed, scale)
        rng = self.rng
        self.has_querier = rng.random() < 0.35
        self.has_address = rng.random() < 0.5
        self.version = rng.choice((2, 3))
        self.querier_s, self.query_s = self.timer(130, 290), self.timer(30, 125)
        if self.has_querier:  # otherwise, delivery would depend on the unknown phase of the querier
            self.membership_s = max(self.membership_s, self.query_s + self.timer(30, 60))
        self.response_s = min(rng.choice((2, 5, 10)), self.query_s - 1)
        self.count, self.last_member_s = rng.randint(1, 4), rng.choice((0.5, 1.0, 2.0))
        self.fast_leave = rng.random() < 0.3
        self.spanning_tree = rng.random() < 0.2

    def configure(self, stack: ExitStack) -> None:
        del stack
        options = {
            "mcast_snooping": self.snooping,
            "mcast_querier": self.has_querier,
            "mcast_query_use_ifaddr": self.has_address,
            "mcast_igmp_version": self.version,
            "mcast_membership_interval": self.membership_s * 100,
            "mcast_querier_interval": self.querier_s * 100,
            "mcast_query_interval": self.query_s * 100,
            "mcast_query_response_interval": self.response_s * 100,
            "mcast_startup_query_interval": max(self.query_s * 25, 100),
            "mcast_last_member_count": self.count,
            "mcast_last_member_interval": self.last_member_s * 100,
            "stp_state": self.spanning_tree,
        }
        run(
            "ip link add br0 type bridge " + " ".join(f"{key} {int(value)}" for key, value in options.items())
        )
        if self.has_address:
            run("ip address add 10.77.0.250/24 dev br0")
        for number in range(1, PORTS + 1):
            run(f"ip link set s{number} master br0")
            run(f"bridge link set dev s{number} fastleave {'on' if self.fast_leave else 'off'}")
        if self.router_port:
            run(f"bridge link set dev s{self.router_port} mcast_router 2")
        run("ip link set br0 up")

    def expected(self) -> dict[str, object]:
        return RFC_BEHAVIOUR | {
            "snooping": self.snooping,
            "mld_snooping": self.snooping,
            "querier": self.has_querier,
            "querier_needs_address": False,
            "queries_from_zero": not self.has_address,
            "unregistered": "router-ports",
            "flood_until": "querier",
            "membership_interval": float(self.membership_s),
            "router_port_interval": float(self.querier_s),
            "last_member_interval": self.last_member_s,
            "last_member_count": self.count,
            "fast_leave": self.fast_leave,
            "source_filtering": self.version == 3,
            "learn_router_from_zero": True,
            "learn_router_from_pim": True,
            "relay_reports_to": "router-ports",
            "relay_records_to": "all",
            "querier_defaults.version": self.version,
            "querier_defaults.query_interval": float(self.query_s),
            "querier_defaults.max_response": float(self.response_s),
            "querier_defaults.robustness": 2,
            "querier_defaults.startup_interval": max(self.query_s / 4, 1.0),
            "querier_defaults.other_querier_interval": float(self.querier_s),
            "querier_defaults.zero_address_wins": True,
        }


class OpenVswitch(RandomSwitch):
    """Open vSwitch with its userspace datapath."""

    base = "ovs"

    def __init__(self, seed: int, scale: float) -> None:
        super().__init__(seed, scale)
        self.membership_s = max(self.membership_s, 15)
        self.floods = self.rng.random() < 0.5
        self.floods_reports = self.rng.random() < 0.3
        self.max_timer_s = max(self.max_timer_s, 190)  # the router port timeout is fixed

    def configure(self, stack: ExitStack) -> None:
        folder = stack.enter_context(tempfile.TemporaryDirectory(prefix="calibration-ovs-"))
        os.environ.update(dict.fromkeys(("OVS_RUNDIR", "OVS_DBDIR", "OVS_LOGDIR", "OVS_SYSCONFDIR"), folder))
        run(f"ovsdb-tool create {folder}/conf.db")
        for command in (
            f"ovsdb-server {folder}/conf.db --remote=punix:{folder}/db.sock",
            f"ovs-vswitchd unix:{folder}/db.sock --enable-dummy --disable-system",
        ):
            daemon = subprocess.Popen(["setpriv", "--pdeathsig", "KILL", *command.split(), "-voff"])
            stack.callback(daemon.wait)
            stack.callback(daemon.kill)
            run("ovs-vsctl --retry --timeout=120 --no-wait init")
        commands = [
            "ovs-vsctl --timeout=120 add-br br0",
            f"set bridge br0 datapath_type=dummy mcast_snooping_enable={str(self.snooping).lower()}",
            f"other_config:mcast-snooping-aging-time={self.membership_s}",
            f"other_config:mcast-snooping-disable-flood-unregistered={str(not self.floods).lower()}",
        ]
        commands[1] = "-- " + commands[1]
        for number in range(1, PORTS + 1):
            is_router = number == self.router_port
            commands += [
                f"-- add-port br0 s{number} other_config:mcast-snooping-flood={str(is_router).lower()}",
                f"other_config:mcast-snooping-flood-reports={str(is_router or self.floods_reports).lower()}",
            ]
        run(" ".join(commands))

    def expected(self) -> dict[str, object]:
        relay = "all" if self.floods_reports else "router-ports"
        return RFC_BEHAVIOUR | {
            "snooping": self.snooping,
            "mld_snooping": self.snooping,
            "querier": False,
            "unregistered": "flood" if self.floods else "router-ports",
            "flood_until": "never",
            "membership_interval": float(self.membership_s),
            "router_port_interval": 180.0,
            "last_member_count": 0,
            "fast_leave": not self.floods_reports,  # such a port ignores leaves (lib/mcast-snooping.c)
            "source_filtering": False,
            "learn_router_from_zero": False,
            "learn_router_from_pim": False,
            "relay_reports_to": relay,
            "relay_records_to": relay,
        }


KINDS = {kind.base: kind for kind in (LinuxBridge, OpenVswitch)}
