"""``pytest --harness-html``: one page of the session's scenarios, also from workers of xdist."""

import pytest

pytest_plugins = "pytester"
pytestmark = pytest.mark.usefixtures("warm_python")


@pytest.fixture
def session(pytester, mixed):
    mixed("fine", "lost", "toolless")

    def run(*options):
        given = ("--harness-backend", "fake", "--harness-html", "all.html", "mixed.scenario.yaml")
        return pytester.runpytest_subprocess("-p", "no:cacheprovider", *options, *given)

    return run


@pytest.mark.slow
@pytest.mark.parametrize("options", [(), ("-n", "2")])
def test_page_lists_executed_scenarios(session, pytester, options):
    done = session("--harness-allow-skips", *options)
    done.assert_outcomes(passed=1, failed=1, skipped=1)
    done.stdout.fnmatch_lines(["report: *all.html"])
    page = pytester.path.joinpath("all.html").read_text(encoding="utf-8")
    for state in ("passed", "failed", "skipped"):
        assert f'<span class="status {state}">1 {state}</span>' in page
    assert "iptables is not installed" in page


@pytest.mark.slow
def test_existing_non_report_file_is_rejected(session, pytester):
    pytester.path.joinpath("all.html").write_text("mine", encoding="utf-8")
    done = session()
    assert done.ret is pytest.ExitCode.USAGE_ERROR
    done.stderr.fnmatch_lines(["*--harness-html: *already exists and is not a report*"])


@pytest.mark.slow
def test_scenario_that_fails_in_its_teardown_is_not_shown_as_passed(session, pytester):
    pytester.makepyfile(full="def pytest_runtest_teardown(item): raise OSError('no space')")
    session("-p", "full", "-k", "fine").assert_outcomes(passed=1, errors=1)
    page = pytester.path.joinpath("all.html").read_text(encoding="utf-8")
    assert '<span class="status failed">1 failed</span>' in page
    assert "OSError: no space" in page


@pytest.mark.slow
@pytest.mark.parametrize(
    ("options", "is_kept"),
    [
        (("--harness-backend", "unknown"), False),
        (("--unknown",), False),
        (("-k", "nothing"), False),
        (("--help",), True),
        (("--collect-only",), True),
    ],
)
def test_session_without_results_removes_the_earlier_page(session, pytester, options, is_kept):
    session("-k", "fine").assert_outcomes(passed=1)
    session(*options)
    assert pytester.path.joinpath("all.html").exists() is is_kept
