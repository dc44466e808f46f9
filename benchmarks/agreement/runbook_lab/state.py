"""Record the state of a site in a comparable form, and test the health of its cluster."""

import json
import re
import time
from collections.abc import Iterator
from difflib import unified_diff
from itertools import groupby
from pathlib import Path

from benchmarks.agreement.runbook_lab import corosync_conf, system
from benchmarks.agreement.runbook_lab.host import Host
from benchmarks.agreement.runbook_lab.site import Site

State = dict[str, list[str]]
"""Lines of text for each topic, such as "pve1: routes"."""

_LINK_OPTIONS = (
    "id",
    "mode",
    "ad_lacp_rate",
    "xmit_hash_policy",
    "miimon",
    "primary",
    "min_links",
    "vlan_filtering",
    "stp_state",
    "mcast_snooping",
    "mcast_querier",
)
# Certificates are random, and their effect shows in the votes. ifreload writes its own table of VRFs.
_IGNORED_FILES = re.compile(
    r"/etc/(ld\.so\.cache|alternatives/|corosync/(qdevice|qnetd)/|.*ifupdown2_vrf_map)"
)
# config_version may only increase, so an undo cannot restore it. All nodes must agree on it instead.
_VERSION = "config_version"
_COROSYNC_KEYS = re.compile(r"(totem|quorum|nodelist\.node|runtime\.config)\.")
# Corosync derives these keys only when it starts. A reload keeps the timers and drops the address.
_DERIVED_AT_START = re.compile(r"(runtime\.config\.)?totem\.interface\.\d\.(knet_ping_|bindnetaddr)")
_IPTABLES_LINE = re.compile(r"-A|:(?!\w+ ACCEPT)")
_ZONE_DISPATCH = re.compile(r'(\wifname "\S+" )(goto \w+_\w+|accept)')
_MULTICAST_WATCH_S = 300
"""Longer than the 260 s after which a switch forgets a group that has no querier."""
_UNICAST_WATCH_S = 30
_JOIN_GROUP = """
import ctypes, os
cpg, handle = ctypes.CDLL("libcpg.so.4"), ctypes.c_uint64()
on_event = ctypes.CFUNCTYPE(None)(lambda: os._exit(0))
if cpg.cpg_initialize(ctypes.byref(handle), (type(on_event) * 2)(on_event, on_event)) == 1:
    cpg.cpg_join(handle, bytes([3, 0, 0, 0]) + b"lab".ljust(128, bytes(1)))
    cpg.cpg_dispatch(handle, 1)
os._exit(1)
"""
"""A program that joins a process group, and succeeds when corosync has delivered its join message."""


def record(site: Site, *, with_membership: bool = True) -> State:
    """Return the files, the kernel state, the rules, the services and the switch configurations."""
    state = {}
    for host in site.hosts.values():
        topics = _files(host) | _network(host) | {"rules": _rules(host), "services": _services(host)}
        if host.services.is_active("corosync"):
            topics["corosync"] = _corosync_settings(host)
            if with_membership:
                topics["votes"] = _votes(host)
        state |= {f"{host.name}: {topic}": lines for topic, lines in topics.items()}
    for name, switch in site.switches.items():
        state[f"{name}: running configuration"] = switch.interpreter.running()
    return state


def differences(expected: State, observed: State) -> list[str]:
    """Describe each topic that differs. "-" marks an expected line, and "+" an observed line."""
    found = []
    for topic in sorted(expected.keys() | observed.keys()):
        lines = list(unified_diff(expected.get(topic, []), observed.get(topic, []), n=0, lineterm=""))[2:]
        if lines:
            found.append(f"{topic}: {'; '.join(line for line in lines if not line.startswith('@@'))}")
    return found


def _files(host: Host) -> State:
    files = {}
    for path in host.path("/etc").rglob("*"):
        name = str(Path("/", path.relative_to(host.path("/"))))
        if _IGNORED_FILES.match(name) or not path.is_file():
            continue
        text = path.read_text()
        if path.name == "corosync.conf":
            text = corosync_conf.render(corosync_conf.parse(text))
        # Indentation has a meaning only in YAML.
        lines = map(str.rstrip if path.suffix == ".yaml" else str.strip, text.splitlines())
        settings = [line for line in lines if line and not line.lstrip().startswith(("#", _VERSION))]
        files[name] = [f"mode {path.stat().st_mode & 0o777:o}", *settings]
    return files


def _network(host: Host) -> State:
    output = host.require("ip -j -d address; ip -j route; bridge -j -compressvlans vlan")
    devices, routes, vlans = map(json.loads, output.splitlines())
    links = []
    for device in devices:
        name, details = device["ifname"], device.get("linkinfo", {})
        values = {key: device.get(key) for key in ("mtu", "master", "link")}
        values |= {"is_up": "UP" in device["flags"], "has_carrier": "LOWER_UP" in device["flags"]}
        values |= {key: details.get("info_data", {}).get(key) for key in _LINK_OPTIONS}
        links += [f"{name} {key} {value}" for key, value in values.items() if value is not None]
        addresses = [address for address in device["addr_info"] if address["scope"] == "global"]
        links += [f"{name} address {address['local']}/{address['prefixlen']}" for address in addresses]
    return {
        "links": sorted(links),
        "routes": sorted(f"{route['dst']} via {route.get('gateway')} dev {route['dev']}" for route in routes),
        "bridge VLANs": sorted(map(json.dumps, vlans)),
    }


