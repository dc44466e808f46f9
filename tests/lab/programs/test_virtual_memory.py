"""A lab in virtual time has the memory that the user specifies, and reports a lack of it."""

import pytest

from _mcast.engine.runner import backends
from _mcast.engine.virtual.memory import SIZE_VARIABLE
from _mcast.errors import HostError, LabError
from multicast_harness import open_lab

pytestmark = [pytest.mark.lab, pytest.mark.slow]
SCENARIO = """\
scenario: One node
source: a test
network:
  switches: {sw1: {profile: class-d}}
  nodes: {n1: {on: sw1}}
"""


@pytest.mark.parametrize(
    ("script", "cause"),
    [
        ("dd if=/dev/zero of=/dev/null bs=600M count=1", r"the largest is dd on n1, with [2-4]\d\d MB"),
        (
            "for name in /tmp /run /var/lib; do head -c 200M /dev/zero >$name/data; done",
            r"files use [2-4]\d\d MB",
        ),
    ],
    ids=["program", "files"],
)
def test_lack_of_memory_is_an_error_although_the_program_hides_it(tmp_path, monkeypatch, script, cause):
    try:
        backends.create("virtual").check_host()
    except HostError as error:
        pytest.skip(str(error))
    monkeypatch.setenv(SIZE_VARIABLE, "512")  # the harness's own processes use a varying part of it
    (tmp_path / "a.scenario.yaml").write_text(SCENARIO)
    with (
        pytest.raises(LabError, match=f"512 MB.*{cause}.*{SIZE_VARIABLE}"),
        open_lab("a.scenario.yaml", backend="virtual", directory=tmp_path, folder=tmp_path) as lab,
    ):
        lab.nodes["n1"].run("sh", "-c", f"{script} || true")
