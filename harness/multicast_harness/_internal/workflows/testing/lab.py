"""The ``Lab`` and ``Node`` classes, through which test code controls a lab."""

from __future__ import annotations

import json
import math
import os
import re
import signal
import subprocess
import sys
from collections.abc import Callable, Iterable, Iterator, Mapping
from contextlib import closing, contextmanager, suppress
from dataclasses import replace
from functools import partial
from itertools import count
from pathlib import Path
from typing import TypeVar

from multicast_harness._internal.analysis.observations.history import History
from multicast_harness._internal.analysis.observations.model import (
    NodeReset,
    ProgramExited,
    ProgramStarted,
    StepExecuted,
)
from multicast_harness._internal.analysis.observations.program_log import (
    describe_activity,
    format_status,
)
from multicast_harness._internal.analysis.observations.switch_log import Tables
from multicast_harness._internal.analysis.verdicts.assumptions import Selector
from multicast_harness._internal.assumptions import Assumption, AssumptionCode
from multicast_harness._internal.engine.common.environment import variables_named_by
from multicast_harness._internal.engine.common.programs import (
    OUTPUT_LIMIT,
    StartProgram,
    default_settings,
)
from multicast_harness._internal.engine.runner import backends
from multicast_harness._internal.engine.runner.captures import parse_port, resolve_ports
from multicast_harness._internal.engine.runner.container_limits import CommandUse, container_assumptions
from multicast_harness._internal.engine.runner.folder import DEFAULT_PARENT, TESTS_FOLDER, claim, name_of
from multicast_harness._internal.engine.runner.images import prepare_images
from multicast_harness._internal.engine.runner.limit_locations import check_supported
from multicast_harness._internal.errors import HarnessError, HostError, LabError, Problem, ScenarioError
from multicast_harness._internal.name_matching import resolve_name
from multicast_harness._internal.plan.live_steps import LiveScenario, all_link_ends
from multicast_harness._internal.plan.types.model import ExpectProgram, Origin, PlanHost
from multicast_harness._internal.plan.types.programs import ProgramCheck
from multicast_harness._internal.plan.workloads.images import ownership_assumptions, unused_install
from multicast_harness._internal.reporting.results import Result, save_test_result
from multicast_harness._internal.scenario.loader import LoadedVariant, load
from multicast_harness._internal.scenario.model import Environment
from multicast_harness._internal.scenario.variant_path import split
from multicast_harness._internal.workflows.testing.program import Program
from multicast_harness._internal.workflows.testing.session import LabFailure, Session

_Value = TypeVar("_Value")
_LAST_PROBE_S = 1.0
"""The time allowed for the probe that ``wait_until`` calls at its deadline."""
_Path = str | os.PathLike[str]
_IGNORED_KEYS = ("timeline", "expect", "programs")


