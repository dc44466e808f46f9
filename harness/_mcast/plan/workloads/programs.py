"""Resolve the ``programs`` section of a scenario to one program per host."""

from collections.abc import Iterator
from contextlib import suppress
from pathlib import Path, PurePosixPath

from _mcast.name_matching import format_names
from _mcast.scenario.loader import LoadedVariant
from _mcast.scenario.source import Node, Scalar, node_at
from ..resolve.names import ErrorCollector, Loc, Names
from ..types.model import PlanHost
from ..types.programs import PlanProgram, substitute, text_of
from .placeholders import Placeholders


def plan_programs(
    variant: LoadedVariant, names: Names, hosts: tuple[PlanHost, ...], errors: ErrorCollector
) -> Iterator[PlanProgram]:
    """Yield the programs in file order, and collect validation errors."""
    by_name = {host.name: host for host in hosts}
    for name, written in variant.scenario.programs.items():
        loc: Loc = ("programs", name)
        if name in variant.scenario.traffic:
            errors.add(loc, f"the name {name} is also used under traffic; choose another name", key=True)
        for key, paths in (("files", written.files), ("private", written.private), ("logs", written.logs)):
            for path in (path for path in paths if not PurePosixPath(path).is_absolute()):
                errors.add((*loc, key), f"{path} is a relative path; specify an absolute path on the node")
        empty = f"no hosts are selected to run {name}"
        chosen = names.who(written.on, (*loc, "on"), errors, everyone=names.nodes, if_empty=empty)
        argv_key, words = ("run", written.run) if written.args is None else ("args", written.args)
        argv = [_spelling(variant.tree, (*loc, argv_key, index), word) for index, word in enumerate(words)]
        environment = {
            key: _spelling(variant.tree, (*loc, "env", key), value) for key, value in written.env.items()
        }
        runners = tuple(host for host in chosen if host in by_name)
        if not written.run and (plain := [host for host in runners if not by_name[host].image]):
            message = (
                f'{name} has no command on {format_names(plain)}; add "run", or give the host an "image"'
            )
            errors.add(loc, message, key=True)
        for host in runners:
            placeholders = Placeholders(host=host, runners=runners, hosts=by_name, names=names, errors=errors)
            files = tuple((path, _with_node(source, by_name[host])) for path, source in written.files.items())
            yield PlanProgram(
                name=name,
                host=host,
                line=variant.where(loc, key=True).line,
                argv=tuple(
                    _filled(word, (*loc, argv_key, index), placeholders) for index, word in enumerate(argv)
                ),
                replaces_cmd=written.args is not None,
                environment=tuple(
                    (key, _filled(value, (*loc, "env", key), placeholders))
                    for key, value in environment.items()
                ),
                files=files,
                private=written.private,
                autostart=written.autostart,
                may_exit=written.may_exit,
                user=written.user or "",
                cwd=_with_node(written.cwd or "", by_name[host]),
                logs=tuple(_with_node(pattern, by_name[host]) for pattern in written.logs),
                substitutions=tuple(
                    _substitutions(files, variant.file.parent, (*loc, "files"), placeholders)
                ),
            )


def program_hosts(variant: LoadedVariant, names: Names) -> set[str]:
    """Return the hosts that run a program. ``plan_programs`` reports the errors in their selection."""
    hosts: set[str] = set()
    for program in variant.scenario.programs.values():
        hosts.update(names.who(program.on, (), ErrorCollector(variant), everyone=names.nodes))
    return {node for node in names.nodes if not hosts.isdisjoint(names.interfaces_of(node))}


def hosts_of_program(
    programs: tuple[PlanProgram, ...],
    name: str,
    selection: tuple[str, ...],
    locs: tuple[Loc, Loc],
    names: Names,
    errors: ErrorCollector,
) -> tuple[str, ...]:
    """Resolve a host selection against the hosts that run a program.

    ``locs`` holds the file locations of the program name and of the selection. Report an error and return an
    empty tuple if either is invalid.
    """
    everyone = tuple(program.host for program in programs if program.name == name)
    if not everyone:
        errors.add_unknown(locs[0], "program", name, tuple(dict.fromkeys(item.name for item in programs)))
        return ()
    before = len(errors)
    outside, empty = f"{name} does not run on", f"no hosts are selected; {name} runs on {', '.join(everyone)}"
    hosts = names.who(selection, locs[1], errors, everyone=everyone, if_outside=outside, if_empty=empty)
    return hosts if len(errors) == before else ()


def _filled(text: str, loc: Loc, placeholders: Placeholders) -> str:
    with suppress(KeyError):  # an invalid placeholder has been reported
        text = substitute(text, placeholders.resolve(text, loc))
    return _with_node(text, placeholders.hosts[placeholders.host])


def _with_node(text: str, host: PlanHost) -> str:
    return text.replace("{node}", host.name).replace("{address}", str(host.address))


def _substitutions(
    files: tuple[tuple[str, str], ...], directory: Path, loc: Loc, placeholders: Placeholders
) -> Iterator[tuple[str, str]]:
    """Yield the placeholders in a program's source files with their values."""
    for path, source in files:
        with suppress(OSError):  # a missing or unreadable file is reported when the scenario runs
            if (directory / source).is_file():
                text = text_of((directory / source).read_bytes())
                yield from placeholders.resolve(text, (*loc, path), source).items()


def _spelling(tree: Node, loc: Loc, parsed: str) -> str:
    """Return a value's source text, so that YAML parsing does not alter values such as 0755, 1.10 or true."""
    node = node_at(tree, *loc)
    return node.text if isinstance(node, Scalar) else parsed
