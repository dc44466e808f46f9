"""A test controls its programs as with subprocess: their user, directory, input, signals, files and logs."""

import os
import signal
import stat
import subprocess
from contextlib import ExitStack
from pathlib import Path

import pytest

from _mcast.analysis.verdicts.model import Status
from _mcast.engine.common.programs import ProgramStartError
from _mcast.engine.runner import backends
from _mcast.errors import HostError
from multicast_harness import LabFailure, open_lab, run_scenario
from support.fakes.images import write_archive
from support.fakes.runnable_images import image_cache_in, program_layer
from support.scenarios.booted_sites import NO_COROSYNC, write_site
from tests.lab import another_user
from tests.lab.node_files import read_text

pytestmark = [pytest.mark.lab, pytest.mark.slow, pytest.mark.xdist_group("process-control")]
NETWORK = """\
scenario: Two nodes
source: a test
network:
  switches: {sw1: {profile: unmanaged}}
  nodes: {n: {count: 2, on: sw1}}
"""
WITH_IMAGE = NETWORK.replace("on: sw1", "on: sw1, image: app") + "images: {app: {archive: app.tar}}\n"
ACCOUNTS = {
    "etc/passwd": b"root:x:0:0::/root:/bin/sh\nnobody:x:65534:65534::/nonexistent:/bin/false\n",
    "etc/group": b"root:x:0:\nnogroup:x:65534:\n",
}
IMAGE_COMMAND = ["sh", "-c", "trap 'exit 0' TERM; echo $(id -u) $PWD $$; while :; do sleep 0.1; done"]
MASTER = "trap 'echo reloaded' HUP; sleep 999 & echo $$ $!; while :; do sleep 0.1; done"
WAIT_S = 30
TOKEN = "k3y-0f-the-test"
needs_users = pytest.mark.skipif(
    os.geteuid() != 0, reason="netns has one user without root; fix: run as root"
)


def require(backend):
    try:
        backends.create(backend).check_host()
    except HostError as error:
        pytest.skip(str(error))


@pytest.fixture(
    scope="module",
    params=[
        "netns-plain",
        "virtual-plain",
        "mininet-plain",
        "netns-image",
        "virtual-image",
        "virtual-booted",
    ],
)
def lab(request, tmp_path_factory):
    backend, kind = request.param.split("-")
    require(backend)
    if backend != "virtual" and os.geteuid():
        pytest.skip(f"{backend} has one user without root; fix: run as root")
    folder = tmp_path_factory.mktemp("control")
    file = folder / "lab.scenario.yaml"
    file.write_text(WITH_IMAGE if kind == "image" else NETWORK)
    with ExitStack() as stack:
        if kind == "image":
            programs = program_layer("sh", "id", "sleep", "printf", "head", "wc")
            write_archive(folder / "app.tar", [programs | ACCOUNTS], {"Cmd": IMAGE_COMMAND, "User": "70:71"})
            stack.enter_context(image_cache_in(folder / "cache"))
        elif kind == "booted":
            file = write_site(folder, "", NO_COROSYNC)
        try:
            yield stack.enter_context(open_lab(file, backend=backend, directory=folder))
        except HostError as error:
            pytest.skip(str(error))


@pytest.fixture
def node(lab):
    return lab.nodes["n1"]


@pytest.fixture(params=["netns", "virtual"])
def scenario(request, tmp_path):
    """The arguments of ``open_lab`` for a separate lab."""
    require(request.param)
    (tmp_path / "lab.scenario.yaml").write_text(NETWORK)
    return {
        "scenario": "lab.scenario.yaml",
        "backend": request.param,
        "directory": tmp_path,
        "folder": tmp_path,
    }


def shell(node, script, **options):
    return node.run("sh", "-ec", script, **options).stdout.strip()


def state_of(node, pid):
    return read_text(node, f"/proc/{pid}/stat").split()[2]


