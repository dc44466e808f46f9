"""Measure generated hosts, and compare them with the model's prediction."""

import hashlib
import json
from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from functools import partial
from pathlib import Path

from _mcast.engine.kernels import cache
from _mcast_site.ingest.configs.base.line_coverage import LineStatus
from _mcast_site.ingest.configs.read import read
from _mcast_site.model.attachments import FrameTracer
from _mcast_site.model.devices import Device
from _mcast_site.model.host_settings.defaults import KERNEL_DEFAULTS, resolve_settings
from _mcast_site.model.host_settings.interfaces import resolve_interface
from _mcast_site.model.host_settings.table import BOND_OPTIONS, BRIDGE_OPTIONS, PORT_OPTIONS
from _mcast_site.model.host_settings.tool_doubts import tool_doubts
from _mcast_site.model.hosts import BRIDGE_PORT
from benchmarks.agreement.host_tool_cases import formats, lab
from benchmarks.agreement.host_tool_cases.generator import Interface, generate
from benchmarks.agreement.runbook_lab import machine

FORMATS = {
    "ifupdown": formats.ifupdown,
    "ifupdown2-3.0": formats.ifupdown,
    "ifupdown2-3.9": formats.ifupdown,
    "networkd": formats.networkd,
    "networkmanager": formats.keyfiles,
    "netplan-networkd": partial(formats.netplan, renderer="networkd"),
    "netplan-networkmanager": partial(formats.netplan, renderer="NetworkManager"),
}
IFUPDOWN_PACKAGES = [machine.CACHE / name for name in ("ifupdown", "ifenslave", "bridge-utils", "vlan")]
_BATCH = 25
_BOND_KEYS = {
    "num_grat_arp": "num_peer_notif",
    "lacp_rate": "ad_lacp_rate",
    "peer_notif_delay": "peer_notify_delay",
}
_PORT_KEYS = {"mcast_router": "multicast_router", "mcast_fast_leave": "fastleave"}
_TIMERS = ("forward_delay", "max_age")


@dataclass(frozen=True, slots=True)
class Result:
    """The comparison of one host."""

    seed: int
    differences: list[str]
    doubts: list[str]

    @property
    def category(self) -> str:
        category = "differ" if self.differences else "agree"
        return f"{category} with a doubt" if self.doubts else category


def compare(name: str, seeds: Sequence[int], ifupdown2_source: Path | None = None) -> Iterator[Result]:
    """Yield the result of each seed with one of the ``FORMATS``."""
    for start in range(0, len(seeds), _BATCH):
        stacks = {seed: generate(seed) for seed in seeds[start : start + _BATCH]}
        links = measure(name, list(stacks.values()), ifupdown2_source)
        for seed, stack in stacks.items():
            text = "\n".join(FORMATS[name](stack).values())
            parsed = read(text, network_tool=name if name.startswith("ifupdown") else "")
            doubts = [doubt.reason for doubt in tool_doubts(parsed.device)]
            doubts += [
                line.text for line, status, _ in parsed.coverage if status is LineStatus.NOT_UNDERSTOOD
            ]
            yield Result(seed, list(differences(parsed.device, stack, links)), doubts)


def measure(
    name: str, stacks: list[list[Interface]], ifupdown2_source: Path | None = None
) -> dict[str, dict]:
    """Return the kernel's interfaces by name, after a tool has applied the files of some hosts."""
    job = {"tool": name.removeprefix("netplan-"), "files": {}, "cards": [], "packages": []}
    if name == "ifupdown":
        job["packages"] = IFUPDOWN_PACKAGES
    elif name == "ifupdown2-3.9":
        job["packages"] = [ifupdown2_source.resolve(), machine.CACHE / "python3-systemd"]
    for stack in stacks:
        job["files"] |= FORMATS[name](stack)
        job["cards"] += [interface.name for interface in stack if interface.kind == "card"]
    key = hashlib.sha256(repr(job).encode() + Path(lab.__file__).read_bytes()).hexdigest()
    folder = machine.CACHE / "reference" / cache.find().parent.name / f"{name}-{key[:24]}"
    stored = folder / "links.json"
    if not stored.exists():
        machine.call(lab.apply, folder, **job)
        (folder / "result.json").replace(stored)
    return {link["ifname"]: link for link in json.loads(stored.read_text())["value"]}


def differences(device: Device, stack: list[Interface], links: dict[str, dict]) -> Iterator[str]:
    """Describe each value of the kernel that the model does not predict."""
    for interface in stack:
        if interface.name not in links:
            yield f"{interface.name} does not exist"
            continue
        predicted = _predict(device, interface.name)
        for key, value in _observe(links[interface.name]).items():
            if str(value) != str(predicted.get(key)):
                yield f"{interface.name} has {key} {value}, not {predicted.get(key)}"


def _predict(device: Device, name: str) -> dict[str, object]:
    interface = resolve_interface(FrameTracer(device), name)
    settings = resolve_settings(device, name)
    values = {**KERNEL_DEFAULTS.get(interface.kind, {}), **settings, **interface.options}
    for key, value in {**KERNEL_DEFAULTS[BRIDGE_PORT], **interface.port_options}.items():
        values[f"port {key}"] = value
    values |= {key: round(settings[key] * 100) for key in _TIMERS if key in settings}
    return values | {
        "up": True,
        "mtu": interface.mtu,
        "master": interface.master,
        "parent": interface.parent,
        "id": interface.vlan,
        "stp": bool(settings.get("stp")),
        "addresses": list(device.network.interfaces[name].addresses or ()),
    }


def _observe(link: dict) -> dict[str, object]:
    info = link["linkinfo"]
    data = info.get("info_data", {})
    values = {"up": "UP" in link["flags"], "mtu": link["mtu"], "master": link.get("master", "")}
    addresses = [entry for entry in link["addr_info"] if entry["scope"] == "global"]
    values["addresses"] = [f"{entry['local']}/{entry['prefixlen']}" for entry in addresses]
    if info["info_kind"] == "vlan":
        values |= {"parent": link["link"], "id": data["id"]}
    elif info["info_kind"] == "bond":
        values |= _observe_bond(data)
    elif info["info_kind"] == "bridge":
        values["stp"] = bool(data["stp_state"])
        values |= {key: data[key] for key in _TIMERS if data["stp_state"]}
        for row in BRIDGE_OPTIONS.values():
            values[row.keyword] = data[row.keyword.replace("interval", "intvl").replace("count", "cnt")]
    if info.get("info_slave_kind") == "bridge":
        for row in PORT_OPTIONS.values():
            value = info["info_slave_data"][_PORT_KEYS.get(row.keyword, row.keyword)]
            if isinstance(value, bool):
                value = "on" if value else "off"
            values[f"port {row.keyword}"] = value
    return values


def _observe_bond(data: dict) -> dict[str, object]:
    """Return the options of a bond. Those without an effect count as having their defaults."""
    values = {"mode": data["mode"]}
    for key, row in BOND_OPTIONS.items():
        value = data.get(_BOND_KEYS.get(key, key))
        lacks_requirement = row.requires and not data.get(row.requires)
        if value is None or lacks_requirement or data["mode"].replace("802.3ad", "lacp") not in row.modes:
            value = row.default
        values[key] = ",".join(value) if isinstance(value, list) else value
    return values
