"""The faults that a search may inject into a network, and the rules for combining them."""

import json
import math
from collections.abc import Iterable, Iterator, Sequence
from dataclasses import dataclass, replace
from pathlib import Path
from random import Random
from typing import NamedTuple

from _mcast.errors import ArgumentError, ScenarioError
from _mcast.name_matching import format_names
from _mcast.plan.build import build_network
from _mcast.plan.resolve.names import ErrorCollector, read_names
from _mcast.plan.types.model import Plan
from _mcast.scenario.flow_style import flow
from _mcast.scenario.loader import LoadedVariant
from _mcast.scenario.source import closest, parse
from ..failures.components import SiteComponents
from ..failures.model import Failure, FailureKind
from ..failures.network import ResolvedScenario
from .schedule import Fault, Schedule

KINDS = {
    "partition": 2,
    "one-way": 1,
    "bridge": 1,
    "crash": 3,
    "pause": 2,
    "kill": 2,
    "link-down": 1,
    "loss": 1,
    "delay": 1,
    "querier": 1,
}
"""The relative frequency of each kind. Partitions, node faults and link faults are about equally likely."""
_DURATION_STEPS = 8
"""The number of durations. They grow geometrically, because the timeouts of the programs are unknown."""
_MAX_STARTS = 120
_GRIDS_S = (0.01, 0.1, 0.5, 1.0, 5.0, 10.0, 60.0)
_LOSSES = ("10%", "30%", "60%", "100%")
_DELAYS_MS = (20, 100, 400, 1000)
_SIDE_EFFECTS: tuple[dict[str, str], ...] = ({}, {"duplicate": "20%"}, {"reorder": "25%"}, {"corrupt": "5%"})
_MIN_DURATION_S = 0.01
_FIRST_KINDS = frozenset({"partition", "one-way", "crash", "pause", "kill"})
"""The kinds whose single faults run first, because they make a whole node or program unavailable."""
_STARTUP_S = 0.2
"""The time after a boot in which a node's programs may not have started yet."""


@dataclass(frozen=True, slots=True, kw_only=True)
class Faults:
    """Restricts the faults of a search. Times are in seconds."""

    kinds: Sequence[str] = ()
    """The kinds of fault, such as ``partition`` or ``crash``. The default is all that the network allows."""
    targets: Sequence[str] = ()
    """The nodes, groups of nodes, switches and routers that may fail. The default is all of them."""
    exclude: Sequence[str] = ()
    """The devices that never fail."""
    max_faults: int = 12
    """The maximum number of faults in a schedule."""
    max_faulty: int | None = None
    """The maximum number of nodes that are faulty at the same time."""
    window: tuple[float, float] | None = None
    """The times between which all faults start and end."""
    durations: tuple[float, float] | None = None
    """The shortest and the longest duration of a fault."""

    def __post_init__(self) -> None:
        for name in ("kinds", "targets", "exclude"):
            if isinstance(value := getattr(self, name), str):
                object.__setattr__(self, name, (value,))
        for kind in self.kinds:
            if kind not in KINDS:
                message = f"unknown kind of fault {kind!r}{closest(kind, KINDS)}"
                raise ArgumentError("kinds", f"{message} (available kinds: {', '.join(KINDS)})")
        for name in ("max_faults", "max_faulty"):
            if (value := getattr(self, name)) is not None and value < 1:
                raise ArgumentError(name, f"{name} must be at least 1")
        if self.window is not None and not 0 <= self.window[0] < self.window[1] < math.inf:
            raise ArgumentError("window", "the window must start at 0 s or later, and end after its start")
        if self.durations is not None and not _MIN_DURATION_S <= self.durations[0] <= self.durations[1]:
            raise ArgumentError("durations", "specify the shortest duration (10 ms or more) first")


class Choice(NamedTuple):
    """The random values that determine one fault. ``variation`` selects its target and its parameters."""

    kind: str
    variation: int
    duration_s: float
    start_s: float


class _Template(NamedTuple):
    """A fault without times, and the components that cannot have another fault at the same time."""

    fault: Fault
    components: frozenset[str]


