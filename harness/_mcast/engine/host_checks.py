"""Host capability checks. Each check attempts the actual operation and reports the result.

Checks that modify kernel state run in a forked child that isolates itself first, so they are invisible to the
host and leave nothing behind. Each failed check includes a suggested fix and the features that it affects.
"""

import os
import platform
import shutil
from collections.abc import Callable, Iterator, Sequence
from dataclasses import dataclass
from functools import partial
from ipaddress import IPv4Address
from pathlib import Path

from ..errors import HarnessError, HostError, LabError
from ..net.sockets.platform import is_linux, system_name
from .child_process import call_in_child
from .kernels import cache
from .kernels.support import is_supported_host
from .runner import backends, kernel_features
lazy from ..net.protocols.dialect import Dialect
lazy from ..net.sockets.packet import Tap
lazy from ..plan.types.impairment import Impairment
lazy from .images import installation
lazy from .kernels import building
lazy from .netns.hosts.kernel_report_filter import mute_kernel
lazy from .netns.links.fabric import Fabric
lazy from .netns.links.losses import Losses
lazy from .netns.links.wiring import HostSpec, SwitchSpec
lazy from .netns.linux import error_hints, namespaces, userns
lazy from .netns.linux.namespaces import inside
lazy from .netns.linux.sockets import INTERFACE
lazy from .netns.sandbox.sandboxes import SANDBOX_HINT, Sandboxes
lazy from .netns.switches import kernel_bridge
lazy from .netns.switches.data_plane import DataPlane
lazy from .runner import workers
lazy from .runner.trial import try_lab

COROSYNC = "corosync"
VIRTUAL_TIME = "virtual time"
MMDEBSTRAP = "mmdebstrap"
DEBIAN_KEYRING = "debian-archive-keyring"
SUBORDINATE_IDS = "subordinate IDs"
VLANS = kernel_features.VLANS.name
VLAN_FILTERING = kernel_features.VLAN_FILTERING.name
BONDING = kernel_features.BONDING.name
FDS_PER_NODE = 6
"""The number of file descriptors that a lab needs per node.

The descriptors are used for the network namespace, a netlink socket, a capture socket, and the sockets of two
streams and of full-mesh traffic.
"""
_MNEXEC, _MININET_LABS = "mnexec", "labs built by Mininet (--backend mininet)"
_RESERVED_FDS = 64
_MANY_NODES = 1000
_SYSTEM_PATH = "/usr/local/sbin:/usr/sbin:/sbin"
"""Directories for administrative tools, which are often missing from an ordinary user's PATH."""
_KEYRINGS = Path("/usr/share/keyrings")
_PER_NAMESPACE_NETFILTER = (5, 3)
"""The first kernel version in which bridge-nf-call-iptables is per network namespace."""


@dataclass(frozen=True, slots=True, kw_only=True)
class Finding:
    """The result of one capability check. ``needed`` means that no lab can run without the capability."""

    name: str
    ok: bool
    detail: str
    needed: bool = False
    cure: str = ""
    cost: str = ""


def run_host_checks() -> tuple[Finding, ...]:
    """Run all checks and return their results, with the required capabilities first."""
    if not is_linux():
        return tuple(_system_checks())
    backends.preload(backends.NETNS, with_tools=False)  # each child process would repeat the imports
    checks = (*_system_checks(), *run_kernel_checks(), *_limits(), *_tools(), *_images())
    return (*checks, *_trial_labs(checks), *_virtual_time())


# --- read-only checks -------------------------------------------------------------------------------------


def _system_checks() -> Iterator[Finding]:
    yield Finding(
        name="Linux",
        ok=is_linux(),
        detail=f"Linux {platform.release()}" if is_linux() else f"this host runs {system_name()}",
        needed=True,
        cure="run on Linux, or in a Linux virtual machine",
        cost="labs and the live network tools are unavailable; all other commands work",
    )


