"""Atomic file output, against real files and real failures of the kernel."""

import errno
import os
import resource
import shutil
import stat
import subprocess
import sys
from pathlib import Path

import pytest

from _mcast.files import replacing, write_atomically

NOBODY = 65534
WRITE = """
import os, sys
from pathlib import Path
from _mcast.files import write_atomically
if "unprivileged" in sys.argv and os.geteuid() == 0:
    os.setuid(65534)
try:
    write_atomically(Path(sys.argv[1]), "new" * 10_000)
except OSError as error:
    sys.exit(error.errno)
"""
COMMAND = (sys.executable, "-B", "-c", WRITE)


@pytest.fixture
def file(tmp_path):
    path = tmp_path / "out.txt"
    path.write_bytes(b"old")
    return path


def assert_unchanged(file):
    assert {path.name: path.read_bytes() for path in file.parent.iterdir()} == {file.name: b"old"}


@pytest.mark.parametrize("limit", [0, 1000])
def test_a_file_size_limit_leaves_the_old_file(file, limit):
    def set_limit():
        resource.setrlimit(resource.RLIMIT_FSIZE, (limit, limit))

    assert subprocess.run([*COMMAND, file], preexec_fn=set_limit, check=False).returncode == errno.EFBIG
    assert_unchanged(file)


def test_a_full_disk_leaves_the_old_file(tmp_path):
    unshare = ["unshare", "--map-root-user", "--mount"]
    mount = 'mount -t tmpfs -o size=8k tmpfs "$0"'
    probe = [*unshare, "sh", "-c", mount, tmp_path]
    if not shutil.which("unshare") or subprocess.run(probe, check=False).returncode:
        pytest.skip("a private tmpfs needs user namespaces; fix: see mcast doctor")
    script = f'{mount} && cd "$0" && echo old >out && "$@" out; echo $?; ls -A; cat out'
    done = subprocess.run(
        [*unshare, "sh", "-c", script, tmp_path, *COMMAND], capture_output=True, text=True, check=True
    )
    assert done.stdout.split() == [str(errno.ENOSPC), "out", "old"]


@pytest.mark.parametrize(("file_mode", "folder_mode"), [(0o444, 0o777), (0o666, 0o555)])
def test_a_read_only_file_or_folder_is_not_changed(file, file_mode, folder_mode):
    file.chmod(file_mode)
    file.parent.chmod(folder_mode)
    done = subprocess.run([*COMMAND, file.name, "unprivileged"], cwd=file.parent, check=False)
    file.parent.chmod(0o700)
    assert done.returncode == errno.EACCES
    assert_unchanged(file)


def test_an_interrupt_leaves_the_old_file(file):
    def interrupted():
        with replacing(file) as output:
            output.write(b"half")
            raise KeyboardInterrupt

    with pytest.raises(KeyboardInterrupt):
        interrupted()
    assert_unchanged(file)


def test_owner_and_mode_are_preserved(file):
    if os.geteuid() == 0:
        os.chown(file, NOBODY, NOBODY)
    file.chmod(0o640)
    before = file.stat()
    write_atomically(file, "new")
    after = file.stat()
    assert (after.st_mode, after.st_uid, after.st_gid) == (before.st_mode, before.st_uid, before.st_gid)
    write_atomically(file, "new", executable=True)
    assert stat.S_IMODE(file.stat().st_mode) == 0o750


@pytest.mark.parametrize("name", ["out.txt", "missing.txt"])
def test_a_symbolic_link_keeps_its_target(file, name):
    link = file.with_name("link")
    link.symlink_to(name)
    write_atomically(link, b"new")
    assert link.readlink() == Path(name)
    assert file.with_name(name).read_bytes() == b"new"


def test_standard_output_is_not_replaced_when_it_is_a_file(file):
    with file.open("ab") as log:
        subprocess.run([*COMMAND, "/dev/stdout"], stdout=log, check=True)
    assert file.read_bytes() == b"old" + b"new" * 10_000


def test_longest_file_name_and_undecodable_text_are_written(tmp_path):
    path = tmp_path / ("\u7db2" * 85)
    write_atomically(path, "caf\udce9")
    assert path.read_bytes() == rb"caf\udce9"