def test_user_gets_its_groups_variables_and_directories(node):
    script = "echo $(id -u) $(id -G) $HOME $USER $LOGNAME $PWD > /dev/stdout; : > state; : > $0/daemon.log"
    files = {"/etc/group": "root:x:0:\nnogroup:x:65534:\nextra:x:4321:other,nobody\n"}
    options = {"private": ["/var/lib/own"], "cwd": "/var/lib/own", "files": files}
    program = node.start("sh", "-ec", script, node.folder, user="nobody", **options)
    assert program.wait(within=WAIT_S) == 0, program.lines()
    assert program.lines()[0].text == "65534 65534 4321 /nonexistent nobody nobody /var/lib/own"
    shell(node, "echo again >> daemon.log", user="nobody", cwd=node.folder)
    assert (node.folder / "daemon.log").read_text() == "again\n"
    assert node.run("sh", "-c", ": >> /etc/passwd", user="nobody", check=False).returncode
    assert shell(node, "echo $USER $HOME", user=65534, env={"HOME": "/tmp"}) == "nobody /tmp"
    assert shell(node, "id -u", user=0) == "0"


def test_unknown_user_and_missing_directory_are_start_errors(node):
    with pytest.raises(ProgramStartError, match="no-such-user"):
        node.run("id", user="no-such-user")
    for user in (None, "nobody"):
        with pytest.raises(ProgramStartError, match="/no/such/folder"):
            node.run("id", cwd="/no/such/folder", user=user)
        with pytest.raises(ProgramStartError, match="no-such-program"):
            node.run("no-such-program", user=user)
    assert Path(shell(node, "pwd", cwd="..")) == Path(shell(node, "pwd")).parent


def test_name_is_unique_on_its_node(node, lab):
    program = node.start("sh", "-c", "echo named", name="primary")
    program.wait(within=WAIT_S)
    assert (program.name, program.stdin) == ("primary", None)
    assert (lab.folder / "primary-n1.txt").read_text() == "named\n"
    for name in ("primary", "../other"):
        with pytest.raises(ValueError, match=name):
            node.start("id", name=name)


def test_input_stays_open_until_it_is_closed(node):
    program = node.start("sh", "-c", 'read line; echo "got $line"; wc -c', stdin=subprocess.PIPE)
    program.stdin.write("one\n")
    program.wait_for("got one", within=WAIT_S)
    assert program.stdin.write(b"x" * 200_000) == 200_000
    program.stdin.close()
    assert program.wait(within=WAIT_S) == 0
    assert [line.text for line in program.lines()] == ["got one", "200000"]
    program.restart()
    program.stdin.write("two\n")
    program.wait_for("got two", within=WAIT_S)
    program.kill()
    with pytest.raises(BrokenPipeError):
        program.stdin.write("three\n")


def test_binary_output_is_unchanged(node):
    result = node.run("sh", "-c", r"printf '\377a\r\nb'; printf '\0\r' >&2", text=False)
    assert (result.stdout, result.stderr) == (b"\xffa\r\nb", b"\0\r")
    content = bytes(range(256)) * 1000
    assert node.run("head", "-c", len(content), input=content, text=False).stdout == content


def test_send_signal_reaches_only_the_main_process(node, lab):
    master = node.start("sh", "-c", MASTER)
    pid, worker = map(int, master.wait_for(r"^\d+ \d+$", within=WAIT_S).text.split())
    assert master.pid == pid
    master.send_signal(signal.SIGHUP)
    master.wait_for("reloaded", within=WAIT_S)
    master.send_signal(signal.SIGSTOP)
    lab.wait_until(lambda: state_of(node, pid) == "T", within=WAIT_S, every=0.1)
    lab.do(pause="n1")
    lab.do(resume="n1")
    lab.wait_until(lambda: state_of(node, worker) == "S", within=WAIT_S, every=0.1)
    assert state_of(node, pid) == "T"
    master.send_signal(signal.SIGTERM)
    assert master.wait(within=WAIT_S) == -signal.SIGTERM
    assert state_of(node, worker) == "S"


def test_restart_keeps_files_and_searches_the_new_output(node):
    script = (
        "echo >> /etc/counter; echo >> count; echo $(wc -l < /etc/counter) $(wc -l < count); exec sleep 999"
    )
    options = {"files": {"/etc/counter": "\n"}, "private": ["/var/lib/count"], "cwd": "/var/lib/count"}
    program = node.start("sh", "-ec", script, **options)
    program.wait_for("^2 1$", within=WAIT_S)
    first_pid = program.pid
    program.restart()
    assert program.wait_for(r"\d", within=WAIT_S).text == "3 2"
    assert program.pid != first_pid
    assert [line.text for line in program.lines()] == ["2 1", "3 2"]
    program.stop()


