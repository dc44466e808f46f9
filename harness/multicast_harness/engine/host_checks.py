"""Host capability checks. Each check attempts the actual operation and reports the result.

Checks that modify kernel state run in a forked child that isolates itself first, so they are invisible to the
host and leave nothing behind. Each failed check includes a suggested fix and the features that it affects.
"""

from __future__ import annotations

import json
import os
import platform
import shutil
import sys
import traceback
from collections.abc import Callable, Iterator
from dataclasses import asdict, dataclass
from ipaddress import IPv4Address
from pathlib import Path
from typing import TYPE_CHECKING

from multicast_harness.engine.kernels import cache
from multicast_harness.engine.kernels._support import require_supported_host
from multicast_harness.errors import HarnessError, HostError
from multicast_harness.net.sockets._platform import is_linux, system_name

if TYPE_CHECKING:
    from multicast_harness.engine.netns.links.fabric import Fabric

FDS_A_NODE = 6
"""File descriptors per node: namespace, netlink, tap, and the sockets of two streams and a mesh."""
_OWN_FDS = 64
_MANY_NODES = 1000
_SYSTEM_PATH = "/usr/local/sbin:/usr/sbin:/sbin"
"""Directories for administrative tools, which are often missing from an ordinary user's PATH."""
_PYTHON_FLOOR = (3, 11)
_OWN_BRIDGE_NETFILTER = (5, 3)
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


def findings() -> tuple[Finding, ...]:
    """Run all checks and return their results, with the required capabilities first."""
    if not is_linux():
        return tuple(_outside())
    return (*_outside(), *_isolated(), *_limits(), *_tools(), _virtual_time())


# --- what can be read -------------------------------------------------------------------------------------


def _outside() -> Iterator[Finding]:
    yield Finding(
        name="Linux",
        ok=is_linux(),
        detail=f"Linux {platform.release()}" if is_linux() else f"this host runs {system_name()}",
        needed=True,
        cure="run on Linux, or in a Linux virtual machine",
        cost="labs and the tools for a live network do not work; all other commands do",
    )
    yield Finding(
        name="Python",
        ok=sys.version_info >= _PYTHON_FLOOR,
        detail=platform.python_version(),
        needed=True,
        cure="install Python 3.11 or later",
        cost="nothing runs",
    )


def _limits() -> Iterator[Finding]:
    backlog = _number("/proc/sys/net/core/netdev_max_backlog")
    yield Finding(
        name="netdev_max_backlog",
        ok=backlog is None or backlog >= 1000,
        detail="cannot be read here" if backlog is None else f"{backlog} frames per core",
        cure="sysctl -w net.core.netdev_max_backlog=5000",
        cost="this machine drops bursts of large labs, and such runs are inconclusive",
    )
    calls = _number("/proc/sys/net/bridge/bridge-nf-call-iptables")
    yield Finding(
        name="br_netfilter",
        ok=not calls or _kernel() >= _OWN_BRIDGE_NETFILTER,
        detail="not loaded" if calls is None else f"bridge-nf-call-iptables = {calls}, labs have their own",
        cure="sysctl -w net.bridge.bridge-nf-call-iptables=0",
        cost="the host's iptables rules may drop frames on the labs' bridges",
    )


def _tools() -> Iterator[Finding]:
    for tool, package, use in (
        ("iptables", "iptables", "scenarios whose nodes have iptables rules"),
        (
            "nft",
            "nftables",
            "scenarios whose nodes have nft rules, and looking at switch tables in a kept lab",
        ),
        (
            "ovs-vswitchd",
            "openvswitch-switch",
            "switches with the profiles ovs and ovs-strict, unless they have emulated: on",
        ),
        ("ssmpingd", "ssmping", "scenarios that run the real ssmping, asmping or mcfirst (tool: system)"),
        ("ip", "iproute2", "ip on the nodes of a kept lab"),
        ("nsenter", "util-linux", "the nsenter commands of mcast run --hold (mcast shell works without it)"),
        ("tcpdump", "tcpdump", "tcpdump on the nodes of a kept lab (mcast capture works without it)"),
        ("mnexec", "mininet", "labs that Mininet builds (--backend mininet)"),
    ):
        path = shutil.which(tool) or shutil.which(tool, path=_SYSTEM_PATH)
        yield Finding(
            name=tool,
            ok=path is not None,
            detail=path or "not installed",
            cure=f"apt-get install {package}",
            cost=f"everything works except {use}",
        )


