"""What a file, a device or a customer wrote is text in the page of a run, wherever it stands."""

import dataclasses
import json
import re

from _mcast.reporting.html.report import render_run_page
from tests.pages.conftest import Shown
from tests.pages.page_elements import Elements, written_by_others


def test_markup_in_any_field_adds_no_element(runs: tuple[Shown, Shown]):
    fault, fix = runs
    plain = render_run_page(*fix, before=fault)
    strange_fault, strange_fix = written_by_others(runs)
    strange = render_run_page(*strange_fix, before=strange_fault)
    assert strange.count("alert(1)") > 50
    assert "{{ 7 * 7 }}" in strange
    assert Elements(strange).found == Elements(plain).found


def test_script_data_with_markup_round_trips(runs: tuple[Shown, Shown]):
    fault, _ = written_by_others(runs)
    found = re.search(
        r'<script type="application/json" id="data">(.*?)</script>', render_run_page(*fault), re.DOTALL
    )
    assert found is not None
    (run,) = json.loads(found[1])
    assert run["wrong"]["sender"] == fault[0].wrong.sender


def test_page_states_failure_cause(runs: tuple[Shown, Shown]):
    fault, _ = runs
    page = render_run_page(*fault)
    assert fault[0].title in page
    assert "No switch, router or host in the network runs an IGMP querier" in page


def test_aborted_run_has_page_without_verdict(runs: tuple[Shown, Shown]):
    story, picture = runs[0]
    broken = dataclasses.replace(
        story, status=None, answer="the lab broke", events=(), known=(), pairs=(), verdicts=(), wrong=None
    )
    assert "no verdict" in render_run_page(broken, picture)
