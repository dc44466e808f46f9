"""``--harness-hold`` keeps the lab of a failed Python test, and the lab exists only while it is listed."""

import os
import signal
import subprocess
import tempfile
import time
import uuid
from contextlib import suppress
from pathlib import Path

import pytest

from _mcast.engine.control import addresses, client
from _mcast.engine.runner import backends
from _mcast.errors import HarnessError, HostError
from tests.lab import another_user

pytestmark = pytest.mark.lab

NETWORK = """\
scenario: Two nodes
network:
  switches: {sw1: {profile: class-c, querier: on}}
  nodes: {n: {count: 2, on: sw1}}
traffic: {video: {group: 239.1.2.3, senders: n1, rate: 10/s}}
"""
TESTS = """
import time
from pathlib import Path

import pytest
from multicast_harness import LabFailure, open_lab

HERE = Path(__file__).parent
(FILE,) = HERE.glob("*.scenario.yaml")

def prepare(lab):
    script = "echo kept > /tmp/state; echo ready; while sleep 0.2; do cat /tmp/note 2>/dev/null; done"
    program = lab.nodes["n1"].start("sh", "-c", script)
    program.wait_for("ready", within=30)
    lab.do(join={"node": "n2", "stream": "video"})
    lab.start_traffic()
    lab.expect(heals="video", within=3)
    return program

@pytest.fixture(scope="module")
def shared():
    with open_lab(FILE, directory=HERE) as lab:
        program = prepare(lab)
        yield lab
        program.stop()

@pytest.mark.mcast_lab(FILE)
@pytest.mark.parametrize("number", [1, 2])
def test_fixture(mcast_lab, number):
    prepare(mcast_lab).wait_for("never", within=0)

@pytest.mark.parametrize("number", [1, 2])
def test_shared(shared, number):
    assert shared.now < 0

def test_block():
    with open_lab(FILE, directory=HERE) as lab:
        prepare(lab).wait_for("never", within=0)

def test_caught():
    with pytest.raises(LabFailure), open_lab(FILE, directory=HERE) as lab:
        lab.nodes["n1"].run("false")

def test_waiting(shared):
    (HERE / "waiting").touch()
    time.sleep(600)
"""
LIMIT_S = 90


class Project:
    """A folder with the tests. Its processes are recognised by a variable in their environment."""

    def __init__(self, folder, user):
        self.folder, self.user, self.name = folder, user, f"held-{uuid.uuid4().hex[:8]}"
        (folder / f"{self.name}.scenario.yaml").write_text(NETWORK)
        (folder / "test_own.py").write_text(TESTS)
        self.environment = {**os.environ, "HELD_LAB_TEST": self.name}
        if user:
            folder.chmod(0o777)
            self.environment |= {"HOME": str(folder), "XDG_CACHE_HOME": str(folder)}

    def start(self, module, *arguments):
        code = f"import os, runpy; os.chdir({str(self.folder)!r}); "
        code += f"runpy.run_module({module!r}, run_name='__main__')"
        command = another_user.command(self.user, code, *arguments)
        return subprocess.Popen(
            command, env=self.environment, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True
        )

    def pytest(self, backend, test, *options):
        options = ("--harness-hold", "--harness-require", f"--harness-backend={backend}", *options)
        return self.start("pytest", f"test_own.py::{test}", *options)

    def mcast(self, command, *arguments):
        selection = () if command == "ps" else ("--lab", self.name)
        return finish(self.start("multicast_harness", command, *selection, *arguments), 0)

    def processes(self):
        found = []
        for file in Path("/proc").glob("[0-9]*/environ"):
            with suppress(OSError):
                if f"HELD_LAB_TEST={self.name}".encode() in file.read_bytes():
                    found.append(int(file.parent.name))
        return found


def finish(process, code):
    """Return the output. Reading it to the end also shows that a held lab has released the pipe."""
    output, _ = process.communicate(timeout=LIMIT_S)
    assert process.returncode == code, output
    return output


def wait_until(condition):
    deadline_s = time.monotonic() + LIMIT_S
    while not condition():
        assert time.monotonic() < deadline_s
        time.sleep(0.05)


@pytest.fixture
def project(request):
    try:
        backends.create(request.getfixturevalue("backend")).check_host()
    except HostError as error:
        pytest.skip(str(error))
    is_ordinary = getattr(request, "param", "") == "ordinary" and os.geteuid() == 0
    with tempfile.TemporaryDirectory() as folder:
        created = Project(Path(folder), another_user.NOBODY if is_ordinary else 0)
        yield created
        with suppress(HarnessError):
            client.end(created.name)
        for process in created.processes():
            with suppress(ProcessLookupError):
                os.kill(process, signal.SIGKILL)


@pytest.mark.parametrize(
    ("backend", "project", "test", "options", "summary"),
    [
        ("virtual", "", "test_fixture", (), "2 failed in"),
        ("netns", "", "test_fixture", ("-n1",), "2 failed in"),
        ("netns", "ordinary", "test_shared", (), "1 failed in"),
        ("virtual", "", "test_shared", ("-n1",), "1 failed in"),
        ("mininet", "", "test_block", (), "1 failed in"),
    ],
    indirect=["project"],
)
def test_first_failed_lab_serves_commands_until_it_is_stopped(backend, project, test, options, summary):
    output = project.pytest(backend, test, *options).communicate(timeout=LIMIT_S)[0]
    assert summary in output, output
    assert f"mcast down --lab {project.name}" in output
    assert project.mcast("ps").count(f"{project.name}::base") == 1
    assert project.mcast("exec", "n1", "--", "cat", "/tmp/state") == "kept\n"
    assert len(project.mcast("exec", "n2", "--", "seq", "100000").split()) == 100000
    project.mcast("exec", "n1", "--", "sh", "-c", "echo later > /tmp/note; sleep 1.5")
    wait_until(lambda: any("later" in file.read_text() for file in project.folder.rglob("held.txt")))
    assert "n1  #" in project.mcast("traffic")
    project.mcast("set", "link_down=n2")
    assert project.mcast("set").count("- {at:") == 2
    project.mcast("down")
    assert project.name not in project.mcast("ps")
    wait_until(lambda: not project.processes())


@pytest.mark.parametrize("backend", ["netns", "virtual"])
def test_lab_ends_with_the_process_that_lists_it(backend, project):
    finish(project.pytest(backend, "test_block"), 1)
    os.kill(client.send_request(project.name, "about").said["process"], signal.SIGKILL)
    wait_until(lambda: not project.processes())
    assert project.name not in addresses.names()


@pytest.mark.parametrize("number", [signal.SIGINT, signal.SIGKILL])
@pytest.mark.parametrize("backend", ["netns", "virtual"])
def test_interrupted_run_leaves_no_lab(backend, project, number):
    process = project.pytest(backend, "test_waiting")
    wait_until((project.folder / "waiting").exists)
    process.send_signal(number)
    process.communicate(timeout=LIMIT_S)
    wait_until(lambda: not project.processes())


@pytest.mark.parametrize("backend", ["netns"])
def test_passing_test_that_catches_a_failure_leaves_no_lab(backend, project):
    assert "still running" not in finish(project.pytest(backend, "test_caught"), 0)
    wait_until(lambda: not project.processes())
