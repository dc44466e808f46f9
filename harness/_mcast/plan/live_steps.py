"""Timeline steps that the user applies interactively to a running network.

``sw1.querier=on`` is short for ``set: {switch: sw1, querier: on}``. Any other input is a step as it would
appear in a scenario file, such as ``link_down: n3`` or ``link_down=n3``. New steps are appended to the
earlier steps that still matter, and the scenario is planned again. Interactive steps and steps in a
scenario file therefore share the code for validation and for the reactions of spanning trees and bonds.
"""

import json
import re
from collections.abc import Iterable
from dataclasses import dataclass, field, replace
from pathlib import Path

from ..errors import ExitCode, HarnessError, Problem, ScenarioError
from ..name_matching import resolve_name
from ..scenario.fields import Moment
from ..scenario.flow_style import flow
from ..scenario.loader import LoadedVariant, revise_variant
from ..scenario.sections.timeline import ACTIONS
from ..scenario.sections.tools import tool_of
from ..scenario.source import (
    Mapping,
    Node,
    Scalar,
    Sequence,
    closest,
    entries_of,
    items_of,
    parse,
    put,
    to_data,
)
from ..scenario.source.duration import MAX_DURATION_S
from .build import build
from .neighbour_assumptions import with_unplanned_steps
from .step_window import Steps, StepWindow
from .topology.ipv6 import has_ipv6
from .topology.links import Cable, link_cable
from .types.live_ports import address_only_interfaces
from .types.model import End, Plan

_SHORT = re.compile(r"\s*(?P<place>[^\s=:{}\[\]]+)\s*=(?P<value>.*)", re.DOTALL)
_QUERIERS = frozenset({"querier", "mld_querier"})
_TIME_KEYS = ("start", "stop")
_EXAMPLES = "use a setting such as sw1.querier=on, or a timeline step such as 'link_down: n3'"
_PROGRAMS_IN_TEST = (
    'a Python test cannot run the "programs" of its scenario; start them with Node.start, and remove this '
    'section or select a variant with "programs: null"'
)
_TIMELINE_IN_TEST = (
    'a Python test runs the timeline without the receivers, tools and clusters of "traffic", so remove this '
    'step or select a variant with "timeline: null"'
)
_AFTER_STEPS = "this step of the timeline conflicts with the steps of the test"


class StepError(HarnessError):
    """Raised when a live step is malformed or cannot be applied to the running network.

    The message has one line per error.
    """

    exit_code = ExitCode.BAD_INPUT


