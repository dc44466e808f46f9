"""Resolve the ``programs`` section of a scenario to one program per host."""

from __future__ import annotations

from collections.abc import Iterator
from pathlib import PurePosixPath

from multicast_harness._internal.plan.resolve.names import ErrorCollector, Loc, Names
from multicast_harness._internal.plan.types.model import PlanHost
from multicast_harness._internal.plan.types.programs import PlanProgram
from multicast_harness._internal.scenario.loader import LoadedVariant
from multicast_harness._internal.scenario.source import Mapping, Node, Scalar, Sequence


def plan_programs(
    variant: LoadedVariant, names: Names, hosts: tuple[PlanHost, ...], mistakes: ErrorCollector
) -> Iterator[PlanProgram]:
    """Yield the programs in file order, and collect validation errors."""
    addresses = {host.name: str(host.address) for host in hosts}
    for name, written in variant.scenario.programs.items():
        loc: Loc = ("programs", name)
        if name in variant.scenario.traffic:
            mistakes.add(loc, f"the name {name} is also used under traffic; choose another name", key=True)
        for key, paths in (("files", written.files), ("private", written.private)):
            for path in (path for path in paths if not PurePosixPath(path).is_absolute()):
                mistakes.add((*loc, key), f"{path} is a relative path; specify an absolute path on the node")
        before = len(mistakes)
        chosen = names.who(written.on, (*loc, "on"), mistakes, everyone=names.nodes)
        if not chosen and len(mistakes) == before:
            mistakes.add((*loc, "on"), f"no hosts are selected to run {name}")
        argv = [_spelling(variant.tree, (*loc, "run", index), word) for index, word in enumerate(written.run)]
        environment = {
            key: _spelling(variant.tree, (*loc, "env", key), value) for key, value in written.env.items()
        }
        for host in (host for host in chosen if host in addresses):
            values = host, addresses[host]
            yield PlanProgram(
                name=name,
                host=host,
                line=variant.where(loc, key=True).line,
                argv=tuple(_filled(word, *values) for word in argv),
                environment=tuple((key, _filled(value, *values)) for key, value in environment.items()),
                files=tuple((path, _filled(source, *values)) for path, source in written.files.items()),
                private=written.private,
                autostart=written.autostart,
                may_exit=written.may_exit,
            )


def hosts_of_program(
    programs: tuple[PlanProgram, ...],
    name: str,
    selection: tuple[str, ...],
    locs: tuple[Loc, Loc],
    names: Names,
    mistakes: ErrorCollector,
) -> tuple[str, ...]:
    """Resolve a host selection against the hosts that run a program.

    ``locs`` holds the file locations of the program name and of the selection. Report an error and return an
    empty tuple if either is invalid.
    """
    everyone = tuple(program.host for program in programs if program.name == name)
    if not everyone:
        mistakes.add_unknown(locs[0], "program", name, tuple(dict.fromkeys(item.name for item in programs)))
        return ()
    before = len(mistakes)
    hosts = names.who(selection, locs[1], mistakes, everyone=everyone)
    if outsiders := [host for host in hosts if host not in everyone]:
        mistakes.add(locs[1], f"{name} does not run on {', '.join(outsiders)}")
    elif not hosts and len(mistakes) == before:
        mistakes.add(locs[1], f"no hosts are selected; {name} runs on {', '.join(everyone)}")
    return hosts if len(mistakes) == before else ()


def _filled(text: str, host: str, address: str) -> str:
    return text.replace("{node}", host).replace("{address}", address)


def _spelling(tree: Node, loc: Loc, parsed: str) -> str:
    """Return a value's source text, so that YAML parsing does not alter values such as 0755, 1.10 or true."""
    node: Node | None = tree
    for part in loc:
        if isinstance(node, Mapping):
            node = node.get(str(part))
        else:
            node = node.items[part] if isinstance(node, Sequence) and isinstance(part, int) else None
    return node.text if isinstance(node, Scalar) else parsed
