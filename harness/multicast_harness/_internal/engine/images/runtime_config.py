"""Parse the default process in the ``config.json`` of an OCI runtime bundle."""

from __future__ import annotations

import json
from pathlib import Path

from multicast_harness._internal.engine.images.prepared import DEFAULT_PATH, PreparedImage
from multicast_harness._internal.errors import ImageError

CONFIG_FILE = "config.json"


def describe_bundle(config: bytes, root: Path, digest: str) -> PreparedImage:
    """Return an image with the process of a runtime configuration. Raises ImageError if it is malformed."""
    try:
        process = json.loads(config).get("process", {})
        user = process.get("user", {})
        environment = {"PATH": DEFAULT_PATH}
        for variable in _strings(process.get("env", [])):
            name, _, value = variable.partition("=")
            environment[name] = value
        return PreparedImage(
            root=root,
            digest=digest,
            command=_strings(process.get("args", [])),
            environment=tuple(environment.items()),
            directory=str(Path("/", process.get("cwd", ""))),
            uid=int(user.get("uid", 0)),
            gid=int(user.get("gid", 0)),
            groups=tuple(map(int, user.get("additionalGids", []))),
        )
    except (ValueError, TypeError, AttributeError) as error:
        raise ImageError(f"its {CONFIG_FILE} is not an OCI runtime configuration: {error}") from error


def _strings(value: object) -> tuple[str, ...]:
    if not isinstance(value, list) or not all(isinstance(item, str) for item in value):
        raise TypeError('"args" and "env" must be lists of strings')
    return tuple(value)
