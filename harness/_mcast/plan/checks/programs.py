"""Resolve the expectations about the user's programs."""

from collections.abc import Iterator

from _mcast.scenario.loader import LoadedVariant
from _mcast.scenario.sections.program_expectations import Exits, NeverPrints, Prints, ProgramWindow
from _mcast.scenario.source.duration import text as seconds
from ..resolve.names import Loc
from ..resolve.times import TimeResolver
from ..types.model import ExpectProgram, Origin
from ..types.programs import PlanProgram, ProgramCheck
from ..workloads.programs import hosts_of_program
from .reader import Reader

_CHECKS = {Prints: ProgramCheck.PRINTS, NeverPrints: ProgramCheck.NEVER_PRINTS, Exits: ProgramCheck.EXITS}


def program_window(written: ProgramWindow, loc: Loc, times: TimeResolver) -> tuple[float, float | None]:
    """Return the start of an expectation's time window, and its end if the expectation specifies one."""
    from_s = 0.0
    if written.opens is not None:
        from_s = times.at_s(written.opens[1], (*loc, written.opens[0])) or 0.0
    if written.until is not None:
        return from_s, times.at_s(written.until, (*loc, "until"))
    return from_s, None if written.within is None else from_s + written.within


class ProgramReader(Reader):
    """Resolves expectations about programs and collects validation errors."""

    def read(
        self,
        written: Prints | NeverPrints | Exits,
        loc: Loc,
        where: Origin,
        programs: tuple[PlanProgram, ...],
        *,
        has_duration: bool,
    ) -> ExpectProgram | None:
        """Resolve an expectation. Return None if it is invalid."""
        before = len(self.errors)
        check = _CHECKS[type(written)]
        name: str = getattr(written, check.value)
        locs = (*loc, check.value), (*loc, "on")
        hosts = hosts_of_program(programs, name, written.on, locs, self.names, self.errors)
        from_s, until_s = program_window(written, loc, self.times)
        if written.until is None and written.within is None and not has_duration:
            self.errors.add(loc, 'the time window has no end; add "within" or "until", or set a duration')
        until_s = self.duration_s if until_s is None else until_s
        if until_s <= from_s and len(self.errors) == before:
            window = f"it starts at {seconds(from_s)} and ends at {seconds(until_s)}"
            self.errors.add(loc, f"the time window is empty: {window}")
        end = (*loc, "until" if written.within is None else "within")
        self.times.check_within_duration(until_s, end, self.duration_s)
        if len(self.errors) > before or not hosts:
            return None
        return ExpectProgram(
            where=where,
            check=check,
            program=name,
            hosts=hosts,
            from_s=from_s,
            until_s=until_s,
            pattern="" if isinstance(written, Exits) else written.line,
            status=written.status if isinstance(written, Exits) else 0,
        )


def implicit_expectations(
    variant: LoadedVariant, programs: tuple[PlanProgram, ...], duration_s: float
) -> Iterator[ExpectProgram]:
    """Yield the expectation that each program keeps running."""
    for name in dict.fromkeys(program.name for program in programs):
        place = variant.where(("programs", name), key=True)
        yield ExpectProgram(
            where=Origin(file=place.file, line=place.line, text=f"{name} does not exit unexpectedly", why=""),
            check=ProgramCheck.KEEPS_RUNNING,
            program=name,
            hosts=tuple(program.host for program in programs if program.name == name),
            from_s=0.0,
            until_s=duration_s,
        )
