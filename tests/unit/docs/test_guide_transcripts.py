"""Run the commands of the manual that need no lab.

tests/lab/bundled/test_tutorial.py follows the other pages, and test_unexecuted_commands.py lists the
commands that neither test runs.
"""

import pytest

from multicast_harness import load
from support.processes.transcripts import follow, matches

pytestmark = pytest.mark.usefixtures("warm_python")

EXIT_CODES = {
    "docs/guides/check-change.md": [0, 0, 0, 1, 0, 1],
    "docs/guides/reports.md": [1, 0, 0, 0, 0],
    "docs/guides/proxmox-ve.md": [0, 0, 1, 0, 0, 0, 0, 0, 0],
    "docs/guides/troubleshooting.md": [1, 0, 0],
    "docs/guides/tutorial.md": [1, 0],
    "docs/guides/varying.md": [0, 1, 1],
    "docs/results.md": [7],
}


@pytest.mark.slow
@pytest.mark.parametrize("page", EXIT_CODES)
def test_transcripts_match_output(page, tmp_path):
    assert follow(page, tmp_path, with_labs=False) == EXIT_CODES[page]


@pytest.mark.slow
def test_diagnosing_guide_produces_a_report_and_a_scenario(tmp_path):
    assert follow("docs/guides/diagnosing.md", tmp_path, with_labs=False) == [0, 1, 0, 1, 1, 7]
    assert "EDGE-IN" in (tmp_path / "case.html").read_text(encoding="utf-8")
    assert [variant.name for variant in load(tmp_path / "case.scenario.yaml").variants] == ["fault", "fix"]


@pytest.mark.parametrize(
    ("printed", "expected"),
    [
        ("PASSED in 20 ms\na\nb\nend\n", True),
        ("PASSED in 1 s\nend\n", True),
        ("PASSED in 1 s\nend\n== scenarios ==\na note\n1 retry in total\n", True),
        ("PASSED in 1 s\nend\n== scenarios ==\na note\n", False),
        ("FAILED in 1 s\nend\n", False),
        ("PASSED in 1 s\n", False),
        ("PASSED in 1 s\nend\nmore\n", False),
    ],
)
def test_comparison_ignores_durations_and_omitted_lines(printed, expected):
    assert matches("PASSED in 3.2 s\n...\nend\n", printed) is expected
