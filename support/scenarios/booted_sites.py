"""Write a scenario whose nodes boot systemd, and the files of those nodes."""

import json
from collections.abc import Mapping
from pathlib import Path

import yaml

from .system_image import SYSTEM_IMAGE

NO_COROSYNC = {"common/etc/systemd/system/corosync.service": Path("/dev/null")}


def bridge(number: int, *options: str) -> str:
    """Return an interfaces file that puts a node's address on a bridge."""
    lines = (
        "auto vmbr0",
        "iface vmbr0",
        f"address 10.0.0.{number}/24",
        "bridge-ports eth0",
        "bridge-stp off",
    )
    return "\n".join(("auto lo", "iface lo inet loopback", *lines, *options, ""))


def corosync_conf(count: int, totem: str = "transport: udpu") -> str:
    """Return a corosync.conf whose node IDs differ from those that a lab would generate."""
    nodes = ""
    for number in range(1, count + 1):
        nodes += f"node {{\nname: n{number}\nnodeid: 1{number}\nring0_addr: 10.0.0.{number}\n}}\n"
    quorum = "quorum {\nprovider: corosync_votequorum\n}\n"
    return f"totem {{\nversion: 2\ncluster_name: booted\n{totem}\n}}\n{quorum}nodelist {{\n{nodes}}}\n"


def write_site(folder: Path, sections: str, files: Mapping[str, str | Path], count: int = 1) -> Path:
    """Write booted nodes and the ordinary node ``peer``, and return the scenario file.

    ``sections`` adds or replaces top-level keys. A path value in ``files`` is the target of a link.
    """
    init = {"files": ["common", "{node}"]}
    nodes: dict[str, object] = {"peer": {"on": "sw1", "address": "10.0.0.100/24"}}
    contents: dict[str, str | Path] = {"common/etc/motd": ""}
    for number in range(1, count + 1):
        nodes[f"n{number}"] = {"on": "sw1", "address": f"10.0.0.{number}/24", "image": "host", "init": init}
        contents[f"n{number}/etc/network/interfaces"] = bridge(number)
    for name, content in {**contents, **files}.items():
        path = folder / name
        path.parent.mkdir(parents=True, exist_ok=True)
        if isinstance(content, Path):
            path.symlink_to(content)
        else:
            path.write_text(content)
    defaults = {
        "scenario": "Booted nodes",
        "source": "a test",
        "images": {"host": SYSTEM_IMAGE},
        "network": {"switches": {"sw1": {"profile": "class-a", "querier": True}}, "nodes": nodes},
    }
    given = yaml.safe_load(sections) or {}
    lines = [f"{key}: {json.dumps(value)}" for key, value in defaults.items() if key not in given]
    file = folder / "site.scenario.yaml"
    file.write_text("\n".join((*lines, sections)))
    return file
