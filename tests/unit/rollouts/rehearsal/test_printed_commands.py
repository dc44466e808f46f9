"""The short form of a runbook's commands, pasted into real shells in a temporary folder."""

import os
import pty
import shutil
import subprocess

import pytest

from _mcast.secrets import redact_file
from _mcast_site.rollouts.procedures.instructions.cluster.checks import await_lines
from _mcast_site.rollouts.procedures.instructions.file_steps import Loading, file_instructions
from _mcast_site.rollouts.procedures.instructions.files import FileChange
from _mcast_site.rollouts.procedures.instructions.kernel_checks import lacks, shows
from _mcast_site.rollouts.procedures.instructions.model import CommandBlock
from _mcast_site.rollouts.procedures.instructions.shell import MISSING_FUNCTIONS, Preamble, in_subshell
from tests.unit.rollouts.rehearsal.host_steps import Node

INTERFACES = "/etc/network/interfaces"
HOOKED = "auto eno1\niface eno1 inet manual\n\tpost-up /bin/login \\\n\t\tTr0ub4dor\n\tmtu 1500\n#cluster\n"
CEPH = "[global]\nfsid = 1\npublic_network = 10.0.0.0/24\n"
PROFILE = "[802-1x]\npassword=Tr0ub4dor\n[ipv4]\naddress1=10.0.0.1/24\n"
EDITS = {
    INTERFACES: (HOOKED, "1500", "9000"),
    "/etc/ceph/ceph.conf": (CEPH, "10.0.0.0", "10.0.1.0"),
    "/etc/NetworkManager/system-connections/a.nmconnection": (PROFILE, "10.0.0.1", "10.0.0.9"),
    "/etc/netplan/a.yaml": ("network:\n  version: 2\n", "2\n", "2\n  renderer: networkd\n"),
    "/etc/pve/firewall/cluster.fw": ("[OPTIONS]\nenable: 0\n", "0", "1"),
}
"""The text of a host's file and a replacement in it, for each syntax and each way to install a file."""
ADDED = FileChange(path="/etc/added", old=None, new="a=$HOME\n")
REMOVED = FileChange(path="/etc/removed", old="b=1\n", new=None)
OLD_FILES = {REMOVED.path: REMOVED.old} | {path: text for path, (text, _, _) in EDITS.items()}
NEW_FILES = {ADDED.path: ADDED.new} | {
    path: text.replace(old, new) for path, (text, old, new) in EDITS.items()
}


class Operator:
    """Pastes the short form of one step, which changes all of the files above."""

    def __init__(self, root):
        self.node = Node(root / "host")
        self.programs = root / "bin"
        self.programs.mkdir()
        for path, text in OLD_FILES.items():
            self.node.write(path, text)
        changes = [ADDED, REMOVED]
        for path, (text, old, new) in EDITS.items():
            collected = text if path.endswith((".yaml", ".fw")) else redact_file(path, text)
            changes.append(FileChange(path=path, old=collected, new=collected.replace(old, new)))
        loading = Loading(after=["true  # a comment on the last line"])
        tests = [shows("mtu 9000", f"cat {INTERFACES}"), lacks("mtu 1500", f"cat {INTERFACES}")]
        step = file_instructions("n1", changes, loading, loading, tests)
        blocks = [in_subshell(block) for block in (*step.commands, *step.checks, *step.undo)]
        preamble = Preamble.of(blocks)
        self.preamble = preamble.lines
        self.apply, self.check, self.undo = [preamble.shorten(block) for block in blocks]

    def paste(self, *blocks):
        """Enter some blocks into a new interactive shell, and return its output."""
        text = "\n".join(line for block in blocks for line in block)
        for folder in ("/etc/", "/var/backups/"):
            text = text.replace(folder, f".{folder}")
        terminal, device = pty.openpty()
        environment = {
            "PATH": f"{self.programs}:{os.environ['PATH']}",
            "HOME": str(self.programs),
            "TERM": "dumb",
        }
        with subprocess.Popen(
            ["bash", "--norc", "-i"],
            stdin=device,
            stdout=subprocess.PIPE,
            stderr=subprocess.DEVNULL,
            cwd=self.node.root,
            env=environment,
            start_new_session=True,
            text=True,
        ) as shell:
            with open(terminal, "w", closefd=False) as keyboard:
                keyboard.write(f"{text}\necho end\nexit\n")
            output, _ = shell.communicate(timeout=120)
        os.close(terminal)
        os.close(device)
        *lines, last = output.splitlines()
        assert last == "end"  # No failure has ended the session.
        return lines

    def files(self):
        paths = [path for path in self.node.path("/etc").rglob("*") if path.is_file()]
        return {f"/{path.relative_to(self.node.root)}": path.read_text() for path in paths}