def _limits() -> Iterator[Finding]:
    backlog = _number("/proc/sys/net/core/netdev_max_backlog")
    yield Finding(
        name="netdev_max_backlog",
        ok=backlog is None or backlog >= 1000,
        detail="cannot be read on this host" if backlog is None else f"{backlog} frames per core",
        cure="sysctl -w net.core.netdev_max_backlog=5000",
        cost="this host drops traffic bursts in large labs, which makes those runs inconclusive",
    )
    calls = _number("/proc/sys/net/bridge/bridge-nf-call-iptables")
    yield Finding(
        name="br_netfilter",
        ok=not calls or _kernel() >= _PER_NAMESPACE_NETFILTER,
        detail="not loaded"
        if calls is None
        else f"bridge-nf-call-iptables = {calls}; labs have a separate setting",
        cure="sysctl -w net.bridge.bridge-nf-call-iptables=0",
        cost="the host's iptables rules may drop frames on the labs' bridges",
    )


def _tools() -> Iterator[Finding]:
    for tool, package, use in (
        (COROSYNC, "corosync", "the real corosync in rehearsals, replicas or scenarios"),
        ("iptables", "iptables", "scenarios whose nodes have iptables rules"),
        (
            "nft",
            "nftables",
            "scenarios whose nodes have nft rules, and inspection of switch tables in a persistent lab",
        ),
        (
            "ovs-vswitchd",
            "openvswitch-switch",
            "switches that use the ovs or ovs-strict profile without the setting 'emulated: on'",
        ),
        ("ssmpingd", "ssmping", "scenarios that run the real ssmping, asmping or mcfirst (tool: system)"),
        ("ip", "iproute2", 'ip, bridge and tc under "linux", and on the nodes of a persistent lab'),
        (
            "nsenter",
            "util-linux",
            "the nsenter commands printed by mcast run --hold (mcast shell works without it)",
        ),
        ("tcpdump", "tcpdump", "tcpdump on the nodes of a persistent lab (mcast capture works without it)"),
        (MMDEBSTRAP, "mmdebstrap", "images of Debian releases"),
        ("skopeo", "skopeo", "images from archives and registries"),
        ("umoci", "umoci", "images from archives and registries"),
        (_MNEXEC, "mininet", _MININET_LABS),
    ):
        path = shutil.which(tool) or shutil.which(tool, path=_SYSTEM_PATH)
        yield Finding(
            name=tool,
            ok=path is not None,
            detail=path or "not installed",
            cure=f"apt-get install {package}",
            cost=f"you cannot use {use}",
        )


def _images() -> Iterator[Finding]:
    has_keys = any(_KEYRINGS.glob(f"{DEBIAN_KEYRING}.*"))
    yield Finding(
        name=DEBIAN_KEYRING,
        ok=has_keys,
        detail="installed" if has_keys else "not installed",
        cure=f"apt-get install {DEBIAN_KEYRING}",
        cost="you cannot use images of Debian releases",
    )
    if os.geteuid() != 0:
        cost = "you cannot use installed Debian images, from which nodes boot"
        cure = "apt-get install uidmap"
        yield _try(SUBORDINATE_IDS, installation.require_subordinate_ids, cure=cure, cost=cost)


def _virtual_time() -> Iterator[Finding]:
    cost = "replicas, rehearsals and tests of programs run in real time, with this host's kernel features"
    try:
        release = cache.release(cache.find())
        backends.check_available(backends.VIRTUAL)
    except HostError as error:
        cure = error.cure if is_supported_host() else "use an x86-64 Linux host"
        if cure == cache.REMEDY:
            cure = _kernel_remedy()
        yield Finding(name=VIRTUAL_TIME, ok=False, detail=error.missing, cure=cure, cost=cost)
        return
    yield Finding(name=VIRTUAL_TIME, ok=True, detail=f"Linux {release}", cure=cache.BUILD, cost=cost)


def _kernel_remedy() -> str:
    """Offer the kernel wheel, and the build with the packages that this host lacks for it."""
    build = f"run {cache.BUILD}"
    if lacking := building.missing(None):
        build = f"apt-get install {' '.join(item.package for item in lacking)}, and {build}"
    wheel = f"{cache.WHEEL_PACKAGE}-{cache.WHEEL_SERIES}.*.whl"
    return f"download {wheel} from this release's page, and install that file with pip; or {build}"


def _kernel() -> tuple[int, ...]:
    numbers = platform.release().split("-")[0].split(".")[:2]
    return tuple(int(number) for number in numbers if number.isdigit())