def _virtual_time() -> Finding:
    found = cache.kernels()
    problem, cure = "no kernel has been built for it", cache.BUILD
    try:
        require_supported_host()
    except HostError as error:
        problem, cure = error.missing, error.cure
    return Finding(
        name="virtual time",
        ok=bool(found),
        detail=f"Linux {found[0].release}" if found else problem,
        cure=cure,
        cost="everything works, but labs need the rights above and can be disturbed by a busy machine",
    )


def _kernel() -> tuple[int, ...]:
    numbers = platform.release().split("-")[0].split(".")[:2]
    return tuple(int(number) for number in numbers if number.isdigit())


def _number(path: str) -> int | None:
    try:
        return int(Path(path).read_text(encoding="ascii"))
    except (OSError, ValueError):
        return None


# --- what must be tried -----------------------------------------------------------------------------------

_SWITCH = "probe"
_PORT = "p1"
_HOST = "n1"


def _isolated() -> tuple[Finding, ...]:
    """Run the kernel checks in an isolated child process, whose resources vanish when it exits."""
    reader, writer = os.pipe()
    sys.stdout.flush()
    sys.stderr.flush()
    pid = os.fork()
    if pid == 0:
        code = 1
        try:
            os.close(reader)
            with os.fdopen(writer, "w", encoding="utf-8") as pipe:
                json.dump([asdict(finding) for finding in _probe_kernel()], pipe)
            code = 0
        finally:
            if sys.exc_info()[0] is not None:
                traceback.print_exc()
            os._exit(code)
    os.close(writer)
    with os.fdopen(reader, encoding="utf-8") as pipe:
        text = pipe.read()
    os.waitpid(pid, 0)
    if not text:
        return (
            Finding(
                name="kernel probes",
                ok=False,
                detail="the test process crashed; see above",
                needed=True,
                cure="report this with the traceback above",
                cost="it is unknown what this host can do",
            ),
        )
    return tuple(Finding(**finding) for finding in json.loads(text))


def _probe_kernel() -> Iterator[Finding]:
    """Check privileges, networking, packet sockets and nftables. Each check depends on the previous one."""
    from multicast_harness.engine.netns.linux import namespaces, userns  # noqa: PLC0415  only the child loads the backend
    from multicast_harness.engine.runner import workers  # noqa: PLC0415

    yield _try(
        "watched processes (pidfd)",
        workers.check_host,
        needed=True,
        cure=workers.NEEDED,
        cost="no labs; check, plan and judge work",
    )
    root = userns.has_capabilities()
    try:
        userns.isolate()
    except HostError as error:
        yield Finding(
            name="rights",
            ok=False,
            detail=error.missing,
            needed=True,
            cure=error.cure,
            cost="no labs; check, plan and judge work",
        )
        return
    detail = "root" if root else "an unprivileged user namespace; receive buffers stay at net.core.rmem_max"
    yield Finding(name="rights", ok=True, detail=detail, needed=True)
    yield _files(namespaces.raise_fd_limit())
    yield from _probe_network()


def _files(limit: int) -> Finding:
    nodes = (limit - _OWN_FDS) // FDS_A_NODE
    return Finding(
        name="open files",
        ok=nodes >= _MANY_NODES,
        detail=f"{limit}: labs of up to about {nodes} nodes",
        cure="ulimit -Hn 65536 (or LimitNOFILE= of the service)",
        cost=f"labs of more than {nodes} nodes are refused",
    )


def _probe_network() -> Iterator[Finding]:
    from multicast_harness.engine.netns.links.fabric import Fabric  # noqa: PLC0415
    from multicast_harness.engine.netns.links.wiring import HostSpec, SwitchSpec  # noqa: PLC0415
    from multicast_harness.engine.netns.linux import error_hints  # noqa: PLC0415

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
        cost="no labs; check, plan and judge work",
    )
    yield built
    if built.ok:
        yield _probe_bridge(fabric)
        yield from _probe_data_plane(fabric)
        yield _probe_room(fabric)
    fabric.close()


