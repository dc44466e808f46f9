"""The log messages that start and complete each procedure.

The rules apply in addition to the other tables, so a message can be both an event and a step. They use only
messages that the daemons log at their default level.
"""

import re
from collections.abc import Iterator

from _mcast.config import corosync_messages as shared
from _mcast_site.facts.pacemaker import PACEMAKER_DAEMONS
from _mcast_site.facts.procedures import COROSYNC_GROUP, Procedure
from ..node_attributes import is_normal_attribute
from .rules import Step

_Rule = tuple[re.Pattern[str], Procedure, bool]
_NODE = r"(?P<target>[\w.-]{1,64})"
_ACTION = r"(?:reboot|off|poweroff)"
_NEW_RING = r"A new membership \(|Sync members\[|A processor joined or left"
_SYNCHRONISED = r"Completed service synchronization|Members\[\d"
_GROUP = r"\[(?P<target>dcdb|status)\] \w+: "
_RESOURCE = r"(?P<target>[\w.:-]{1,100})"
_OPERATION = rf"(?:start|stop|promote|demote|migrate_to|migrate_from) operation for {_RESOURCE} on "
_PLANNED = r"(?:(?:Log)?Actions?:\s+)?(?:\* +)?"
_PRIMITIVE = r"(?P<target>[\w.-]{1,100})"
_ATTRIBUTE = re.compile(
    r"(?:[a-z]+: )?Setting (?P<target>(?P<name>[\w#.:-]{1,100})\[[\w.-]{1,64}\])"
    r"(?: in \w+)?: .* -> (?P<value>\S+)"
)
_ENTERS = r"State transition \w+ -> S_"
_STOPPED = rf"{_ENTERS}(?:STOPPING|TERMINATE)|Shutdown complete|Starting Pacemaker"


def _procedure(procedure: Procedure, starts: list[str], ends: list[str]) -> Iterator[_Rule]:
    for pattern in (*starts, *ends):
        yield re.compile(rf"(?:[a-z]+: )?(?:{pattern})"), procedure, pattern in starts


