"""The serialised keys of probe tools, as printed by ``mcast plan --json`` and found in some stored plans.

In this format every tool has all common keys, including those for settings that it does not support.
"""

from __future__ import annotations

from dataclasses import fields
from typing import Any

from multicast_harness.net.protocols.probes.omping_config import TransportMethod
from multicast_harness.plan.types.tools import PlanTool
from multicast_harness.plan.workloads.tool_kinds import PLAN_CLASSES

COMMON_CLASS = "PlanTool"
"""The class name that this format uses for every tool."""
_KEYS: dict[str, Any] = {
    **dict.fromkeys(("name", "number", "tool", "made", "version", "hosts")),
    "server": "",
    "source": "",
    **dict.fromkeys(("group", "port", "count", "period_s", "size")),
    "hops": 64,
    "mode": "",
    **dict.fromkeys(("start_s", "stop_s")),
}
"""The common keys in order, each with the value used for a tool that lacks the setting."""


def tool_keys(tool: PlanTool) -> dict[str, Any]:
    """Return a tool's values under their serialised keys."""
    common = {key: getattr(tool, key, missing) for key, missing in _KEYS.items()}
    own = {field.name: getattr(tool, field.name) for field in fields(tool)}
    return common | own | {"tool": tool.program}


def to_specific_tool_record(found: dict[str, Any]) -> dict[str, Any]:
    """Convert a tool stored in this format to a record with the tool's specific class and fields."""
    kind = {tool_class.program: tool_class for tool_class in PLAN_CLASSES.values()}[found["tool"]["value"]]
    own = {field.name: found[field.name] for field in fields(kind)}
    if "mode" in own:
        own["mode"] = {"is": TransportMethod.__name__, "value": own["mode"]}
    return {"is": kind.__name__, **own}