def _probe_bridge(fabric: Fabric) -> Finding:
    from multicast_harness.engine.netns.linux import error_hints  # noqa: PLC0415
    from multicast_harness.engine.netns.switches import kernel_bridge  # noqa: PLC0415

    def ask() -> None:
        fabric.bridge_options(_SWITCH, {"mcast_querier": 1})
        if not kernel_bridge.queriers_in(fabric.bridge_link(_SWITCH)):
            raise HostError("the kernel does not report it", error_hints.BRIDGE_QUERIER)

    return _try(
        "the querier that a Linux bridge knows",
        ask,
        cure=error_hints.BRIDGE_QUERIER,
        cost="tables and explanations of genuine Linux bridges name no querier",
    )


def _probe_room(fabric: Fabric) -> Finding:
    from multicast_harness.engine.netns.persistent.sandboxes import CURE, Rooms  # noqa: PLC0415

    def furnish() -> None:
        rooms = Rooms("")
        try:
            rooms.enter(_HOST, fabric.host_fd(_HOST))
        finally:
            rooms.close()

    return _try(
        "programs on the nodes of a kept lab",
        furnish,
        cure=CURE,
        cost="mcast exec, mcast shell and mcast capture do not work",
    )


def _probe_data_plane(fabric: Fabric) -> Iterator[Finding]:
    from multicast_harness.engine.netns.hosts.kernel_report_filter import mute_kernel  # noqa: PLC0415
    from multicast_harness.engine.netns.links.losses import Losses  # noqa: PLC0415
    from multicast_harness.engine.netns.linux import error_hints  # noqa: PLC0415
    from multicast_harness.engine.netns.linux.namespaces import inside  # noqa: PLC0415
    from multicast_harness.engine.netns.linux.sockets import INTERFACE  # noqa: PLC0415
    from multicast_harness.engine.netns.switches.data_plane import DataPlane  # noqa: PLC0415
    from multicast_harness.net.protocols.dialect import Dialect  # noqa: PLC0415
    from multicast_harness.net.sockets.packet import Tap  # noqa: PLC0415
    from multicast_harness.plan.types.impairment import Impairment  # noqa: PLC0415

    namespace = fabric.switch_fd(_SWITCH)

    def open_tap() -> None:
        with inside(namespace):
            Tap(_PORT).close()

    yield _try(
        "packet sockets (AF_PACKET)",
        open_tap,
        needed=True,
        cure="a kernel with CONFIG_PACKET (modprobe af_packet)",
        cost="no labs, since switches would see no IGMP",
    )
    yield _try(
        "nftables in the bridge family",
        lambda: DataPlane(namespace).install(),
        cure=error_hints.DATA_PLANE,
        cost="no switch profiles except linux-bridge",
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
        "nftables egress hook (links that lose frames)",
        use_egress_hook,
        cure=error_hints.EGRESS_HOOK,
        cost="links cannot lose frames or fall silent, and nodes cannot have host:",
    )
    yield _try(
        "nftables fwd (links of Open vSwitch that lose frames)",
        lambda: lose(unnoticed=True),
        cure=error_hints.FORWARDING,
        cost="links of a genuine Open vSwitch cannot lose frames or fall silent",
    )


def _try(name: str, do: Callable[[], object], *, cure: str, cost: str, needed: bool = False) -> Finding:
    try:
        do()
    except HostError as error:
        return Finding(name=name, ok=False, detail=error.missing, needed=needed, cure=error.cure, cost=cost)
    except OSError as error:
        from multicast_harness.engine.netns.linux import error_hints  # noqa: PLC0415

        cure = error_hints.cure_of(error.errno, cure)
        return Finding(name=name, ok=False, detail=str(error), needed=needed, cure=cure, cost=cost)
    except HarnessError as error:
        return Finding(name=name, ok=False, detail=str(error), needed=needed, cure=cure, cost=cost)
    return Finding(name=name, ok=True, detail="works", needed=needed)
