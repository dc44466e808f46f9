"""The commands that install a file, run by real shells in a temporary folder."""

import os
import pty
import random
import subprocess

import pytest

from _mcast.secrets import redact_file
from _mcast_site.rollouts.procedures.instructions.files import (
    FileChange,
    change_lines,
    check_lines,
    file_notes,
    file_obstacles,
    step_file,
    undo_lines,
)
from tests.unit.rollouts.rehearsal.host_steps import Node

INTERFACES = "/etc/network/interfaces"
PROFILE = "/etc/NetworkManager/system-connections/eno1.nmconnection"
OLD = (
    "auto eno1\niface eno1 inet static\n\taddress 10.0.0.1/24\n\tmtu 1500\n#cluster\n\n"
    "auto eno2\niface eno2 inet manual\n"
)
NEW = OLD.replace("1500", "9000") + "\nauto eno3\niface eno3 inet static\n\taddress 10.0.1.1/24\n"
SECRET = "Tr0ub4dor"
SECURED = f"[connection]\nid=eno1\n\n[802-1x]\npassword={SECRET}\n\n[ipv4]\naddress1=10.0.0.1/24\n"


@pytest.fixture(params=["bash", "sh"])
def node(request, tmp_path):
    return Node(tmp_path, request.param)


def test_repeated_step_keeps_the_backup_and_undo_restores_the_file(node):
    change = FileChange(path=INTERFACES, old=OLD, new=NEW)
    node.write(INTERFACES, OLD)
    node.path(INTERFACES).chmod(0o640)
    assert not node.succeeds(check_lines(change))

    for _ in range(2):
        assert node.succeeds(change_lines([change]))
        assert node.read(INTERFACES) == NEW
    assert node.succeeds(check_lines(change))
    assert node.path(INTERFACES).stat().st_mode & 0o777 == 0o640
    assert node.path(change.backup).stat().st_mode & 0o777 == 0o700

    for _ in range(2):
        assert node.succeeds(undo_lines([change]))
        assert node.read(INTERFACES) == OLD
    assert [path.name for path in node.path(INTERFACES).parent.iterdir()] == ["interfaces"]


@pytest.mark.parametrize("text", [OLD.replace("10.0.0.1", "10.0.0.2"), OLD + "\tmtu 1400\n", NEW, ""])
def test_unexpected_file_stops_the_step_before_any_change(node, text):
    added = FileChange(path="/etc/network/interfaces.d/extra", old=None, new="auto eno4\n")
    changes = [added, FileChange(path=INTERFACES, old=OLD, new=NEW)]
    node.write(INTERFACES, text)

    for lines in (change_lines(changes), undo_lines(changes)):
        result = node.run(lines)
        assert result.returncode
        assert INTERFACES in result.stderr
    assert node.read(INTERFACES) == text
    assert not node.path(added.path).exists()


def test_comparison_tolerates_blanks_and_comments(node):
    copy = "\ufeff# my copy\r\n" + OLD.replace("\t", "    ").replace("\n", "  \r\n").replace("#cluster", "")
    node.write(INTERFACES, "# generated\n\n" + OLD.replace("/24", "/24  # ring 0").rstrip())
    change = FileChange(path=INTERFACES, old=copy, new=copy.replace("1500", "9000"))

    assert node.succeeds(change_lines([change]))
    assert node.succeeds(check_lines(change))
    assert "#cluster" in node.read(INTERFACES)


def test_indentation_of_yaml_is_compared(node):
    path, old = "/etc/netplan/a.yaml", "network:\n  ethernets:\n    eno1:\n      mtu: 1500\n"
    change = FileChange(path=path, old=old, new=old.replace("1500", "9000"), mode=0o600)
    node.write(path, old.replace("      mtu", "    mtu"))
    assert not node.succeeds(change_lines([change]))

    node.write(path, old)
    assert node.succeeds(change_lines([change]))
    assert node.path(path).stat().st_mode & 0o777 == 0o600


@pytest.mark.parametrize("is_collected", [False, True])
def test_host_keeps_its_secret_and_no_output_depends_on_it(node, is_collected):
    def change_with(secret):
        old = SECURED.replace(SECRET, secret)
        old = redact_file(PROFILE, old) if is_collected else old
        return FileChange(path=PROFILE, old=old, new=old.replace("10.0.0.1", "10.0.0.9"), mode=0o600)

    def outputs(change):
        return change_lines([change]), check_lines(change), file_notes(change), step_file(change)

    node.write(PROFILE, SECURED)
    assert node.succeeds(change_lines([change_with(SECRET)]))
    assert node.read(PROFILE) == SECURED.replace("10.0.0.1", "10.0.0.9")
    assert outputs(change_with(SECRET)) == outputs(change_with("another"))


def test_collected_file_keeps_its_comments_and_continued_hooks(node):
    hook = f"\tpost-up /usr/local/bin/login \\\n\t\t{SECRET}\n\tmtu"
    node.write(INTERFACES, OLD.replace("\tmtu", hook))
    old = redact_file(INTERFACES, node.read(INTERFACES))

    assert node.succeeds(
        change_lines([FileChange(path=INTERFACES, old=old, new=old.replace("1500", "9000"))])
    )
    assert node.read(INTERFACES) == OLD.replace("\tmtu", hook).replace("1500", "9000")


