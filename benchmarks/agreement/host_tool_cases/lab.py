"""Apply the files of many hosts with one real tool. This module runs in the kernel of the runbook lab."""

import json
import shutil
import time
from pathlib import Path

from benchmarks.agreement.runbook_lab import LabError, system
from benchmarks.agreement.runbook_lab.host import NETWORK_MANAGER_CONF, WITHOUT_UDEV
from benchmarks.agreement.runbook_lab.node import Node
from benchmarks.agreement.runbook_lab.stand_ins import programs

_DBUS = "dbus-daemon --system --nopidfile --nosyslog; install -d -o systemd-network /run/systemd/netif"
_DAEMONS = {"networkd": "/usr/lib/systemd/systemd-networkd", "networkmanager": "NetworkManager --debug"}
_IGNORE_CARRIER = "[device]\nignore-carrier=yes\n"
"""The lab has no ARP targets and no LACP partners, so some bonds have no carrier."""
_QUIET_S = 45
"""Longer than the two forward delays for which a daemon may wait before it completes a bridge."""
_MAX_LISTINGS = 6


def apply(tool: str, files: dict[str, str], cards: list[str], packages: list[str]) -> list[dict]:
    """Start a tool, and return the kernel's interfaces. ``packages`` replace the lab's ifupdown2."""
    programs.overlay_usr(["bin/systemctl"], hidden=("bin/systemctl", "bin/udevadm"))
    node = Node("host")
    if tool == "ifupdown":
        _install_ifupdown(node, packages)
    elif tool.startswith("ifupdown2"):
        _install_ifupdown2(node, packages)
    node.write("/etc/network/interfaces", "source /etc/network/interfaces.d/*\n")
    node.write("/etc/NetworkManager/NetworkManager.conf", NETWORK_MANAGER_CONF + _IGNORE_CARRIER)
    node.boot()
    commands = (f"link add name to-{card} up type veth peer name {card} netns host\n" for card in cards)
    system.require(["ip", "-batch", "-"], "".join(commands))
    for path, text in files.items():
        if path.endswith(".yaml"):
            _render_netplan(node, path, text)
        else:
            node.write(path, text, 0o600 if path.endswith(".nmconnection") else 0o644)

    if tool not in _DAEMONS:
        system.log(node.run("ifup -a").output)
        return json.loads(node.require("ip -d -j address"))
    node.require(f"{_DBUS}; ({WITHOUT_UDEV.format(_DAEMONS[tool])}) >/run/log 2>&1 &")
    links = _settled_links(node)
    system.log(node.read("/run/log"))
    return links


def _install_ifupdown(node: Node, packages: list[str]) -> None:
    for name in ("ifup", "ifdown", "ifquery"):
        Path("/usr/sbin", name).unlink()
    for package in packages:
        for folder, target in (("etc", node.path("/etc")), ("sbin", "/usr/sbin"), ("lib", "/usr/lib")):
            if Path(package, folder).exists():
                system.require(["cp", "-dR", "--remove-destination", f"{package}/{folder}/.", target])


def _install_ifupdown2(node: Node, sources: list[str]) -> None:
    """Configure ifupdown2. ``sources`` is empty, or holds another release and python3-systemd."""
    root = Path(sources[0]) if sources else system.TOOLS
    shutil.copytree(root / "etc/network/ifupdown2", node.path("/etc/network/ifupdown2"))
    if sources:
        system.require(["cp", "-R", f"{sources[1]}/usr/lib/python3", "/usr/lib"])
        shutil.copytree(root / "ifupdown2", "/run/ifupdown2")
        Path("/run/ifupdown2/ifupdown2").symlink_to("__main__.py")
        Path("/run/ifupdown2/__main__.py").chmod(0o755)
        system.mount("/run/ifupdown2", "/usr/share/ifupdown2", flags=system.MS_BIND)


def _render_netplan(node: Node, path: str, text: str) -> None:
    """Render each file separately, because netplan rejects all files if one of them is invalid."""
    root = f"/tmp/{Path(path).stem}"
    node.write(root + path, text, 0o600)
    result = node.run(f"/usr/lib/netplan/generate --root-dir {root}")
    system.log(f"{path}: {result.output}")
    for folder in ("/run/systemd/network", "/run/NetworkManager/system-connections"):
        if not result.status and node.path(root + folder).exists():
            shutil.copytree(node.path(root + folder), node.path(folder), dirs_exist_ok=True)


def _settled_links(node: Node) -> list[dict]:
    previous = None
    for _ in range(_MAX_LISTINGS):
        time.sleep(_QUIET_S)
        links = json.loads(node.require("ip -d -j address"))
        summary = [(link["ifname"], link["mtu"], link.get("master")) for link in links]
        if summary == previous:
            return links
        previous = summary
    raise LabError(f"the interfaces did not stop changing; they were last: {previous}")
