"""Stand-ins for systemd's service manager, systemctl and udevadm."""

import os
import signal
import socket
import subprocess
import threading
from collections.abc import Callable
from contextlib import suppress
from dataclasses import dataclass, field

from benchmarks.agreement.runbook_lab import system
from benchmarks.agreement.runbook_lab.node import Node
from benchmarks.agreement.runbook_lab.stand_ins import reject
from benchmarks.agreement.runbook_lab.system import Result

_TIMEOUT_S = 90
_IGNORED_OPTIONS = {"--no-pager", "--full", "--no-ask-password", "--system"}


@dataclass(kw_only=True)
class Unit:
    """A service without a process. Subclasses define the effect of starting and stopping it."""

    name: str
    requires: tuple[str, ...] = ()
    wants: tuple[str, ...] = ()
    after: tuple[str, ...] = ()
    is_enabled: bool = True
    state: str = "inactive"

    @property
    def is_active(self) -> bool:
        return self.state == "active"

    def start(self) -> Result:
        return Result(0)

    def stop(self) -> None:
        pass

    def reload(self) -> Result:
        return Result(1, f"Job type reload is not applicable for unit {self.name}.service.\n")


@dataclass(kw_only=True)
class Script(Unit):
    """A service of the type "oneshot", which remains active after its command has exited."""

    node: Node
    start_command: str
    stop_command: str = "true"
    reload_command: str = ""

    def start(self) -> Result:
        return self.node.run(self.start_command)

    def stop(self) -> None:
        self.node.run(self.stop_command)

    def reload(self) -> Result:
        return self.node.run(self.reload_command) if self.reload_command else super().reload()


@dataclass(kw_only=True)
class Daemon(Script):
    """A service whose process stays in the foreground. Its output goes to the node's syslog.

    The start is complete when ``ready_command`` succeeds, or else when the process notifies the manager.
    """

    stop_command: str = ""
    ready_command: str = ""
    on_line: Callable[[str], str | None] = str
    """Receives each line of output, and returns the text for the log, or None to omit the line."""
    on_exit: Callable[[], None] = lambda: None
    _process: subprocess.Popen[str] | None = None
    _has_exited: threading.Event = field(default_factory=threading.Event)

    def start(self) -> Result:
        address = f"/run/systemd/notify-{self.name}"
        self.node.path(address).unlink(missing_ok=True)
        notifications = socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM)
        notifications.bind(str(self.node.path(address)))
        self.node.path(address).chmod(0o666)
        self._has_exited.clear()
        self._process = subprocess.Popen(
            self.node.command("sh", "-c", self.start_command),
            stdin=subprocess.DEVNULL,
            stdout=subprocess.PIPE,
            stderr=subprocess.STDOUT,
            env=system.ENVIRONMENT | {"NOTIFY_SOCKET": address},
            text=True,
            errors="replace",
        )
        system.start_thread(self._follow_output)
        with notifications:
            notifications.setblocking(False)
            is_ready = system.wait_until(
                lambda: self._has_exited.is_set() or self._is_ready(notifications),
                _TIMEOUT_S,
                interval_s=1 if self.ready_command else 0.1,
            )
        if is_ready and not self._has_exited.is_set():
            return Result(0)
        self._signal(signal.SIGKILL)
        return Result(1, "\n".join(self.node.read("/var/log/syslog").splitlines()[-8:]))

    def _is_ready(self, notifications: socket.socket) -> bool:
        if self.ready_command:
            return self.node.run(self.ready_command).status == 0
        with suppress(BlockingIOError):
            while True:
                if b"READY=1" in notifications.recv(4096):
                    return True
        return False

    def _follow_output(self) -> None:
        for line in self._process.stdout:
            if message := self.on_line(line.rstrip()):
                self.node.syslog(f"{self.name}[{self._process.pid}]", message)
        status = self._process.wait()
        if self.is_active:
            self.state = "failed" if status else "inactive"
            system.log(f"{self.node.name}: {self.name} exited with {status}")
        self.on_exit()
        self._has_exited.set()

    def stop(self) -> None:
        if self.stop_command:
            self.node.run(self.stop_command)
        self._signal(signal.SIGTERM)
        if not self._has_exited.wait(_TIMEOUT_S):
            system.log(f"{self.node.name}: {self.name} did not stop in time")
            self._signal(signal.SIGKILL)
            self._has_exited.wait(_TIMEOUT_S)

    def _signal(self, number: int) -> None:
        # The process is nsenter, which does not forward signals.
        if not self._has_exited.is_set() and (child := system.find_child(self._process.pid)):
            with suppress(ProcessLookupError):
                os.kill(child, number)


