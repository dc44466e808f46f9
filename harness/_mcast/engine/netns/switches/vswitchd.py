"""Manage a private ovsdb-server and ovs-vswitchd in the namespace of one Open vSwitch or Linux host.

Each switch has its own pair of daemons, so that the ports keep their names and, as for other switch types,
one namespace represents one switch. The userspace datapath has the type ``dummy``, which differs from
``netdev`` only in its local port. That port needs no tap device, so the datapath also works in a user
namespace. The dummy datapath also allows advancing the daemon's clock (``time/warp``), which accelerates all
ageing, including timers that Open vSwitch has no setting for.

Nothing outlives the parent process. The kernel kills the daemons when the parent exits (PR_SET_PDEATHSIG).
The daemons' files are in an anonymous directory. A switch removes them as soon as all connections are
established. This module contains no multicast logic.

A shared daemon would need all ports in one namespace, and the kernel datapath needs a module that many
kernels lack and that the whole host shares. The cost is 30 MB for each switch, and every frame passes through
user space.
"""

import os
import shutil
import subprocess
import tempfile
from collections.abc import Mapping, Sequence
from contextlib import ExitStack
from dataclasses import dataclass
from pathlib import Path
from typing import Any

from _mcast.errors import HostError, HostRefusedError, LabError
from _mcast.net.sockets.system_calls import anonymous_mount, memfd_create
from _mcast.plan.types.model import Plan
from _mcast.scenario.profiles import DataPlane
from ..links.wiring import BRIDGE
from ..linux.namespaces import inside
from ..linux.tools import PATH, find_tool
from .json_rpc import JsonRpc

LIMIT_S = 10.0
"""The time limit, in seconds, for each step in starting Open vSwitch.

On an idle host, all steps together take a tenth of a second.
"""
TOOLS = {
    "ovs-vswitchd": "openvswitch-switch",
    "ovsdb-server": "openvswitch-switch",
    "ovsdb-tool": "openvswitch-switch",
    "setpriv": "util-linux",
}
"""The required programs and the Debian packages that provide them."""
VERSION_HINT = (
    "use another version of Open vSwitch (3.1 is known to work), or set emulated: on for the switch"
)
"""The suggested fix that is shown if the installed Open vSwitch daemons do not behave as a lab requires."""
_QUIET = ("-vconsole:warn", "-vsyslog:off", "-vfile:off")
_DATABASE = "Open_vSwitch"

Row = dict[str, object]


def missing() -> tuple[str, str] | None:
    """Return the first missing program and its package, or None if all are installed."""
    return next(((tool, package) for tool, package in TOOLS.items() if find_tool(tool) is None), None)


def check_tools(plan: Plan) -> None:
    """Raise HostError if the plan uses Open vSwitch and a required program is not installed.

    The error names the package that provides the program.
    """
    genuine = [switch.name for switch in plan.switches if switch.data_plane is DataPlane.OPENVSWITCH]
    lacking = missing() if genuine else None
    if lacking is not None:
        raise HostError(
            f"{genuine[0]} is a native Open vSwitch and requires {lacking[0]}, which is not installed",
            f"apt-get install {lacking[1]}, or set emulated: on for the switch",
        )


@dataclass(frozen=True, slots=True, kw_only=True)
class BridgeSettings:
    """The database columns of the bridge and of each named port. See ovs-vswitchd.conf.db(5)."""

    snooping: bool
    other_config: Mapping[str, str]
    ports: Mapping[str, Mapping[str, str]]
    tree_protocol: str = ""
    """The spanning tree protocol that the bridge runs: stp, rstp, or none if it is empty."""