@dataclass(frozen=True, slots=True, kw_only=True)
class LiveScenario:
    """A scenario variant whose network is running, with the steps that the user has applied so far.

    If ``at_rest`` is true, the timeline and the programs in the scenario file are ignored, and no traffic
    starts or stops automatically. Only ``linux`` steps at time 0 still apply.

    If ``is_test`` is also true, the whole timeline applies, and programs in the file are an error. The
    receivers of the file's multicast neither join a group nor bind a port, so they cannot help a program.
    """

    variant: LoadedVariant
    at_rest: bool
    is_test: bool = False
    steps: Steps = ()
    window: StepWindow = field(default_factory=StepWindow)
    """The steps that ``plan`` includes."""

    def with_all_steps(self) -> LiveScenario:
        """Return a copy whose plan includes the superseded steps, which explanations and reports need."""
        return replace(self, window=StepWindow(steps=self.steps))

    def with_steps(self, texts: Iterable[str], at_s: float, plan: Plan) -> LiveScenario:
        """Return a copy of the scenario with additional steps, all scheduled at ``at_s``.

        ``plan`` is the plan from before the new steps. Raises StepError for an invalid step and
        UnknownNameError for an unknown name.
        """
        at_s = min(at_s, MAX_DURATION_S)  # a fast lab can outlive the longest valid duration
        steps = tuple(_read(text, plan, at_s) for text in texts)
        window = self.window.shortened(plan, at_s, self._build)
        return replace(self, steps=self.steps + steps, window=replace(window, steps=window.steps + steps))

    def plan(self, expectation: Node | None = None) -> Plan:
        """Build the plan, including the added steps and an optional entry for ``expect``.

        Raises StepError for errors in these additions, and ScenarioError for errors in the file.
        """
        added = () if expectation is None else (expectation,)
        if self.is_test and self.variant.scenario.programs:
            raise ScenarioError((self.variant.where(("programs",), key=True).problem(_PROGRAMS_IN_TEST),))
        try:
            plan = self._build(self.window.steps, added)
        except ScenarioError as error:
            own = {step.where.file for step in (*self.window.steps, *added)}
            step_problems = [problem for problem in error.problems if problem.file in own]
            if not step_problems and self.is_test and self.variant.scenario.timeline:
                raise self._timeline_error(error) from None
            if not step_problems:
                raise
            raise StepError("\n".join(dict.fromkeys(map(_format_problem, step_problems)))) from None
        return replace(plan, omitted_actions=self.window.omitted_actions)

    def _build(self, steps: Steps, expectations: tuple[Node, ...] = ()) -> Plan:
        """Build the plan with some live steps and expectations. Raises ScenarioError."""

        def revise(tree: Mapping) -> Mapping:
            changed = self._apply_steps(tree, steps)
            if expectations:
                changed = put(changed, ("expect",), Sequence(items=expectations, where=expectations[0].where))
            return changed

        variant = revise_variant(self.variant, early=lambda tree: tree, late=revise)
        _reject_configure_steps(variant)
        plan = build(variant, ipv6=has_ipv6(self.variant.scenario), origin=self.variant, is_test=self.is_test)
        if not self.at_rest:
            return plan
        has_link_local = variant.scenario.network.has_link_local_addresses(runs_programs=True)
        return with_unplanned_steps(replace(plan, ipv6=has_link_local))

    def _timeline_error(self, error: ScenarioError) -> ScenarioError:
        """Explain why the file's timeline is invalid in a test. Raises the errors that any run has."""
        if not self.steps:
            build(self.variant)
        note = _AFTER_STEPS if self.steps else _TIMELINE_IN_TEST
        return ScenarioError(
            tuple(replace(item, message=f"{item.message}; {note}") for item in error.problems)
        )

    def text(self) -> str:
        """Format the steps that the user added to the running network as timeline entries for a scenario
        file.
        """
        # Flow style joins lines, which would change a rule set or a file.
        entries = (
            json.dumps(to_data(step)) if step.get("linux") else f"{{{flow(step)}}}" for step in self.steps
        )
        return "".join(f"  - {entry}\n" for entry in entries)

    def _apply_steps(self, tree: Mapping, steps: Steps) -> Mapping:
        """Return the scenario's YAML tree with the live steps appended to the timeline.

        The duration and the expectations are removed.
        """
        changed = tree
        ignored = ("timeline", "programs") if self.at_rest and not self.is_test else ()
        for name in ("expect", "duration", *ignored):
            changed = put(changed, (name,), _null(tree))
        if self.at_rest:
            changed = _without_schedule(changed)
        before = changed.get("timeline")
        kept = self._initial_linux_steps(tree) if self.at_rest else ()
        items = (*(before.items if isinstance(before, Sequence) else kept), *steps)
        if not items:
            return changed
        return put(changed, ("timeline",), Sequence(items=items, where=items[0].where))

    def _initial_linux_steps(self, tree: Mapping) -> tuple[Node, ...]:
        """Return the ``linux`` steps at time 0, with which a variant adds to a host's initial state."""
        steps = zip(items_of(tree, "timeline"), self.variant.scenario.timeline, strict=False)
        return tuple(node for node, step in steps if step.linux and step.at == Moment())


def all_link_ends(plan: Plan) -> tuple[Cable, ...]:
    """Return every link in the network as a pair of link ends, the form that ``Plan.relayed`` uses."""
    unwired = address_only_interfaces(plan.live_ports)
    hosts = (host for host in plan.hosts if host.name not in unwired)
    own = (host.cable for host in hosts if not plan.switch(host.switch).is_bond)
    return (*own, *map(link_cable, plan.links))


