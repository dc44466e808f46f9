"""``mcast collect``: command line, progress and exit codes."""

from __future__ import annotations

import gc
import re
import shutil
import signal
import sys
import threading
from argparse import Namespace
from collections.abc import Callable, Sequence
from dataclasses import dataclass
from pathlib import Path

from _mcast.errors import ExitCode, HarnessError, HostError, reporting_write_errors
from _mcast.net.sockets.platform import require_linux
from _mcast.text import abbreviate
from . import agent, state
from .archive import WRITING, Collection, write_archive
from .arguments import DEFAULT_TIMEOUT_S, parse_arguments
from .firewall import collect_firewall
from .items import Ask, request
from .kernel_state import collect_kernel_state
from .logs import LogLimits, collect_logs
from .node import inspect_node
from .probes import Meet, ProbeOptions, collect_probes
from .rendezvous import Rendezvous
from .ssh import Connection, SshOptions
from .switches import format_instructions

_NEEDS_PROMPT = re.compile(r"Permission denied \(|Host key verification failed")
_MAX_LISTED_PATHS = 8


def main(arguments: Sequence[str] | None = None) -> int:
    """Run the command and return its exit code. ``arguments`` defaults to the process's arguments."""
    gc.enable()  # `mcast` disables it for short commands
    before = signal.signal(signal.SIGTERM, signal.default_int_handler)
    try:
        return _run(parse_arguments(arguments))
    except SystemExit as ended:  # --help
        return ended.code if isinstance(ended.code, int) else ExitCode.PASSED
    except KeyboardInterrupt:
        sys.stderr.write("interrupted\n")
        return ExitCode.INTERRUPTED
    except HarnessError as error:
        sys.stderr.write(f"{error}\n")
        return error.exit_code
    finally:
        signal.signal(signal.SIGTERM, before)


def _run(arguments: Namespace) -> ExitCode:
    if arguments.switch:
        sys.stdout.write(format_instructions(arguments.switch))
        return ExitCode.PASSED
    if not arguments.ssh:
        require_linux("collecting a node's state", "collect from the cluster's nodes with --ssh NODE...")
    elif shutil.which(arguments.ssh_command[0]) is None:
        raise HostError(f"{arguments.ssh_command[0]} is not installed", "install an OpenSSH client")
    probes = ProbeOptions(
        listen_s=arguments.listen_s,
        omping_s=arguments.omping_s,
        interfaces=tuple(dict.fromkeys(arguments.interfaces)),
    )
    logs = LogLimits(period_s=arguments.since_s, max_bytes=arguments.max_log_mb * 2**20)
    options = _Options(logs=logs, probes=probes, name=arguments.name)
    output = _Output(arguments.folder, is_quiet=arguments.quiet)
    if not arguments.ssh:
        try:
            output.save(collect(agent.answer_all, options, output.progress), "run it as root")
        except KeyboardInterrupt:
            agent.stop()
            raise
        return ExitCode.PASSED
    timeout_s = arguments.timeout_s or DEFAULT_TIMEOUT_S + probes.duration_s
    ssh = SshOptions(command=tuple(arguments.ssh_command), uses_sudo=arguments.sudo, timeout_s=timeout_s)
    return _RemoteCollection(arguments.ssh, options, ssh, output).run()


class _Output:
    """Writes the archives. Prints their paths to stdout, and progress and collection problems to stderr."""

    def __init__(self, folder: Path, *, is_quiet: bool) -> None:
        self._folder = folder
        self._is_quiet = is_quiet
        self._lock = threading.Lock()
        with reporting_write_errors(folder, option="-o DIR"):
            folder.mkdir(parents=True, exist_ok=True)

    def progress(self, text: str) -> None:
        if not self._is_quiet:
            self.warn(text)

    def warn(self, text: str) -> None:
        with self._lock:
            sys.stderr.write(f"{text}\n")
            sys.stderr.flush()

    def save(self, collection: Collection, root_hint: str) -> None:
        path = write_archive(collection, self._folder)
        count = sum(item.text is not None for item in collection.items)
        self.progress(f"{collection.host}: collected {count} items ({path.stat().st_size // 1024 + 1} KiB)")
        gaps: dict[str, list[str]] = {}
        for item in collection.items:
            if item.is_gap:
                reason = f"no permission; {root_hint}" if item.status == "unreadable" else item.detail
                gaps.setdefault(f"{item.status} ({reason})", []).append(item.path)
        for reason, paths in gaps.items():
            hint = " (see manifest.json)" if len(paths) > _MAX_LISTED_PATHS else ""
            self.warn(f"{collection.host}: {reason}: {abbreviate(paths, _MAX_LISTED_PATHS)}{hint}")
        with self._lock:
            sys.stdout.write(f"{path}\n")
            sys.stdout.flush()