class FaultSpace:
    """The faults that are possible in a network. Raises ArgumentError if the restrictions do not fit.

    Faults of the kind ``kill`` are possible only after a call of ``set_programs``.
    """

    def __init__(
        self, variant: LoadedVariant, plan: Plan, faults: Faults, default_window: tuple[float, float]
    ) -> None:
        _reject_configure_steps(variant)
        self.faults = faults
        self.window = faults.window or default_window
        length_s = self.window[1] - self.window[0]
        shortest_s, longest_s = faults.durations or (max(_MIN_DURATION_S, min(1.0, length_s / 2)), length_s)
        if shortest_s > length_s:
            raise ArgumentError("durations", f"no fault of {shortest_s:g} s fits the {length_s:g} s window")
        self.durations_s = _geometric_series(shortest_s, min(longest_s, length_s))
        grid_s = next((grid_s for grid_s in _GRIDS_S if length_s / grid_s <= _MAX_STARTS), _GRIDS_S[-1])
        slots = range(int((length_s - shortest_s) / grid_s) + 1)
        self.starts_s = [round(self.window[0] + slot * grid_s, 3) for slot in slots]

        inventory = SiteComponents(
            ResolvedScenario(variant=variant, plan=plan, network=build_network(variant))
        )
        excluded = _expand(variant, faults.exclude, "exclude")
        targets = _expand(variant, faults.targets, "targets") if faults.targets else None
        self._hosts = {host.owner for host in plan.nodes}
        self.nodes = [
            node for node in inventory.nodes if node not in excluded and (targets is None or node in targets)
        ]
        self._components = self._select_components(inventory, plan, targets, excluded)
        self._templates: dict[tuple[str, int], _Template] = {}
        min_nodes = {"crash": 1, "pause": 1, "partition": 2, "one-way": 2, "bridge": 3}
        possible = {kind for kind, needed in min_nodes.items() if len(self.nodes) >= needed}
        possible |= {kind for kind, components in self._components.items() if components}
        self._possible = possible
        self._programs: list[tuple[str, str]] = []
        self.kinds = self._select_kinds(possible | ({"kill"} & set(faults.kinds)))

    def set_programs(self, programs: Iterable[tuple[str, str]]) -> None:
        """Specify the node and the name of each program that can be killed. Raises ArgumentError."""
        self._programs = [(node, name) for node, name in programs if node in self.nodes]
        self.kinds = self._select_kinds(self._possible | ({"kill"} if self._programs else set()))

    def single_faults(self, seed: str) -> list[Schedule]:
        """Return a schedule for each kind and target, with one fault that lasts as long as possible."""
        start_s = self.starts_s[0]
        end_s = round(start_s + self.durations_s[-1], 3)
        faults: dict[object, Fault] = {}
        for kind in self.kinds:
            for template in self._single_templates(kind):
                # With two nodes, the partitions that isolate either node are the same.
                key = template.fault.inject if kind in {"one-way", "kill"} else (kind, template.components)
                if self._is_allowed([template]):
                    faults.setdefault(key, replace(template.fault, start_s=start_s, end_s=end_s))
        shuffled = Random(seed).sample(list(faults.values()), len(faults))  # noqa: S311  not cryptography
        return [(fault,) for fault in sorted(shuffled, key=lambda fault: fault.kind not in _FIRST_KINDS)]

    def _select_kinds(self, possible: set[str]) -> list[str]:
        selected = self.faults.kinds
        kinds = [kind for kind in KINDS if kind in possible and kind in (selected or KINDS)]
        if not kinds or not possible.issuperset(selected):
            wanted = ", ".join(kind for kind in selected if kind not in possible) or "any kind"
            raise ArgumentError("kinds", f"the targets in this network allow no faults of {wanted}")
        return kinds

    def schedule(self, choices: Iterable[Choice]) -> Schedule:
        """Return the faults for some choices. A fault that conflicts with an earlier choice is omitted."""
        chosen: list[_Template] = []
        for choice in choices:
            key = choice.kind, choice.variation
            if key not in self._templates:
                self._templates[key] = self._template(choice.kind, Random(choice.variation))  # noqa: S311  not cryptography
            template = self._templates[key]
            end_s = round(min(choice.start_s + choice.duration_s, self.window[1]), 3)
            timed = template._replace(fault=replace(template.fault, start_s=choice.start_s, end_s=end_s))
            if self._is_allowed([*chosen, timed]):
                chosen.append(timed)
        return tuple(sorted(fault for fault, _ in chosen))

    def _is_allowed(self, timed: Sequence[_Template]) -> bool:
        # The set of active faults grows only when a fault starts.
        for started, _ in timed:
            if started.kind == "kill" and any(_is_booting(fault, started) for fault, _ in timed):
                return False
            active = [template for template in timed if template.fault.is_active(started.start_s)]
            components = [component for template in active for component in template.components]
            faulty = {node for template in active for node in template.fault.nodes}
            if len(set(components)) < len(components) or len(faulty) > (self.faults.max_faulty or math.inf):
                return False
        return True

    def _select_components(
        self, inventory: SiteComponents, plan: Plan, targets: set[str] | None, excluded: set[str]
    ) -> dict[str, list[Failure]]:
        """Return the links and queriers that may fail, by kind of fault."""
        links, queriers = [], []
        for failure in inventory.failures():
            # A node's link belongs to the node, so that targeting a switch does not affect its nodes.
            owners = self._hosts.intersection(failure.devices) or set(failure.devices)
            if owners & excluded or (targets is not None and not owners & targets):
                continue
            if failure.kinds[0] in {FailureKind.LINK_DOWN, FailureKind.MEMBER_DOWN} and not failure.doubt:
                links.append(failure)
            elif failure.kinds[0] is FailureKind.QUERIER:
                queriers.append(failure)
        # A repair step would also remove the impairments that belong to the scenario.
        impaired = {inventory.device_of(end.end.device) for end in plan.impaired_ever}
        clean = [link for link in links if impaired.isdisjoint(link.devices)]
        return {"link-down": links, "loss": clean, "delay": clean, "querier": queriers}

    def _single_templates(self, kind: str) -> Iterator[_Template]:
        if kind == "kill":
            yield from (_kill(node, name) for node, name in self._programs)
        elif kind in {"crash", "pause"}:
            yield from (_node_fault(kind, node) for node in self.nodes)
        elif kind in self._components:
            effect = {"loss": _LOSSES[-1]} if kind == "loss" else _delay(_DELAYS_MS[-1])
            yield from (self._component_fault(kind, failure, effect) for failure in self._components[kind])
        else:
            for index, node in enumerate(self.nodes):
                bridge = self.nodes[index - 1] if kind == "bridge" else None
                sides = [[node], [other for other in self.nodes if other not in {node, bridge}]]
                for direction in (sides, sides[::-1]) if kind == "one-way" else (None,):
                    yield _partition(kind, sides, direction)

    def _template(self, kind: str, rng: Random) -> _Template:
        if kind == "kill":
            return _kill(*rng.choice(self._programs))
        if kind in {"crash", "pause"}:
            return _node_fault(kind, rng.choice(self.nodes))
        if kind not in self._components:
            return self._random_partition(kind, rng)
        failure = rng.choice(self._components[kind])
        effect = {"loss": rng.choice(_LOSSES)}
        if kind == "delay":
            effect = _delay(rng.choice(_DELAYS_MS)) | rng.choice(_SIDE_EFFECTS)
        keys = rng.choice((None, None, ("from", "to"), ("to", "from")))
        return self._component_fault(kind, failure, effect, keys)

    def _component_fault(
        self, kind: str, failure: Failure, effect: dict[str, str], keys: tuple[str, str] | None = None
    ) -> _Template:
        """Return the fault of a link or querier. ``effect`` and the direction ``keys`` define impairments."""
        nodes = sorted(self._hosts.intersection(failure.devices))
        if kind == "querier":
            inject = tuple(_step(action, name) for step in failure.steps for action, name in step.items())
            repairs = tuple(step.replace("stop_", "start_", 1) for step in inject)
            fault = Fault(start_s=0, end_s=0, kind=kind, nodes=(), inject=inject, repair=repairs)
            return _Template(fault, frozenset(failure.devices))
        links = [step["link_down"] for step in failure.steps]
        if kind == "link-down":
            return _template(kind, nodes, "link_down", "link_up", links, failure.components)
        directions = [dict(zip(keys, ends, strict=True)) if keys else {"between": ends} for ends in links]  # type: ignore[arg-type]
        template = _template(kind, nodes, "impair", "repair", links, failure.components)
        inject = tuple(_step("impair", direction | effect) for direction in directions)
        return template._replace(fault=replace(template.fault, inject=inject))

    def _random_partition(self, kind: str, rng: Random) -> _Template:
        nodes = rng.sample(self.nodes, len(self.nodes))
        if kind == "bridge":
            nodes.pop()  # this node is on neither side, so it reaches both
        size = rng.randint(1, min(len(nodes) // 2, self.faults.max_faulty or len(nodes)))
        sides = [sorted(side, key=self.nodes.index) for side in (nodes[:size], nodes[size:])]
        return _partition(kind, sides, rng.sample(sides, 2) if kind == "one-way" else None)


def _reject_configure_steps(variant: LoadedVariant) -> None:
    """Raise ScenarioError if the timeline changes the links and queriers from which faults are chosen."""
    for index, step in enumerate(variant.scenario.timeline):
        if step.configure is not None:
            message = (
                "a fault search does not support configure steps; search each configuration as a separate "
                "variant"
            )
            raise ScenarioError((variant.where(("timeline", index)).problem(message),))


def _partition(kind: str, sides: list[list[str]], direction: list[list[str]] | None) -> _Template:
    value = dict(zip(("from", "to"), direction, strict=True)) if direction else {"between": sides}
    return _template(kind, sides[0], "partition", "heal", [value], [str(sorted(sides))])


def _node_fault(kind: str, node: str) -> _Template:
    return _template(kind, [node], kind, "boot" if kind == "crash" else "resume", [node], [node])


def _kill(node: str, program: str) -> _Template:
    selection = {"program": program, "on": node}
    template = _template("kill", [node], "kill_program", "start_program", [selection], [node])
    return template._replace(fault=replace(template.fault, program=program))


def _delay(delay_ms: int) -> dict[str, str]:
    return {"delay": f"{delay_ms}ms", "jitter": f"{delay_ms // 2}ms"}


def _is_booting(fault: Fault, kill: Fault) -> bool:
    """Return whether ``fault`` is a crash whose node has only just booted when ``kill`` starts."""
    return (
        fault.kind == "crash" and fault.nodes == kill.nodes and 0 <= kill.start_s - fault.end_s < _STARTUP_S
    )


def _template(
    kind: str,
    nodes: Iterable[str],
    inject: str,
    repair: str,
    values: Sequence[object],
    components: Iterable[str],
) -> _Template:
    """Return a fault whose ``inject`` and ``repair`` actions take the same values."""
    fault = Fault(
        start_s=0,
        end_s=0,
        kind=kind,
        nodes=tuple(nodes),
        inject=tuple(_step(inject, value) for value in values),
        repair=tuple(_step(repair, value) for value in values),
    )
    return _Template(fault, frozenset(components))


def _step(action: str, value: object) -> str:
    return flow(parse(json.dumps({action: value}), Path(action)))


def _expand(variant: LoadedVariant, given: Iterable[str], parameter: str) -> set[str]:
    """Return the devices that some names of devices and groups refer to."""
    names = read_names(variant.scenario.network, ErrorCollector(variant))
    devices = (*names.nodes, *names.routers, *names.switches)
    found: set[str] = set()
    for name in given:
        if not (expanded := names.expanded(name, devices)):
            message = f"unknown device {name!r}{closest(name, devices)} (devices: {format_names(devices)})"
            raise ArgumentError(parameter, message)
        found.update(expanded)
    return found


def _geometric_series(first: float, last: float) -> list[float]:
    """Return increasing values from ``first`` to ``last``. Those in between have two significant digits."""
    factor = (last / first) ** (1 / (_DURATION_STEPS - 1))
    rounded = (float(f"{first * factor**step:.2g}") for step in range(_DURATION_STEPS))
    return sorted({first, last, *(value for value in rounded if first < value < last)})