def with_relays_on_demand(plan: Plan) -> Plan:
    """Return a plan for a lab in virtual time in which a step can add any impairment to a link.

    LACP bundles other than bonds get no additional relay, because the lab would have to emulate them.
    """
    ports = ((switch.name, port) for switch in plan.switches for port in switch.ports)
    bundled = {End(device=switch, port=port.name) for switch, port in ports if port.lacp and port.members}
    bundled.difference_update(end for bond in plan.bonds for end in (bond.end, bond.far_end))
    single = (cable for cable in all_link_ends(plan) if bundled.isdisjoint(cable))
    return replace(plan, relayed=tuple(dict.fromkeys((*plan.relayed, *single))), relays_on_demand=True)


def _without_schedule(tree: Mapping) -> Mapping:
    """Remove the tools, bulk flows, connections and traffic start and stop times from a YAML tree."""
    for name, use in entries_of(tree, "traffic").items():
        keys = entries_of(use)
        if tool_of(to_data(use)) or "bulk" in keys or "connections" in keys:
            tree = put(tree, ("traffic", name), _null(use))
            continue
        for key in _TIME_KEYS:
            if key in keys:
                tree = put(tree, ("traffic", name, key), _null(use))
    return tree


def _null(node: Node) -> Scalar:
    return Scalar(value=None, text="null", where=node.where)


# --- parsing ----------------------------------------------------------------------------------------------


def _read(text: str, plan: Plan, at_s: float) -> Mapping:
    """Parse the text of one live step. Raises StepError if the step is invalid."""
    place = Path(text)
    try:
        match = _SHORT.fullmatch(text)
        written = _expand_shorthand(match["place"], parse(match["value"], place), plan) if match else None
        step = written or parse(text, place)
        if not isinstance(step, Mapping):
            raise StepError(f"{text}: invalid step; {_EXAMPLES}")
        if step.get("at") is not None:
            raise StepError(f'{text}: the step is applied immediately, so it cannot have a time; remove "at"')
        at = parse(f"{at_s:.3f}".rstrip("0").rstrip(".") + "s", place)
    except ScenarioError as error:
        raise StepError("\n".join(map(_format_problem, error.problems))) from None
    key = Scalar(value="at", text="at", where=step.where)
    return Mapping(entries=((key, at), *step.entries), where=step.where)


def _expand_shorthand(place: str, value: Node, plan: Plan) -> Node:
    """Expand shorthand such as ``sw1.querier=on`` or ``link_down=n3`` to a full timeline step."""
    empty = Mapping(entries=(), where=value.where)
    if place in ACTIONS:
        return put(empty, (place,), value)
    switches = {name: None for switch in plan.switches for name in (switch.chassis, switch.name)}
    device, setting = _split_target(place, (*switches, *(host.name for host in plan.hosts)))
    name = Scalar(value=device, text=device, where=value.where)
    if device in switches:
        return put(put(empty, ("set", "switch"), name), ("set", *setting.split(".")), value)
    if setting in _QUERIERS and isinstance(value, Scalar) and value.text in {"on", "off"}:
        return put(empty, (f"{'start' if value.text == 'on' else 'stop'}_{setting}",), name)
    raise StepError(f"{place}: {device} is not a switch; {_EXAMPLES}")


def _split_target(place: str, devices: tuple[str, ...]) -> tuple[str, str]:
    """Split a target such as ``sw1.20.querier`` into a device name and a setting name.

    Device names may contain dots or be abbreviated.
    """
    found = max((name for name in devices if place.startswith(f"{name}.")), key=len, default="")
    if found:
        return found, place[len(found) + 1 :]
    device, _, setting = place.partition(".")
    if not setting:
        raise StepError(f"{place}: unknown step{closest(place, ACTIONS)}; {_EXAMPLES}")
    return resolve_name(device, devices, "device"), setting


def _format_problem(problem: Problem) -> str:
    return f"{problem.file}: {problem.message}"


def _reject_configure_steps(variant: LoadedVariant) -> None:
    """Raise ScenarioError for a ``configure`` step, because a running lab cannot gain ports and links."""
    message = 'a configure step is not supported in a test or persistent lab; use "mcast run", or a set step'
    for index, step in enumerate(variant.scenario.timeline):
        if step.configure is not None:
            raise ScenarioError((variant.where(("timeline", index, "configure")).problem(message),))