class _RemoteCollection:
    """Collects from several nodes concurrently, with one thread and one SSH session per node."""

    def __init__(
        self, destinations: Sequence[str], options: _Options, ssh: SshOptions, output: _Output
    ) -> None:
        self._destinations = destinations
        self._rendezvous = Rendezvous(destinations)
        self._options, self._ssh, self._output = options, ssh, output
        self._connections: list[Connection] = []
        self._complete: set[str] = set()
        self._terminal = threading.Lock()
        self._is_stopping = False

    def run(self) -> ExitCode:
        destinations = self._destinations
        threads = [threading.Thread(target=self._collect, args=(name,), daemon=True) for name in destinations]
        try:
            for thread in threads:
                thread.start()
            for thread in threads:
                while thread.is_alive():
                    thread.join(0.5)  # on Windows, Ctrl-C does not interrupt an unlimited wait
        finally:
            with WRITING:  # wait until the archive that is being written is complete
                self._is_stopping = True
            for connection in self._connections:
                connection.hang_up()
            for connection in self._connections:
                connection.close()
        missing = [name for name in destinations if name not in self._complete]
        if missing:
            self._output.warn(f"{len(missing)} of {len(destinations)} nodes failed: {', '.join(missing)}")
        return ExitCode.FAILED if missing else ExitCode.PASSED

    def _connect(self, destination: str, *, may_prompt: bool) -> Connection:
        connection = Connection(destination, self._ssh, may_prompt=may_prompt)
        self._connections.append(connection)
        connection.ask([request("describe", programs=[])])
        return connection

    def _collect(self, destination: str) -> None:
        try:
            self._output.progress(f"{destination}: connecting")
            connection = self._connect(destination, may_prompt=False)
            if _NEEDS_PROMPT.search(connection.error) and sys.stdin.isatty():
                with self._terminal:  # prompts from several SSH clients would be interleaved
                    if not self._is_stopping:
                        connection = self._connect(destination, may_prompt=True)
            collection = collect(
                connection.ask,
                self._options,
                lambda text: self._output.progress(f"{destination}: {text}"),
                lambda address: [] if connection.error else self._rendezvous.meet(destination, address),
            )
            connection.hang_up()
            if self._is_stopping:
                return
            self._output.save(collection, "log in as root or use --sudo")
            if connection.error:
                raise ConnectionError(f"the archive is incomplete: {connection.error}")
            self._complete.add(destination)
        except (OSError, HarnessError) as error:
            if not self._is_stopping:
                self._output.warn(f"{destination}: {error}")
        finally:
            self._rendezvous.withdraw(destination)


# Runs the collection steps for one node.


@dataclass(frozen=True, slots=True, kw_only=True)
class _Options:
    """The collection options, which are the same for every node."""

    logs: LogLimits
    probes: ProbeOptions
    name: str | None = None


def collect(
    ask: Ask, options: _Options, on_progress: Callable[[str], None], meet: Meet | None = None
) -> Collection:
    """Collect the state of a node. Raises ConnectionError if the node does not respond.

    ``meet`` synchronises the probes of remote nodes, and is None for the local node.
    """
    node = inspect_node(ask)
    host = options.name or str(node.description["host"])
    on_progress("collecting")
    items = [
        *state.collect_identity(ask, node, host=host, is_remote=meet is not None),
        *state.collect_files(ask),
        *state.collect_network(ask, node),
        *collect_kernel_state(ask, node),
        *collect_firewall(ask, node),
        *state.collect_cluster(ask, node),
        *collect_logs(ask, node, options.logs),
    ]
    # The probes come last, so that their traffic and memberships do not appear in the node's state.
    if options.probes.duration_s:
        on_progress(f"running probes for {options.probes.duration_s:g} s")
        items += collect_probes(ask, node, options.probes, meet)
    return Collection(host=host, time=node.time, items=tuple(items))
