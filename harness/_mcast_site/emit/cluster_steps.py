"""Generate the steps that change a cluster's kronosnet, token, quorum and fencing settings."""

from collections.abc import Iterator, Mapping

from _mcast.config.cluster import KnetLink, Transport, milliseconds
from _mcast.plan.types.model import Plan
from _mcast.plan.workloads.corosync import PlanCorosync
from . import data
from .model import ChangeKind
from .steps import ChangeStep, build_step
from .substitution import TemplateValues

_Section = tuple[tuple[str, str], ...]
"""The nested sections that contain a setting. Each has a name and possibly a line that identifies it."""
_Settings = dict[tuple[_Section, str], object]
"""Values by section and key. None means that the key is absent."""

_TOTEM: _Section = (("totem", ""),)
_QUORUM: _Section = (("quorum", ""),)
_DEVICE: _Section = (*_QUORUM, ("device", ""))
_NET: _Section = (*_DEVICE, ("net", ""))
_DEFAULT_LINK = KnetLink(number=0)


def cluster_steps(before: Plan, after: Plan, name: str) -> Iterator[ChangeStep]:
    """Yield the steps that change the named cluster's settings from ``before`` to ``after``."""
    old, new = (next((tool for tool in plan.tools if tool.name == name), None) for plan in (before, after))
    if not isinstance(old, PlanCorosync) or not isinstance(new, PlanCorosync):
        return
    has_new_device = new.quorum.device is not None and new.qnetd_host != old.qnetd_host
    groups = (
        (ChangeKind.CLUSTER_TIMERS, "token timeouts", _timers),
        (ChangeKind.CLUSTER_LINKS, "kronosnet links", _links),
        (ChangeKind.LINK_MODE, "link mode", _link_mode),
        (ChangeKind.QUORUM_DEVICE if has_new_device else ChangeKind.QUORUM_RULES, "quorum settings", _quorum),
    )
    for kind, what, settings in groups:
        was, now = settings(before, old), settings(after, new)
        changed = [key for key in {**now, **was} if was.get(key) != now.get(key)]
        if changed:
            edits = {
                field: "\n".join(_format({key: side.get(key) for key in changed}, side))
                for field, side in (("edit", now), ("edit_undone", was))
            }
            ways = data.required_ways(data.COROSYNC, kind)
            yield build_step(data.platform(data.COROSYNC), ways, TemplateValues(values=edits), kind, what)


def fence_delay_steps(before: Plan, after: Plan, name: str) -> Iterator[ChangeStep]:
    """Yield a step for each node of the named cluster whose Pacemaker fencing delay changes."""
    old, new = (_fence_delays(plan, name) for plan in (before, after))
    for node in (node for node in {**old, **new} if old.get(node) != new.get(node)):
        values = TemplateValues(
            values={
                "device": "FENCE-DEVICE",
                "seconds": f"{new.get(node, 0):g}",
                "seconds_before": f"{old.get(node, 0):g}",
            },
            meaning={"device": f"the ID of the fence device that fences {node}"},
        )
        ways = data.required_ways(data.PACEMAKER, ChangeKind.FENCE_DELAY)
        yield build_step(
            data.platform(data.PACEMAKER), ways, values, ChangeKind.FENCE_DELAY, f"fencing delay of {node}"
        )


def _fence_delays(plan: Plan, name: str) -> dict[str, float]:
    tool = next((tool for tool in plan.tools if tool.name == name), None)
    return dict(tool.fencing.delays) if isinstance(tool, PlanCorosync) and tool.fencing is not None else {}


def _format(
    changed: _Settings, complete: Mapping[tuple[_Section, str], object], depth: int = 0
) -> Iterator[str]:
    """Yield the lines of a configuration excerpt, with a comment in place of each line to remove."""
    indent = "  " * depth
    for (section, key), value in changed.items():
        if len(section) == depth:
            yield f"{indent}# remove {key}" if value is None else f"{indent}{key}: {value}"
    for path in dict.fromkeys(section[: depth + 1] for section, _ in changed if len(section) > depth):
        if path == _DEVICE and (_DEVICE, "model") not in complete:
            yield f"{indent}# remove the device section"
            continue
        name, identity = path[-1]
        yield f"{indent}{name} {{"
        if identity:
            yield f"{indent}  {identity}"
        inside = {key: value for key, value in changed.items() if key[0][: depth + 1] == path}
        yield from _format(inside, complete, depth + 1)
        yield f"{indent}}}"


def _unless(value: object, default: object) -> object:
    return None if value == default else value


def _timers(plan: Plan, tool: PlanCorosync) -> _Settings:
    del plan
    times = tool.times
    return {
        (_TOTEM, "token"): milliseconds(times.token_s),
        (_TOTEM, "token_coefficient"): milliseconds(times.token_coefficient_s),
        (_TOTEM, "consensus"): milliseconds(times.consensus_s),
    }


def _link_mode(plan: Plan, tool: PlanCorosync) -> _Settings:
    del plan
    return {(_TOTEM, "link_mode"): tool.knet.link_mode.value}


def _links(plan: Plan, tool: PlanCorosync) -> _Settings:
    if tool.transport is not Transport.KNET:
        return {}
    found: _Settings = {(_TOTEM, "knet_mtu"): tool.knet.mtu}
    for link in tool.knet.links:
        section = (*_TOTEM, ("interface", f"linknumber: {link.number}"))
        found[section, "knet_link_priority"] = _unless(link.priority, _DEFAULT_LINK.priority)
        found[section, "knet_ping_interval"] = milliseconds(link.ping_interval_s)
        found[section, "knet_ping_timeout"] = milliseconds(link.ping_timeout_s)
        found[section, "knet_pong_count"] = _unless(link.pong_count, _DEFAULT_LINK.pong_count)
        for end in map(plan.host, tool.endpoints(link) if link is not tool.knet.links[0] else ()):
            node = (("nodelist", ""), ("node", f"# the existing entry of {end.owner}"))
            found[node, f"ring{link.number}_addr"] = end.address_for(tool.group)
    return found


def _quorum(plan: Plan, tool: PlanCorosync) -> _Settings:
    quorum, device = tool.quorum, tool.quorum.device
    preferred = quorum.auto_tie_breaker_node
    preferred = preferred if isinstance(preferred, str) else " ".join(map(str, preferred))
    found: _Settings = {
        (_QUORUM, "two_node"): int(tool.two_node) or None,
        (_QUORUM, "expected_votes"): quorum.expected_votes,
        (_QUORUM, "wait_for_all"): None if quorum.wait_for_all is None else int(quorum.wait_for_all),
        (_QUORUM, "last_man_standing"): int(quorum.last_man_standing) or None,
        (_QUORUM, "allow_downscale"): int(quorum.allow_downscale) or None,
        (_QUORUM, "auto_tie_breaker"): int(quorum.auto_tie_breaker) or None,
        (_QUORUM, "auto_tie_breaker_node"): preferred if quorum.auto_tie_breaker else None,
    }
    if device is not None:
        found |= {
            (_DEVICE, "model"): "net",
            (_DEVICE, "votes"): device.votes,
            (_DEVICE, "timeout"): _unless(milliseconds(device.timeout_s), 10_000),
            (_DEVICE, "sync_timeout"): _unless(milliseconds(device.sync_timeout_s), 30_000),
            (_NET, "host"): plan.host(tool.qnetd_host).address_for(tool.group),
            (_NET, "port"): _unless(device.port, 5403),
            (_NET, "algorithm"): device.algorithm,
            (_NET, "tie_breaker"): _unless(device.tie_breaker, "lowest"),
        }
    return found
