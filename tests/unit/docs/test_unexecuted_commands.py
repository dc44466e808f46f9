"""List the guides whose commands no test runs as printed, and check the options of every printed command."""

import re
from pathlib import Path

import click
import pytest

from _mcast.cli import cli
from support.processes.transcripts import EXIT_CODES_WITH_BARE_COMMANDS, commands, reason_not_to_run

ROOT = Path(__file__).parents[3]
PAGES = ["README.md", *sorted(f"docs/guides/{page.name}" for page in ROOT.glob("docs/guides/*.md"))]
NOT_FOLLOWED = {
    "docs/guides/ci.md": "needs a CI service or a container engine",
    "docs/guides/images.md": "prepares an image, which takes minutes",
    "docs/guides/live-tools.md": "needs a real network",
    "docs/guides/labs.md": "runs mn, which cleans up the whole host after a failure",
    "docs/guides/real-switches.md": "needs a real switch",
}
"""The reason why no test follows each of these pages. ``NOT_RUN`` has the exceptions on other pages."""
COMMAND = re.compile(r"^(?: {4})?(?:\$ )?mcast ([a-z-]+)([^#|&;\n]*)", re.MULTILINE)


def unknown_options(text):
    """Return the long options that a page passes to a command that lacks them."""
    unknown = []
    for name, arguments in COMMAND.findall(text):
        command = cli.get_command(click.Context(cli), name)
        if isinstance(command, click.Group) or command.context_settings.get("ignore_unknown_options"):
            continue  # a subcommand or another parser reads the options
        known = {flag for option in command.params for flag in (*option.opts, *option.secondary_opts)}
        used = re.findall(r" (--[a-z-]+)", arguments.partition(" -- ")[0])
        unknown += [f"{name} {flag}" for flag in used if flag not in known]
    return unknown


def test_every_guide_is_followed_by_a_test_or_listed_with_a_reason():
    sources = [path.read_text(encoding="utf-8") for path in ROOT.glob("tests/**/test_*.py")]
    tests = "".join(source for source in sources if re.search(r"\bfollow\(", source))
    assert {page for page in PAGES if f'"{page}"' not in tests} == set(NOT_FOLLOWED)


@pytest.mark.parametrize("page", [page for page in PAGES if page not in NOT_FOLLOWED])
def test_every_command_of_a_followed_page_is_run_or_has_a_reason(page):
    unrun = commands(page, "script")
    if page not in EXIT_CODES_WITH_BARE_COMMANDS:
        unrun += commands(page, "bare")
    assert [command for command in unrun if not reason_not_to_run(command)] == []


@pytest.mark.slow
@pytest.mark.parametrize("page", PAGES)
def test_printed_commands_use_existing_options(page):
    assert unknown_options((ROOT / page).read_text(encoding="utf-8")) == []


def test_misspelt_option_is_detected():
    assert unknown_options("    $ mcast check a.scenario.yaml --jsno --json\n") == ["check --jsno"]
