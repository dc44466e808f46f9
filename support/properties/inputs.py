"""Transformations of the folder of a site. Each returns the path to pass to a command.

A transformation returns None if it does not apply to the site. It uses no code of the harness.
"""

import random
import re
import shutil
from collections.abc import Callable, Iterator
from dataclasses import dataclass
from pathlib import Path

from support.sites.editing import Files, replace_descriptions

_CLUSTER_FILES = {
    "corosync.conf": "/etc/corosync/corosync.conf",
    "cluster.conf": "/etc/cluster/cluster.conf",
    "ceph.conf": "/etc/ceph/ceph.conf",
}
_NODE_FOLDER = re.compile(r"(mcast-)?(pve|db)\d")
_CARD_IN_DESCRIPTION = re.compile(r"\b((?:pve|db)\d|witness) e(?:no|np|m|th)\w+")
_MISLEADING_FILES = {
    "etc/logrotate.d/corosync": "/var/log/corosync/*.log {\n\tweekly\n\trotate 4\n\tcopytruncate\n}\n",
    "etc/default/corosync": '# Command line options\n#OPTIONS=""\n',
    "etc/fail2ban/action.d/iptables.conf": "[Definition]\nactionban = iptables -I f2b 1 -s <ip> -j DROP\n",
    "etc/ufw/applications.d/openssh-server": "[OpenSSH]\ntitle=Secure shell server\nports=22/tcp\n",
    "etc/bash_completion.d/nftables": "complete -W 'add delete flush list' nft\n",
    "etc/snmp/interfaces.txt": "The monitoring server polls all interfaces once a minute.\n",
    "etc/networks": "default 0.0.0.0\nloopback 127.0.0.0\nlink-local 169.254.0.0\n",
    "etc/host.conf": "multi on\n",
    "etc/hosts.deny": "# ALL: PARANOID\n",
}


@dataclass(frozen=True, kw_only=True)
class Selection:
    """The random choices for a change, which apply to both of its versions.

    ``edited`` names the folders and files at the top level that contain the change or a fault.
    """

    seed: int
    edited: frozenset[str]

    def unedited(self, paths: list[Path]) -> list[Path]:
        """Return the paths that the change does not edit, in a random order."""
        candidates = [path for path in paths if path.name not in self.edited]
        random.Random(self.seed).shuffle(candidates)
        return candidates


Transformation = Callable[[Path, Selection], Path | None]


def edited_entries(old: Path, new: Path) -> frozenset[str]:
    """Return the names of the folders and files at the top level that differ between two versions."""
    differing = set(_texts(old)) ^ set(_texts(new))
    return frozenset(path.parts[0] for path, _text in differing)


def _texts(folder: Path) -> Iterator[tuple[Path, str]]:
    for path in sorted(folder.rglob("*")):
        if path.is_file():
            yield path.relative_to(folder), path.read_text()


def _nodes(site: Path) -> list[Path]:
    return [path for path in sorted(site.iterdir()) if _NODE_FOLDER.fullmatch(path.name)]


def _switches(site: Path) -> list[Path]:
    return [path for path in sorted(site.iterdir()) if path.is_file() and path.name not in _CLUSTER_FILES]


def _is_collected(site: Path) -> bool:
    return any(site.glob("*/manifest.json"))


def whole(site: Path, _selection: Selection) -> Path:
    """Leave the site unchanged."""
    return site


def with_misleading_files(site: Path, selection: Selection) -> Path | None:
    """Add three files to each node. Their names suggest network settings, but they contain none."""
    if _is_collected(site):
        return None  # The manifest lists the files of an archive.
    names = random.Random(selection.seed).sample(sorted(_MISLEADING_FILES), 3)
    for node in _nodes(site):
        for name in names:
            Files(node).write(name, _MISLEADING_FILES[name])
    return site


def without_node(site: Path, selection: Selection) -> Path | None:
    """Remove the folder of a node that the change does not edit."""
    candidates = selection.unedited(_nodes(site))
    if not candidates:
        return None
    shutil.rmtree(candidates[0])
    return site


def with_one_node(site: Path, selection: Selection) -> Path | None:
    """Keep only the folder of the node that the change edits, or else of a random node."""
    nodes = _nodes(site)
    removed = selection.unedited(nodes)[: len(nodes) - 1]
    if len(removed) < len(nodes) - 1:
        return None
    for node in removed:
        shutil.rmtree(node)
    return site


def without_switch(site: Path, selection: Selection) -> Path | None:
    """Remove the configuration of a switch that the change does not edit."""
    candidates = selection.unedited(_switches(site))
    if not candidates:
        return None
    candidates[0].unlink()
    return site


def without_descriptions(site: Path, _selection: Selection) -> Path | None:
    """Remove all port descriptions."""
    for switch in _switches(site):
        replace_descriptions(switch)
    return site if _switches(site) else None


def without_card_names(site: Path, _selection: Selection) -> Path | None:
    """Shorten each port description to the name of the host."""
    for switch in _switches(site):
        switch.write_text(_CARD_IN_DESCRIPTION.sub(r"\1", switch.read_text()))
    return site if _switches(site) else None


def as_archive(site: Path, selection: Selection) -> Path:
    """Pack the folder into a tar or zip archive."""
    archive_format = random.Random(selection.seed).choice(("gztar", "zip"))
    return Path(shutil.make_archive(str(site), archive_format, site.parent, site.name))


def as_paste(site: Path, _selection: Selection) -> Path | None:
    """Write one terminal log, in which a command prints each file."""
    if _is_collected(site):
        return None  # The manifest has no equivalent in a terminal.
    switches, first_node = _switches(site), _nodes(site)[0].name
    parts = []
    for path, text in _texts(site):
        if site / path in switches:
            prompt = _switch_prompt(path)
        elif str(path) in _CLUSTER_FILES:
            prompt = f"root@{first_node}:~# cat {_CLUSTER_FILES[path.name]}"
        else:
            host, *inside = path.parts
            prompt = f"root@{host}:~# cat /{'/'.join(inside)}"
        parts.append(f"{prompt}\n{text}")
    paste = site.with_suffix(".txt")
    paste.write_text("".join(parts))
    return paste


def _switch_prompt(file: Path) -> str:
    if file.suffix == ".rsc":
        return f"[admin@{file.stem}] > /export"
    if file.suffix == ".conf":
        return f"admin@{file.stem}> show configuration | display set"
    return f"{file.stem}# show running-config"
