"""The checks that a cluster's multicast works. A stalled ring keeps its votes, so these checks use packets.

Corosync has no tool that sends a message without a side effect, and many hosts lack omping and tcpdump. The
checks therefore use Python, which the package managers and cluster tools need, in any version from 2.6.
"""

import math
from dataclasses import replace

from _mcast_site.changes.needs.catalogue import QUORUM
from _mcast_site.changes.needs.multicast import MulticastDelivery, ReceivedQueries
from ..ordering.assessments import assessment_of
from ..ordering.steps import StepAction, StepTransition
from .cluster.checks import WAIT_S, await_block, recovery_limit_s
from .files import quote
from .model import ONLY_WAITS, CommandBlock, ShellFunction
from .requirements import NeedRequirement, QueryRequirement
from .shell import define

_ATTEMPT_S = 4
_RUN_PYTHON = ShellFunction(
    usage="run_python SECONDS PROGRAM [ARGUMENT...]: run a program in any Python, with a time limit.",
    source="""run_python() { limit=$1; shift
  python=$(command -v python3 || command -v python2 || echo /usr/libexec/platform-python)
  timeout $limit "$python" -c "$@"; }""",
)
# Corosync announces the join in a multicast message, and calls back when it delivers that message.
_RING_DELIVERS = ShellFunction(
    usage="ring_delivers: join an unused process group, and fail unless corosync delivers the announcement.",
    source=f"""ring_delivers() {{ run_python {_ATTEMPT_S} 'import ctypes, os, struct
cpg, handle = ctypes.CDLL("libcpg.so.4"), ctypes.c_uint64()
succeed = ctypes.CFUNCTYPE(None)(lambda: os._exit(0))
cpg.cpg_initialize(ctypes.byref(handle), (type(succeed) * 2)(succeed, succeed))
if cpg.cpg_join(handle, struct.pack("I128s", 5, b"mcast")) == 1: cpg.cpg_dispatch(handle, 1)
os._exit(1)'; }}""",
    calls=(_RUN_PYTHON,),
)
# A raw socket receives only the packets that pass the firewall. Option 25 is SO_BINDTODEVICE.
_AWAIT_QUERY = ShellFunction(
    usage="await_query SECONDS INTERFACE [ADDRESS...]: wait for a general IGMP query from any other address.",
    source=r"""await_query() { seconds=$1; shift; run_python $seconds 'import socket, sys
igmp = socket.socket(socket.AF_INET, socket.SOCK_RAW, socket.IPPROTO_IGMP)
igmp.setsockopt(socket.SOL_SOCKET, 25, sys.argv[1].encode() + b"\0")
while True:
    packet, (source, _) = igmp.recvfrom(1500)
    if packet[16:20] == socket.inet_aton("224.0.0.1") and source not in sys.argv[2:]: break
print("query from " + source)' "$@" ||
  { echo "FAILED: the expected querier sent no IGMP query to $1 within $seconds s" >&2; false; }; }""",
    calls=(_RUN_PYTHON,),
)
_QUERY_MARGIN_S = 10
_LOCAL_ACTIONS = {StepAction.COPY, StepAction.ARM, StepAction.DISARM, StepAction.SERVICES}
"""The operations that affect neither the network nor a running corosync."""
_HOST_ACTIONS = (StepAction.NETWORK, StepAction.CABLES, StepAction.FIREWALL)
_SITE_ACTIONS = (StepAction.SWITCH, StepAction.SHARED_FIREWALL, StepAction.POWER_ON)
_DELIVERY_NOTE = (
    "ring_delivers sends a message through corosync. Do not run it before the waiting time has elapsed, "
    "because the switches remember a multicast group for several minutes."
)
_REPEAT_NOTE = "Run this last. It fails if this node has missed a message from the checks of the other nodes."


def multicast_checks(
    transition: StepTransition, working: frozenset[str], unstable: frozenset[str]
) -> list[CommandBlock]:
    """Return the checks of the querier and of the delivery.

    ``working`` and ``unstable`` are the results of a lab, as in ``step_instructions``.
    """
    after, actions = transition.after, transition.step.actions
    is_local = bool(actions) and actions <= _LOCAL_ACTIONS
    # A restart may end at any time, so its checks follow the next step.
    if is_local or after.restarting:
        return []
    nodes = list(after.running)
    if len(nodes) < 2 or not all(config.transport.needs_multicast for config in after.running.values()):
        return []
    blocks = _querier_checks(transition, nodes)
    # The ring of a partly repaired cluster may still be unstable, which must not stop the repair.
    if working.issuperset(nodes) or (assessment_of(after).membership.is_whole and not unstable):
        blocks += _delivery_checks(transition, nodes)
    return blocks


def _delivery_checks(transition: StepTransition, nodes: list[str]) -> list[CommandBlock]:
    """Return the blocks in which each node sends a message.

    Corosync delivers messages in order, so a node that has missed one cannot deliver its own next message.
    """
    return [
        _delivery_block(nodes, recovery_limit_s(transition), _DELIVERY_NOTE),
        _delivery_block(nodes[:1], WAIT_S, _REPEAT_NOTE),
    ]


def _delivery_block(nodes: list[str], limit_s: int, note: str) -> CommandBlock:
    attempts = limit_s // (_ATTEMPT_S + 1)
    block = await_block(nodes, ["ring_delivers"], attempts).requiring(NeedRequirement(name=QUORUM))
    return replace(block, lines=(*define(_RING_DELIVERS), *block.lines), notes=(note,), wait_s=limit_s)


def _querier_checks(transition: StepTransition, nodes: list[str]) -> list[CommandBlock]:
    """Return the checks for the nodes that a step gives a querier, or another one than before.

    Each check can take a whole query interval, so one node stands for those that the step does not change.
    """
    step = transition.step
    if not step.devices(*_HOST_ACTIONS, *_SITE_ACTIONS):
        return []
    old_delivery, new_delivery = MulticastDelivery(transition.before), MulticastDelivery(transition.after)
    changed_hosts = step.devices(*_HOST_ACTIONS)
    blocks: list[CommandBlock] = []
    for node in nodes:
        if blocks and node not in changed_hosts:
            continue
        new = new_delivery.received_queries(node)
        if new is None:
            continue
        old = old_delivery.received_queries(node)
        if old is None or old.sources != new.sources:
            blocks.append(_query_block(node, old, new))
    return blocks


def _query_block(node: str, old: ReceivedQueries | None, new: ReceivedQueries) -> CommandBlock:
    """Return the block that waits for a query from any source except those that have lost the election."""
    # The address that a switch selects is not always known, so the check does not require it.
    replaced = sorted(old.sources - new.sources) if old else []
    limit_s = math.ceil(new.interval_s) + _QUERY_MARGIN_S
    call = " ".join(["await_query", str(limit_s), quote(new.interface), *replaced])
    note = f"await_query waits up to {limit_s} s for an IGMP query, and prints the address of the querier."
    lines = (*define(_AWAIT_QUERY), call)
    query = QueryRequirement(interface=new.interface, limit_s=limit_s, replaced=tuple(replaced))
    return CommandBlock(
        devices=(node,), lines=lines, notes=(note,), outline=ONLY_WAITS, requirements=(query,), wait_s=limit_s
    )
