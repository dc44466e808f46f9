"""``mcast run --html``: the page of what just ran, whatever became of it."""

import pytest

from _mcast.errors import ExitCode


def test_page_lists_every_executed_scenario(scenario, mcast, tmp_path):
    file = scenario("mixed", "fine", "lost", "broken", "toolless", "stopped")
    result = mcast("run", str(file), "--backend", "fake", "--html", "all.html")
    assert result.code is ExitCode.INTERRUPTED
    assert "report: all.html" in result.err
    page = (tmp_path / "all.html").read_text(encoding="utf-8")
    for state, count in {"passed": 1, "failed": 1, "error": 2, "interrupted": 1}.items():
        assert f'<span class="status {state}">{count} {state}</span>' in page
    assert "iptables is not installed" in page


@pytest.mark.parametrize("option", ["--html", "--junit"])
def test_existing_non_report_file_is_rejected_before_running(scenario, mcast, tmp_path, option):
    (tmp_path / "notes.html").write_text("mine", encoding="utf-8")
    result = mcast("run", str(scenario("one", "fine")), "--backend", "fake", option, "notes.html")
    assert result.code is ExitCode.BAD_INPUT
    assert "already exists and is not a " in result.err
    assert not (tmp_path / ".harness").exists()
