"""The benchmark index and the runner behind ``make bench``."""

import tomllib

import pytest

from benchmarks.runner.__main__ import main
from benchmarks.runner.index import FOLDER, GROUPS, INDEX, README, load_index, render_readme

SMALL_INDEX = """
benchmark = [
    {command = "speed.broken 3", subject = "", duration_s = 1},
    {command = "speed.timing 0", subject = "", duration_s = 1},
    {command = "accuracy.score 0", subject = "", duration_s = 1, threshold = "90%", needs = ["sh"]},
    {command = "accuracy.corpus 1", subject = "", duration_s = 1, outside_data = "a corpus"},
    {command = "agreement.program 1", subject = "", duration_s = 1, needs = ["sh", "no-such-program"]},
    {command = "agreement.package 1", subject = "", duration_s = 1, needs = ["python:no_such_package"]},
]
"""


def test_index_lists_every_script():
    listed = {FOLDER / benchmark.script for benchmark in load_index()}
    helpers = {
        FOLDER / f"{name.replace('.', '/')}.py" for name in tomllib.loads(INDEX.read_text("utf-8"))["helpers"]
    }
    scripts = {*FOLDER.glob("*.py"), *FOLDER.glob("*/*.py")} - set(FOLDER.glob("runner/*.py"))

    assert listed | helpers == scripts
    assert {script.parent.name for script in scripts} == set(GROUPS)


def test_readme_matches_the_index():
    assert README.read_text("utf-8") == render_readme(), "run make docs"


@pytest.fixture
def index(tmp_path):
    """Return an index of scripts that exit with the code in their argument."""
    path = tmp_path / "index.toml"
    path.write_text(SMALL_INDEX)
    for benchmark in load_index(path):
        (tmp_path / benchmark.group).mkdir(exist_ok=True)
        (tmp_path / benchmark.script).write_text("import sys; sys.exit(int(sys.argv[1]))")
    return path


@pytest.mark.parametrize(
    ("arguments", "code", "statuses"),
    [
        ("", 1, "failed measured passed skipped skipped skipped"),
        ("accuracy timing", 0, "measured passed skipped"),
        ("agreement", 5, "skipped skipped"),
        ("--dry-run speed", 0, "pending pending"),
    ],
    ids=["continues after a failure", "selection", "all skipped", "dry run"],
)
def test_summary_lists_each_selected_benchmark(index, capsys, arguments, code, statuses):
    assert main(arguments.split(), index) == code

    *rows, _totals = capsys.readouterr().out.partition("== summary\n")[2].splitlines()
    assert [row.split()[0] for row in rows] == statuses.split()


def test_unknown_name_is_rejected(index):
    with pytest.raises(SystemExit, match="2"):
        main(["timing", "sped"], index)