def _number(path: str) -> int | None:
    try:
        return int(Path(path).read_text(encoding="ascii"))
    except OSError, ValueError:
        return None


# --- checks that change kernel state ----------------------------------------------------------------------

_NO_LABS = "labs cannot run; mcast check, mcast plan and mcast judge still work"
_REPORT = "report this as a bug and include the traceback above"
_SWITCH = "probe"
_PORT = "p1"
_HOST = "n1"
_BRIDGE_QUERIER = "querier state of Linux bridges"
_BRIDGE_FAMILY = "nftables in the bridge family"
_EGRESS_HOOK = "nftables egress hook (frame loss on links)"
_FORWARDING = "nftables fwd (frame loss that the sender cannot see)"
DATA_PLANE_CHECKS = (_BRIDGE_QUERIER, _BRIDGE_FAMILY, _EGRESS_HOOK, _FORWARDING)
"""The names of the checks for optional features that switches and links use."""


def run_kernel_checks(*, with_optional: bool = True) -> tuple[Finding, ...]:
    """Run the kernel checks in an isolated child process, whose resources vanish when it exits.

    ``with_optional`` includes the features that only the commands and programs of a host use.
    """
    try:
        return call_in_child(lambda: tuple(_probe_kernel(with_optional=with_optional)))
    except LabError as error:
        return (
            Finding(
                name="kernel probes",
                ok=False,
                detail=str(error),
                needed=True,
                cure=_REPORT,
                cost="the capabilities of this host could not be determined",
            ),
        )


def _trial_labs(checks: Sequence[Finding]) -> Iterator[Finding]:
    """Start a lab on each backend in real time to which the other checks have found no obstacle."""
    if any(check.needed and not check.ok for check in checks):
        return
    namespaces = _try(
        "lab in namespaces", partial(_start_lab, backends.NETNS), cure=_REPORT, cost=_NO_LABS, needed=True
    )
    yield namespaces
    if namespaces.ok and any(check.name == _MNEXEC and check.ok for check in checks):
        cost = f"you cannot use {_MININET_LABS}"
        yield _try("lab in Mininet", partial(_start_lab, "mininet"), cure=_REPORT, cost=cost)


def _start_lab(name: str) -> None:
    backend = backends.create(name)
    backend.check_host()
    if error := call_in_child(partial(try_lab, backend)):
        raise error


def _probe_kernel(*, with_optional: bool) -> Iterator[Finding]:
    """Check privileges, networking, packet sockets and nftables. Each check depends on the previous check."""
    yield _try(
        "process monitoring (pidfd)",
        workers.check_host,
        needed=True,
        cure=workers.PIDFD_HINT,
        cost=_NO_LABS,
    )
    root = userns.has_capabilities()
    try:
        userns.isolate()
    except HostError as error:
        yield Finding(
            name="privileges",
            ok=False,
            detail=error.missing,
            needed=True,
            cure=error.cure,
            cost=_NO_LABS,
        )
        return
    detail = (
        "root" if root else "unprivileged user namespace; receive buffers are limited to net.core.rmem_max"
    )
    yield Finding(name="privileges", ok=True, detail=detail, needed=True)
    yield _files(namespaces.raise_fd_limit())
    yield from _probe_network(with_optional=with_optional)


def _files(limit: int) -> Finding:
    nodes = (limit - _RESERVED_FDS) // FDS_PER_NODE
    return Finding(
        name="open files",
        ok=nodes >= _MANY_NODES,
        detail=f"{limit}, enough for labs of up to about {nodes} nodes",
        cure="ulimit -Hn 65536 (or set LimitNOFILE= in the systemd service)",
        cost=f"labs with more than {nodes} nodes cannot run",
    )


def _probe_network(*, with_optional: bool) -> Iterator[Finding]:
    host = HostSpec(
        name=_HOST,
        mac="02:00:00:00:00:01",
        address=IPv4Address("10.0.0.1"),
        prefix_length=24,
        switch=_SWITCH,
        port=_PORT,
        port_mac="02:00:00:00:01:01",
    )
    switch = SwitchSpec(name=_SWITCH, mac="02:00:00:00:02:01", options={"mcast_snooping": 1})
    fabric = Fabric(switches=(switch,), hosts=(host,))
    built = _try(
        "namespaces, veth, bridge with IGMP snooping",
        fabric.build,
        needed=True,
        cure=error_hints.NETWORKS,
        cost=_NO_LABS,
    )
    yield built
    if built.ok:
        yield _probe_bridge(fabric)
        yield from _probe_data_plane(fabric)
    if built.ok and with_optional:
        yield _probe_sandbox(fabric)
        yield from _probe_host_features()
    fabric.close()