@pytest.fixture
def operator(tmp_path):
    return Operator(tmp_path)


def wait_block(*conditions):
    return in_subshell(CommandBlock(devices=("n1",), lines=await_lines(conditions, 1)))


def run(shell, *blocks):
    script = "\n".join(line for block in blocks for line in block)
    return subprocess.run([shell, "-c", script], capture_output=True, text=True, check=False)


@pytest.mark.parametrize("awk", ["mawk", pytest.param("gawk", marks=pytest.mark.slow)])
def test_blocks_perform_check_and_undo_a_step_after_the_preamble(operator, awk):
    program = shutil.which(awk)
    if program is None:
        pytest.skip(f"{awk} is not installed; fix: sudo apt-get install {awk}")
    (operator.programs / "awk").symlink_to(program)
    aliases = ["alias cp='cp -i' mv='mv -i' rm='rm -i'"]  # Root has these on RHEL.

    assert operator.paste(operator.preamble, operator.check) == ["OK"]
    assert operator.files() == OLD_FILES
    assert (
        operator.paste(aliases, operator.preamble, operator.apply, operator.apply, operator.check)
        == ["OK"] * 4
    )
    assert operator.files() == NEW_FILES
    assert operator.paste(aliases, operator.preamble, operator.undo, operator.undo) == ["OK"] * 3
    assert operator.files() == OLD_FILES
    assert operator.paste(aliases, operator.preamble, operator.apply) == ["OK"] * 2
    assert operator.files() == NEW_FILES


@pytest.mark.parametrize("mistake", ["no preamble", "no beginning", "other runbook"])
def test_block_without_its_preamble_changes_nothing(operator, mistake):
    preambles = {
        "no preamble": (),
        "no beginning": operator.preamble[2:],
        "other runbook": Preamble.of([wait_block("true")]).lines,
    }

    output = operator.paste(preambles[mistake], ["echo ready"], operator.apply, operator.check, operator.undo)

    assert output[-1] == "ready"
    assert operator.files() == OLD_FILES
    assert not operator.node.path("/var").exists()


@pytest.mark.parametrize("shell", ["bash", "sh"])
def test_block_without_the_preamble_names_the_remedy(shell):
    block = wait_block("true")

    result = run(shell, Preamble.of([block]).shorten(block))

    assert result.returncode
    assert MISSING_FUNCTIONS in result.stderr


@pytest.mark.parametrize("path", [*OLD_FILES, ADDED.path])
def test_any_unexpected_file_stops_the_block_before_its_first_change(operator, path):
    unexpected = OLD_FILES.get(path, "") + "[other]\n"
    operator.node.write(path, unexpected)

    assert operator.paste(operator.preamble, operator.apply, operator.undo) == ["OK"]
    assert operator.files() == OLD_FILES | {path: unexpected}
    assert not operator.node.path("/var").exists()


def test_failed_backup_stops_the_edit_even_within_a_condition(operator):
    operator.node.write("/var/backups/mcast", "not a folder")
    calls = [f"select_file {INTERFACES} backup", "edit_file '' || echo failed", "install_file || echo failed"]

    assert operator.paste(operator.preamble, calls) == ["OK", "failed", "failed"]
    assert operator.files() == OLD_FILES


@pytest.mark.parametrize("conditions", [("true", "true"), ("false", "true"), ("true", "false")])
def test_repeated_wait_is_one_line_that_tests_all_conditions(conditions):
    block = wait_block(*conditions)
    preamble = Preamble.of([block, block])

    (line,) = preamble.shorten(block)

    assert (run("bash", preamble.lines, [line]).returncode == 0) is ("false" not in conditions)


def test_preamble_has_only_the_functions_that_the_blocks_call():
    preamble = Preamble.of([wait_block("true")])

    output = run("bash", preamble.lines, ["compgen -A function"]).stdout

    assert output.split() == ["OK", "await"]
