"""Write small container images without a container engine."""

import gzip
import hashlib
import io
import json
import tarfile
from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from pathlib import Path, PurePath

from _mcast.engine.images.limits import host_architecture


@dataclass(frozen=True, kw_only=True)
class Entry:
    """A file with its attributes, or a folder if it has no ``content``."""

    content: bytes | None = None
    uid: int = 0
    gid: int = 0
    mode: int = 0o755
    capabilities: bytes = b""


Layer = Mapping[str, bytes | PurePath | Entry]
"""The content of each executable file, the target of each symbolic link, or another entry."""
_MEDIA_TYPE = "application/vnd.oci.image"


def digest_of(content: bytes) -> str:
    """Return the OCI digest of some bytes."""
    return f"sha256:{hashlib.sha256(content).hexdigest()}"


def tar_of(files: Layer) -> bytes:
    """Return an uncompressed tar archive."""
    buffer = io.BytesIO()
    with tarfile.open(fileobj=buffer, mode="w") as archive:
        for name, content in files.items():
            member = tarfile.TarInfo(name)
            member.mode = 0o755
            if isinstance(content, PurePath):
                member.type, member.linkname = tarfile.SYMTYPE, str(content)
                archive.addfile(member)
            else:
                _add_entry(archive, member, content if isinstance(content, Entry) else Entry(content=content))
    return buffer.getvalue()


def _add_entry(archive: tarfile.TarFile, member: tarfile.TarInfo, entry: Entry) -> None:
    member.uid, member.gid, member.mode = entry.uid, entry.gid, entry.mode
    if entry.capabilities:
        value = entry.capabilities.decode(errors="surrogateescape")
        member.pax_headers = {"SCHILY.xattr.security.capability": value}
    if entry.content is None:
        member.type = tarfile.DIRTYPE
        archive.addfile(member)
    else:
        member.size = len(entry.content)
        archive.addfile(member, io.BytesIO(entry.content))


def layout_files(
    layers: Sequence[Layer], config: Mapping[str, object] | None = None, *, architecture: str = ""
) -> dict[str, bytes]:
    """Return the files of an OCI layout, starting with the layers. ``config`` has keys such as ``Cmd``."""
    files = {}

    def add_blob(kind: str, content: bytes) -> dict[str, object]:
        digest = digest_of(content)
        files[f"blobs/{digest.replace(':', '/')}"] = content
        return {"mediaType": f"{_MEDIA_TYPE}.{kind}", "digest": digest, "size": len(content)}

    archives = [tar_of(layer) for layer in layers]
    image = {
        "architecture": architecture or host_architecture(),
        "os": "linux",
        "config": config or {},
        "rootfs": {"type": "layers", "diff_ids": [digest_of(archive) for archive in archives]},
    }
    manifest = {
        "schemaVersion": 2,
        "layers": [add_blob("layer.v1.tar+gzip", gzip.compress(archive, 1, mtime=0)) for archive in archives],
        "config": add_blob("config.v1+json", json.dumps(image).encode()),
    }
    index = {"schemaVersion": 2, "manifests": [add_blob("manifest.v1+json", json.dumps(manifest).encode())]}
    files["index.json"] = json.dumps(index).encode()
    files["oci-layout"] = b'{"imageLayoutVersion": "1.0.0"}'
    return files


def write_archive(
    path: Path, layers: Sequence[Layer], config: Mapping[str, object] | None = None, *, architecture: str = ""
) -> Path:
    """Write an image as an OCI archive, and return its path."""
    path.write_bytes(tar_of(layout_files(layers, config, architecture=architecture)))
    return path