def _probe_bridge(fabric: Fabric) -> Finding:
    def read_querier() -> None:
        fabric.bridge_options(_SWITCH, {"mcast_querier": 1})
        if not kernel_bridge.queriers_in(fabric.bridge_link(_SWITCH)):
            raise HostError(
                "the kernel does not report the bridge's current querier", error_hints.BRIDGE_QUERIER
            )

    return _try(
        _BRIDGE_QUERIER,
        read_querier,
        cure=error_hints.BRIDGE_QUERIER,
        cost="tables and explanations do not show the querier of native Linux bridges",
    )


def _probe_sandbox(fabric: Fabric) -> Finding:
    def enter_sandbox() -> None:
        rooms = Sandboxes("")
        try:
            rooms.enter(_HOST, fabric.host_fd(_HOST))
        finally:
            rooms.close()

    return _try(
        "programs on the nodes of a persistent lab",
        enter_sandbox,
        cure=SANDBOX_HINT,
        cost="mcast exec, mcast shell and mcast capture do not work",
    )


def _probe_data_plane(fabric: Fabric) -> Iterator[Finding]:
    namespace = fabric.switch_fd(_SWITCH)

    def open_tap() -> None:
        with inside(namespace):
            Tap(_PORT).close()

    yield _try(
        "packet sockets (AF_PACKET)",
        open_tap,
        needed=True,
        cure="use a kernel with CONFIG_PACKET (modprobe af_packet)",
        cost="labs cannot run, because switches cannot receive IGMP messages",
    )
    yield _try(
        _BRIDGE_FAMILY,
        lambda: DataPlane(namespace).install(),
        cure=error_hints.DATA_PLANE,
        cost="only the linux-bridge switch profile is available",
    )

    def lose(*, unnoticed: bool) -> None:
        losses = Losses(namespace, _PORT, unnoticed=unnoticed)
        losses.set((Impairment(loss=0.5, larger_than=1000),))
        losses.set(())
        losses.close()

    def use_egress_hook() -> None:
        lose(unnoticed=False)
        with inside(fabric.host_fd(_HOST)):
            mute_kernel(INTERFACE, Dialect)

    yield _try(
        _EGRESS_HOOK,
        use_egress_hook,
        cure=error_hints.EGRESS_HOOK,
        cost="frame loss, silent link failures, partitions and access lists cannot be simulated, "
        "and nodes cannot use the 'host' key",
    )
    yield _try(
        _FORWARDING,
        lambda: lose(unnoticed=True),
        cure=error_hints.FORWARDING,
        cost="frame loss cannot be simulated for native Open vSwitch or the installed kronosnet",
    )


def _probe_host_features() -> Iterator[Finding]:
    for feature, error, remedy in kernel_features.try_features(kernel_features.FEATURES):
        cost = '"linux" commands and replicas cannot use this feature in this host\'s kernel'
        if feature is kernel_features.MULTICAST_ROUTING:
            cost = 'routing daemons such as pimd cannot run, and "routes" support only plain firewall rules'
        yield Finding(name=feature.name, ok=not error, detail=error or "works", cure=remedy, cost=cost)


def _try(name: str, do: Callable[[], object], *, cure: str, cost: str, needed: bool = False) -> Finding:
    try:
        do()
    except HostError as error:
        return Finding(name=name, ok=False, detail=error.missing, needed=needed, cure=error.cure, cost=cost)
    except OSError as error:
        cure = error_hints.hint_for_errno(error.errno, cure)
        return Finding(name=name, ok=False, detail=str(error), needed=needed, cure=cure, cost=cost)
    except HarnessError as error:
        return Finding(name=name, ok=False, detail=str(error), needed=needed, cure=cure, cost=cost)
    return Finding(name=name, ok=True, detail="works", needed=needed)
