"""Faults that make a step ineffective although its commands succeed. ``follow`` runs in the guest."""

import json
import re
import time
from collections.abc import Callable, Iterator, Sequence
from contextlib import AbstractContextManager, ExitStack, contextmanager
from dataclasses import dataclass
from functools import partial
from typing import Any

from benchmarks.agreement.runbook_cases.follower import CommandFailedError, Follower, Step, start_site
from benchmarks.agreement.runbook_lab import LabError, system
from benchmarks.agreement.runbook_lab.site import Site
from support.changes.rollouts.rollouts import ROLLOUTS

_RECOVERY_S = 300
_EXPIRY_S = 300
"""Longer than the 260 s after which a switch forgets a group that has no querier."""
_SPARSE_POLLING = "seq() { command seq $((($1 + 9) / 10)); }; sleep() { command sleep $(($1 * 10)); }\n"
"""Starting a process is expensive in the lab, so a failing check polls less often until its deadline."""


@dataclass(frozen=True, slots=True)
class Disturbance:
    """A fault during the first step that matches ``step``, and during ``further_steps`` after it.

    If ``is_late`` is true, the fault begins after the commands, which would otherwise remove it.
    """

    title: str
    step: str
    fault: Callable[[Site], AbstractContextManager[None]]
    further_steps: int = 0
    is_late: bool = False


@contextmanager
def _switch_flag(name: str, flag: str, site: Site) -> Iterator[None]:
    bridge = site.switches[name].bridge
    setattr(bridge, flag, True)
    yield
    setattr(bridge, flag, False)


@contextmanager
def _dropped_frames(host: str, adapter: str, match: str, site: Site) -> Iterator[None]:
    """Make the switch of an adapter drop some frames. "<port>" in ``match`` stands for the adapter's port."""
    switch, port = site.far_ends[host, adapter]
    nft = ["nsenter", f"--net=/run/netns/{switch}", "nft", "-f", "-"]
    # br_netfilter makes untagged IP packets skip a chain with the priority 0.
    rules = f"""add table bridge fault
add chain bridge fault forward {{ type filter hook forward priority -200; }}
add rule bridge fault forward {match.replace("<port>", port)} counter drop
"""
    system.require(nft, rules)
    yield
    system.log(system.require(nft, "list table bridge fault\n"))
    system.require(nft, "delete table bridge fault\n")


@contextmanager
def _port_down(host: str, adapter: str, site: Site) -> Iterator[None]:
    switch, port = site.far_ends[host, adapter]
    system.require(["ip", "-n", switch, "link", "set", port, "down"])
    yield
    system.require(["ip", "-n", switch, "link", "set", port, "up"])


@contextmanager
def _port_outside_lag(host: str, adapter: str, site: Site) -> Iterator[None]:
    """Take a port out of its LAG, so that it has a carrier but sends no LACP frames."""
    switch, port = site.far_ends[host, adapter]
    (link,) = json.loads(system.require(["ip", "-n", switch, "-j", "link", "show", "dev", port]))
    batch = ["ip", "-n", switch, "-batch", "-"]
    system.require(batch, f"link set {port} nomaster\nlink set {port} up\n")
    yield
    system.require(batch, f"link set {port} down\nlink set {port} master {link['master']}\n")


@contextmanager
def _idle_program(host: str, program: str, site: Site) -> Iterator[None]:
    """Replace a program of one host with one that only succeeds."""
    path = site.hosts[host].require(f"readlink -f $(command -v {program})").strip()
    site.hosts[host].require(f"mount --bind /usr/bin/true {path}")
    yield
    site.hosts[host].require(f"umount {path}")


@contextmanager
def _ignored_verb(host: str, verb: str, site: Site) -> Iterator[None]:
    site.hosts[host].services.ignored_verbs.add(verb)
    yield
    site.hosts[host].services.ignored_verbs.remove(verb)


def _drop(host: str, adapter: str, match: str) -> Callable[[Site], AbstractContextManager[None]]:
    return partial(_dropped_frames, host, adapter, match)


@contextmanager
def _without_jumbo_frames(site: Site) -> Iterator[None]:
    match = "meta length > 1600"
    with _dropped_frames("db2", "eno1", match, site), _dropped_frames("db2", "eno2", match, site):
        yield


