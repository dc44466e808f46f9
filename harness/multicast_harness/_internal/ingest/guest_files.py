"""Read the network devices of the virtual machines and containers of Proxmox VE."""

from __future__ import annotations

import re
from collections.abc import Iterator
from typing import NamedTuple

from .bundles import Inputs
from .service_inputs import read_text

_GUEST_FILE = re.compile(r"(?:/nodes/(?P<node>[^/]+))?/(?:qemu-server|lxc)/(?P<guest>\d+)\.conf$")
_DEVICE = re.compile(r"net\d+: *(\S+)")


class GuestDevice(NamedTuple):
    """A network device of a guest. ``node`` is empty if the file's location does not show it."""

    guest: str
    node: str
    bridge: str
    tags: tuple[int, ...]
    file: str
    line: int


def read_guest_devices(inputs: Inputs) -> Iterator[GuestDevice]:
    """Yield the connected devices of all guests. Snapshots and pending changes are omitted."""
    for member in (*inputs.members, *inputs.unparsed):
        path = _GUEST_FILE.search(member.path or member.name)
        if path is None:
            continue
        for number, line in enumerate(read_text(member).split("\n"), 1):
            if line.startswith("["):
                break
            options = _device_options(line)
            if "bridge" not in options or options.get("link_down") == "1":
                continue
            tag = options.get("tag", "")
            yield GuestDevice(
                guest=path["guest"],
                node=path["node"] or member.host,
                bridge=options["bridge"],
                tags=(int(tag),) if re.fullmatch(r"\d{1,4}", tag) else (),
                file=member.name,
                line=number,
            )


def _device_options(line: str) -> dict[str, str]:
    options = {}
    if match := _DEVICE.match(line):
        for option in match[1].split(","):
            key, _, value = option.partition("=")
            options[key] = value
    return options