def _rules(host: Host) -> list[str]:
    """Return the loaded rules, without the empty built-in chains of iptables that accept everything."""
    lines = []
    for tool in ("iptables", "ip6tables"):
        listed = filter(_IPTABLES_LINE.match, host.require(f"{tool}-save").splitlines())
        lines += [f"{tool} {line.partition(' [')[0]}" for line in listed]
    tables = host.require("nft --stateless list ruleset 2>/dev/null").split("table ")[1:]
    for table in sorted(tables):
        if re.match("ip6? (filter|nat|mangle|raw) ", table):
            continue
        # firewalld lists the interfaces of a zone in the order in which it learnt about them.
        listed = filter(None, map(str.strip, table.splitlines()))
        for is_dispatch, run in groupby(listed, lambda line: bool(_ZONE_DISPATCH.fullmatch(line))):
            rules = list(run)
            lines += sorted(rules) if is_dispatch else rules
    return lines


def _services(host: Host) -> list[str]:
    # The unit netplan-ovs-cleanup only runs once when it is started.
    units = [unit for unit in host.services.units.values() if not unit.name.startswith("netplan")]
    return [f"{unit.name} active={unit.is_active} enabled={unit.is_enabled}" for unit in units]


def _corosync_settings(host: Host) -> list[str]:
    lines = filter(_COROSYNC_KEYS.match, host.require("corosync-cmapctl").splitlines())
    return [line for line in lines if _VERSION not in line and not _DERIVED_AT_START.match(line)]


def _votes(host: Host) -> list[str]:
    lines = host.run("corosync-quorumtool -s").output.splitlines()
    wanted = ("Nodes:", "Quorate:", "Expected votes:", "Total votes:", "Quorum:", "Flags:")
    return [" ".join(line.split()) for line in lines if line.startswith(wanted)]


def find_symptoms(site: Site) -> list[str]:
    """Watch the cluster for a while, and describe everything that is not healthy."""
    since_s = time.monotonic()
    is_multicast = site.nodes[0].config["totem"].get("transport") == "udp"
    time.sleep(_MULTICAST_WATCH_S if is_multicast else _UNICAST_WATCH_S)
    # An idle ring only passes its unicast token. A node that misses a message cannot deliver the next one.
    stalled = {node.name for node in [*site.nodes, site.nodes[0]] if not _delivers_message(node)}
    if stalled:
        time.sleep(_UNICAST_WATCH_S)
    symptoms = [f"{name} delivers no messages" for name in sorted(stalled)]
    for node in site.nodes:
        symptoms += [f"{node.name} {symptom}" for symptom in _node_symptoms(site, node, since_s)]
    for file in ("/etc/corosync/corosync.conf", "/etc/pve/corosync.conf"):
        if len({corosync_conf.version(node.read(file)) for node in site.nodes}) > 1:
            symptoms.append(f"the nodes have different versions of {file}")
    return symptoms


def _delivers_message(node: Host) -> bool:
    return system.run(node.command("python3", "-ISc", _JOIN_GROUP), timeout_s=10).status == 0


def _node_symptoms(site: Site, node: Host, since_s: float) -> Iterator[str]:
    if not node.services.is_active("corosync"):
        yield "does not run corosync"
        return
    if not node.is_quorate or len(node.members) < len(site.nodes):
        yield f"has the members {sorted(node.members)}, {'with' if node.is_quorate else 'without'} quorum"
    elif node.membership_changes[-1] > since_s:
        yield "has an unstable membership"
    if "disconnected" in node.run("corosync-cfgtool -s").output:
        yield "has a disconnected link"
    votes = dict(line.split(":") for line in _votes(node))
    if votes.get("Total votes") != votes.get("Expected votes"):
        yield "lacks votes"
    for peer in corosync_conf.nodes(node.config):
        for key, address in peer.items():
            if key.endswith("_addr") and peer["name"] != node.name and _loses_large_packets(node, address):
                yield f"loses large packets to {address}"


def _loses_large_packets(node: Host, address: str) -> bool:
    """Return whether a small ping succeeds, and a ping of the interface's MTU fails."""
    script = f"""
        ping -n -c 1 -W 1 {address} || exit 0
        set -- $(getent ahostsv4 {address})
        device=$(ip -o route get $1 | sed 's/.* dev //; s/ .*//')
        ping -n -c 1 -W 1 -M do -s $(($(cat /sys/class/net/$device/mtu) - 28)) {address}
    """
    return node.run(script).status != 0
