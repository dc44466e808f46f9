"""Interprets port descriptions: which device a description names, and how certain that reading is."""

from __future__ import annotations

import re
from collections.abc import Iterable
from enum import IntEnum
from functools import lru_cache

SPARE = re.compile(
    r"\W*(?:spare|unused|free|not[ _-](?:in[ _-])?used?|available|empty|vacant|disabled|parked|parking)"
    r"(?:[ _-]?(?:ports?|\d+))*(?![\w-])",
    re.IGNORECASE,
)
"""Matches port descriptions that mark a port as unused."""
INTERFACE = re.compile(
    r"(?<![A-Za-z0-9.])(?:en[opsx]\d[a-z0-9]*|enx[0-9a-f]{12}|(?:eth|em|nic|bond|p\d+p)\d+)(?![A-Za-z0-9])"
)
"""Matches the usual names of a Linux host's network cards and bonds."""
_UPSTREAM = re.compile(
    r"(?<![a-z])(?:gateway|gw|router|rtr|firewall|fw|(?:pf|opn)sense|uplink|upstream|core|spine)(?![a-z])",
    re.I,
)
"""Matches the labels of ports that lead to a router, or towards the rest of the network."""
_SWITCH_ROLE = re.compile(r"(?<![a-z])(?:sw|switch|leaf|tor|agg|dist)(?![a-z])", re.I)
_DOWNSTREAM = re.compile(r"(?<![a-z])down(?:link|stream)(?![a-z])", re.I)
BULK_TRAFFIC = re.compile(
    r"(?<![a-z0-9])(?:ceph|storage|iscsi|nfs|san|drbd|backup|migration|vms?|guests?)\d*(?![a-z0-9])", re.I
)
"""Matches the labels of ports for storage or virtual machines."""
_STORAGE_SERVER = re.compile(
    r"(?<![a-z])(?:(?:true|free)?nas|san|nfs|iscsi|storage|filer|backup|pbs|synology|qnap|netapp)(?![a-z])",
    re.I,
)

_WORD = re.compile(r"[a-z0-9]+")
# The following patterns apply to the words that remain when the device names are removed from a description.
_CONTROLLER = re.compile(
    r"\b(?:(?:ipmi|ilom?|i?drac|i?bmc|irmc|imm|rmm|xcc|cimc|oobm?)\d*|xclarity|out of band|lights out|console"
    r"|ilo[a-z]{2,3}\d\w+)\b"  # the factory name of an iLO is ILO and the server's serial number
)
_SHARED = re.compile(r"\b(?:shared?|ncsi|and|with|en[opsx]\d\w*)\b")
_OUTDATED = re.compile(
    r"\b(?:spare|unused|free|not (?:in use|used)|disabled|reserved|parked"
    r"|old|was|former(?:ly)?|decom\w*)\d*\b"
)
_COROSYNC = re.compile(r"\b(?:corosync|coro|knet|totem|heart ?beat|hb|ring)\d*\b")
_CLUSTER = re.compile(r"\bcluster\d*\b")
_OTHER_PURPOSE = re.compile(r"\b(?:mgmt|mgt|mngt|management|admin|kvm|public|wan|dmz|pxe)\d*\b")
_CABLING_TERM = re.compile(
    r"to|from|uplink|downlink|trunk|lacp|mlag|vpc|peer|server|srv|host|node|data|primary|secondary|\d+g(?:be)?"
    r"|(?:link|port|lag|lan|net|nic|vlan|vmbr|br|p|po|ae|fa|gi|ge|te|xe|et|eth|ethernet)\d*|[a-z]+ethernet\d+"
)

_Words = tuple[str, ...]


class Certainty(IntEnum):
    """How likely a port is to carry the cluster traffic of the device that it names, in ascending order."""

    CONTROLLER = 0
    """The port leads to the management controller, which does not carry the host's traffic."""
    OUTDATED = 1
    """The port is marked as unused, or a neighbour table shows an unknown device on it."""
    DOUBTFUL = 2
    """The port may lead to another device: ``dr-pve1`` only contains the name ``pve1``."""
    OTHER_PURPOSE = 3
    """The port is labelled for other traffic, as in ``pve1 mgmt``, but clusters often use such a network."""
    LIKELY = 4
    CLUSTER = 5
    """The port is labelled for cluster traffic, as in ``pve1 corosync``."""


@lru_cache(maxsize=16384)
def words(text: str) -> _Words:
    """Split text into lower-case words. Every character other than a letter or digit separates words."""
    return tuple(_WORD.findall(text.lower()))


def contains_name(text: str, name: str) -> bool:
    """Return whether text contains an interface name or address, as ``SERVER_n1_eno1`` contains ``eno1``."""
    if not name or name.casefold() not in text.casefold():  # saves compiling a pattern for each name
        return False
    pattern = rf"(?<![a-z0-9]){re.escape(name)}(?![a-z0-9])"
    return re.search(pattern, text, re.IGNORECASE) is not None