class Daemons:
    """An ovsdb-server and an ovs-vswitchd in one namespace. Stop them with ``close``."""

    def __init__(self, name: str, namespace: int) -> None:
        """Prepare the daemons without starting them."""
        self.name = name
        self._namespace = namespace
        self._stack = ExitStack()
        self._folder = Path()
        self._files = self._stack.enter_context(ExitStack())
        """Removes the folder when it is closed."""
        self._daemons: list[subprocess.Popen[bytes]] = []
        self._stderr = memfd_create(f"stderr of {name}")
        self._stack.callback(os.close, self._stderr)
        self._database: JsonRpc | None = None
        self._control: JsonRpc | None = None
        self._configured = 0

    def launch_database(self) -> None:
        """Start ovsdb-server on an empty database."""
        try:
            files = anonymous_mount("tmpfs")
            self._folder = Path(f"/proc/{os.getpid()}/fd/{files}")
            self._files.callback(os.close, files)
        except OSError:  # a container's seccomp filter may reject the system call
            self._folder = Path(tempfile.mkdtemp(prefix="mcast-ovs-"))
            self._files.callback(shutil.rmtree, self._folder, ignore_errors=True)
        tool = (_require_tool("ovsdb-tool"), "create", str(self._folder / "conf.db"))
        try:
            subprocess.run(  # noqa: S603  a known program by its full path, without a shell
                tool, check=True, capture_output=True, text=True, timeout=LIMIT_S, env=self._environment()
            )
        except subprocess.CalledProcessError as error:
            msg = f"{self.name}: ovsdb-tool failed to create the database: {error.stderr.strip()}"
            raise HostRefusedError(msg, VERSION_HINT) from error
        except subprocess.TimeoutExpired as error:
            msg = f"{self.name}: timed out after {LIMIT_S:g} s waiting for ovsdb-tool to create the database"
            raise LabError(msg) from error
        here = self._folder
        self._launch(
            "ovsdb-server", f"{here}/conf.db", f"--remote=punix:{here}/db.sock", f"--unixctl={here}/db.ctl"
        )

    def launch_without_bridges(self, other_config: Mapping[str, str], *, uses_kernel: bool) -> None:
        """Start ovs-vswitchd with some global settings. Its files remain, so that ovs-vsctl can connect.

        With ``uses_kernel``, the daemon has the kernel's datapath instead of the dummy datapath.
        """
        self._launch_vswitchd(uses_kernel=uses_kernel)
        self._transact(_insert(_DATABASE, "root", {"other_config": _map(other_config)}))
        self._await_configured()

    @property
    def database_address(self) -> str:
        """The address at which a client connects to ovsdb-server."""
        return f"unix:{self._folder}/db.sock"

    def interface_errors(self) -> dict[str, str]:
        """Return the error message of each interface, which is empty if it works. Raises LabError."""
        errors = {}
        for row in self._select("Interface", "name", "error"):
            # OVSDB represents a missing value as an empty set.
            errors[row["name"]] = row["error"] if isinstance(row["error"], str) else ""
        return errors

    def close(self) -> None:
        """Kill the daemons and remove any remaining files."""
        for connection in (self._control, self._database):
            if connection is not None:
                connection.close()
        self._stack.close()

    # --- processes ----------------------------------------------------------------------------------------

    @property
    def processes(self) -> tuple[int, ...]:
        """The process IDs of the daemons."""
        return tuple(process.pid for process in self._daemons)

    def _launch_vswitchd(self, *, uses_kernel: bool = False) -> None:
        self._database = self._connect("db.sock", "ovsdb-server")
        datapath = () if uses_kernel else ("--enable-dummy", "--disable-system")
        self._launch("ovs-vswitchd", self.database_address, f"--unixctl={self._folder}/vs.ctl", *datapath)

    def _launch(self, program: str, *arguments: str) -> None:
        with inside(self._namespace):
            process = subprocess.Popen(  # noqa: S603  known programs by their full paths, without a shell
                (
                    _require_tool("setpriv"),
                    "--pdeathsig",
                    "KILL",
                    _require_tool(program),
                    *arguments,
                    *_QUIET,
                ),
                cwd="/",  # the daemons need a working directory that has a path
                env=self._environment(),
                stdin=subprocess.DEVNULL,
                stdout=self._stderr,
                stderr=self._stderr,
            )
        self._daemons.append(process)
        self._stack.callback(process.wait)
        self._stack.callback(process.kill)

    def _connect(self, socket: str, program: str) -> JsonRpc:
        try:
            return JsonRpc(self._folder / socket, f"{self.name}: {program}", LIMIT_S)
        except LabError as error:
            msg = f"{error}; {self._last_errors()}"
            raise HostRefusedError(msg, VERSION_HINT) from error

    def _environment(self) -> dict[str, str]:
        folder = str(self._folder)
        return {"PATH": PATH, "LC_ALL": "C", "OVS_RUNDIR": folder, "OVS_LOGDIR": folder, "OVS_DBDIR": folder}

    def _last_errors(self) -> str:
        size = os.lseek(self._stderr, 0, os.SEEK_END)
        lines = os.pread(self._stderr, size, 0).decode(errors="replace").splitlines()
        return " / ".join(lines[-3:]) or "no error was logged"

    # --- database -----------------------------------------------------------------------------------------

    def _execute(self, *operations: Row, limit_s: float = LIMIT_S) -> Any:
        if self._database is None:
            raise LabError(f"{self.name}: ovsdb-server has not been started")
        return self._database.call("transact", _DATABASE, *operations, limit_s=limit_s)

    def _select(self, table: str, *columns: str) -> list[dict[str, Any]]:
        select: Row = {"op": "select", "table": table, "where": [], "columns": list(columns)}
        (answer,) = self._execute(select)
        return list(answer["rows"])

    def _transact(self, *operations: Row) -> None:
        """Execute operations atomically and increment the configuration sequence number."""
        self._configured += 1
        numbered: Row = {"op": "update", "table": "Open_vSwitch", "where": []}
        numbered["row"] = {"next_cfg": self._configured}
        answers = self._execute(*operations, numbered)
        for answer in answers:
            if answer is not None and "error" in answer:
                msg = (
                    f"{self.name}: ovsdb-server rejected the transaction: {answer['error']}: "
                    f"{answer.get('details', '')}"
                )
                raise HostRefusedError(msg, VERSION_HINT)

    def _await_configured(self) -> None:
        """Wait until ovs-vswitchd has applied all configuration changes.

        This uses OVSDB's ``wait`` operation, which blocks in the server (RFC 7047 section 5.2.6).
        """
        wait: Row = {
            "op": "wait",
            "table": "Open_vSwitch",
            "where": [],
            "columns": ["cur_cfg"],
            "until": "==",
            "rows": [{"cur_cfg": self._configured}],
            "timeout": round(LIMIT_S * 1000),
        }
        answers: list[dict[str, Any]] = self._execute(wait, limit_s=LIMIT_S + 1)
        if answers[0].get("error"):
            msg = (
                f"{self.name}: timed out after {LIMIT_S:g} s waiting for ovs-vswitchd to apply its "
                "configuration; "
            )
            raise LabError(msg + self._last_errors())


