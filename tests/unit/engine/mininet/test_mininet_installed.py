"""Which Python has Mininet, and what is said where none has."""

import sys

import pytest

from _mcast.engine.mininet import MininetBackend, installed
from _mcast.errors import HostError


@pytest.fixture
def machine(monkeypatch, tmp_path):
    """Describe a machine: the programs that it lacks, and where Mininet's package is."""

    def describe(*lacks, here, debian):
        monkeypatch.setattr(
            installed, "find_tool", lambda name: None if name in lacks else f"/usr/bin/{name}"
        )
        monkeypatch.setattr(installed, "find_spec", lambda _: object() if here else None)
        folder = tmp_path if debian else tmp_path / "missing"
        monkeypatch.setattr(installed, "_OF_DEBIAN", (folder, "/usr/bin/python3"))

    return describe


def test_current_interpreter_is_preferred_to_system_python(machine):
    machine(here=True, debian=True)
    assert installed.interpreter() == sys.executable
    machine(here=False, debian=True)
    assert installed.interpreter() == "/usr/bin/python3"


@pytest.mark.parametrize(
    ("lacks", "said"),
    [
        ((), "the Python package mininet is not installed; fix: apt-get install mininet"),
        (("mnexec",), "Mininet requires mnexec, which is not installed; fix: apt-get install mininet"),
    ],
)
def test_missing_mininet_error_includes_hint(machine, lacks, said):
    machine(*lacks, here=False, debian=False)
    with pytest.raises(HostError, match=said):
        MininetBackend().check_host()
