"""The optional kernel features that only the commands and programs of a host use.

``mcast doctor`` tries all of them. The report of a failure names those that its programs may have needed.
"""

import platform
import socket
from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from ipaddress import ip_address

from _mcast.errors import LabError
lazy from _mcast.analysis.observations.history import History
lazy from _mcast.analysis.observations.program_records import ProgramStarted
lazy from _mcast.config.linux_commands import parse_command
lazy from _mcast.plan.types.routing import stays_on_link
from ..child_process import call_in_child
lazy from ..common.inspection import inspected_streams
lazy from ..netns.linux import userns
lazy from ..netns.linux.error_hints import hint_for_errno
lazy from ..netns.linux.namespaces import create_namespace, inside
lazy from ..netns.linux.tools import find_tool

_MRT_INIT = 200
_USE_VIRTUAL = "or use --backend virtual"


@dataclass(frozen=True, slots=True, kw_only=True)
class KernelFeature:
    """A feature and its kernel options. Modules load on demand, so a missing feature is usually not built."""

    name: str
    options: str
    command: str = ""
    """A command that needs the feature. Multicast routing has none, and is tried with a socket."""
    words: str
    """The words in a program's command line that suggest a need for the feature."""


VLANS = KernelFeature(
    name="802.1Q VLANs",
    options="CONFIG_VLAN_8021Q (modprobe 8021q)",
    command="ip link add link v0 name v0.2 type vlan id 2",
    words="vlan",
)
VLAN_FILTERING = KernelFeature(
    name="bridge VLAN filtering",
    options="CONFIG_BRIDGE_VLAN_FILTERING",
    command="ip link add name br0 type bridge vlan_filtering 1",
    words="vlan_filtering",
)
BONDING = KernelFeature(
    name="bonding",
    options="CONFIG_BONDING (modprobe bonding)",
    command="ip link add name b0 type bond",
    words="bond",
)
MULTICAST_ROUTING = KernelFeature(
    name="multicast routing",
    options="CONFIG_IP_MROUTE",
    words="igmpproxy mcproxy mrouted pimd smcrouted",
)
FEATURES = (
    VLANS,
    VLAN_FILTERING,
    BONDING,
    KernelFeature(
        name="netem",
        options="CONFIG_NET_SCH_NETEM (modprobe sch_netem)",
        command="tc qdisc add dev v0 root netem delay 1ms",
        words="netem",
    ),
    KernelFeature(
        name="nftables firewalls",
        options="CONFIG_NF_TABLES_INET",
        command="nft table inet t { chain c { type filter hook input priority 0 ; } ; }",
        words="nft",
    ),
    KernelFeature(
        name="NAT",
        options="CONFIG_NF_TABLES_IPV4, CONFIG_NFT_NAT and CONFIG_NFT_MASQ (modprobe nft_masq)",
        command="nft table ip t { chain c { type nat hook postrouting priority 100 ; masquerade ; } ; }",
        words="nat",
    ),
    KernelFeature(
        name="IP sets",
        options="CONFIG_IP_SET_HASH_IP (modprobe ip_set_hash_ip)",
        command="ipset create s hash:ip",
        words="ipset",
    ),
    KernelFeature(
        name="IPsec policies",
        options="CONFIG_XFRM_USER (modprobe xfrm_user)",
        command="ip xfrm policy add dst 10.9.0.0/24 dir out action block",
        words="xfrm",
    ),
    MULTICAST_ROUTING,
)


def try_features(features: Sequence[KernelFeature]) -> Iterator[tuple[KernelFeature, str, str]]:
    """Yield each feature with its error and the remedy. The error is empty if the feature works.

    The caller must be an isolated child process, with which the network namespace of the attempts vanishes.
    """
    from ..netns.hosts.commands import run_commands  # noqa: PLC0415  only the child loads the backend

    with inside(create_namespace()):
        run_commands([parse_command("ip link add name v0 type veth peer name v1")])
        for feature in features:
            error, remedy = "", f"use a kernel with {feature.options}, {_USE_VIRTUAL}"
            if feature.command:
                command = parse_command(feature.command)
                error = run_commands([command])[0].error.partition("\n")[0]
                remedy = remedy if find_tool(command.argv[0]) else f"install {command.argv[0]}"
            else:
                try:
                    with socket.socket(socket.AF_INET, socket.SOCK_RAW, socket.IPPROTO_IGMP) as sock:
                        sock.setsockopt(socket.IPPROTO_IP, _MRT_INIT, 1)
                except OSError as rejection:
                    error, remedy = str(rejection), hint_for_errno(rejection.errno, remedy)
            yield feature, error, remedy


def describe_missing_features(history: History) -> Iterator[str]:
    """Name each feature that a run's programs may have needed, if the run used a host kernel without it."""
    if history.started is None or history.started.kernel != platform.release():
        return
    users = {feature: user for feature in FEATURES if (user := _find_user(history, feature))}
    if not users:
        return
    try:
        results = call_in_child(lambda: _try_in_isolation(list(users)))
    except LabError:  # a failed probe must not hide the failure that is being reported
        return
    for feature, error, remedy in results:
        if error:
            program = f"{users[feature].program} on {users[feature].host}"
            fix = remedy.replace(_USE_VIRTUAL, 'or the backend "virtual"')  # pytest has another option
            yield f"this host does not support {feature.name}, which {program} may need; fix: {fix}"


def _try_in_isolation(features: Sequence[KernelFeature]) -> list[tuple[KernelFeature, str, str]]:
    userns.isolate()
    return list(try_features(features))


def _find_user(history: History, feature: KernelFeature) -> ProgramStarted | None:
    """Return the first program that may need a feature, or None.

    Any program on a router may be a routing daemon, unless the lab forwards for that router.
    """
    user = next(history.programs.mentioning(frozenset(feature.words.split())), None)
    if user is not None or feature is not MULTICAST_ROUTING or not _has_routable_group(history):
        return user
    routers = {host.owner for host in history.plan.routers if host.forwards} - {*history.userspace_routers}
    running = (run.started for run in history.programs.executions if run.exited is None)
    return next((started for started in running if started.host in routers), None)


def _has_routable_group(history: History) -> bool:
    groups = [stream.group for stream in inspected_streams(history.plan)]
    groups += (ip_address(channel.group) for log in history.multicast.values() for channel in log.sent)
    return not all(map(stays_on_link, groups))
