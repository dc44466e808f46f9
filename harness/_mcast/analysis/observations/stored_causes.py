"""The sentences that represent the causes of switch table changes in ``run.jsonl``.

These sentences are part of the file format. Do not reword them: a sentence that is no longer recognised loads
as a cause of kind UNKNOWN, which changes the explanations and verdicts of existing run folders. The wording
that users see is in the ``causes`` module.
"""

from _mcast.net.protocols.causes import CauseKind, TableChangeCause

STORED_SENTENCES = {
    CauseKind.UNKNOWN: "{text}",
    CauseKind.REPORT: "report from {address}",
    CauseKind.FAST_LEAVE: "leave from {address}, fast leave",
    CauseKind.LEAVE_UNANSWERED: "left: no member answered after the leave",
    CauseKind.SOURCE_UNANSWERED: "left: no member answered for a source",
    CauseKind.MEMBER_AGED: "aged out: no report for the membership interval",
    CauseKind.SOURCE_AGED: "aged out: no report of a source for the membership interval",
    CauseKind.MEMBER_AGED_IN_TURN: (
        "aged out: no report for the membership interval, and its group was the next to be looked at"
    ),
    CauseKind.LAST_MEMBER_LEFT: "its last member has left, and its turn to be forgotten has not come",
    CauseKind.SOURCES_NOT_KEPT: "sources are kept no longer",
    CauseKind.QUERY: "query from {address}",
    CauseKind.PIM_HELLO: "PIM hello from {address}",
    CauseKind.PIM_GOODBYE: "PIM hello from {address}: goodbye",
    CauseKind.CROWDED: "more groups than are told apart at a port: it gets all of them",
    CauseKind.CROWDED_NO_LONGER: "no more groups than are told apart at a port",
    CauseKind.ROUTER_PORT_AGED: "aged out: no query for the router port interval",
    CauseKind.PIM_NEIGHBOUR_AGED: "aged out: no PIM hello for the hold time",
    CauseKind.QUERIER_SILENT: "no query from {address} for the other querier present interval",
    CauseKind.QUERIERS_SILENT: "no query for the other querier present interval",
    CauseKind.QUERIER_STARTED: "querier started",
    CauseKind.QUERIER_STOPPED: "querier stopped",
    CauseKind.QUERIER_CONFIGURED: "querier configured",
    CauseKind.SWITCH_STARTED: "switch started",
    CauseKind.SWITCH_RESTARTED: "switch restarted",
    CauseKind.SNOOPING_SWITCHED_ON: "snooping switched on",
    CauseKind.SNOOPING_SWITCHED_OFF: "snooping switched off",
    CauseKind.VLAN_SNOOPING_CHANGED: "per-VLAN snooping changed",
    CauseKind.TOPOLOGY_FLUSH: "flushed after a spanning tree topology change",
    CauseKind.TABLE_OVERFLOWED: "more groups than the table holds: snooping is off",
    CauseKind.CONFIGURED: "configured",
    CauseKind.PORT_DOWN: "port {port} down",
    CauseKind.PORT_UP: "port {port} up",
    CauseKind.SNOOPING_OFF: "snooping is off",
    CauseKind.TOPOLOGY_CHANGED: ("topology change: everything floods, general queries to come: {queries}"),
    CauseKind.QUERIER_KNOWN: "querier {address} is known",
    CauseKind.NO_QUERIER_KNOWN: "no querier is known: everything floods",
    CauseKind.FIRST_QUERY: "hosts have the max response time of the first query to answer",
    CauseKind.ROUTER_PORT_KNOWN: "there is a router port",
    CauseKind.NO_ROUTER_PORT_KNOWN: "no router port is known: unregistered groups flood",
    CauseKind.READ_FROM_LINUX_BRIDGE: "told by the kernel's bridge",
    CauseKind.READ_FROM_OPEN_VSWITCH: "told by Open vSwitch",
}
VIA_VLAN = " via VLAN "
"""The separator that precedes the VLAN ID when the cause of a switch table change is stored as a sentence."""


def stored_sentence(cause: TableChangeCause) -> str:
    """Return the sentence that represents the cause of a table change in ``run.jsonl``."""
    return fill_template(STORED_SENTENCES[cause.kind], cause)


def fill_template(template: str, cause: TableChangeCause) -> str:
    """Fill in a sentence template with the details of why a switch table changed, such as the address and
    port.
    """
    text = template.format(address=cause.address, port=cause.port, queries=cause.queries, text=cause.text)
    return f"{text}{VIA_VLAN}{cause.vlan}" if cause.vlan else text