class ServiceManager:
    """The units of a node, with the dependencies Requires=, Wants= and After=."""

    def __init__(self, node: Node, reboot: Callable[[], None]) -> None:
        self._node = node
        self._reboot = reboot
        self.ignored_verbs: set[str] = set()
        """The commands of systemctl that succeed without an effect, during a disturbance."""
        self.units: dict[str, Unit] = {}

    def add(self, *units: Unit) -> None:
        self.units.update((unit.name, unit) for unit in units)

    def is_active(self, name: str) -> bool:
        return name in self.units and self.units[name].is_active

    def _ordered(self, names: set[str]) -> list[Unit]:
        """Return the units in the order of their start."""
        ordered: dict[str, Unit] = {}

        def visit(name: str) -> None:
            for earlier in self.units[name].after:
                if earlier in names:
                    visit(earlier)
            ordered.setdefault(name, self.units[name])

        for name in self.units:
            if name in names:
                visit(name)
        return list(ordered.values())

    def _with_dependants(self, names: set[str]) -> set[str]:
        dependants = {unit.name for unit in self.units.values() if names.intersection(unit.requires)}
        return names if dependants <= names else self._with_dependants(names | dependants)

    def _with_dependencies(self, names: set[str]) -> set[str]:
        needed = set(names)
        for name in names:
            needed.update(self.units[name].requires, self.units[name].wants)
        return names if needed == names else self._with_dependencies(needed)

    def start(self, *names: str) -> Result:
        outcome = Result(0)
        for unit in self._ordered(self._with_dependencies(set(names))):
            if unit.is_active:
                continue
            result = Result(1, "A dependency failed.")
            if all(map(self.is_active, unit.requires)):
                result = unit.start()
            unit.state = "failed" if result.status else "active"
            system.log(f"{self._node.name}: {unit.name} is {unit.state} {result.output}")
            if result.status and unit.name in names:
                outcome = Result(1, f"Job for {unit.name}.service failed.\n{result.output}\n")
        return outcome

    def stop(self, *names: str) -> Result:
        for unit in reversed(self._ordered(self._with_dependants(set(names)))):
            if unit.is_active:
                unit.state = "deactivating"
                unit.stop()
                unit.state = "inactive"
                system.log(f"{self._node.name}: {unit.name} is stopped")
        return Result(0)

    def restart(self, *names: str) -> Result:
        """Restart the units, and the active units that require them."""
        running = filter(self.is_active, self._with_dependants(set(names)))
        affected = {*names, *running}
        self.stop(*names)
        return self.start(*affected)

    def reload(self, *names: str) -> Result:
        for name in names:
            if not self.is_active(name):
                return Result(1, f"{name}.service is not active, cannot reload.\n")
            if (result := self.units[name].reload()).status:
                return result
        return Result(0)

    def systemctl(self, arguments: list[str]) -> Result:
        options = {argument for argument in arguments if argument.startswith("-")} - _IGNORED_OPTIONS
        verb, *names = [word.removesuffix(".service") for word in arguments if not word.startswith("-")]
        if options - {"--quiet", "-q", "--now", "--no-block"}:
            return reject("systemctl", arguments)
        if verb in self.ignored_verbs:
            return Result(0)
        if verb == "reboot":
            self._reboot()
            return Result(0)
        result = self._query(verb, names) or self._change(verb, names, is_now="--now" in options)
        if result is None:
            return reject("systemctl", arguments)
        return Result(result.status) if options & {"--quiet", "-q"} else result

    def _query(self, verb: str, names: list[str]) -> Result | None:
        units = [self.units.get(name) or Unit(name=name, is_enabled=False) for name in names]
        match verb:
            case "is-active":
                status = 0 if any(unit.is_active for unit in units) else 3
                return Result(status, "".join(f"{unit.state}\n" for unit in units))
            case "is-enabled":
                lines = ["enabled\n" if unit.is_enabled else "disabled\n" for unit in units]
                return Result(0 if "enabled\n" in lines else 1, "".join(lines))
            case "list-unit-files":
                return Result(0, "".join(f"{name}.service enabled enabled\n" for name in self.units))
            case "is-system-running":
                return Result(0, "running\n")
            case "daemon-reload":
                return Result(0)
        return None

    def _change(self, verb: str, names: list[str], *, is_now: bool) -> Result | None:
        if not names or verb not in {"start", "stop", "restart", "reload", "enable", "disable"}:
            return None
        names = [name for name in names if "*" not in name]  # netplan's patterns match no unit of the lab
        if missing := [name for name in names if name not in self.units]:
            return Result(5, f"Failed to {verb} {missing[0]}.service: Unit {missing[0]}.service not found.\n")
        if verb not in {"enable", "disable"}:
            return getattr(self, verb)(*names)
        for name in names:
            self.units[name].is_enabled = verb == "enable"
        follow_up = self.start if verb == "enable" else self.stop
        return follow_up(*names) if is_now else Result(0)


def udevadm(arguments: list[str]) -> Result:
    """Accept the calls of netplan. They have no effect, because the lab's adapters are never renamed."""
    if arguments and arguments[0] in {"control", "trigger", "settle", "test", "test-builtin"}:
        return Result(0)
    return reject("udevadm", arguments)