_COROSYNC = (
    *_procedure(
        Procedure.FORMATION,
        starts=[r"Initializing transport \(|A processor failed, forming new"],
        ends=[_NEW_RING, _SYNCHRONISED],
    ),
    # votequorum is the last service to synchronise, and lists the members when it has finished.
    *_procedure(Procedure.SERVICE_SYNC, starts=[_NEW_RING], ends=[_SYNCHRONISED]),
    *_procedure(
        Procedure.FIRST_QUORUM,
        starts=[r"Waiting for all cluster members"],
        ends=[shared.QUORUM_GAINED.pattern],
    ),
)
_PMXCFS = tuple(
    _procedure(
        Procedure.DATA_SYNC,
        starts=[rf"{_GROUP}(?:starting data synch?roni[sz]ation|waiting for updates from leader)"],
        ends=[rf"{_GROUP}(?:all data is up to date|data verification successful)"],
    )
)
_HA_MANAGER = tuple(
    _procedure(
        Procedure.FENCING,
        starts=[rf"node '{_NODE}': state changed from '\w+' => 'fence'"],
        ends=[
            rf"node '{_NODE}': state changed from 'fence'",
            rf"fencing: acknowledged - got agent lock for node '{_NODE}'",
            rf"recover service '\S+' from fenced node '{_NODE}'",
        ],
    )
)
_HA_AGENT = tuple(
    _procedure(
        Procedure.OPERATION,
        starts=[rf"(?:starting|stopping) service {_RESOURCE}"],
        ends=[rf"service status {_RESOURCE} st", rf"unable to (?:start|stop) service {_RESOURCE}"],
    )
)
_PACEMAKER = (
    # Only the DC logs transitions, so the other nodes show just their own operations.
    *_procedure(
        Procedure.OPERATION,
        starts=[rf"Requesting local execution of {_OPERATION}"],
        ends=[rf"Result of {_OPERATION}"],
    ),
    # The scheduler logs "Move" or "Restart" if it plans a start. Clone instances stop with their nodes.
    *_procedure(
        Procedure.RESOURCE_STOP,
        starts=[rf"{_PLANNED}Stop\s+{_PRIMITIVE}\s+\("],
        ends=[
            rf"{_PLANNED}(?:Start|Move|Migrate|Recover|Restart)\s+{_PRIMITIVE}\s+\((?!.*blocked)",
            rf"Initiating start operation {_PRIMITIVE}_start_0",
            rf"Result of start operation for {_PRIMITIVE} on \S+ (?:ok|0 )",
        ],
    ),
    *_procedure(Procedure.RECOVERY_LOOP, starts=[rf"{_PLANNED}Recover\s+{_RESOURCE}\s+\("], ends=[]),
    *_procedure(
        Procedure.DEMOTION,
        starts=[rf"{_PLANNED}(?:Stop|Demote)\s+{_PRIMITIVE}:\d+\s+\(\s*(?:Promoted|Master) "],
        ends=[
            rf"{_PLANNED}Promote\s+{_PRIMITIVE}:\d+\s+\((?!.*blocked)",
            rf"Initiating promote operation {_PRIMITIVE}(?::\d+)?_promote_0",
            rf"Result of promote operation for {_PRIMITIVE} on \S+ (?:ok|0 )",
        ],
    ),
    *_procedure(
        Procedure.JOIN,
        starts=[rf"{_ENTERS}(?:PENDING|ELECTION|INTEGRATION|FINALIZE_JOIN)"],
        ends=[rf"{_ENTERS}(?:NOT_DC|IDLE|\w+_ENGINE)|Calculated [Tt]ransition", _STOPPED],
    ),
    *_procedure(
        Procedure.TRANSITION,
        starts=[rf"{_ENTERS}\w+_ENGINE|Initiating (?!remote)\w+ operation"],
        ends=[rf"{_ENTERS}(?:IDLE|NOT_DC|PENDING)|Transition \d+ \(Complete=.*: Complete", _STOPPED],
    ),
    *_procedure(Procedure.SHUTDOWN, starts=[r"Shutt?ing down Pacemaker"], ends=[_STOPPED]),
    *_procedure(
        Procedure.FENCING,
        starts=[
            rf"Requesting (?:peer )?fencing \({_ACTION}\) (?:of|targeting) (?:node )?{_NODE}",
            rf"Peer {_NODE} was not terminated \({_ACTION}\)",
            rf"Initiating remote operation {_ACTION} for {_NODE}",
            rf"Couldn't find anyone to fence \({_ACTION}\) {_NODE}",
            rf"Fence operation \d+ for {_NODE} failed",
            rf"Operation '?{_ACTION}'? (?:of|targeting) {_NODE} (?:by|on|for) (?!.*: OK)",
        ],
        ends=[
            rf"Peer {_NODE} was terminated \({_ACTION}\)",
            rf"Operation '?{_ACTION}'? (?:of|targeting) {_NODE} (?:by|on) .*: OK",
        ],
    ),
)
_RULES: dict[str, tuple[_Rule, ...]] = {
    "corosync": _COROSYNC,
    "pmxcfs": _PMXCFS,
    "pve-ha-crm": _HA_MANAGER,
    "pve-ha-lrm": _HA_AGENT,
    **dict.fromkeys(PACEMAKER_DAEMONS, _PACEMAKER),
}
_MEMBER_LISTS = {
    "corosync": (COROSYNC_GROUP, re.compile(r"Members\[\d+\]: ([\d ]+)$")),
    "pmxcfs": ("dcdb", re.compile(r"\[dcdb\] \w+: members: ([\d/, ]+)$")),
}
"""The name of each program's group, and the message that lists its members."""


def find_steps(program: str, text: str) -> tuple[Step, ...]:
    """Return the procedures that a message starts or completes."""
    steps = []
    for pattern, procedure, is_start in _RULES.get(program, ()):
        if match := pattern.match(text):
            steps.append(Step(procedure, match.groupdict().get("target", ""), is_start))
    if program in {"pacemaker-attrd", "attrd"} and (match := _ATTRIBUTE.match(text)):
        is_normal = is_normal_attribute(match["name"], match["value"])
        is_abnormal = is_normal is False and match["value"] != "(unset)"
        steps.append(Step(Procedure.ATTRIBUTE, match["target"], is_start=is_abnormal))
    if program in _MEMBER_LISTS:
        group, pattern = _MEMBER_LISTS[program]
        if match := pattern.match(text):
            nodes = frozenset(member.partition("/")[0] for member in match[1].split())
            steps.append(Step(Procedure.GROUP_ABSENCE, group, is_start=False, members=nodes))
    return tuple(steps)
