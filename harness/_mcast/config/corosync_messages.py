"""Patterns for the log messages in which corosync 1.4 to 3.1 reports its ring, its links and quorum.

The diagnosis of logs, the labs that run the installed corosync and the replicas all use these patterns. Each
pattern starts at the text after the subsystem. ``peer`` is a node ID, and ``members``, ``joined`` and
``left`` are lists of node IDs.
"""

from __future__ import annotations

import re
from collections.abc import Collection

NODE_IDS = r"(?: \d{1,10})+"
PEER_LINK = r"host: (?P<peer>\d{1,10}) link: (?P<link>\d)"

LINK_CONFIGURED = re.compile(r"Configured link number (?P<link>\d)")
LINK_DOWN = re.compile(rf"{PEER_LINK} is down")
LINK_UP = re.compile(rf"{PEER_LINK} is up")
MTU_RESET = re.compile(r"link: Resetting MTU for link (?P<link>\d) because host (?P<peer>\d{1,10}) joined")
DATA_MTU = re.compile(r"pmtud: Global data MTU changed to: (?P<size>\d{1,6})")
INTERFACE_UP = re.compile(r"The network interface \[\S+\] is now up")
INTERFACE_DOWN = re.compile(r"The network interface is down")

TOKEN_LOST = re.compile(r"A processor failed")
RECEIVE_FAILED = re.compile(r"FAILED TO RECEIVE")
NOT_SCHEDULED = re.compile(r"Corosync main process was not scheduled (?:\(@\d+\) )?for (?P<ms>\d{1,12})")
PAUSE_DETECTED = re.compile(r"Process pause detected for (?P<ms>\d{1,12}) ms")
CANNOT_FORM = re.compile(r"Totem is unable to form a cluster")
MEMBERSHIP = re.compile(
    r"A new membership \((?P<ring>[0-9A-Fa-f.:]{1,70})\) was formed\. Members"
    rf"(?: joined:(?P<joined>{NODE_IDS}))?(?: left:(?P<left>{NODE_IDS}))?"
)

MEMBERS = re.compile(rf"Members\[\d+\]:(?P<members>{NODE_IDS})$")
QUORUM_LOST = re.compile(r"This (?:node|processor) is within the non-primary component")
QUORUM_GAINED = re.compile(r"This (?:node|processor) is within the primary component")


def is_link_recovery(
    link: int | None, *, down: Collection[int | None], seen_up: Collection[int | None]
) -> bool:
    """Return whether an ``MTU_RESET`` message means that a link to another node has come up.

    Since kronosnet 1.27, received data can bring up a link without the ``LINK_UP`` message. The reset is
    always logged, but it also follows that message, and occurs when a working link is disabled.

    ``down`` contains the links to the peer that are known to be down, where None stands for all of them.
    ``seen_up`` contains the links to the peer that have come up earlier in the log.
    """
    is_further_link = bool(seen_up) and link not in seen_up
    return link in down or None in down or is_further_link
