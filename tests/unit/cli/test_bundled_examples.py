"""Input paths below ``examples/`` fall back to the bundled example sites."""

import sys
from pathlib import Path

import click
import pytest

from _mcast.cli import cli
from _mcast.cli.shared.bundled import InputPath
from multicast_harness import shipped

SITE = "examples/rollout/running"


@pytest.fixture
def convert(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    return InputPath(exists=True, path_type=Path)


def test_missing_example_resolves_to_the_bundled_copy_with_a_note(convert, capsys):
    bundled = shipped.folder("examples") / "rollout" / "running"
    assert convert(SITE) == bundled
    assert str(bundled) in capsys.readouterr().err


@pytest.mark.slow
@pytest.mark.usefixtures("convert")
def test_text_names_a_bundled_example_as_it_was_typed_and_json_gives_its_full_path(mcast):
    typed, stdout = "examples/querier/omping.txt", sys.stdout
    full = str(shipped.meant(Path(typed)))

    text, data = mcast("read", typed), mcast("read", typed, "--json")

    assert text.out.startswith(typed)
    assert full not in text.out
    assert full in text.err
    assert full in data.out
    assert sys.stdout is stdout


def test_local_folder_takes_precedence_over_the_bundled_copy(convert, capsys):
    Path(SITE).mkdir(parents=True)
    assert convert(SITE) == Path(SITE)
    assert not capsys.readouterr().err


@pytest.mark.parametrize("path", ["examples/rollout/missing", "rollout/running"])
def test_path_without_a_bundled_copy_is_rejected(convert, path):
    with pytest.raises(click.BadParameter):
        convert(path)


@pytest.mark.usefixtures("convert")
@pytest.mark.parametrize("name", ["import", "read", "diagnose", "fix", "audit", "check-change", "rehearse"])
def test_command_that_reads_a_site_finds_the_bundled_copy(name):
    values = cli.get_command(None, name).make_context(name, [SITE]).params
    path = values["old"] if "old" in values else values["files"][0]
    assert Path(path) == shipped.folder("examples") / "rollout" / "running"
