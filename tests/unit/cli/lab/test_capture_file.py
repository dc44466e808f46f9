"""``mcast capture --write`` keeps an existing file if the capture does not start."""

import os
from pathlib import Path

import pytest

from _mcast.engine.control import client, local_exec
from _mcast.errors import ExitCode
from _mcast.net.wire.pcap import SIGNATURE

HEADER = SIGNATURE + bytes(8)
OLD = HEADER + b"old frame"


@pytest.fixture
def capture(tmp_path, monkeypatch, mcast):
    """Run the command against a lab whose capture writes ``output`` and exits with ``code``."""
    monkeypatch.chdir(tmp_path)
    monkeypatch.setattr(client, "select_lab", lambda name: "lab")
    monkeypatch.setattr(client, "resolve_capture_point", lambda lab, place: ("n1", "eth0", {}))

    def run(name, output, code):
        monkeypatch.setattr(local_exec, "run", lambda *_: (os.write(1, output), code)[1])
        try:
            return mcast("capture", "n1", "--write", name).code
        except SystemExit as ended:
            return ended.code

    return run


@pytest.mark.parametrize(
    ("output", "code", "expected"),
    [
        (b"", 1, OLD),
        (HEADER, 1, OLD),
        (HEADER, 0, HEADER),
        (HEADER + b"new frame", 0, HEADER + b"new frame"),
        (HEADER + b"new frame", 1, HEADER + b"new frame"),
    ],
)
def test_an_earlier_capture_is_replaced_only_by_a_capture(capture, output, code, expected):
    Path("port").write_bytes(OLD)
    assert capture("port", output, code) == code
    assert {path.name: path.read_bytes() for path in Path().iterdir()} == {"port": expected}


def test_a_scenario_is_not_replaced(capture, scenario):
    file = scenario("one", "fine")
    before = file.read_bytes()
    assert capture(str(file), HEADER, 0) is ExitCode.BAD_INPUT
    assert file.read_bytes() == before
