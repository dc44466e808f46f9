"""Check that a bundled delivery fault gets the same cause with plain socket programs in place of its stream.

python -m benchmarks.accuracy.program_causes [--every N] [NAME ...]

For each fault variant, the model finds the longest loss of a multicast stream at a member, and explains a
datagram in its middle. The variant then runs in virtual time up to that datagram, with feed.py
as the sender and the receivers. Join and leave steps start and kill the receivers. The causes are the same if
the report of the programs has the same sentences, apart from times, notation and two cautious wordings.
"not lost" means that the receiver printed the datagram, so that the lab treats programs and streams
differently. Like a stream, a receiver keeps running if its join fails.

Variants with emulated host stacks are left out, because only streams use those stacks. The exit code is 1 if
any cause differs.
"""

import argparse
import re
import sys
import tempfile
from collections import Counter
from dataclasses import replace
from itertools import product
from pathlib import Path

from _mcast.analysis.explanation import Explanation, explain
from _mcast.analysis.explanation.programs.losses import find_losses
from _mcast.analysis.observations.history import History
from _mcast.analysis.observations.program_log import find_output
from _mcast.analysis.observations.record import read
from _mcast.engine.runner.predict import predict
from _mcast.plan.types.model import ActionKind, Cast, Plan, PlanStream
from _mcast.plan.types.programs import PlanProgram, ProgramControl, ProgramOperation
from multicast_harness import run_scenario
from support.scenarios import feed
from support.scenarios.bundled import PLANS

MIN_LOST = 4
OPERATIONS = {ActionKind.JOIN: ProgramOperation.START, ActionKind.LEAVE: ProgramOperation.KILL}
DETAILS = re.compile(r"[\d.]+ s\b|the start| \(VLAN \d+\)| \[\d+:\d+\]|iptables -P |:| -m udp")
VLAN_OR_INTERFACE = re.compile(r"\b([a-z][\w-]*)\.\w+")
NO_QUERIER = re.compile(r"(No switch, router or host in the network runs|The scenario defines no) [^.]*")
FAILED_JOIN = re.compile(r"has not joined (\S+), probably")


def normalise(cause: str) -> str:
    """Remove times, counters, notation, and the caution about a program's queries and failed joins."""
    cause = FAILED_JOIN.sub(r"could not join \1", cause)
    return NO_QUERIER.sub("No querier", DETAILS.sub("", VLAN_OR_INTERFACE.sub(r"\1", cause)))


