"""Parse the default process in the ``config.json`` of an OCI runtime bundle, and the settings of an image."""

import json
import re
import signal
from collections.abc import Mapping
from dataclasses import replace
from pathlib import Path
from typing import Any

from _mcast.errors import ImageError
from .prepared import DEFAULT_PATH, PreparedImage

CONFIG_FILE = "config.json"


def describe_bundle(config: bytes, root: Path, digest: str) -> PreparedImage:
    """Return an image with the process of a runtime configuration. Raises ImageError if it is malformed."""
    try:
        process = json.loads(config).get("process", {})
        user = process.get("user", {})
        environment = {"PATH": DEFAULT_PATH} | _parse_environment(process.get("env", []))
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


def with_image_settings(image: PreparedImage, settings: Mapping[str, Any]) -> PreparedImage:
    """Add the settings that an image's bundle lacks. Raises ImageError for an unknown signal."""
    has_command = settings.get("Entrypoint") or settings.get("Cmd")  # Otherwise, umoci substitutes a shell.
    health_test = (settings.get("Healthcheck") or {}).get("Test") or ["NONE"]
    # umoci invents a terminal type, and replaces the image's HOME with the home directory of its user.
    environment = {name: value for name, value in image.environment if name != "TERM"}
    environment |= _parse_environment(settings.get("Env") or [])
    return replace(
        image,
        command=image.command if has_command else (),
        entry_point=tuple(settings.get("Entrypoint") or ()),
        environment=tuple(environment.items()),
        stop_signal=_signal_number(str(settings.get("StopSignal") or "SIGTERM")),
        volumes=tuple(settings.get("Volumes") or ()),
        has_health_check=health_test[0] != "NONE",
    )


def _parse_environment(variables: object) -> dict[str, str]:
    environment = {}
    for variable in _strings(variables):
        name, _, value = variable.partition("=")
        environment[name] = value
    return environment


def _signal_number(text: str) -> int:
    """Parse a signal such as ``SIGQUIT``, ``QUIT``, ``3``, ``SIGRTMIN+3`` or ``SIGRTMAX-1``."""
    name, *offset = re.split(r"(?=[+-])", text.upper().removeprefix("SIG"), maxsplit=1)
    try:
        base = int(name) if name.isdecimal() else signal.Signals[f"SIG{name}"].value
        number = base + sum(map(int, offset))
    except KeyError, ValueError:
        number = 0
    if number not in signal.valid_signals():
        raise ImageError(f'its STOPSIGNAL "{text}" is not a signal; build the image again')
    return number


def _strings(value: object) -> tuple[str, ...]:
    if not isinstance(value, list) or not all(isinstance(item, str) for item in value):
        raise TypeError('"args" and "env" must be lists of strings')
    return tuple(value)