class Node:
    """A node or router of a lab, on which a test runs programs."""

    def __init__(self, session: Session, host: PlanHost) -> None:
        self.name = host.name
        self.address = host.address
        self._session = session
        self._requests: dict[str, StartProgram] = {}
        """The request that started each program, by its name."""
        self._background: list[Program] = []
        """The programs that ``start`` has started."""

    def __repr__(self) -> str:
        return f"<Node {self.name}>"

    def __str__(self) -> str:
        return self.name

    @property
    def folder(self) -> Path:
        """A directory in the run folder that both the test and the node's programs can read and write."""
        folder = self._session.folder.path.resolve() / "nodes" / self.name
        folder.mkdir(parents=True, exist_ok=True)
        if self._image and os.geteuid() == 0:  # without root, the caller's files belong to the image's user
            image = self._session.images[self._image]
            os.chown(folder, image.uid, image.gid)
        return folder

    def start(
        self,
        *argv: object,
        env: Mapping[str, str] | None = None,
        files: Mapping[str, str | bytes] | None = None,
        private: Iterable[_Path] = (),
        may_exit: bool = False,
    ) -> Program:
        """Start a program in the background. Each argument is converted to a string.

        Without arguments, the command of the node's image is started.
        ``env`` adds to the environment. ``files`` maps absolute paths to contents that only this node sees,
        and ``private`` lists directories that start empty on this node. The test fails if the program exits
        when the test has not stopped it or waited for it, unless ``may_exit`` is true. Raises
        ProgramStartError.
        """
        __tracebackhide__ = True
        if isinstance(private, str):
            private = (private,)
        request = replace(
            self._request(argv, env),
            files={
                path: content.encode() if isinstance(content, str) else content
                for path, content in (files or {}).items()
            },
            private=tuple(os.fspath(path) for path in private),
            may_exit=may_exit,
        )
        if relative := [path for path in (*request.files, *request.private) if not Path(path).is_absolute()]:
            raise ValueError(f"{relative[0]} is a relative path; specify an absolute path on the node")
        self._background.append(self._launch(request))
        return self._background[-1]

    def run(
        self,
        *argv: object,
        input: str = "",  # noqa: A002  as in subprocess.run
        env: Mapping[str, str] | None = None,
        check: bool = True,
        within: float = 30,
    ) -> subprocess.CompletedProcess[str]:
        """Run a command to completion, and return its status and output.

        Raises LabFailure if the command takes longer than ``within`` seconds, or if ``check`` is true and the
        command fails.
        """
        __tracebackhide__ = True
        request = replace(self._request(argv, env), stdin=input.encode(), terminal=False, may_exit=True)
        program = self._launch(request)
        execution = program._execution
        try:
            status = program.wait(within=within)
        except LabFailure:
            if self._session.is_usable:
                program.kill()
            raise
        stdout, stderr = (
            "".join(
                line.text + "\n" * (not line.partial) for line in execution.lines if line.stderr is wanted
            )
            for wanted in (False, True)
        )
        if check and status:
            command = execution.started.command
            raise LabFailure(
                f"{command} on {self.name} failed with {format_status(status)}\n{stderr}".strip()
            )
        return subprocess.CompletedProcess(list(request.argv), status, stdout, stderr)

    @property
    def _image(self) -> str:
        return self._session.plan.host_at(self.name, math.inf).image

    def _command_uses(self) -> Iterator[CommandUse]:
        """Yield a use for each program that ran the command of an image."""
        commands = {image.command for image in self._session.images.values()}
        for name, request in self._requests.items():
            if request.argv in commands:
                exited = self._session.programs.latest(name, self.name).exited
                # The signal ended the program, so the program had no handler for it.
                is_stopped = exited is not None and exited.status < 0 and exited.status != -signal.SIGKILL
                yield CommandUse(host=self.name, private=request.private, is_stopped=is_stopped)

    def _request(self, argv: tuple[object, ...], env: Mapping[str, str] | None) -> StartProgram:
        if not argv and self._image:
            argv = self._session.images[self._image].command
            if not argv:
                raise TypeError(f"the image {self._image} has no command; pass the program and its arguments")
        if not argv or any(isinstance(argument, list | tuple) for argument in argv):
            raise TypeError('pass the program and each argument separately, as in start("sleep", "5")')
        words = tuple(
            os.fsdecode(word) if isinstance(word, bytes | os.PathLike) else str(word) for word in argv
        )
        base = re.sub(r"[^\w.+-]", "_", Path(words[0]).name)[:64] or "program"
        candidates = (base if number == 1 else f"{base}-{number}" for number in count(1))
        name = next(candidate for candidate in candidates if candidate not in self._requests)
        environment = {key: str(value) for key, value in (env or {}).items()}
        return StartProgram(program=name, host=self.name, argv=words, environment=environment)

    def _launch(self, request: StartProgram) -> Program:
        __tracebackhide__ = True
        session = self._session
        if not self._image:
            named = variables_named_by(
                request.argv, request.files.values(), session.settings.directory, session.withheld
            )
            request = replace(request, environment={**named, **request.environment})
        session.request(request)
        self._requests[request.program] = request
        return Program(session, session.programs.latest(request.program, self.name))


