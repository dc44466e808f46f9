"""Let udev name the cards of a booted host, if its .link files pin their names to their MAC addresses."""

import posixpath
import re
from collections.abc import Iterable, Mapping, Sequence
from dataclasses import dataclass

from _mcast.scenario.sections.nics import NIC_NAME
from _mcast_site.changes.needs.state import SiteState
from _mcast_site.ingest.configs.base.line_coverage import LineCoverage
from _mcast_site.ingest.configs.syntax.ini import sections
from _mcast_site.ingest.outputs.base.text import numbered_lines
from _mcast_site.ingest.site_network.wiring import Card
from .disks import DiskFile, HostDisks

_FOLDERS = ("/lib", "/usr/lib", "/usr/local/lib", "/etc")
"""The parents of systemd/network. A file in a later folder replaces one with the same name."""
_UNICAST_MAC = re.compile(r"[\da-f][02468ace](?::[\da-f]{2}){5}")
_UNIT = """\
[Unit]
Description=Give the cards their hardware addresses
DefaultDependencies=no
Before=systemd-udevd.service systemd-udev-trigger.service
[Service]
Type=oneshot
RemainAfterExit=yes
"""


@dataclass(frozen=True, slots=True, kw_only=True)
class PinnedCard:
    """A card with its names in OLD and NEW."""

    mac: str
    old_name: str
    new_name: str


def pinned_cards(host: str, disks: HostDisks, states: Sequence[SiteState]) -> list[PinnedCard]:
    """Return the cards that OLD pins and uses. A card that NEW no longer pins has a name of the lab."""
    old, new = _pins(disks.old), _pins(disks.new)
    old_wired, new_wired = (state.layout().uplinks if old else () for state in states)
    interfaces = states[0].hosts[host].device.network.interfaces
    names = list(old.values())
    cards = []
    for mac, name in old.items():
        new_name = new.get(mac, _unpinned_name(mac))
        is_card = name in interfaces and not interfaces[name].kind and names.count(name) == 1
        # The lab does not know the switch port of a card that is unplugged under its old name.
        gains_cable = (
            name != new_name and Card(host, name) not in old_wired and Card(host, new_name) in new_wired
        )
        is_taken = new_name in interfaces and new_name not in names  # udev cannot apply this name.
        if is_card and not gains_cable and not is_taken:
            cards.append(PinnedCard(mac=mac, old_name=name, new_name=new_name))
    return cards


def renamed_cards(host: str, disks: HostDisks, states: Sequence[SiteState]) -> dict[str, str]:
    """Return the name in NEW of each card that ``pinned_cards`` returns, by its name in OLD."""
    return {card.old_name: card.new_name for card in pinned_cards(host, disks, states)}


def applied_pins(host: str, disks: HostDisks, states: Sequence[SiteState]) -> set[str]:
    """Return the paths of the .link files that match the same card in the lab as on the host."""
    cards = pinned_cards(host, disks, states)
    macs = {card.mac for card in cards if card.new_name != _unpinned_name(card.mac)}
    applied, others = set(), set()
    for path, file in disks.files():
        pin = _parse_pin(file.text) if path.endswith(".link") else None
        if pin and pin[0] in macs:
            applied.add(path)
        else:
            others.add(path)
    return applied - others


def addressing_unit(cards: Iterable[PinnedCard]) -> str:
    """Return the unit that presents the cards to udev with their own addresses and without their names."""
    commands = (
        f"ExecStart=ip link set dev {card.old_name} down\n"
        f"ExecStart=ip link set dev {card.old_name} address {card.mac} name {_unpinned_name(card.mac)}\n"
        for card in cards
    )
    return _UNIT + "".join(commands)


def _unpinned_name(mac: str) -> str:
    return "enx" + mac.replace(":", "")


def _pins(disk: Mapping[str, DiskFile]) -> dict[str, str]:
    """Return the name that each MAC address gets from the first file that matches it."""
    paths = {}
    for folder in _FOLDERS:
        for path in disk:
            if posixpath.dirname(path) == f"{folder}/systemd/network" and path.endswith(".link"):
                paths[posixpath.basename(path)] = path
    pins: dict[str, str] = {}
    for _, path in sorted(paths.items()):
        if pin := _parse_pin(disk[path].text):
            pins.setdefault(*pin)
    return pins


def _parse_pin(text: str) -> tuple[str, str] | None:
    """Return the MAC address and the name in a .link file, unless it also matches or sets other hardware."""
    lines = numbered_lines(text)
    conditions = []
    settings: dict[str, str] = {}
    for section in sections(LineCoverage(source="", lines=lines), lines):
        if section.name == "Match":
            conditions += [(entry.key, entry.value.lower()) for entry in section.entries]
        else:
            settings |= {entry.key: entry.value for entry in section.entries}
    conditions = [condition for condition in conditions if condition != ("Type", "ether")]
    if len(conditions) != 1 or not settings.keys() <= {"Name", "Description"}:
        return None
    (key, mac), name = conditions[0], settings.get("Name", "")
    is_pin = key == "MACAddress" and _UNICAST_MAC.fullmatch(mac) and re.fullmatch(NIC_NAME, name)
    return (mac, name) if is_pin else None