class Vswitchd(Daemons):
    """One Open vSwitch instance with one bridge. Start it with ``bring_up`` and stop it with ``close``."""

    def __init__(self, name: str, namespace: int, ports: Sequence[tuple[str, int]]) -> None:
        """Prepare the switch without starting it. ``ports`` contains (name, OpenFlow number) pairs."""
        super().__init__(name, namespace)
        self._ports = tuple(ports)

    @property
    def ready(self) -> bool:
        """Whether the switch has been brought up."""
        return self._control is not None

    @property
    def control(self) -> JsonRpc:
        """The control connection that ovs-appctl would use. Raises LabError until the switch is ready."""
        if self._control is None:
            msg = f"{self.name}: ovs-vswitchd has not been started"
            raise LabError(msg)
        return self._control

    def launch_switch(self, settings: BridgeSettings) -> None:
        """Start ovs-vswitchd, and add the bridge and its ports to the database."""
        self._launch_vswitchd()
        self._transact(*self._new_bridge(settings))

    def await_ready(self) -> None:
        """Wait until ovs-vswitchd has applied its configuration and added every port to its datapath.

        On failure, raise a LabError that contains the condition that was not met and the daemons' error
        output.
        """
        self._control = self._connect("vs.ctl", "ovs-vswitchd")
        self._await_configured()
        shown = str(self.control.call("dpif/show", limit_s=LIMIT_S))
        absent = [name for name, _ in self._ports if f" {name} " not in shown]
        if absent:
            msg = f"{self.name}: ovs-vswitchd failed to add port {absent[0]}: {self._last_errors()}"
            raise HostRefusedError(msg, VERSION_HINT)
        self._files.close()

    def configure(self, settings: BridgeSettings) -> None:
        """Change the bridge and port settings and wait until they take effect. Raises LabError."""
        ports = (
            _update("Port", name, {"other_config": _map(values)}) for name, values in settings.ports.items()
        )
        self._transact(_update("Bridge", BRIDGE, _bridge_row(settings)), *ports)
        self._await_configured()

    def port_statuses(self, column: str) -> dict[str, dict[str, str]]:
        """Return a status column of every port, such as ``rstp_status``. Raises LabError."""
        return {row["name"]: dict(row[column][1]) for row in self._select("Port", "name", column)}

    def _new_bridge(self, settings: BridgeSettings) -> tuple[Row, ...]:
        operations: list[Row] = []
        for name, number in ((BRIDGE, 0), *self._ports):
            interface: Row = {"name": name, "type": "" if number else "internal"}
            if number:
                interface["ofport_request"] = number
            port: Row = {
                "name": name,
                "interfaces": ["named-uuid", f"i_{number}"],
                "other_config": _map(settings.ports.get(name, {})),
            }
            operations += [
                _insert("Interface", f"i_{number}", interface),
                _insert("Port", f"p_{number}", port),
            ]
        ports = [["named-uuid", f"p_{number}"] for number in (0, *(number for _, number in self._ports))]
        bridge: Row = {"name": BRIDGE, "datapath_type": "dummy", "ports": ["set", ports]}
        root: Row = {"bridges": ["named-uuid", "bridge"]}
        return (
            *operations,
            _insert("Bridge", "bridge", bridge | _bridge_row(settings)),
            _insert("Open_vSwitch", "root", root),
        )


def bring_up(switches: Sequence[tuple[Vswitchd, BridgeSettings]]) -> None:
    """Start all switches of a lab concurrently. Raises LabError. The caller must close each switch."""
    for switch, _ in switches:
        switch.launch_database()
    for switch, settings in switches:
        switch.launch_switch(settings)
    for switch, _ in switches:
        switch.await_ready()


def _require_tool(tool: str) -> str:
    path = find_tool(tool)
    if path is None:
        raise HostError(f"{tool} is not installed", f"apt-get install {TOOLS[tool]}")
    return path


def _bridge_row(settings: BridgeSettings) -> Row:
    row: Row = {"mcast_snooping_enable": settings.snooping, "other_config": _map(settings.other_config)}
    if settings.tree_protocol:
        row[f"{settings.tree_protocol}_enable"] = True
    return row


def _map(values: Mapping[str, str]) -> list[object]:
    return ["map", [[key, value] for key, value in values.items()]]


def _insert(table: str, name: str, row: Row) -> Row:
    return {"op": "insert", "table": table, "uuid-name": name, "row": row}


def _update(table: str, name: str, row: Row) -> Row:
    return {"op": "update", "table": table, "where": [["name", "==", name]], "row": row}
