"""Parses the links of a containerlab topology file."""

import re
from pathlib import Path

from _mcast.errors import ScenarioError
from _mcast.scenario import source as yaml
from _mcast_site.ingest.outputs.base.records import Record, child, text_of
from ..evidence import Evidence

MARK = re.compile(r"^topology:[ \t]*(?:#.*)?$(?s:.*?)^ +(?:nodes|links):", re.MULTILINE)

_PORT_NAMES = {
    "ceos": ("Ethernet", 1),
    "veos": ("Ethernet1/", 1),
    "n9kv": ("Ethernet1/", 1),
    "cat9kv": ("GigabitEthernet1/0/", 1),
    "csr": ("GigabitEthernet", 2),
    "csr1000v": ("GigabitEthernet", 2),
    "c8000v": ("GigabitEthernet", 2),
    "vios": ("GigabitEthernet", 0),
    "vjunosswitch": ("ge-0/0/", 0),
    "vjunosrouter": ("ge-0/0/", 0),
    "vjunosevolved": ("et-0/0/", 0),
    "vmx": ("ge-0/0/", 0),
    "vqfx": ("xe-0/0/", 0),
    "ros": ("ether", 2),
    "aoscx": ("1/1/", 1),
    "ftosv": ("ethernet1/1/", 1),
    "vrp": ("Ethernet1/0/", 0),
}
"""The prefix of the port names and the port number of ``eth1``, keyed by the last word of a node's kind."""
_LINUX_KINDS = frozenset({"linux", "bridge", "ovs-bridge", "ext-container"})
_IOL_PORTS_PER_SLOT = 4
_LINUX_NAME = re.compile(r"eth?(?P<number>[1-9]\d{0,3})(?P<breakout>(?:_\d+)*)")
_SLOT_NAME = re.compile(r"e\d+(?:-\d+)+")
_OUTSIDE = frozenset({"host", "mgmt-net", "macvlan"})
"""The reserved node names of endpoints on the machine that runs the lab."""


def read(text: str, source: str) -> Evidence:
    """Return the links between the nodes of a topology."""
    found = Evidence()
    try:
        tree = yaml.parse(text, Path(source), merges=True)
    except ScenarioError as error:
        reason = "the topology is ignored because it is not plain YAML; render any template first"
        found.ignore(source, error.problems[0].line, reason)
        return found
    data = yaml.to_data(tree)
    topology = child(data, "topology") if isinstance(data, dict) else {}
    if "EosIntfMapping.json" in text:
        found.ignore(source, 0, "the custom interface mapping is ignored, so eth1 is taken to be Ethernet1")
    links = topology.get("links")
    for position, link in enumerate(links if isinstance(links, list) else ()):
        line = yaml.find(tree, ("topology", "links", position)).line
        fields = link if isinstance(link, dict) else {}
        endpoints = fields.get("endpoints")
        ends = list(map(_end, endpoints)) if isinstance(endpoints, list) else []
        if len(ends) == 2 and all(node and name and node not in _OUTSIDE for node, name in ends):
            ports = []
            for node, name in ends:
                port = _port_name(_kind(topology, node), name)
                if port is None:
                    found.ignore(source, line, "a node's kind is unknown, so its port name is not converted")
                ports.append((node, port or name))
            found.add_cable(ports[0], ports[1], source, line)
        elif fields.get("type") != "dummy":
            found.ignore(source, line, "the link is ignored because it does not join two nodes")
    return found


def _end(endpoint: object) -> tuple[str, str]:
    """Return the node and the interface of an endpoint in the brief or the extended format."""
    if isinstance(endpoint, dict):
        node, interface = text_of(endpoint, "node"), text_of(endpoint, "interface")
    else:
        node, _, interface = str(endpoint).partition(":")
    return node, interface


def _kind(topology: Record, node: str) -> str:
    own, defaults = child(topology, "nodes", node), child(topology, "defaults")
    group, default_group = (child(topology, "groups", text_of(entry, "group")) for entry in (own, defaults))
    kinds = (text_of(entry, "kind") for entry in (own, group, default_group, defaults))
    return next(filter(None, kinds), "")


def _port_name(kind: str, interface: str) -> str | None:
    """Convert the name of a container's interface to the port name in the device's configuration.

    Return None if the port name depends on a kind that is unknown.
    """
    if _SLOT_NAME.fullmatch(interface):
        return f"ethernet-{interface[1:].replace('-', '/')}"
    match, model = _LINUX_NAME.fullmatch(interface), re.split(r"[_-]", kind)[-1]
    if match is not None and model == "iol":
        slot, port = divmod(int(match["number"]), _IOL_PORTS_PER_SLOT)
        return f"Ethernet{slot}/{port}"
    if match is None or kind in _LINUX_KINDS:
        return interface  # the device's own name for the port, or the interface of a host
    if model not in _PORT_NAMES:
        return None
    prefix, first = _PORT_NAMES[model]
    return f"{prefix}{int(match['number']) - 1 + first}{match['breakout'].replace('_', '/')}"
