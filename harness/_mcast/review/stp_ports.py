"""Find the pass of a lab that depends on a Linux bridge which does not run its STP.

With a computed spanning tree, a lab drops all frames until a port forwards. A real bridge already sends
queries and snoops before that, and restarts its queries with each BPDU. Only the model has these effects.
It cannot run the user's programs, so streams replace the multicast that the lab has seen between them.
"""

from collections.abc import Iterator
from dataclasses import replace
from ipaddress import ip_address

from _mcast.analysis.observations.history import History
from _mcast.analysis.verdicts.model import Status
from _mcast.assumptions import Assumption, AssumptionCode
from _mcast.engine.runner.predict import predict_or_interrupt
from _mcast.plan.settings.hosts import with_ipv6_hosts
from _mcast.plan.types.model import Cast, Plan, PlanStream
from _mcast.verdict.counterexamples import as_counterexample
from .continuation import queriers_of
from .variations import failed_expectations, without_software

_REASON = (
    "{} if a Linux bridge sends queries and snoops as its STP does, which a lab with a computed spanning "
    'tree omits; set "spanning_tree: {{native: on}}"'
)
_PERIOD_S, _SIZE = 0.1, 64
"""The period and the size in bytes of the datagrams that replace those of a program."""


def omits_stp(plan: Plan) -> bool:
    """Return whether a lab has a Linux bridge whose STP is only computed."""
    return not plan.native_trees and _without_stp(plan) != plan


def find_omitted_stp_effects(plan: Plan, history: History) -> Iterator[Assumption]:
    """Yield a counterexample if these effects fail a pass, or change what the programs receive.

    A Python test has no expectations, and can check any stream. Raises KeyboardInterrupt.
    """
    if not omits_stp(plan):
        return
    observed = tuple(_program_streams(history))
    modelled = _for_model(plan, observed)
    like_lab = predict_or_interrupt(_without_stp(modelled))
    if like_lab.outcome.error:
        has_multicast = any(stream.cast is Cast.MULTICAST for stream in modelled.streams)
        if has_multicast and plan.actions and queriers_of(plan):
            yield _report(plan, "the model cannot tell whether the members receive other datagrams")
        return
    real = predict_or_interrupt(modelled)
    is_reproduced = all(item.status is Status.PASSED for item in like_lab.outcome.verdicts)
    if is_reproduced:
        for expectation in failed_expectations(real.outcome):
            yield _report(plan, "this expectation fails", expectation.where.line)
    first, second = History(like_lab.records, modelled), History(real.records, modelled)
    for stream in observed if plan.expectations and is_reproduced else modelled.streams:
        keys = ((stream.number, sender) for sender in stream.senders)
        if any(first.flow(*key).heard != second.flow(*key).heard for key in keys):
            yield _report(plan, f"the members of {stream.group} receive other datagrams")


def _report(plan: Plan, effect: str, line: int = 0) -> Assumption:
    code, reason = AssumptionCode.COMPUTED_TREE, _REASON.format(effect)
    return as_counterexample(code.assumption(file=str(plan.file), line=line, reason=reason))


def _for_model(plan: Plan, observed: tuple[PlanStream, ...]) -> Plan:
    """Return the plan with the streams of its programs, and without the software that only a lab can run."""
    if any(stream.group.version == 6 for stream in observed):
        plan = with_ipv6_hosts(plan)
    return replace(without_software(plan), streams=(*plan.streams, *observed))


def _without_stp(plan: Plan) -> Plan:
    switches = tuple(replace(switch, restart_delay=None) for switch in plan.switches)
    return replace(plan, stp_bridges=(), switches=switches)


def _program_streams(history: History) -> Iterator[PlanStream]:
    """Yield a stream for each channel on which a program has sent to the programs of other nodes."""
    logs = history.multicast
    nodes = [(host, logs[host.owner]) for host in history.plan.nodes if host.owner in logs]
    sent = [(host, flows) for host, log in nodes for flows in log.sent.values()]
    for number, (sender, flows) in enumerate(sent, history.unused_stream_number):
        seen, group = flows[0], ip_address(flows[0].group)
        joins = ((host, sample.joined(seen.group)) for host, log in nodes for sample in log.samples)
        members = dict.fromkeys(host.name for host, interfaces in joins if host.interface in interfaces)
        if members and any(flow.interface == sender.interface for flow in flows):
            yield PlanStream(
                name=str(seen.channel),
                number=number,
                cast=Cast.MULTICAST,
                group=group,
                protocol=seen.protocol,
                port=seen.port,
                senders=(sender.name,),
                receivers=tuple(members),
                period_s=_PERIOD_S,
                size=_SIZE,
                ttl=seen.ttl,
                start_s=seen.first_s,
                stop_s=flows[-1].at_s + _PERIOD_S,
            )
