"""Discard the earlier reports that a command line names, so that a failed command leaves no stale result."""

from pathlib import Path

import click

from _mcast.output import OutputKind, without_earlier_report


class ReportPath(click.Path):
    """The type of an option that names a report file."""

    def __init__(self, kind: OutputKind) -> None:
        super().__init__(dir_okay=False, path_type=Path)
        self.kind = kind


def discard_earlier_reports(parent: click.Context, command: click.Command, arguments: list[str]) -> None:
    """Discard the reports that a command will write, unless the arguments request help.

    The arguments have not been validated yet, because a usage error must not leave a report either.
    """
    kinds = {
        option.name: option.type.kind for option in command.params if isinstance(option.type, ReportPath)
    }
    if not kinds or parent.resilient_parsing or not set(parent.help_option_names).isdisjoint(arguments):
        return
    context = click.Context(command, parent, resilient_parsing=True, ignore_unknown_options=True)
    values, words, _ = command.make_parser(context).parse_args(list(arguments))
    for name in values.keys() - kinds.keys():
        words += values[name] if isinstance(values[name], list | tuple) else [values[name]]
    inputs = [Path(word.partition("::")[0]) for word in words if isinstance(word, str)]
    for name, kind in kinds.items():
        if isinstance(file := values.get(name or ""), str):
            parent.with_resource(without_earlier_report(Path(file), kind, inputs))
