"""The digest that invalidates cached predictions when the harness changes."""

import pytest

from _mcast.engine.batch.identity import source_digest


@pytest.mark.parametrize(
    ("name", "matters"),
    [
        ("_internal/plan/build.py", True),
        ("_internal/scenario/profiles/class-a.yaml", True),
        ("_internal/plan/__pycache__/build.pyc", False),
        ("shipped/scenarios/small.scenario.yaml", False),
    ],
)
def test_digest_covers_only_modules_and_their_data(tmp_path, name, matters):
    file = tmp_path / name
    file.parent.mkdir(parents=True)
    file.write_text("old")
    before = source_digest(tmp_path)
    file.write_text("new")

    assert (source_digest(tmp_path) != before) is matters
