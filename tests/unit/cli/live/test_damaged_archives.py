"""A damaged archive does not keep ``mcast diagnose`` from evaluating the other input."""

import json
import shutil
from pathlib import Path

import pytest

from _mcast import cli
from _mcast.errors import ExitCode
from support.sites.sosreports import RULES, write_sosreport


@pytest.fixture
def inputs(tmp_path):
    report = write_sosreport(tmp_path, rules=RULES)
    archive = Path(shutil.make_archive(str(tmp_path / "sosreport-n1-2026-03-04-a"), "gztar", report))
    archive.write_bytes(archive.read_bytes()[:-100])
    return str(archive), str(report)


def test_truncated_archive_gives_the_diagnosis_without_a_replica(inputs, capsys):
    assert cli.execute(["diagnose", "--json", "--within", "0", *inputs]) == ExitCode.FAILED
    result = json.loads(capsys.readouterr().out)
    assert result["faults"] == ["host-firewall-cluster-port"]
    assert result["replica"]["status"] == "failed"
    assert f"{inputs[0]}: the file is truncated or corrupt" in result["replica"]["text"]


def test_truncated_archive_alone_is_bad_input(inputs, capsys):
    assert cli.execute(["diagnose", inputs[0]]) == ExitCode.BAD_INPUT
    assert "truncated or corrupt" in capsys.readouterr().err


def test_missing_archive_is_bad_input(inputs):
    assert cli.execute(["diagnose", f"{inputs[0]}.tar", inputs[1]]) == ExitCode.BAD_INPUT
