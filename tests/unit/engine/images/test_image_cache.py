"""Images from folders, the cache, and ``mcast image``."""

import json
import os
import shutil
import stat
import subprocess
import sys
import threading
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import pytest

from _mcast import cli
from _mcast.assumptions import AssumptionCode
from _mcast.engine.images import cache, limits, workspace
from _mcast.engine.locks import try_lock
from _mcast.errors import ExitCode, HostError
from _mcast.image_sources import parse_source
from _mcast.plan.build import build_all
from tests.unit.engine.images.preparing import cached_files, prepare, rejection, write_folder

FILES = {"bin/app": b"first"}
SCENARIO = """
scenario: One image
source: a test
duration: 1s
images: {app: {folder: root}}
network:
  switches: {sw1: {profile: class-a}}
  nodes: {n1: {on: sw1, image: app}}
"""


def replace_cp(monkeypatch: pytest.MonkeyPatch, script: str) -> None:
    write_folder("tools", {"cp": f'#!/bin/sh\n{shutil.which("cp")} "$@"\n{script}\n'.encode()})
    monkeypatch.setenv("PATH", str(Path("tools").resolve()), prepend=os.pathsep)
    monkeypatch.setattr(workspace, "_CHECK_INTERVAL_S", 0.01)


@pytest.mark.parametrize(
    "text",
    [
        "trixie",
        "folder:",
        "debian:13",
        "debian:--help",
        "debian:trixie,./a.deb",
        "registry:u:secret@localhost/a",
    ],
)
def test_malformed_source_is_rejected_without_its_password(text: str) -> None:
    with pytest.raises(ValueError, match=r"^(?!.*secret)"):
        parse_source(text)


def test_cached_image_needs_no_tool_and_is_private(monkeypatch: pytest.MonkeyPatch) -> None:
    source = write_folder("root", FILES)
    image = prepare(source)
    monkeypatch.setenv("PATH", "/nonexistent")
    assert prepare(source) == image
    assert stat.S_IMODE(cache.folder().stat().st_mode) == 0o700
    with pytest.raises(HostError, match="mmdebstrap"):
        prepare("debian:trixie")


@pytest.mark.parametrize(("suffix", "is_assumed"), [(":1", True), (f"@sha256:{'0' * 64}", False)])
def test_registry_tag_is_an_assumption(suffix: str, is_assumed: bool) -> None:
    file = Path("a.scenario.yaml")
    file.write_text(SCENARIO.replace("folder: root", f'registry: "localhost/app{suffix}"'))
    (plan,) = build_all(file)
    assert any(entry.code is AssumptionCode.IMAGE_TAG for entry in plan.assumptions) is is_assumed


def test_equal_folders_share_one_image() -> None:
    assert prepare(write_folder("a", FILES)) == prepare(write_folder("b", FILES | {"proc/1": b""}))
    assert [len(image.sources) for image in cache.images()] == [2]


def test_edit_that_keeps_size_and_modification_time_gives_a_new_image() -> None:
    old = prepare(write_folder("root", FILES))
    file = Path("root/bin/app")
    before = file.stat()
    while file.stat().st_ctime_ns == before.st_ctime_ns:
        file.write_bytes(b"other")
        os.utime(file, ns=(before.st_atime_ns, before.st_mtime_ns))
    assert (prepare("folder:root").root / "bin/app").read_bytes() == b"other"
    assert (old.root / "bin/app").read_bytes() == b"first"


def test_runtime_bundle_specifies_the_process() -> None:
    config = json.dumps({"process": {"args": ["app"], "env": ["A=b=c"], "user": {"uid": 7}}}).encode()
    image = prepare(write_folder("bundle", {"rootfs/app": b"", "config.json": config}))
    assert (image.command, image.uid, dict(image.environment)["A"]) == (("app",), 7, "b=c")
    assert (image.root / "app").exists()


