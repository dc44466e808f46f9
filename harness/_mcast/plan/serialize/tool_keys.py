"""The JSON representation of probe tools, used by ``mcast plan --json`` and in some stored plans.

Every tool is written with the same base set of keys, including keys for settings that the tool does not
support.
"""

from dataclasses import fields
from typing import Any

from _mcast.net.protocols.probes.omping_config import TransportMethod
from ..types.tools import PlanTool
from ..workloads.tool_kinds import PLAN_CLASSES

_KEYS: dict[str, Any] = {
    **dict.fromkeys(("name", "number", "tool", "made", "version", "hosts")),
    "server": "",
    "source": "",
    **dict.fromkeys(("group", "port", "count", "period_s", "size")),
    "hops": 64,
    "mode": "",
    **dict.fromkeys(("start_s", "stop_s")),
}
"""The JSON keys that every serialised probe tool has, in output order.

Each key maps to the placeholder value that is written if a tool lacks that setting.
"""


def tool_keys(tool: PlanTool) -> dict[str, Any]:
    """Return a probe tool's settings as a dictionary with the keys used in the plan's JSON."""
    common = {key: getattr(tool, key, missing) for key, missing in _KEYS.items()}
    own = {field.name: getattr(tool, field.name) for field in fields(tool)}
    return common | own | {"tool": tool.program}


def to_specific_tool_record(found: dict[str, Any]) -> dict[str, Any]:
    """Convert a stored probe tool from the generic JSON format to a record with the tool's specific class and
    fields.
    """
    kind = {tool_class.program: tool_class for tool_class in PLAN_CLASSES.values()}[found["tool"]["value"]]
    own = {field.name: found[field.name] for field in fields(kind)}
    if "mode" in own:
        own["mode"] = {"is": TransportMethod.__name__, "value": own["mode"]}
    return {"is": kind.__name__, **own}
