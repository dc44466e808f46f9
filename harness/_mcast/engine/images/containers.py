"""Unpack container images from archives, OCI layouts and registries.

skopeo copies an image into an OCI layout and verifies its digests. It also reads the user's credentials,
which the harness never sees. umoci applies the layers, confines them to the image, and resolves the user.
"""

import hashlib
import json
import os
import re
from pathlib import Path
from typing import Any

from _mcast.errors import HostError, ImageError
from . import attributes, limits
from .layers import read_layers
from .prepared import PreparedImage
from .runtime_config import CONFIG_FILE, describe_bundle, with_image_settings
from .workspace import Workspace, require_tools

LAYOUT_FILE = "oci-layout"
_INDEX_FILE = "index.json"
_MIN_UMOCI = (0, 4, 7)
"""In older versions, a layer can write outside the image (CVE-2021-29136)."""
_REGISTRY_TIMEOUT = "--command-timeout=60s"


def pull(reference: str, workspace: Workspace) -> PreparedImage:
    """Download an image from a registry, and unpack it."""
    _check_tools(workspace)
    # As in Docker, a digest overrides a tag. skopeo rejects a reference that has both.
    name = "docker://" + re.sub(r":[^:/@]+@", "@", reference)
    inspect = (*_skopeo(workspace), _REGISTRY_TIMEOUT, "inspect", "--raw", name)
    manifest = workspace.run("contacting the registry", inspect)
    # A manifest for several platforms lists no layers. Its size is checked during the download.
    layers = _parse_object(manifest).get("layers") or ()
    limits.check_size(layer.get("size", 0) for layer in layers)
    # Continue with the digest, because the tag may move during the download.
    repository = re.sub(r"(@sha256)?:[^:/]+$", "", name)
    return _unpack(f"{repository}@{_digest(manifest)}", "downloading", workspace)


def unpack_local(transport: str, path: Path, workspace: Workspace) -> PreparedImage:
    """Unpack the image in a file or folder. ``transport`` is skopeo's name for its format."""
    _check_tools(workspace)
    # The tools would interpret a colon in a path as the start of a tag, so they get only relative names.
    if transport == "oci":
        _link_layout(path, workspace.folder / "source")
    else:
        (workspace.folder / "source").symlink_to(path)
    return _unpack(f"{transport}:source", "verifying", workspace)


def _link_layout(layout: Path, view: Path) -> None:
    """Create a view of an OCI layout that lists its image once. skopeo counts each tag as an image."""
    index = _parse_object((layout / _INDEX_FILE).read_bytes())
    try:
        manifests = {manifest["digest"]: manifest for manifest in index["manifests"]}
    except (KeyError, TypeError) as error:
        raise ImageError(f"its {_INDEX_FILE} is malformed; save the image again") from error
    if len(manifests) != 1:
        raise ImageError(f"it contains {len(manifests)} images; save exactly one image")
    view.mkdir()
    for name in (LAYOUT_FILE, "blobs"):
        (view / name).symlink_to(layout / name)
    (view / _INDEX_FILE).write_text(json.dumps(index | {"manifests": list(manifests.values())}))


def _unpack(name: str, activity: str, workspace: Workspace) -> PreparedImage:
    """Unpack the image that has a name in skopeo's syntax. ``activity`` describes the copying."""
    inspect = (*_skopeo(workspace), "inspect", "--config", "--raw", name)
    raw_config = workspace.run("reading the configuration", inspect)
    config = _parse_object(raw_config)
    limits.check_platform(f"{config.get('os')}/{config.get('architecture')}")

    # umoci 0.4 cannot read zstd layers.
    options = ("--quiet", "--remove-signatures", "--dest-compress-format=gzip", "--dest-compress-level=1")
    copy = (*_skopeo(workspace), "copy", *options, name, "oci:layout:image")
    workspace.run(activity, copy, output=workspace.folder / "layout")
    unpack = ["umoci", "unpack", "--image=layout:image"]
    if os.geteuid() != 0:
        unpack.append("--rootless")
    workspace.run("unpacking", (*unpack, workspace.bundle.name), output=workspace.root)
    if os.geteuid() == 0:
        intended = attributes.read_tree(workspace.root)
    else:
        intended = read_layers(_list_layers(workspace), workspace.root)
        # The rootless configuration lacks the user's supplementary groups.
        describe = ("umoci", "raw", "runtime-config", "--image=layout:image", f"--rootfs={workspace.root}")
        workspace.run("reading the groups", (*describe, str(workspace.bundle / CONFIG_FILE)))
    attributes.record(workspace.root, intended)

    # The configuration lists the digests of the layers, so its digest identifies the whole image.
    runtime_config = (workspace.bundle / CONFIG_FILE).read_bytes()
    image = describe_bundle(runtime_config, workspace.root, _digest(raw_config))
    return with_image_settings(image, config.get("config") or {})


def _list_layers(workspace: Workspace) -> list[Path]:
    inspect = (*_skopeo(workspace), "inspect", "--raw", "oci:layout:image")
    layers = _parse_object(workspace.run("reading the owners", inspect)).get("layers") or ()
    return [workspace.folder.joinpath("layout/blobs", *layer["digest"].split(":")) for layer in layers]


def _skopeo(workspace: Workspace) -> tuple[str, str]:
    return "skopeo", f"--tmpdir={workspace.folder}"


def _check_tools(workspace: Workspace) -> None:
    require_tools("skopeo", "umoci")
    output = workspace.run("starting", ("umoci", "--version"))
    version = tuple(map(int, re.findall(rb"\d+", output)))
    if version < _MIN_UMOCI:
        remedy = f"install umoci {'.'.join(map(str, _MIN_UMOCI))} or later"
        raise HostError("the installed umoci lets an image write outside the cache", remedy)


def _parse_object(document: bytes) -> dict[str, Any]:
    try:
        data = json.loads(document)
    except ValueError:
        data = None
    if not isinstance(data, dict):
        raise ImageError("its manifest or configuration is not a JSON object; build the image again")
    return data


def _digest(document: bytes) -> str:
    return f"sha256:{hashlib.sha256(document).hexdigest()}"