class Lab:
    """A running network that a test controls. All times are seconds since the network became ready."""

    def __init__(self, session: Session, variant: LoadedVariant) -> None:
        plan = session.plan
        self._session = session
        self._variant = variant
        self.nodes: Mapping[str, Node] = {
            host.name: Node(session, host) for host in plan.nodes if not host.node
        }
        self.routers: Mapping[str, Node] = {
            host.name: Node(session, host) for host in plan.routers if not host.node
        }
        self.backend = session.backend.name
        self.seed = plan.seed
        self.start_date = session.settings.start_date
        """The date on which virtual time started."""
        self.folder = session.folder.path
        """The run folder, which contains the records and the complete output of each program."""

    def __repr__(self) -> str:
        return f"<Lab {self._session.plan.name} on {self.backend}, seed {self.seed}>"

    @property
    def now(self) -> float:
        """The current time."""
        return self._session.now()

    @property
    def resets(self) -> list[NodeReset]:
        """The resets so far, by a fence agent or a watchdog, in chronological order."""
        self._session.now()
        return [record for record in self._session.records if isinstance(record, NodeReset)]

    @property
    def assumptions(self) -> tuple[Assumption, ...]:
        """The input that the lab ignores or approximates, and the unverified defaults that it has used."""
        variant = self._variant
        ignored = (
            AssumptionCode.SCENARIO_KEY.assumption(
                file=str(variant.file),
                line=variant.where((key,), key=True).line,
                reason=f'a lab that a test controls ignores the "{key}" section of the scenario',
            )
            for key in _IGNORED_KEYS
            if getattr(variant.scenario, key, None)
        )
        plan = self._session.current_plan
        whole_test = ExpectProgram(
            where=Origin(file=plan.file, line=1, text="", why=""),
            check=ProgramCheck.KEEPS_RUNNING,
            program="",
            hosts=(),
            from_s=0.0,
            until_s=plan.duration_s,
        )
        defaults = Selector(History(self._session.records, plan)).assumptions(whole_test)
        uses = [use for node in self.nodes.values() for use in node._command_uses()]
        of_commands = container_assumptions(plan, self._session.images, uses)
        images = (*ownership_assumptions(plan), *self._unused_installs(), *of_commands)
        return tuple(dict.fromkeys((*plan.assumptions, *ignored, *defaults, *images)))

    def _unused_installs(self) -> Iterator[Assumption]:
        """Yield an assumption for each node that has not restarted its programs since an ``install`` step."""
        plan = self._session.plan
        last_installs = {action.target: action for action in plan.actions if action.image}
        for node, install in last_installs.items():
            running: set[str] = set()
            started: set[str] = set()
            for record in self._session.records:
                if isinstance(record, StepExecuted) and record.text == install.text:
                    started.clear()
                elif isinstance(record, ProgramStarted) and record.host == node:
                    running.add(record.program)
                    started.add(record.program)
                elif isinstance(record, ProgramExited) and record.host == node:
                    running.discard(record.program)
            if running - started or not started:
                yield unused_install(plan, install, running - started)

    def do(self, *steps: str, **step: object) -> None:
        """Execute a timeline step now, as in ``do(link_down="n3")``. Raises StepError if it is invalid.

        Positional arguments use the syntax of ``mcast set``, as in ``do("sw1.querier=on")``.
        """
        __tracebackhide__ = True
        texts = (*steps, *([json.dumps(step, default=str)] if step else []))
        if not texts:
            raise TypeError('no step given; specify one, as in do(link_down="n3")')
        self._session.apply(texts)

    def sleep(self, seconds: float) -> None:
        """Run the lab for the given time."""
        __tracebackhide__ = True
        self._session.advance(seconds, lambda: False)

    def wait_until(self, probe: Callable[[], _Value | None], *, within: float, every: float = 1) -> _Value:
        """Call ``probe`` at intervals until it returns a true value, and return that value.

        Raises LabFailure if that takes longer than ``within`` seconds.
        """
        __tracebackhide__ = True
        if not every > 0:
            raise ValueError(f"invalid interval {every!r}; specify a positive number of seconds")
        end_s = self.now + within
        while not (result := probe()):
            if (left_s := end_s - self.now) <= 0:
                raise LabFailure(
                    f"the condition was not met within {within:g} s; its last value was {result!r}"
                )
            self.sleep(min(every, left_s))
        if (late_s := self.now - end_s) > _LAST_PROBE_S:
            raise LabFailure(
                f"the condition was met only after {within + late_s:.1f} s, not within {within:g} s"
            )
        return result

    def tables(self, switch: str, protocol: str = "igmp") -> Tables:
        """Return the current snooping tables of a switch, or of one VLAN such as ``sw1.20``."""
        at_s = self.now
        plan = self._session.current_plan
        name = resolve_name(switch, (known.name for known in plan.switches if not known.is_bond), "switch")
        return History(self._session.records, plan).switches.tables_at(name, at_s, protocol)

    def check(self) -> None:
        """Raise LabFailure if a program has exited unexpectedly or has stalled virtual time.

        This check also runs after every test, and includes the failures that the test has caught.
        """
        __tracebackhide__ = True
        self._session.check()

    def describe(self) -> str:
        """Return the programs' last output, the steps so far and the switch tables, as text."""
        from multicast_harness._internal.workflows.testing.state import describe_state  # noqa: PLC0415  only for failures

        with suppress(LabError):  # the records so far still describe a lab that is broken or in use
            self._session.flush()
        state = describe_state(self._session.current_plan, self._session.records, self._session.first_fault_s)
        return "\n".join((*state, f"run folder: {self.folder}"))


