"""Compare the units of a host in two boots, and name the differences that a boot does not test.

The properties are those that ``systemctl show`` prints. A changed property is untested unless a table here
lists it, so a new property of systemd cannot cause a pass.
"""

from __future__ import annotations

import math
import re
from collections.abc import Collection, Iterator, Mapping

Properties = Mapping[str, str]

_UNIT_PATH = re.compile(r"(?:/etc|/usr(?:/local)?/lib|/lib)/systemd/system/(?P<name>.+)")
_UNIT_NAME = re.compile(r"[\w:.@\\-]+\.(?:service|socket|target|timer|path|mount|automount|slice|swap)")
_STATE = re.compile(
    r"\w*(?:Timestamp\w*|PID|Result|Current|Peak|Available)|(?:Load|Active|Sub|Freezer|UnitFile)State|Can\w+"
    r"|ExecMain\w+|Status\w+|I[OP]\w+(?:Bytes|Packets|Operations)|CPUUsageNSec|Effective\w+|ControlGroup(?:Id)?"
    r"|Id|Names|InvocationID|LoadError|NeedDaemonReload|UnitFilePreset|FragmentPath|DropInPaths|[UG]ID"
    r"|(?:Required|Wanted|Conflicted|Bound)By|ConsistsOf"
)
"""Matches the properties that describe a run or a file, or that mirror a setting of another unit."""
_EXERCISED = re.compile(
    r"Exec(?:Condition|Start|Stop)\w*|Type|RemainAfterExit|NotifyAccess|PIDFile|Environment(?:Files)?"
    r"|User|Group|SetLoginEnvironment|(?:Working|Runtime|State)Directory|DefaultDependencies"
)
"""Matches the settings that have had their effect once the unit has started, or act only when it stops."""
_HARMLESS = re.compile(r"Description|Documentation|Standard(?:Output|Error)|Syslog\w+|Log\w+|RestartUSecNext")
_DEPENDENCIES = frozenset({"Requires", "Wants", "After", "Before"})
_MAY_RISE = re.compile(r"Limit(?:NOFILE|NPROC|MEMLOCK|CORE)(?:Soft)?|Timeout(?:Start|Stop|Abort)USec")
_MAY_FALL = re.compile(r"Nice|OOMScoreAdjust")
_USUAL_TARGETS = frozenset({"multi-user.target", "shutdown.target"})
_DIRECTORIES = {"Working": "", "Runtime": "/run/", "State": "/var/lib/", "Logs": "/var/log/"}
"""The settings that make a unit require the mounts of a directory, each with the parent of that directory."""
_MAX_RESTART_DELAY_S = 60
_SECONDS = {"": 1, "us": 1e-6, "ms": 1e-3, "s": 1, "min": 60, "h": 3600, "d": 86_400, "w": 604_800}


def configured_unit(path: str) -> str:
    """Return the unit that a file defines, extends, enables or masks. Return "" for any other path."""
    match = _UNIT_PATH.fullmatch(path)
    if match is None:
        return ""
    folder, _, file = match["name"].rpartition("/")
    name = folder.removesuffix(".d") if folder.endswith(".d") else file
    return name.replace("@.", "@*.") if _UNIT_NAME.fullmatch(name) else ""


def parse_units(text: str) -> dict[str, Properties]:
    """Parse the output of ``systemctl show``, and return the properties by the name of each unit."""
    units: dict[str, Properties] = {}
    for block in text.split("\n\n"):
        properties: dict[str, str] = {}
        for line in block.splitlines():
            key, _, value = line.partition("=")
            value = value.partition(" ; start_time=")[0]  # The rest of a command describes its last run.
            properties[key] = f"{properties[key]} {value}" if key in properties else value
        if "Id" in properties:
            units[properties["Id"]] = properties
    return units


def has_started(unit: Properties) -> bool:
    """Return whether systemd has started a unit in this boot."""
    return unit.get("InactiveExitTimestampMonotonic", "0") != "0"