def find_stream_loss(plan: Plan) -> tuple[PlanStream, Explanation] | None:
    """Return the stream with the longest loss and its explanation, or None if no hop drops a stream."""
    streams = [each for each in plan.streams if each.cast is Cast.MULTICAST and each.group.is_multicast]
    if not streams or any(host.emulated for host in plan.hosts):
        return None
    history = History(predict(plan).records, plan)
    losses = []
    for stream in filter(lambda each: each.is_udp, streams):
        for sender, host in product(stream.senders, plan.hosts):
            flow = history.flow(stream.number, sender)
            if not flow.sent or plan.host(sender).owner == host.owner:
                continue
            heard = bytes(flow.heard.get(host.name, flow.count))
            for span in history.members.spans(stream.number, host.name):
                for gap in re.compile(b"\0{%d,}" % MIN_LOST).finditer(
                    heard, span[0], min(span[1], flow.count)
                ):
                    middle_s = stream.sent_at(sum(gap.span()) // 2)
                    losses.append((len(gap[0]), stream, sender, host.name, middle_s))
    if not losses:
        return None
    _, stream, *datagram = max(losses, key=lambda loss: loss[0])
    found = explain(history, stream, *datagram)
    return (stream, found) if found.stopped_at else None


def with_programs(plan: Plan, stream: PlanStream, loss: Explanation) -> Plan:
    """Replace a stream with programs, and end the plan just after the lost datagram."""
    replaced = [stream]
    if plan.host(loss.receiver).most_memberships:
        replaced = [other for other in plan.streams if other.name == stream.name]
    earlier = replaced[: replaced.index(stream)]

    def program(role: str, name: str, *arguments: object) -> PlanProgram:
        host = plan.host(name)
        options = ["--group", stream.group, "--port", stream.port]
        if not host.lacks_default_route:
            options += ["--interface", host.interface]
        if host.most_memberships:  # such a host joins all groups of a stream on one socket
            options += ["--earlier-groups", *(other.group for other in earlier)]
        argv = tuple(map(str, (sys.executable, "-IS", feed.__file__, *arguments, *options)))
        return PlanProgram(name=f"{role}-{host.interface}", host=host.owner, line=1, argv=argv, may_exit=True)

    sources = [plan.host(name).address_for(stream.group) for name in stream.senders if stream.source_specific]
    receive = ("bind", "join", "read", "--sources", *sources)
    receivers = {name: program("receiver", name, *receive) for name in stream.receivers}
    end_s = loss.at_s + stream.period_s
    actions = []
    for action in (each for each in plan.actions if each.at_s < end_s):
        if action.kind not in OPERATIONS or action.stream != stream.number:
            actions.append(action)
            continue
        receiver = replace(program("receiver", action.target, *receive), autostart=False)
        receivers.setdefault(action.target, receiver)
        control = ProgramControl(name=receiver.name, operation=OPERATIONS[action.kind])
        actions.append(
            replace(action, kind=ActionKind.CONTROL_PROGRAM, target=receiver.host, program=control)
        )
    headers = ("--ttl", stream.ttl, "--sizes", stream.size)
    sender = program(
        "sender", loss.sender, "send", *headers, "--period", stream.period_s, "--delay", stream.start_s
    )
    return replace(
        plan,
        streams=tuple(other for other in plan.streams if other not in replaced),
        programs=(*receivers.values(), sender),
        actions=tuple(actions),
        expectations=(),
        duration_s=end_s,
        speed=1.0,
    )


def compare(plan: Plan, folder: Path) -> str:
    """Return how the two causes compare, or an empty string if the variant has no suitable loss."""
    if (found := find_stream_loss(plan)) is None:
        return ""
    stream, expected = found
    changed = with_programs(plan, stream, expected)
    outcome = run_scenario(changed, backend="virtual", folder=folder, allow_programs=True)
    receiver = plan.host(expected.receiver).owner
    history = History(read(outcome.folder), changed)
    losses = find_losses(history, changed.duration_s, (receiver,))
    wanted, stop = expected.stopped_at, losses[0].stopped_at if losses else None
    if stop is not None and normalise(wanted.cause) in normalise(losses[0].summary):
        print(f"{plan.name}: same cause", flush=True)
        return "same cause"
    runs = [run for run in history.programs.executions if run.started.host == receiver]
    is_received = any(find_output(runs, "got", expected.at_s - stream.period_s))
    result = "not lost" if is_received else "no cause"
    if stop is not None:
        result = "same device" if stop.device == wanted.device.partition(".")[0] else "other device"
    print(
        f"{plan.name}: {result}\n  stream:  {wanted.cause}\n  program: {losses and losses[0].summary}",
        flush=True,
    )
    return result


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawTextHelpFormatter)
    parser.add_argument("names", nargs="*", default=[""], help="parts of the names of the variants")
    parser.add_argument("--every", type=int, default=1, help="run only every Nth variant")
    arguments = parser.parse_args()
    faults = [plan for plan in PLANS.values() if plan.role == "fault"]
    selected = [plan for plan in faults if any(name in plan.name for name in arguments.names)]
    with tempfile.TemporaryDirectory() as folder:
        results = Counter(
            filter(None, (compare(plan, Path(folder)) for plan in selected[:: arguments.every]))
        )
    print(f"{results.total()} variants: {dict(results)}")
    return int(results["same cause"] < results.total())


if __name__ == "__main__":
    sys.exit(main())