@contextmanager
def open_lab(  # noqa: PLR0913  independent options
    scenario: _Path | LoadedVariant,
    *,
    backend: str | None = None,
    seed: int | None = None,
    delays: bool = False,
    directory: _Path = ".",
    shared: Iterable[_Path] = (),
    output_limit: int = OUTPUT_LIMIT,
    folder: _Path = DEFAULT_PARENT,
    name: str = "",
    allow_host_control: bool = False,
    environment: Environment | None = None,
    pcap: Iterable[str] = (),
    on_progress: Callable[[str], None] | None = None,
) -> Iterator[Lab]:
    """Build the network of ``FILE[::VARIANT]``, and tear it down at the end of the ``with`` block.

    The default backend is ``virtual`` if a kernel has been built, and otherwise ``netns``. ``delays`` builds
    links that can delay frames. ``directory`` is the programs' working directory and the base of a relative
    scenario path. ``shared`` lists further paths that stay visible inside the nodes' private directories. The
    run folder is ``folder/.tests/name``, with a default name derived from the scenario. Programs can set this
    host's clock, reboot it or load kernel modules only if ``allow_host_control`` is true. ``environment``
    overrides the scenario's key of that name. ``pcap`` lists the ports to capture, as ``SWITCH:PORT``.
    ``on_progress`` receives the progress of preparing an image, which is otherwise printed.

    Raises ScenarioError for an invalid file, and HostError if this host cannot run the lab. If the block
    raises an exception, the lab's state is added to the exception as a note. ``mcast report`` shows the
    exception too.
    """
    __tracebackhide__ = True
    variant = scenario if isinstance(scenario, LoadedVariant) else _load_variant(scenario, Path(directory))
    chosen = backends.create(backend or backends.default_for_programs())
    if chosen.virtual:
        raise HostError(f"the {chosen.name} backend cannot run programs", "use the virtual or netns backend")
    live = LiveScenario(variant=variant, at_rest=True, has_receivers=False)
    plan = live.plan()
    relayed = all_link_ends(plan) if delays else plan.relayed
    plan = replace(plan, speed=1.0, seed=plan.seed if seed is None else seed, relayed=relayed)
    captures = resolve_ports(plan, map(parse_port, pcap))
    check_supported(plan, chosen)
    chosen.check_host()
    chosen.check_tools(plan)
    # A later step can install any of the images.
    plan, images = prepare_images(plan, plan.images, on_progress or partial(print, file=sys.stderr))
    parent = Path(folder).absolute() / TESTS_FOLDER
    paths = (shared,) if isinstance(shared, str) else shared
    is_fixed = (environment or variant.scenario.environment) == "fixed"
    settings = default_settings(Path(directory), (parent, *map(Path, paths)), plan.date, is_fixed=is_fixed)
    run_folder = claim(parent, name or name_of(plan, chosen.name))
    settings = replace(settings, output_limit=output_limit)
    session = Session(
        live,
        plan,
        chosen,
        run_folder,
        settings,
        allow_host_control=allow_host_control,
        captures=captures,
        images=images,
    )
    lab = Lab(session, variant)
    with closing(session), _storing_result(lab, session):
        try:
            yield lab
            lab.check()
        except Exception as error:
            with suppress(HarnessError):  # a lab that fails now must not hide the original exception
                error.add_note(lab.describe())
            raise


@contextmanager
def _storing_result(lab: Lab, session: Session) -> Iterator[None]:
    """Store in the run folder whether the block raises an exception, with the output and the steps."""
    __tracebackhide__ = True
    result = Result(
        name=lab.folder.name,
        title=session.plan.title,
        backend=lab.backend,
        state="interrupted",
        reason="the lab was not closed",
        is_test=True,
    )
    save_test_result(result, lab.folder)  # this result remains if the process is killed
    try:
        yield
        result = result.with_state("completed", "the block that used the lab raised no exception")
    except BaseException as error:
        state = "interrupted" if isinstance(error, KeyboardInterrupt | SystemExit) else "failed"
        result = result.with_state(state, f"{type(error).__name__}: {error}".removesuffix(": "))
        raise
    finally:
        steps = [record for record in session.records if isinstance(record, StepExecuted)]
        activity = tuple(describe_activity(session.programs.executions, steps))
        save_test_result(replace(result, activity=activity, assumptions=lab.assumptions), lab.folder)


def _load_variant(reference: _Path, directory: Path) -> LoadedVariant:
    file, name = split(os.fspath(reference), directory)
    variants = load(directory / file).variants
    chosen = [variant for variant in variants if name in {None, variant.name}]
    if len(chosen) != 1:
        problem = f"there is no variant {name!r}" if name else "a lab can run only one variant"
        message = f"{problem}; specify one of: {', '.join(f'{file}::{variant.name}' for variant in variants)}"
        raise ScenarioError((Problem(file=directory / file, line=1, column=1, message=message),))
    return chosen[0]
