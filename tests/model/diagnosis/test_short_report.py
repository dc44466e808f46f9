"""The terminal report of a settled case fits on one screen, and keeps the reasons to doubt it."""

import shutil
from dataclasses import replace
from pathlib import Path

import pytest

from _mcast.assumptions import AssumptionCode
from _mcast.errors import ExitCode
from _mcast.reporting.text.colour import Painter
from _mcast_site.case.presentation.text import case_lines
from multicast_harness import diagnose_case

pytestmark = pytest.mark.slow
EXAMPLE = Path(__file__).parents[3] / "examples/querier"
WRITTEN_FILE_LINES = 5


@pytest.fixture(scope="module")
def report():
    return diagnose_case([EXAMPLE / "old", EXAMPLE / "omping.txt"], lab=False, within_s=3600).report


def text_of(report, *, wants_all=False, **changes):
    return "\n".join(case_lines(replace(report, **changes), Painter(on=False), wants_all=wants_all))


def test_case_of_the_readme_has_at_most_45_lines_with_its_undo(report):
    text = text_of(report, is_fix_requested=True)

    assert len(text.splitlines()) + WRITTEN_FILE_LINES <= 45
    assert "to undo the fix" in text


def test_unread_input_is_listed_although_the_case_is_settled(report):
    unread = AssumptionCode.FILE_NOT_READ.assumption(file="core.cfg", reason="it is too large")

    assert str(unread) in text_of(report, assumptions=(*report.assumptions, unread))


def test_assumptions_of_alike_nodes_share_a_line_unless_the_verdict_rests_on_them(report):
    reason = "these files are assumed to belong to {}, because there is no etc/hostname"
    code = AssumptionCode.HOST_IDENTITY
    guesses = tuple(code.assumption(file=node, reason=reason.format(node)) for node in sorted(report.nodes))
    report = replace(report, assumptions=guesses)
    assert text_of(report, fix=None).count("etc/hostname") == 1
    assert text_of(report, fix=None, causes=(), exit_code=ExitCode.UNVERIFIED).count("etc/hostname") == 4
    assert text_of(report, wants_all=True).count("etc/hostname") == 4


def test_fix_for_one_of_two_links_checks_the_links(tmp_path):
    for folder in ("running", "link-down"):
        shutil.copytree(EXAMPLE.parent / "proxmox-ve" / folder, tmp_path, dirs_exist_ok=True)

    text = text_of(diagnose_case([tmp_path], lab=False, within_s=3600).report)

    assert "corosync-cfgtool -s" in text
    assert "Assumptions" not in text
