"""Recognises the folders of the configuration backup tools RANCID and Oxidized.

Both keep one file per device, named after the device, and list the devices in ``router.db``. Its lines are
``name;type;state`` for RANCID and ``name:model`` for Oxidized, where further fields can hold passwords.
RANCID also writes the device type into a comment at the top of each file.
"""

import re
from collections.abc import Iterator, Mapping
from dataclasses import dataclass, replace

from _mcast.assumptions import AssumptionCode
from _mcast.text import abbreviate
from .model import Inputs, Member, MemberKind, Unread
from .names import host_name, join, splits

_INVENTORY = "router.db"
_ENTRY = re.compile(r"(?P<name>\w[\w.-]{0,252})(?P<sign>[;:])(?P<fields>.*)", re.ASCII)
_HEADER = re.compile(rb"[!#;] ?RANCID-CONTENT-TYPE: (?P<type>[\w-]+)")
_OWN_FILE = re.compile(
    r"router\.db|routers\.(?:all|up|down|single)|rancid\.conf|config|pid|crash|log|(?:logs|crashes)/.*"
    r"|configs/.*\.(?:new|raw)"
)
"""Matches the backup tools' own files, by their path relative to the folder that contains ``router.db``."""
_PLATFORMS = {
    **dict.fromkeys(("cisco-nx", "nxos"), ("cisco-nxos",)),
    **dict.fromkeys(("arista", "eos"), ("arista-eos",)),
    **dict.fromkeys(("cisco-sb", "ciscosmb"), ("cisco-sg",)),
    **dict.fromkeys(("dnos9", "force10", "ftos"), ("dell-os9",)),
    **dict.fromkeys(("dnos10", "os10"), ("dell-os10",)),
    **dict.fromkeys(("foundry", "ironware"), ("fastiron", "netiron")),
    **dict.fromkeys(("juniper", "junos", "junos-evo"), ("junos", "junos-els")),
    **dict.fromkeys(("mikrotik", "routeros"), ("routeros",)),
    "aoscx": ("aos-cx",),
    "procurve": ("procurve",),
    "comware": ("comware", "comware-5"),
    "vrp": ("huawei",),
    "edgeswitch": ("fastpath",),
}
"""The possible platforms of each device type. Types that are used for several vendors are not listed."""
_MAX_LISTED = 10


@dataclass(frozen=True, slots=True, kw_only=True)
class _Device:
    inventory: str
    platforms: tuple[str, ...]
    is_polled: bool


def read_backups(files: Mapping[str, Member], heads: Mapping[str, bytes]) -> tuple[dict[str, Member], Inputs]:
    """Assign the files of backup tools to their devices, and remove the tools' own files.

    Return the remaining files, and the assumptions about the backups.
    """
    inventories = {
        name.rpartition("/")[0]: dict(_devices(member))
        for name, member in files.items()
        if name.rpartition("/")[2] == _INVENTORY
    }
    kept, guesses = {}, []
    missing = {root: dict(devices) for root, devices in inventories.items()}
    for name, member in files.items():
        root, item = next((pair for pair in splits(name) if pair[0] in inventories), (None, ""))
        file = name.rpartition("/")[2]
        device = None if root is None else inventories[root].get(file.lower())
        if device is None and _OWN_FILE.fullmatch(item):
            continue
        kept[name] = _assigned(member, device, heads[name])
        if root is not None and device is not None:
            missing[root].pop(file.lower(), None)
            if not device.is_polled:
                reason = f"{device.inventory} marks this device as down, so the backup may be out of date"
                guesses.append(AssumptionCode.INPUT_CHOICE.assumption(file=name, reason=reason))
    return kept, Inputs(guesses=tuple(guesses), unread=tuple(_missing(missing)))


def _devices(inventory: Member) -> Iterator[tuple[str, _Device]]:
    for line in inventory.text().splitlines():
        if entry := _ENTRY.match(line.strip()):
            fields = [field.strip() for field in entry["fields"].lower().split(entry["sign"])]
            platforms = next((_PLATFORMS[field] for field in fields[:2] if field in _PLATFORMS), ())
            state = fields[1] if fields[1:] else "up"
            is_polled = state == "up" if entry["sign"] == ";" else state != "down"
            device = _Device(inventory=inventory.name, platforms=platforms, is_polled=is_polled)
            yield entry["name"].lower(), device


def _assigned(member: Member, device: _Device | None, head: bytes) -> Member:
    header = _HEADER.match(head)
    if device is None and header is None:
        return member
    platforms = _PLATFORMS.get(header["type"].decode(), ()) if header else ()
    return replace(
        member,
        kind=MemberKind.CONFIGURATION,
        host=host_name(member.name.rpartition("/")[2]),
        platforms=platforms or (device.platforms if device else ()),
    )


def _missing(missing: Mapping[str, Mapping[str, _Device]]) -> Iterator[Unread]:
    for root, devices in missing.items():
        if names := [name for name, device in devices.items() if device.is_polled]:
            reason = f"the input has no backup of {abbreviate(names, _MAX_LISTED)}"
            yield Unread(name=join(root, _INVENTORY), reason=reason, status="skipped")