def test_copies_keep_bytes_modes_and_links(node, tmp_path):
    source, copy = tmp_path / "source", tmp_path / "new/copy"
    (source / "empty").mkdir(parents=True, mode=0o750)
    (source / "data").write_bytes(bytes(range(256)) * 50_000)  # more than the output limit
    (source / "data").chmod(0o640)
    (source / "link").symlink_to("data")
    os.mkfifo(source / "pipe")
    for _ in range(2):
        node.copy_to(source, "/usr/share/mcast-copy/tree")
        node.copy_from("/usr/share/mcast-copy/tree", copy)
    assert not Path("/usr/share/mcast-copy").exists()
    assert shell(node, "wc -c < /usr/share/mcast-copy/tree/link", user=0) == "12800000"
    assert sorted(path.name for path in copy.iterdir()) == ["data", "empty", "link"]
    assert (copy / "data").read_bytes() == (source / "data").read_bytes()
    assert [stat.S_IMODE((copy / name).stat().st_mode) for name in ("data", "empty")] == [0o640, 0o750]
    assert (copy / "link").readlink() == Path("data")


def test_failed_copy_leaves_the_lab_usable(node, tmp_path):
    with pytest.raises(FileNotFoundError):
        node.copy_from("/no/such/file", tmp_path / "copy")
    with pytest.raises(FileNotFoundError):
        node.copy_to(tmp_path / "missing", "/tmp/copy")
    with pytest.raises(OSError, match="/dev/zero"):
        node.copy_from("/dev/zero", tmp_path / "copy")
    node.copy_from("/proc/net/igmp", tmp_path / "igmp")
    assert "Querier" in (tmp_path / "igmp").read_text()
    with pytest.raises(OSError, match="/etc"):
        node.copy_to(tmp_path / "igmp", "/etc")
    with pytest.raises(ValueError, match="shares"):
        node.copy_to(tmp_path / "igmp", node.folder / "igmp")


@pytest.mark.parametrize("lab", ["netns-image", "virtual-image"], indirect=True)
def test_command_of_an_image_is_process_1_with_any_user(lab):
    node = lab.nodes["n2"]
    node.run("id")  # the placeholder becomes the image's user
    command = node.start(user="nobody", cwd="/tmp")
    for _ in range(2):
        command.wait_for("^65534 /tmp 1$", within=WAIT_S)
        assert command.pid == 1
        assert shell(node, "id -u") == "70"
        command.restart()
    command.wait_for("^65534", within=WAIT_S)
    command.stop()


def test_failed_test_keeps_the_logs_of_a_node_that_is_down(scenario):
    script = "seq 300000 > /var/log/app.log; echo fatal: no peer for $API_TOKEN >> /var/log/app.log"

    def use_lab():
        with open_lab(**scenario) as lab:
            folders.append(lab.folder)
            logs = ["/var/log/app*.log", "/var/log/absent/*"]
            lab.nodes["n1"].start("sh", "-c", script, env={"API_TOKEN": TOKEN}, logs=logs).wait(within=WAIT_S)
            lab.do(crash="n1")
            lab.wait_until(lambda: False, within=0.1)

    folders = []
    with pytest.raises(LabFailure) as raised:
        use_lab()
    (report,) = raised.value.__notes__
    assert "  300000\n  fatal: no peer for <hidden>\n" in report
    assert "/var/log/absent/*" in report
    kept = (folders[0] / "logs/n1/var/log/app.log").read_text()
    assert 1_000_000 < len(kept) <= 1 << 20
    assert kept.endswith("300000\nfatal: no peer for <hidden>\n")
    assert not [file for file in folders[0].rglob("*") if file.is_file() and TOKEN in file.read_text()]
    assert stat.S_IMODE(folders[0].stat().st_mode) == 0o700


def test_restart_does_not_hide_a_crash(scenario):
    def use_lab():
        with open_lab(**scenario) as lab:
            program = lab.nodes["n1"].start("sh", "-c", "exit 3")
            lab.nodes["n1"].run("sleep", "0.2")
            program.restart()

    with pytest.raises(LabFailure, match="status 3"):
        use_lab()


def test_commands_leave_no_open_files_and_old_daemons_stay_known(scenario):
    with open_lab(**scenario) as lab:
        node = lab.nodes["n1"]
        daemon = node.start("sh", "-c", "setsid -f sleep 987; exec sleep 999")
        node.run("echo", "ok")
        before = len(list(Path("/proc/self/fd").iterdir()))
        for _ in range(70):  # the lab forgets the finished commands in the meantime
            assert node.run("echo", "ok").stdout == "ok\n"
        assert len(list(Path("/proc/self/fd").iterdir())) <= before
        assert node.run("pgrep", "-f", "^sleep 987").stdout
        daemon.kill()
        lab.wait_until(lambda: not node.run("pgrep", "-f", "^sleep 987", check=False).stdout, within=WAIT_S)


