"""Every form of a fix or a runbook has the same commands."""

import html
import re
import textwrap
from dataclasses import replace
from pathlib import Path

import pytest

from _mcast.reporting.text.colour import Painter
from _mcast_site.case.presentation.page import case_page
from _mcast_site.case.presentation.text import case_lines
from _mcast_site.changes.change_check.gate import ChangeCheck
from _mcast_site.cli.configs import change_formats
from _mcast_site.rollouts.rehearsal.page import format_page
from _mcast_site.rollouts.rehearsal.step_folder import step_folder_files
from multicast_harness import diagnose_case, rehearse

pytestmark = pytest.mark.slow

EXAMPLES = Path(__file__).parents[2] / "examples"


@pytest.fixture(scope="module")
def rehearsal():
    with pytest.MonkeyPatch.context() as patch:
        patch.setattr(ChangeCheck, "networks", ())
        return rehearse(EXAMPLES / "querier/old", EXAMPLES / "querier/new", lab=False)


def page_commands(page):
    blocks = re.findall(r'<pre(?: class="(?:shell|switch)")?>(.*?)</pre>', page, re.DOTALL)
    return [html.unescape(block) for block in blocks]


def markdown_commands(rehearsal):
    markdown = change_formats.format_rehearsal_markdown(rehearsal)
    blocks = re.findall(r"<!-- commands -->\n\n(.*?)\n\n<", markdown, re.DOTALL)
    return [textwrap.dedent(block) for block in blocks]


@pytest.mark.parametrize(
    ("inputs", "last_block", "undo_line"),
    [
        (["querier/old", "querier/omping.txt"], "configure exclusive\ncommit and-quit", "delete protocols"),
        (["support-case"], "write memory", "no permit udp"),
    ],
)
def test_case_page_has_the_commands_of_the_terminal(inputs, last_block, undo_line):
    report = diagnose_case([EXAMPLES / name for name in inputs], lab=False, within_s=3600).report
    text = "\n".join(case_lines(report, Painter(on=False), wants_all=False))
    labelled = re.findall(r"^    (?:run|check|persist) +(.*(?:\n {12}.*)*)", text, re.MULTILINE)
    fix_section = case_page(report).partition("<h2>Fix</h2>")[2].partition("</section>")[0]

    assert page_commands(fix_section) == [block.replace("\n" + " " * 12, "\n") for block in labelled]
    change, _, undo = fix_section.partition("To undo the fix")
    assert page_commands(change)[-1] == last_block
    assert undo_line in page_commands(undo)[0]
    assert fix_section.count('class="copy"') == len(labelled)


def test_terminal_page_markdown_and_scripts_have_the_same_commands(rehearsal):
    runbook = rehearsal.runbook
    (step,) = runbook.steps
    blocks = [*step.commands, *step.instructions.checks, *step.undo]
    pasted = ["\n".join(runbook.preamble.shorten(block)) for block in (runbook.preamble_block, *blocks)]

    assert page_commands(format_page(rehearsal)) == markdown_commands(rehearsal) == pasted
    remaining_text = "\n".join(rehearsal.lines(show_all=True, width=60))
    for commands in pasted:
        _, found, remaining_text = remaining_text.partition(f"\n{commands}\n")
        assert found, commands

    # Each device has its own script, which defines the functions that it calls.
    scripts = []
    for name, file in step_folder_files(runbook, "").items():
        if not name.endswith(("README.txt", ".expected.txt")):
            scripts.append(tuple(file.content.removeprefix("#!/bin/bash\n").splitlines()))
    assert scripts == [block.lines for block in blocks for _device in block.devices]


def test_truncated_markdown_has_no_partial_runbook(rehearsal, monkeypatch):
    length = len(change_formats.format_rehearsal_markdown(rehearsal))
    monkeypatch.setattr(change_formats, "_MAX_MARKDOWN", length - 200)

    assert markdown_commands(rehearsal) == []


def test_printed_waits_end_before_the_switch_reverts_the_change(rehearsal):
    text = "\n".join(rehearsal.lines(show_all=True))
    minutes, until_confirmation = re.search(r"(?s)commit confirmed (\d+)(.*?)commit and-quit", text).groups()
    waits_s = [
        int(time) for time in re.findall(r"(?:Wait|sleep|await_query|await '.*') (\d+)", until_confirmation)
    ]
    deliveries = re.findall(r"await ring_delivers ?(\d*)", until_confirmation)
    waits_s += [5 * int(tries or 60) for tries in deliveries]

    assert waits_s.count(rehearsal.runbook.steps[0].wait_s) == 1
    assert 15 * 60 < sum(waits_s) < int(minutes) * 60


def test_each_check_states_what_it_tests(rehearsal):
    (step,) = rehearsal.runbook.steps
    text = "\n".join(rehearsal.procedure_lines())
    checks = re.findall(r"^-- Check on .*\n(.*)", text, re.MULTILINE)

    assert checks
    assert all(line.startswith("This tests that") for line in checks)
    assert "quorum and at least 4 votes" in text
    assert text.count("This tests that") == format_page(rehearsal).count("This tests that")
    assert "It must print OK." in step.describe(step.instructions.checks[-2])


def test_need_that_a_step_does_not_repair_is_still_broken(rehearsal):
    (step,) = rehearsal.runbook.steps
    healthy, broken = step.result, step.previous

    assert replace(step, result=broken).impaired[0][0] == "Still broken"
    assert replace(step, result=broken, previous=healthy).impaired[0][0] == "Then broken"
