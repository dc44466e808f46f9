"""Read the network devices of the virtual machines and containers of Proxmox VE."""

import re
from collections.abc import Iterator, Mapping
from ipaddress import IPv4Interface, IPv6Interface
from itertools import takewhile
from typing import NamedTuple

from _mcast.net.addresses import try_parse
from .bundles import Inputs, Member
from .bundles.service_files import typed_name
from .service_inputs import read_text

_GUEST_FILE = re.compile(r"(?:/nodes/(?P<node>[^/]+))?/(?:qemu-server|lxc)/(?P<guest>\d+)\.conf$")
_DEVICE = re.compile(r"(net|ipconfig)(\d+): *(\S+)")
_VOLUME = re.compile(r"(?:rootfs|(?:scsi|virtio|sata|ide|efidisk|tpmstate|mp)\d+): *(?:\w+=)?([\w.-]+):")
_OTHER_NETWORKING = re.compile(r"hostpci\d|args:|hookscript:|lxc\.net")
_MAC_ADDRESS = re.compile(r"(?:[\da-f]{2}:){5}[\da-f]{2}", re.IGNORECASE)


class GuestDevice(NamedTuple):
    """A network device of a guest. ``node`` is empty if the file's location does not show it."""

    guest: str
    node: str
    bridge: str
    tags: tuple[int, ...]
    file: str
    line: int
    name: str
    options: Mapping[str, str]
    """The options other than the bridge and the tag, including the addresses for cloud-init."""

    @property
    def address(self) -> IPv4Interface | None:
        """The static IPv4 address, if the file specifies one."""
        return try_parse(IPv4Interface, self.options.get("ip", ""))

    @property
    def ipv6_address(self) -> IPv6Interface | None:
        """The static IPv6 address, if the file specifies one."""
        return try_parse(IPv6Interface, self.options.get("ip6", ""))

    @property
    def mtu(self) -> int | None:
        """The MTU, if the file specifies one. For a virtual machine, 1 selects the MTU of the bridge."""
        text = self.options.get("mtu", "")
        return int(text) if re.fullmatch(r"\d{1,5}", text) else None

    @property
    def trunks(self) -> tuple[int, ...]:
        """The VLANs that the guest tags itself, if the file lists them singly."""
        text = self.options.get("trunks", "")
        return tuple(map(int, text.split(";"))) if re.fullmatch(r"\d{1,4}(?:;\d{1,4})*", text) else ()

    @property
    def rate_mb_s(self) -> float:
        """The rate limit in megabytes per second, or 0 if there is no valid limit."""
        text = self.options.get("rate", "")
        return float(text) if re.fullmatch(r"\d+(?:\.\d+)?", text) else 0.0

    @property
    def mac_address(self) -> str:
        """The MAC address in lower case, or an empty string."""
        return next(filter(_MAC_ADDRESS.fullmatch, self.options.values()), "").lower()


def guest_id(member: Member) -> str:
    """Return the ID of the guest that a file configures, or an empty string."""
    path = _GUEST_FILE.search(typed_name(member))
    return path["guest"] if path else ""


def read_guest_devices(inputs: Inputs) -> Iterator[GuestDevice]:
    """Yield the connected devices of all guests. Snapshots and pending changes are omitted."""
    for member in (*inputs.members, *inputs.unparsed):
        yield from _devices(member)


def has_only_bridged_devices(member: Member) -> bool:
    """Return whether a guest has network devices, and ``read_guest_devices`` describes all of them."""
    lines = _current_lines(member)
    count = sum(line.startswith("net") for line in lines)
    return 0 < count == len(list(_devices(member))) and not any(map(_OTHER_NETWORKING.match, lines))


def used_storage(member: Member) -> set[str]:
    """Return the IDs of the storages that hold a guest's volumes."""
    return {match[1] for match in map(_VOLUME.match, _current_lines(member)) if match}


def _current_lines(member: Member) -> list[str]:
    return list(takewhile(lambda line: not line.startswith("["), read_text(member).split("\n")))


def _devices(member: Member) -> Iterator[GuestDevice]:
    path = _GUEST_FILE.search(typed_name(member))
    if path is None:
        return
    options_by_index: dict[str, dict[str, str]] = {}
    line_numbers = {}
    for number, line in enumerate(_current_lines(member), 1):
        if match := _DEVICE.match(line):
            kind, index, text = match.groups()
            pairs = (option.partition("=")[::2] for option in text.split(","))
            options_by_index.setdefault(index, {}).update(pairs)
            if kind == "net":
                line_numbers[index] = number
    for index, number in line_numbers.items():
        options = options_by_index[index]
        if "bridge" not in options or options.get("link_down") == "1":
            continue
        has_tag = re.fullmatch(r"\d{1,4}", options.get("tag", ""))
        yield GuestDevice(
            guest=path["guest"],
            node=path["node"] or member.host,
            bridge=options.pop("bridge"),
            tags=(int(options.pop("tag")),) if has_tag else (),
            file=member.name,
            line=number,
            name=f"net{index}",
            options=options,
        )
