"""Timeline steps that partition hosts from each other and heal the partitions.

Each action carries all partitions that are active after it, so backends do not need to keep any history.
"""

from dataclasses import replace

from _mcast.scenario.sections.partitions import PartitionSides
from _mcast.scenario.sections.timeline import Step
from ..resolve.names import ErrorCollector, Loc, Names
from ..types.model import ActionKind
from ..types.partitions import Partition
from ..types.tools import PlanTool
from .changes import Change
lazy from ..workloads.quorum_rules import stand_in_ports


class PartitionSteps:
    """Resolves ``partition`` and ``heal`` steps in chronological order and collects validation errors."""

    def __init__(self, names: Names, tools: tuple[PlanTool, ...], errors: ErrorCollector) -> None:
        self._names = names
        self._tools = tools
        self._errors = errors
        self._hosts = (*names.nodes, *(name for name in names.routers if name not in names.router_interfaces))
        self._active: list[tuple[str | None, Partition]] = []
        """The active partitions, each with the name of its step."""
        self._step_names: set[str | None] = set()
        self._has_invalid_step = False

    def change(self, step: Step, loc: Loc) -> Change | None:
        """Return the change that a ``partition`` or ``heal`` step makes, or None if the step is invalid."""
        written = getattr(step, step.action)
        return self._add(written, step.name, loc) if step.heal is None else self._heal(written, loc)

    def _add(self, written: PartitionSides | str, name: str | None, loc: Loc) -> Change | None:
        self._step_names.add(name)
        partition = self._resolve(written, loc)
        if partition is None:
            self._has_invalid_step = True
            return None
        self._active.append((name, partition))
        return self._with_active(ActionKind.PARTITION, f"partition {partition}")

    def _heal(self, written: PartitionSides | str, loc: Loc) -> Change | None:
        """Remove all partitions, the partition of a named step, or the partitions with the given sides."""
        if written == "all":
            healed = list(self._active)
        elif isinstance(written, str) and (written in self._step_names or not self._expand(written)):
            healed = [entry for entry in self._active if entry[0] == written]
        elif (partition := self._resolve(written, loc)) is not None:
            healed = [entry for entry in self._active if _unordered(entry[1]) == _unordered(partition)]
        else:
            return None
        if not healed:
            if not self._has_invalid_step:  # otherwise, this error may be a consequence of that step
                self._errors.add(loc, f"there is nothing to heal: {self._describe_active()}")
            return None
        self._active = [entry for entry in self._active if entry not in healed]
        described = dict.fromkeys(f"the partition {partition}" for _, partition in healed)
        return self._with_active(ActionKind.HEAL, f"heal {' and '.join(described)}")

    def _with_active(self, kind: ActionKind, text: str) -> Change:
        return Change(kind=kind, text=text, partitions=tuple(partition for _, partition in self._active))

    def _describe_active(self) -> str:
        if not self._active:
            return "no partition is active at that time"
        listed = "; ".join(f"{name} ({active})" if name else str(active) for name, active in self._active)
        return f"no active partition has this name or these sides; active at that time: {listed}"

    def _expand(self, name: str) -> tuple[str, ...]:
        return self._names.expanded(name, self._names.hosts)

    def _resolve(self, written: PartitionSides | str, loc: Loc) -> Partition | None:
        """Resolve the names of a partition's sides. Return None if they are invalid."""
        errors = len(self._errors)
        if isinstance(written, str):
            side = self._side((written,), loc)
            # The members of a group may need the routers to reach each other.
            others = self._hosts if len(side) == 1 else self._names.nodes
            partition = Partition(sides=(side, tuple(name for name in others if name not in side)))
        else:
            if written.between is None:
                places = {(*loc, "from"): written.from_, (*loc, "to"): written.to}
            else:
                places = {(*loc, "between", index): side for index, side in enumerate(written.between)}
            partition = Partition(
                sides=tuple(self._side(side or (), place) for place, side in places.items()),
                one_way=written.between is None,
                protocol=written.protocol or "",
                port=written.port or 0,
                stand_in_ports=self._stand_in_ports(written),
            )
        if len(self._errors) == errors:
            self._check_sides(partition, loc)
        return partition if len(self._errors) == errors else None

    def _side(self, selection: tuple[str, ...], loc: Loc) -> tuple[str, ...]:
        """Return the hosts of one side, in the order of their definition."""
        for name in (word.removeprefix("-") for word in selection):
            is_switch = self._names.expanded(name, (*self._names.switches, *self._names.domains))
            is_interface = self._names.canonical(name) != name or set(self._expand(name)) - set(self._hosts)
            if is_switch or is_interface:
                self._errors.add(
                    loc,
                    f"{name} is {'a switch' if is_switch else 'an interface'}, but a partition separates "
                    'nodes and routers; use "silence" to drop the frames on one link',
                )
                return ()
        chosen = set(self._names.who(selection, loc, self._errors, everyone=self._names.nodes))
        return tuple(name for name in self._hosts if name in chosen)

    def _check_sides(self, partition: Partition, loc: Loc) -> None:
        if not all(partition.sides):
            self._errors.add(loc, "one side of this partition has no hosts")
        seen: set[str] = set()
        for side in partition.sides:
            if repeated := next((name for name in side if name in seen), None):
                message = (
                    f'{repeated} is on two sides of this partition; remove it, or use "all but {repeated}"'
                )
                self._errors.add(loc, message)
                return
            seen.update(side)

    def _stand_in_ports(self, written: PartitionSides) -> tuple[int, ...]:
        """Return the value of ``Partition.stand_in_ports``."""
        if written.protocol not in {"tcp", "udp"}:
            return ()
        return stand_in_ports(self._tools, written.port if written.protocol == "tcp" else None)


def _unordered(partition: Partition) -> Partition:
    """Return a partition in a form that does not depend on the order in which its sides were written."""
    return partition if partition.one_way else replace(partition, sides=tuple(sorted(partition.sides)))
