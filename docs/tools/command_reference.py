"""Generate docs/reference/command-line.md from the help text of every command and pytest option."""

import contextlib
import io
import os
import re
from collections import Counter
from collections.abc import Iterable, Iterator
from itertools import chain
from unittest import mock

import click
import pytest

from _mcast import pytest_plugin
from _mcast.cli import _GROUPS, cli, execute
from .generated import code_list, escape, table

OPTION = re.compile(r"^  (-[\w-]+).*\n(?: {6,}\S.*\n)*", re.MULTILINE)
"""Matches the entry of one option in a help text."""
MIN_SHARING_COMMANDS = 3
MIN_SHARED_WORDS = 10
"""An entry with fewer words is easier to read in place than to look up."""


def help_text(*words: str) -> str:
    """Return the output of ``mcast WORDS --help`` on a terminal that is 80 columns wide."""
    output = io.StringIO()
    terminal = mock.patch.dict(os.environ, COLUMNS="80", NO_COLOR="1")
    with terminal, contextlib.redirect_stdout(output), contextlib.suppress(SystemExit):
        execute([*words, "--help"])
    return output.getvalue().rstrip()


def command_names(name: str) -> Iterator[str]:
    """Yield the name of a command, followed by the full names of its subcommands."""
    yield name
    command = cli.get_command(click.Context(cli), name)
    if isinstance(command, click.Group):
        yield from (
            f"{name} {word}" for word, subcommand in command.commands.items() if not subcommand.hidden
        )
    elif name == "report":  # It is not a group, because its first argument can also be a folder.
        yield "report merge"


def shared_options(texts: Iterable[str]) -> set[str]:
    """Return the entries that several help texts repeat, each as a single line."""
    counts = Counter(unwrap(option[0]) for option in OPTION.finditer("".join(texts)))
    shared: dict[str, str] = {}
    for entry, count in counts.most_common():
        if (
            entry.startswith("--")
            and count >= MIN_SHARING_COMMANDS
            and len(entry.split()) >= MIN_SHARED_WORDS
        ):
            shared.setdefault(entry.split()[0], entry)
    return set(shared.values())


def unwrap(entry: str) -> str:
    """Return the entry of an option on one line, with two spaces before the description."""
    syntax, *description = re.split(r"\s{2,}", re.sub(r"(?<=\w-)\n +", "", entry).strip())
    return f"{syntax}  {' '.join(description)}"


def section(name: str, text: str, shared: set[str]) -> str:
    """Return the section for a command, in which a link replaces the entries of the shared options."""
    flags = []
    for option in OPTION.finditer(text):
        if unwrap(option[0]) in shared:
            flags.append(f"`{option[1]}`")
        elif option[1] != "-h":
            continue
        text = text.replace(option[0], "")
    text = re.sub(r"\nOptions:\n(?=\n|$)", "", text)
    link = f"\n[Shared options](#shared-options): {', '.join(flags)}\n" if flags else ""
    return f"### mcast {name}\n\n```text\n{text}```\n{link}"


def command_sections() -> str:
    """Return a section for each group of commands, and the list of their shared options."""
    groups: dict[str, list[str]] = {}
    texts = {}
    for heading, names in _GROUPS.items():
        for name in chain.from_iterable(map(command_names, names.split())):
            groups.setdefault(heading, []).append(name)
            texts[name] = help_text(*name.split()) + "\n"
    shared = shared_options(texts.values())
    parts = []
    for heading, members in groups.items():
        parts.append(f"## {heading}\n")
        parts.extend(section(name, texts[name], shared) for name in members)
    parts.append("## Shared options\n")
    for entry in sorted(shared):
        syntax, _, description = entry.partition("  ")
        parts.append(f"- `{syntax}`: {escape(description)}")
    return "\n".join(parts)


def overview() -> str:
    """Return the table of all commands, with links to their sections."""
    rows = []
    for heading, names in _GROUPS.items():
        rows.append((heading, ", ".join(f"[`{name}`](#mcast-{name})" for name in names.split())))
    return table(("Task", "Commands"), rows)


def pytest_options() -> str:
    """Return the table of the plugin's options, and the names of its ini settings."""
    parser = pytest.Parser(_ispytest=True)
    settings = []
    with mock.patch.object(parser, "addini", lambda name, *_, **__: settings.append(name)):
        pytest_plugin.pytest_addoption(parser)
    rows = []
    for option in parser.getgroup("harness").options:
        attributes = option.attrs()
        syntax = ", ".join(option.names())
        if metavar := attributes.get("metavar"):
            syntax += f"[={metavar}]" if attributes.get("nargs") == "?" else f"={metavar}"
        description = attributes["help"]
        rows.append((f"`{syntax}`", escape(f"{description[0].upper()}{description[1:]}.")))
    defaults = f"These ini settings provide defaults for the options of the same name: {code_list(settings)}."
    return table(("Option", "Description"), sorted(rows)) + f"\n{defaults}"


def render() -> dict[str, str]:
    """Return the generated parts of the page."""
    return {"overview": overview(), "pytest": pytest_options(), "commands": command_sections()}
