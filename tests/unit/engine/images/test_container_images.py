"""Images from archives and OCI layouts, with the real skopeo and umoci."""

import gzip
import json
import os
import shutil
import signal
import subprocess
from compression import zstd
from pathlib import Path

import pytest

from _mcast.engine.images import limits
from _mcast.errors import HostError
from support.fakes.images import layout_files, tar_of, write_archive
from tests.unit.engine.images.preparing import prepare, rejection, write_folder

pytestmark = pytest.mark.usefixtures("container_tools")
LAYERS = (
    {"etc/passwd": b"app:x:70:71::/srv:/bin/sh\n", "old": b"", "app": b"first"},
    {".wh.old": b"", "app": b"second"},
)
CONFIG = {"Entrypoint": ["/app"], "Cmd": ["-v"], "Env": ["A=b"], "WorkingDir": "/srv", "User": "app"}


def assert_complete(source: str) -> None:
    image = prepare(source)
    assert (image.command, image.directory, image.uid, image.gid) == (("/app", "-v"), "/srv", 70, 71)
    assert dict(image.environment)["A"] == "b"
    assert (image.root / "app").read_bytes() == b"second"
    assert not (image.root / "old").exists()


def convert(*arguments: str) -> None:
    write_folder("layout", layout_files(LAYERS, CONFIG))
    subprocess.run(["skopeo", "copy", "--quiet", "oci:layout", *arguments], check=True)


def test_oci_archive_keeps_its_layers_and_process() -> None:
    write_archive(Path("app:1.tar"), LAYERS, CONFIG)
    assert_complete("archive:app:1.tar")


@pytest.mark.slow
def test_compressed_docker_archive_is_unpacked() -> None:
    convert("docker-archive:app.tar")
    Path("app.tgz").write_bytes(gzip.compress(Path("app.tar").read_bytes()))
    assert_complete("archive:app.tgz")


@pytest.mark.slow
def test_layout_with_zstd_layers_is_unpacked() -> None:
    convert("oci:zstd:app", "--dest-compress-format=zstd")
    assert_complete("folder:zstd")


@pytest.mark.slow
def test_zstd_archive_with_two_tags_is_unpacked() -> None:
    convert("docker-archive:app.tar:app:1", "--additional-tag=app:latest")
    Path("app.tar.zst").write_bytes(zstd.compress(Path("app.tar").read_bytes()))
    assert_complete("archive:app.tar.zst")


@pytest.mark.slow
def test_zstd_oci_archive_is_unpacked() -> None:
    convert("oci-archive:app.tar")
    Path("app.tar.zst").write_bytes(zstd.compress(Path("app.tar").read_bytes()))
    assert_complete("archive:app.tar.zst")


@pytest.mark.slow
def test_oci_archive_with_two_tags_is_unpacked() -> None:
    convert("oci:tagged:1")
    convert("oci:tagged:latest")
    assert_complete(f"archive:{shutil.make_archive('app', 'tar', 'tagged')}")


@pytest.mark.slow
def test_layout_with_two_images_is_rejected() -> None:
    write_folder("both", layout_files(LAYERS))
    convert("oci:both:other")
    assert "2 images" in rejection("folder:both")


@pytest.mark.slow
def test_image_with_an_incomplete_cache_record_is_prepared_again() -> None:
    write_archive(Path("app.tar"), LAYERS, CONFIG)
    record = prepare("archive:app.tar").root.with_name("image.json")
    stored = json.loads(record.read_text())
    del stored["entry_point"]
    record.write_text(json.dumps(stored))
    assert prepare("archive:app.tar").entry_point == ("/app",)


@pytest.mark.slow
def test_image_without_a_command_does_not_get_a_shell() -> None:
    write_archive(Path("app.tar"), LAYERS)
    assert prepare("archive:app.tar").command == ()


@pytest.mark.parametrize("length", [0, 600, 1024])
def test_truncated_archive_is_rejected(length: int) -> None:
    os.truncate(write_archive(Path("app.tar"), LAYERS), length)
    assert "truncated" in rejection("archive:app.tar")


@pytest.mark.slow
def test_layer_with_a_wrong_digest_is_rejected() -> None:
    files = layout_files(LAYERS)
    first, second, *_ = files
    Path("app.tar").write_bytes(tar_of(files | {first: files[second]}))
    assert "digest" in rejection("archive:app.tar").lower()


@pytest.mark.slow
def test_other_architecture_is_rejected() -> None:
    write_archive(Path("app.tar"), LAYERS, architecture="mips")
    assert "linux/mips" in rejection("archive:app.tar")


@pytest.mark.slow
def test_size_limit_applies_to_the_unpacked_layers(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv(limits.SIZE_VARIABLE, "1")
    write_archive(Path("app.tar"), [{"zeros": bytes(2_000_000)}])
    assert limits.SIZE_VARIABLE in rejection("archive:app.tar")


@pytest.mark.slow
def test_links_and_parent_paths_stay_inside_the_image(tmp_path: Path) -> None:
    write_folder("outside", {"kept": b""})
    outside = tmp_path / "outside"
    layers = [{"link": outside}, {"link/new": b"", "link/.wh.kept": b"", "../above": b""}]
    write_archive(Path("app.tar"), layers)
    image = prepare("archive:app.tar")
    assert [path.name for path in outside.iterdir()] == ["kept"]
    assert (image.root / "above").exists()


def test_old_umoci_is_not_used(monkeypatch: pytest.MonkeyPatch, tmp_path: Path) -> None:
    write_folder("tools", {"umoci": b"#!/bin/sh\necho umoci version 0.4.6+ds-9"})
    monkeypatch.setenv("PATH", str(tmp_path / "tools"), prepend=os.pathsep)
    write_archive(Path("app.tar"), LAYERS)
    with pytest.raises(HostError, match=r"0\.4\.7"):
        prepare("archive:app.tar")


@pytest.mark.slow
def test_stop_signal_volumes_and_health_check_are_cached() -> None:
    settings = {"StopSignal": "QUIT", "Volumes": {"/data": {}}, "Healthcheck": {"Test": ["CMD", "/app"]}}
    write_archive(Path("app.tar"), LAYERS, CONFIG | settings)
    image = prepare("archive:app.tar")
    assert (image.stop_signal, image.volumes, image.has_health_check) == (signal.SIGQUIT, ("/data",), True)