@pytest.mark.parametrize(
    ("files", "keyword"),
    [
        ({}, "No such file"),
        ({"dev/null": b""}, "empty"),
        ({"app": b"\x7fELF" + bytes(14) + b"\x04\x00"}, "architecture"),
        ({"rootfs/app": b"", "config.json": b'{"process": {"args": "app"}}'}, "config.json"),
        ({"large": bytes(1_000_001)}, limits.SIZE_VARIABLE),
    ],
)
def test_unusable_folder_is_rejected(files: dict, keyword: str, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv(limits.SIZE_VARIABLE, "1")
    assert keyword in rejection(write_folder("root", files))


def test_folder_that_changes_during_the_copy_is_rejected(monkeypatch: pytest.MonkeyPatch) -> None:
    replace_cp(monkeypatch, f"touch '{Path.cwd()}/root/new'")
    assert "changed" in rejection(write_folder("root", FILES))


def test_tool_error_hides_the_secrets_in_urls(monkeypatch: pytest.MonkeyPatch) -> None:
    replace_cp(monkeypatch, "echo 'http://u:s3cr3t@localhost/a?token=s3cr3t is missing' >&2; exit 1")
    message = rejection(write_folder("root", FILES))
    assert "is missing" in message
    assert "s3cr3t" not in message


def test_tool_is_stopped_when_its_output_exceeds_the_limit(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv(limits.SIZE_VARIABLE, "1")
    replace_cp(monkeypatch, "truncate -s 2M bundle/rootfs/large; exec sleep 600")
    assert limits.SIZE_VARIABLE in rejection(write_folder("root", FILES))


def test_interrupt_stops_the_tool_and_leaves_no_files(monkeypatch: pytest.MonkeyPatch) -> None:
    marker = Path("started").resolve()
    replace_cp(monkeypatch, f"echo $$ >pid; mv pid '{marker}'; exec sleep 600")

    def interrupt(_: str) -> None:
        if marker.exists():
            raise KeyboardInterrupt

    with pytest.raises(KeyboardInterrupt):
        prepare(write_folder("root", FILES), interrupt)
    assert not cached_files()
    assert not Path("/proc", marker.read_text().strip()).exists()


def test_second_preparation_waits_for_the_first_and_reuses_its_image() -> None:
    source = write_folder("root", FILES)
    # The first thread reports that it copies, and the second that it waits. A third report would time out.
    both_started = threading.Barrier(2, timeout=30)
    activities = []

    def meet(activity: str) -> None:
        if not activity.endswith("MB)"):
            activities.append(activity)
            both_started.wait()

    with ThreadPoolExecutor(2) as pool:
        first, second = pool.map(lambda _: prepare(source, meet), range(2))
    assert first == second
    assert len(set(activities)) == 2


def test_damaged_image_and_abandoned_workspace_are_cleaned_up() -> None:
    image = prepare(write_folder("root", FILES))
    (image.root.parent / "image.json").write_text("{")
    abandoned = cache.folder() / "sources/other/work"
    abandoned.mkdir(parents=True)
    assert prepare("folder:root") == image
    assert not abandoned.exists()


def run_with_private_mounts(script: str, *arguments: str) -> subprocess.CompletedProcess[str]:
    """Run a shell script in which "$@" is ``mcast image`` with the arguments."""
    unshare = ["unshare", "--map-root-user", "--mount"]
    if subprocess.run([*unshare, "true"], check=False).returncode:
        pytest.skip("user namespaces are not available; fix: see mcast doctor")
    mcast = [sys.executable, "-m", "multicast_harness", "image", *arguments]
    command = [*unshare, "sh", "-c", script, "sh", *mcast]
    return subprocess.run(command, capture_output=True, text=True, check=True)


@pytest.mark.slow
def test_full_disk_is_reported_and_leaves_no_files() -> None:
    source = write_folder("root", {"large": b"x" * 2_000_000})
    script = 'mkdir cache; mount -t tmpfs -o size=1m tmpfs cache && "$@"; echo $?; find cache -type f'
    result = run_with_private_mounts(script, "prepare", source)
    assert result.stdout.split() == [str(ExitCode.BAD_INPUT.value)]
    assert "XDG_CACHE_HOME" in result.stderr


@pytest.mark.slow
def test_clean_up_spares_a_file_system_that_is_mounted_in_a_workspace() -> None:
    point = cache.folder() / "sources/other/work/mounted"
    point.mkdir(parents=True)
    script = f'mount -t tmpfs tmpfs "{point}" && cd "{point}" && touch kept && "$@" && ls'
    assert run_with_private_mounts(script, "remove", "--all").stdout.split() == ["kept"]


def test_command_prepares_lists_and_removes_images(capsys: pytest.CaptureFixture[str]) -> None:
    old = prepare(write_folder("site/root", FILES))
    source = write_folder("site/root", {"new": b""})
    Path("site/a.scenario.yaml").write_text(SCENARIO)
    assert cli.execute(["image", "prepare", "site/a.scenario.yaml"]) is ExitCode.PASSED
    assert cli.execute(["image", "remove", "--superseded"]) is ExitCode.PASSED
    assert not old.root.exists()
    assert cli.execute(["image", "remove", ""]) is ExitCode.BAD_INPUT
    capsys.readouterr()
    assert cli.execute(["image", "list", "--json"]) is ExitCode.PASSED
    (listed,) = json.loads(capsys.readouterr().out)["images"]
    assert listed["digest"] == prepare(source).digest
    assert cli.execute(["image", "remove", source]) is ExitCode.PASSED
    assert cli.execute(["image", "list"]) is ExitCode.NOTHING


def test_image_in_use_is_not_removed() -> None:
    image = prepare(write_folder("root", FILES))
    assert try_lock(image.root.parent) is None
    other_user = try_lock(image.root.parent, shared=True)
    assert cli.execute(["image", "remove", "--all"]) is ExitCode.BAD_INPUT
    assert (image.root / "bin/app").exists()
    os.close(other_user)
    assert cli.execute(["image", "remove", image.digest[7:12]]) is ExitCode.PASSED
    assert not image.root.exists()