def is_skipped(old: Properties, new: Properties) -> bool:
    """Return whether a condition has skipped the commands of a unit that counts as started in either boot."""
    if has_started(new):  # This includes a unit that has only run its ExecCondition.
        times = new.get("ExecMainStartTimestampMonotonic"), new.get("ActiveEnterTimestampMonotonic")
        return "ExecCondition" in new and times == ("0", "0")
    has_checked = new.get("ConditionTimestampMonotonic", "0") != "0"
    return has_started(old) and has_checked and new.get("ConditionResult") == "no"


def has_stopped(old: Properties, new: Properties) -> bool:
    """Return whether a daemon no longer runs. Its clients may exist only on the real host."""
    return old.get("SubState") == "running" and new.get("SubState") != "running"


def untested_properties(
    old: Properties, new: Properties, absent: Collection[str], ordinary: Properties
) -> Iterator[str]:
    """Yield the changed settings of a unit that starts with NEW. The lab lacks the ``absent`` units.

    systemd applies its defaults only to a unit that exists, so an added unit may also have the values of
    the ``ordinary`` unit.
    """
    if not has_started(new):
        return
    for key in sorted(old.keys() | new.keys()):
        before, after = old.get(key, ""), new.get(key, "")
        if sorted(before.split()) == sorted(after.split()):  # systemd prints its sets in any order.
            continue
        if key == "WatchdogUSec" and after == "0":
            continue  # Without a watchdog, the value is "infinity" until the unit has started.
        if _STATE.fullmatch(key) or _EXERCISED.fullmatch(key) or _HARMLESS.fullmatch(key):
            continue
        if key in _DEPENDENCIES:
            if not _is_tested_dependency(key, old, new, absent):
                yield key
        elif key == "RequiresMountsFor":  # A lab has no fstab.
            if _explicit_mounts(old) != _explicit_mounts(new):
                yield key
        elif _is_absent(old) and after == ordinary.get(key):
            continue
        elif not _is_harmless_value(key, before, after):
            yield key


def _is_absent(unit: Properties) -> bool:
    return unit.get("LoadState", "not-found") == "not-found"


def _explicit_mounts(unit: Properties) -> set[str]:
    """Return the paths whose mounts a unit requires, except for the directories that it has used."""
    paths = set(unit.get("RequiresMountsFor", "").split())
    for kind, parent in _DIRECTORIES.items():
        paths -= {parent + name for name in unit.get(f"{kind}Directory", "").split()}
    return paths


def _is_tested_dependency(key: str, old: Properties, new: Properties, absent: Collection[str]) -> bool:
    """Return whether the boot shows a dependency. An absent unit could close a cycle or fail to start."""
    if key == "After" and _is_absent(old) and _USUAL_TARGETS.issuperset(new.get("Before", "").split()):
        return True  # No other unit waits for this unit.
    changed = set(old.get(key, "").split()) ^ set(new.get(key, "").split())
    return changed.isdisjoint(absent)


def _is_harmless_value(key: str, old: str, new: str) -> bool:
    if key == "Restart":
        return old == "no" or new in {"always", "on-failure"}
    if key == "Conflicts":
        return _USUAL_TARGETS.issuperset(set(new.split()) - set(old.split()))
    if key.startswith("ExecReload"):
        return not old
    if _MAY_RISE.fullmatch(key):
        return _quantity(new) >= _quantity(old)
    if key == "RestartUSec":
        return _quantity(new) <= max(_MAX_RESTART_DELAY_S, _quantity(old))
    return _MAY_FALL.fullmatch(key) is not None and _quantity(new) <= _quantity(old)


def _quantity(text: str) -> float:
    """Parse a number or a time span such as "1min 30s". Any other text is NaN, which fails comparisons."""
    if text == "infinity":
        return math.inf
    total = 0.0
    for term in text.split(" "):
        match = re.fullmatch(r"(-?\d+(?:\.\d+)?)([a-z]*)", term)
        if match is None or match[2] not in _SECONDS:
            return math.nan
        total += float(match[1]) * _SECONDS[match[2]]
    return total