def test_new_secret_comes_from_the_users_own_file(node):
    new = SECURED.replace(SECRET, "n3wSecret")
    change = FileChange(path=PROFILE, old=SECURED, new=new, mode=0o600, source="new/eno1.nmconnection")
    node.write(PROFILE, SECURED)
    assert "n3wSecret" not in repr((change_lines([change]), file_notes(change), step_file(change)))
    assert not node.succeeds(change_lines([change]))

    node.write(step_file(change).upload, new)
    assert not node.succeeds(check_lines(change))
    assert node.succeeds(change_lines([change]))
    assert node.read(PROFILE) == new


def test_added_line_with_hidden_text_is_an_obstacle():
    assert file_obstacles(FileChange(path=PROFILE, old=None, new=redact_file(PROFILE, SECURED)))


@pytest.mark.parametrize("path", [PROFILE, "/etc/pve/firewall/cluster.fw", "/etc/netplan/a $b'\t!.yaml"])
def test_added_and_removed_files_are_undone(node, path):
    added = FileChange(path=path, old=None, new="[OPTIONS]\nenable: 1\n", mode=0o600)
    removed = FileChange(path=path, old=added.new, new=None)

    assert node.succeeds(change_lines([added]))
    assert node.succeeds(change_lines([removed]))
    assert node.succeeds(change_lines([removed]))
    assert not node.path(path).exists()
    assert node.succeeds(undo_lines([removed]))
    assert node.read(path) == added.new
    assert node.succeeds(undo_lines([added]))
    assert not node.path(path).exists()


def test_symbolic_link_is_kept(node):
    node.write("/etc/site/interfaces", OLD)
    node.path("/etc/network").mkdir()
    node.path(INTERFACES).symlink_to("../site/interfaces")
    change = FileChange(path=INTERFACES, old=OLD, new=NEW)

    assert node.succeeds(change_lines([change]))
    assert node.read("/etc/site/interfaces") == NEW
    assert node.succeeds(undo_lines([change]))
    assert node.path(INTERFACES).is_symlink()
    assert node.read(INTERFACES) == OLD


@pytest.mark.slow
def test_random_edits_produce_the_new_settings(tmp_path):
    node, rng = Node(tmp_path, "sh"), random.Random(1)
    choices = ["", "# note", "auto a", "auto b", "\tmtu 1", "\tmtu 2", "\tmtu 3  # small"]
    for _ in range(25):
        old, new = ("".join(f"{line}\n" for line in rng.choices(choices, k=rng.randrange(9))) for _ in "12")
        change = FileChange(path=INTERFACES, old=old, new=new)
        node.write(INTERFACES, old)
        assert node.succeeds([*change_lines([change]), *check_lines(change)]), (old, new)


def test_text_survives_a_paste_into_an_interactive_shell(tmp_path):
    text = "\ta=$(id)`id`!! '\"\\n\nEND_OF_FILE\n^a^b\nb=\x1b[A\x03\x04 é\n"
    changes = [
        FileChange(path="/etc/added", old=None, new=text),
        FileChange(path="/etc/edited", old="c=1\n", new=f"c=1\n{text}"),
        FileChange(path="/etc/plain", old=None, new="a=$HOME `id` \\\n^a^b\n"),
    ]
    node = Node(tmp_path)
    node.write("/etc/edited", "c=1\n")
    terminal, device = pty.openpty()
    environment = {"PATH": os.environ["PATH"], "HOME": str(tmp_path), "TERM": "dumb"}
    with subprocess.Popen(
        ["bash", "--norc", "-i"],
        stdin=device,
        stdout=subprocess.DEVNULL,
        stderr=subprocess.DEVNULL,
        cwd=tmp_path,
        env=environment,
        start_new_session=True,
    ) as shell:
        os.write(terminal, f"{node.script(change_lines(changes))}exit\n".encode())
        assert shell.wait(30) == 0
    os.close(terminal)
    os.close(device)

    assert [node.read(change.path) for change in changes] == [change.new for change in changes]
    assert all(line.isprintable() for line in change_lines(changes))


def test_notes_show_an_added_block_as_a_whole():
    block = "  interface {\n    linknumber: %d\n  }\n"
    old = f"totem {{\n  config_version: 3\n{block % 0}  secauth: on\n}}\n"
    new = old.replace(": 3", ": 4").replace("  secauth", f"{block % 1}  secauth")

    notes = file_notes(FileChange(path="/etc/corosync/corosync.conf", old=old, new=new))

    assert notes[-3:] == [f"+ {line}" for line in (block % 1).splitlines()]


def test_unchanged_comments_are_not_copied():
    old = OLD.replace("/24", "/24  # canary").replace("#cluster", "#canary")
    change = FileChange(path=INTERFACES, old=old, new=old.replace("1500", "9000"))

    assert "canary" not in repr((change_lines([change]), file_notes(change), step_file(change)))