_MULTICAST_TO_PORT = "oifname <port> ip daddr 239.0.0.0/8"
DISTURBANCES = {
    "nexus-missing-querier": (
        Disturbance(
            "the new querier is silent", "apply core", partial(_switch_flag, "core", "is_querier_silent")
        ),
    ),
    "nexus-querier-move": (
        Disturbance("db1 receives no multicast", "apply tor", _drop("db1", "em1", _MULTICAST_TO_PORT)),
        Disturbance("db3 receives no multicast", "apply tor", _drop("db3", "em1", _MULTICAST_TO_PORT)),
        Disturbance(
            "the remaining querier is silent", "apply core", partial(_switch_flag, "tor", "is_querier_silent")
        ),
    ),
    "arista-switch-restarts": (
        Disturbance("leaf1 stays off", "power on leaf1", partial(_switch_flag, "leaf1", "stays_off")),
        Disturbance(
            "a port of leaf1 stays down", "power on leaf1", partial(_port_down, "db3", "eno1"), is_late=True
        ),
        Disturbance("leaf2 stays off", "power on leaf2", partial(_switch_flag, "leaf2", "stays_off")),
    ),
    "arista-second-link": (
        Disturbance("netplan has no effect", "apply db1", partial(_idle_program, "db1", "netplan")),
        Disturbance(
            "the reload has no effect", "reload corosync", partial(_idle_program, "db1", "corosync-cfgtool")
        ),
        Disturbance(
            "the new link is filtered", "reload corosync", _drop("db1", "eno1", "vlan id 50 udp dport 5406")
        ),
    ),
    "mikrotik-lacp-rate": (
        Disturbance(
            "a member does not join the LAG",
            "apply pve1",
            partial(_port_outside_lag, "pve1", "enp1s0f1"),
            is_late=True,
        ),
        Disturbance(
            "a member has no carrier", "apply pve1", partial(_port_down, "pve1", "enp1s0f1"), is_late=True
        ),
    ),
    "arista-jumbo-frames": (
        Disturbance("the switches drop jumbo frames", "apply db2", _without_jumbo_frames),
    ),
    "catalyst-storage-vlan": (
        Disturbance("ifreload has no effect", "apply pve1", partial(_idle_program, "pve1", "ifreload")),
        Disturbance(
            "a trunk lacks the new VLAN", "apply pve2", _drop("pve2", "eno1", "iifname <port> vlan id 30")
        ),
    ),
    "homelab-reboot": (
        Disturbance(
            "pve1 does not reboot", "power off", partial(_ignored_verb, "pve1", "reboot"), further_steps=1
        ),
        Disturbance(
            "corosync does not restart", "restart corosync", partial(_ignored_verb, "pve2", "restart")
        ),
    ),
    "qdevice-maintenance": (
        Disturbance("corosync does not stop", "stop corosync", partial(_ignored_verb, "pve1", "stop")),
        Disturbance("corosync does not start", "start corosync", partial(_ignored_verb, "pve1", "start")),
        Disturbance(
            "the quorum server is unreachable",
            "start corosync",
            _drop("pve1", "eno1", "iifname <port> tcp dport 5403"),
        ),
    ),
}
"""The disturbances of each rollout, in the order in which they are tried."""


def follow(case_folder: str, name: str, runbook: dict[str, Any]) -> dict[str, list[str]]:
    """Follow a runbook up to its last disturbed step. Each such step is then repeated undisturbed."""
    rollout = ROLLOUTS[name]
    site = start_site(case_folder, "old", rollout.layout.stack)
    if rollout.is_repair:
        time.sleep(_EXPIRY_S)
    follower = Follower(site, runbook, is_broken=rollout.is_repair)
    pending = list(DISTURBANCES[name])
    stopped = []
    last_index = 0
    try:
        for index, step in enumerate(follower.steps):
            if not pending and index > last_index:
                break
            while pending and re.search(pending[0].step, step["step"]):
                disturbance = pending.pop(0)
                last_index = index + disturbance.further_steps
                if _is_stopped(site, follower, disturbance, follower.steps[index : last_index + 1]):
                    stopped.append(disturbance.title)
                else:
                    follower.report("not detected", disturbance.title)
            follower.follow_step(step)
    except CommandFailedError as error:
        follower.report("command fails", str(error))
    site.save_logs()
    if pending and not follower.problems:
        raise LabError(f'no step matches "{pending[0].step}"')
    return {"stopped": stopped, "problems": follower.problems}


def _is_stopped(site: Site, follower: Follower, disturbance: Disturbance, steps: Sequence[Step]) -> bool:
    """Perform some steps during a disturbance, and return whether a check on a host fails."""
    system.log(f"=== disturbance: {disturbance.title}")
    was_whole = site.is_whole()
    failure = None
    with ExitStack() as faults:
        if not disturbance.is_late:
            faults.enter_context(disturbance.fault(site))
        for step in steps:
            follower.enter(disturbance.title, step["commands"])
            if disturbance.is_late and step is steps[0]:
                faults.enter_context(disturbance.fault(site))
            time.sleep(step["wait_s"])
            if failure := next(follower.failed_checks(step, kinds=["shell"], prelude=_SPARSE_POLLING), None):
                break
    system.log(f"=== end of the disturbance: {failure}")
    # The next attempt must not fail because of this disturbance.
    if was_whole:
        system.wait_until(site.is_whole, _RECOVERY_S)
    return failure is not None