@needs_users
def test_user_is_unavailable_in_namespaces_without_root(tmp_path):
    require("netns")
    (tmp_path / "lab.scenario.yaml").write_text(NETWORK)
    tmp_path.chmod(0o777)
    code = """
import os, sys
from multicast_harness import open_lab
os.chdir(sys.argv[1])
with open_lab("lab.scenario.yaml", backend="netns") as lab:
    print(lab.nodes["n1"].run("id", "-u", user="root").stdout)
    lab.nodes["n1"].run("id", user="nobody")
"""
    command = another_user.command(another_user.NOBODY, code, str(tmp_path), sees=tmp_path)
    environment = {"PATH": os.environ["PATH"], "HOME": str(tmp_path)}
    result = subprocess.run(
        command, env=environment, capture_output=True, text=True, check=False, timeout=120
    )
    assert result.stdout.strip() == "0", result.stderr
    assert "ProgramStartError" in result.stderr
    assert "without root" in result.stderr


STEPS = """\
duration: 9s
programs:
  app:
    on: n1
    run: [sh, -c, 'trap "echo reloaded" HUP; echo >> count; echo $USER $(wc -l < count) | tee n1.log;
      while :; do sleep 0.1; done']
    user: 65534
    private: [/var/lib/n1]
    cwd: /var/lib/{node}
    logs: ["/var/lib/{node}/*.log"]
  counter:
    on: n2
    run: [sh, -c, 'echo >> /etc/count; wc -l < /etc/count; exec sleep 99']
    files: {/etc/count: empty}
timeline:
  - {at: 2s, signal_program: {program: app, on: n1, signal: HUP}}
  - {at: 3s, restart_program: counter}
  - {at: 4s, restart_program: app}
  - {at: 5s, signal_program: {program: counter, signal: INT}}
  - {at: 7s, restart_program: counter}
expect:
  - {prints: app, line: ^reloaded, after: 2s, within: 1s}
  - {prints: app, line: ^nobody 2$, after: 4s, within: 1s}
  - {prints: counter, line: ^2$, after: 3s, within: 1s}
  - {prints: counter, line: ^3$, after: 7s, within: 1s}
  - {never_prints: counter, line: error}
  - {prints: app, line: absent}
"""


def test_scenario_signals_and_restarts_programs_identically_in_two_runs(tmp_path):
    require("virtual")
    (tmp_path / "empty").touch()
    (file := tmp_path / "steps.scenario.yaml").write_text(NETWORK + STEPS)
    first, second = (
        run_scenario(file, backend="virtual", folder=tmp_path / name, allow_programs=True) for name in "ab"
    )
    (failed,) = (verdict for verdict in first.verdicts if verdict.status is not Status.PASSED)
    assert failed.expectation.pattern == "absent"
    assert "log /var/lib/n1/n1.log on n1:" in failed.activity
    assert not first.fault
    assert (first.folder / "logs/n1/var/lib/n1/n1.log").read_text() == "nobody 2\n"
    assert (first.folder / "run.jsonl").read_text() == (second.folder / "run.jsonl").read_text()


def test_replay_of_a_test_with_copies_and_input_is_exact(tmp_path):
    require("virtual")
    (tmp_path / "lab.scenario.yaml").write_text(NETWORK)
    records = []
    for _ in range(2):
        with open_lab("lab.scenario.yaml", backend="virtual", directory=tmp_path, folder=tmp_path) as lab:
            node = lab.nodes["n1"]
            node.copy_to(tmp_path / "lab.scenario.yaml", "/tmp/log")
            node.run("grep", "N", "/sys/module/hostfs/parameters/host_permissions")
            script = "echo $$; wc -c; od -N8 /dev/urandom; date +%N"
            program = node.start("sh", "-c", script, user="nobody", stdin=subprocess.PIPE, logs="/tmp/log")
            program.stdin.write(b"x" * 200_000)
            node.copy_from("/tmp/log", tmp_path / "copy")
            program.stdin.close()
            program.wait(within=WAIT_S)
        records.append((lab.folder / "run.jsonl").read_text())
    assert records[0] == records[1]