def link_labels(number: int) -> tuple[str, ...]:
    """Return the words by which a description may refer to a link of the cluster, such as ``ring1``."""
    labels: list[str] = []
    for kind in ("ring", "link"):
        labels += (f"{kind}{separator}{number}" for separator in ("", " ", "-", "_"))
    return tuple(labels)


def is_upstream(description: str) -> bool:
    """Return whether a port is described as leading to a router, or towards the rest of the network."""
    # In "core downlink", the first word names the network's tier, and not the far end.
    return _UPSTREAM.search(description) is not None and _DOWNSTREAM.search(description) is None


def may_be_upstream_switch(description: str) -> bool:
    """Return whether a port is described as leading to a switch, and not as a downlink."""
    return _SWITCH_ROLE.search(description) is not None and _DOWNSTREAM.search(description) is None


def is_storage_server(description: str) -> bool:
    """Return whether the description of a port that leads to no node suggests a storage or backup server."""
    return _STORAGE_SERVER.search(description) is not None


def may_describe_other_device(description: str, nodes: Iterable[str]) -> bool:
    """Return whether a description neither marks a port as spare nor names one of some nodes."""
    return not SPARE.match(description) and not any(contains_name(description, node) for node in nodes)


def is_controller(text: str) -> bool:
    """Return whether a description or LLDP system name refers to a management controller."""
    return _purpose(words(text)) is Certainty.CONTROLLER


class DeviceNames:
    """Finds the names of a site's switches and nodes in port descriptions."""

    def __init__(self, known: Iterable[str]) -> None:
        self._by_host: dict[str, list[list[str]]] = {}
        names = [name.lower() for name in known]
        for name in names:
            self._by_host.setdefault(name.partition(".")[0], []).append(name.split("."))
        self._known = {self.short_name(name) for name in names}

    def short_name(self, name: str) -> _Words:
        """Return the words of a name without its domain.

        Part of the domain is kept if it distinguishes devices, such as ``node.dc1`` and ``node.dc2``.
        """
        labels = name.lower().split(".")
        if labels[0].isdecimal():
            return words(name)  # an IP address
        length = 1
        for other in self._by_host.get(labels[0], ()):
            differences = [
                at for at, pair in enumerate(zip(labels, other, strict=False)) if len(set(pair)) > 1
            ]
            if differences:
                length = max(length, differences[0] + 1)
        return words(".".join(labels[:length]))

    def certainty(self, text: str, name: str) -> Certainty | None:
        """Return how certain it is that a port with this description leads to a device.

        Return None if the description does not name the device.
        """
        text = re.sub(r"[+&]", " and ", text.lower())
        found, wanted = words(text), {words(name), self.short_name(name)}
        starts: list[int] = []
        remaining: dict[int, str] = {}
        position = 0
        while position < len(found):
            # The longest name wins, so that "pve1-b" does not name pve1 if both nodes exist.
            phrases = (found[position:end] for end in range(len(found), position, -1))
            phrase = next((phrase for phrase in phrases if phrase in wanted or phrase in self._known), ())
            if phrase in wanted and phrase:
                starts.append(position)
            elif not phrase:
                remaining[position] = found[position]
            position += len(phrase) or 1
        if not starts:
            return None
        certainty = _purpose(remaining.values())
        if all(_is_part_of_longer_name(text, start, remaining) for start in starts):
            return min(certainty, Certainty.DOUBTFUL)
        return certainty


def _purpose(labels: Iterable[str]) -> Certainty:
    """Evaluate the words that accompany a device name."""
    text = " ".join(labels)
    if _CONTROLLER.search(text):
        # A controller can share a network card with its host: "pve1 eno1 + iDRAC".
        return Certainty.OTHER_PURPOSE if _SHARED.search(text) else Certainty.CONTROLLER
    if _OUTDATED.search(text):
        return Certainty.OUTDATED
    if _COROSYNC.search(text):
        return Certainty.CLUSTER
    if _OTHER_PURPOSE.search(text) or BULK_TRAFFIC.search(text):  # this includes Ceph's "cluster network"
        return Certainty.OTHER_PURPOSE
    return Certainty.CLUSTER if _CLUSTER.search(text) else Certainty.LIKELY


def _is_part_of_longer_name(text: str, start: int, remaining: dict[int, str]) -> bool:
    """Return whether the name that starts at a word is joined to an unknown word, as in ``dr-pve1``.

    ``remaining`` maps positions to the words that belong to no device name. Hyphens also join a name to
    ordinary labels, as in ``to-pve1-eno1``. A dot after the name starts its domain.
    """
    separators = _WORD.split(text)  # separators[n] precedes word n
    joined = [start - 1] if separators[start] in {"-", "."} else []
    following = min((position for position in remaining if position > start), default=None)
    if following is not None and separators[following] == "-":
        joined.append(following)
    for word in (remaining[position] for position in joined if position in remaining):
        is_label = _purpose((word,)) is not Certainty.LIKELY
        if not (is_label or _CABLING_TERM.fullmatch(word) or INTERFACE.fullmatch(word)):
            return True
    return False
