"""Images from Debian's docker-registry, which listens on loopback and requires a password."""

import base64
import json
import re
import shutil
import subprocess
import time
from collections.abc import Iterator
from dataclasses import dataclass
from pathlib import Path

import pytest

from _mcast.engine.images import limits
from support.fakes.images import layout_files
from tests.unit.engine.images.preparing import cached_files, prepare, rejection, write_folder

pytestmark = [pytest.mark.slow, pytest.mark.usefixtures("container_tools")]
PASSWORD = "test-only-password"
PASSWORD_HASH = "$2b$04$DPHFvJbTGzF2linAhpgoSON5vXygELZdxcg.UZPOQlKTMvXR/mn8S"
TOKEN = base64.b64encode(f"user:{PASSWORD}".encode()).decode()


@dataclass
class Registry:
    process: subprocess.Popen
    name: str

    def push(self, content: bytes) -> str:
        """Store an image under the tag 1, and return the digest of its manifest."""
        write_folder("layout", layout_files([{"app": content}]))
        command = ["skopeo", "copy", "-q", "--digestfile=digest", "oci:layout", f"docker://{self.name}:1"]
        subprocess.run(command, check=True)
        return Path("digest").read_text()


@pytest.fixture
def registry(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Iterator[Registry]:
    if shutil.which("docker-registry") is None:
        pytest.skip("docker-registry is not installed; fix: sudo .ci/install docker-registry")
    Path("htpasswd").write_text(f"user:{PASSWORD_HASH}\n")
    config = {
        "version": "0.1",
        "storage": {"filesystem": {"rootdirectory": str(tmp_path / "storage")}},
        "http": {"addr": "127.0.0.1:0"},
        "auth": {"htpasswd": {"realm": "test", "path": "htpasswd"}},
    }
    Path("registry.yml").write_text(json.dumps(config))
    log = Path("registry.log")
    with log.open("w") as output:
        process = subprocess.Popen(["docker-registry", "serve", "registry.yml"], stdout=output, stderr=output)
    try:
        address = wait_for_address(log)
        files = {
            ".config/containers/registries.conf": f'[[registry]]\nlocation = "{address}"\ninsecure = true\n',
            "auth.json": json.dumps({"auths": {address: {"auth": TOKEN}}}),
        }
        write_folder("home", {name: text.encode() for name, text in files.items()})
        monkeypatch.setenv("HOME", str(tmp_path / "home"))
        monkeypatch.setenv("REGISTRY_AUTH_FILE", str(tmp_path / "home/auth.json"))
        yield Registry(process, f"{address}/team/app")
    finally:
        process.kill()
        process.wait()


def wait_for_address(log: Path) -> str:
    deadline_s = time.monotonic() + 60
    while not (match := re.search(r"listening on (127\.0\.0\.1:\d+)", log.read_text())):
        assert time.monotonic() < deadline_s, log.read_text()
        time.sleep(0.02)
    return match[1]


def test_tag_is_cached_until_it_is_refreshed(registry: Registry) -> None:
    source = f"registry:{registry.name}:1"
    manifest_digest = registry.push(b"first")
    first = prepare(source)
    registry.push(b"second")
    assert prepare(source) == first
    second = prepare(source, refresh=True)
    assert (second.root / "app").read_bytes() == b"second"
    assert prepare(f"{source}@{manifest_digest}") == first
    registry.process.kill()
    registry.process.wait()
    assert prepare(source) == second
    for file in cached_files():
        assert not re.search(f"{PASSWORD}|{TOKEN}".encode(), file.read_bytes())


def test_unavailable_image_is_rejected(registry: Registry, monkeypatch: pytest.MonkeyPatch) -> None:
    registry.push(b"first")
    assert "manifest unknown" in rejection(f"registry:{registry.name}@sha256:{'0' * 64}")
    monkeypatch.setenv(limits.SIZE_VARIABLE, "0")
    assert limits.SIZE_VARIABLE in rejection(f"registry:{registry.name}:1")
    Path("home/auth.json").write_text("{}")
    assert "authentication required" in rejection(f"registry:{registry.name}:1")
