"""``mcast mininet`` prints a file and a command line for Mininet."""

import shlex
import shutil
from pathlib import Path

import pytest

from _mcast.cli import execute
from _mcast.errors import ExitCode


@pytest.mark.skipif(not shutil.which("mnexec"), reason="Mininet is missing; fix: apt-get install mininet")
def test_printed_command_loads_the_custom_file(capsys):
    assert execute(["mininet"]) is ExitCode.PASSED
    file, command = capsys.readouterr().out.splitlines()
    words = shlex.split(command)
    assert words[words.index("--custom") + 1] == file
    assert Path(file).is_file()
