"""Find the first datagram that two instances of a tool could have exchanged."""

from _mcast.analysis.observations.history import History
from _mcast.analysis.observations.schedule import first_due
from _mcast.plan.types.model import PlanStream


def skip_start_up(history: History, stream: PlanStream, sender: str, receiver: str, at_s: float) -> float:
    """Return the time of the first datagram after a tool's start-up if the loss at ``at_s`` lasts that long.

    A tool's stream assumes that the tool starts without delay, so its first datagrams can precede the join.
    That does not explain a lasting loss. In all other cases, return ``at_s``.
    """
    tool = next((tool for tool in history.plan.tools if tool.name == stream.name), None)
    if tool is None or sender not in stream.senders or at_s < max(map(tool.start_of, (sender, receiver))):
        return at_s
    flow = history.flow(stream.number, sender)
    joins = history.members.intervals(stream.number, receiver)
    joined = first_due(stream, max(joins[0][0], 0.0) + history.guard_s) if joins else 0
    number = max(joined, flow.sent[0][0] if flow.sent else 0)
    if number >= flow.count or any(flow.heard.get(receiver, b"")[: number + 1]):
        return at_s
    return max(at_s, stream.sent_at(number))
