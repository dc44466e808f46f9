"""Parsers for cluster status: corosync-quorumtool, pvecm, pcs, crm_mon and cman_tool.

The formats follow corosync 2.4 to 3.1 (tools/corosync-quorumtool.c), whose output also
appears in ``pvecm status`` and ``pcs quorum status``. Also supported are pacemaker 1.1 and 2.1 (``crm_mon
-1``, ``pcs status``) and cman 3 (``cman_tool status`` and ``nodes``, which ``pvecm`` prints before Proxmox VE
4).
"""

import re
from collections.abc import Iterable, Mapping, Sequence

from _mcast_site.diagnosis.corosync_settings import corosync_settings
from _mcast_site.facts.canonical import is_loopback
from _mcast_site.facts.cluster import ClusterLink, ClusterSeen, TotemSettings
from _mcast_site.facts.gaps import GapKind
from _mcast_site.facts.hosts import QuorumDevice, ServiceState
from _mcast_site.facts.names import join_names
from ..base.output_format import ParseContext, define_format, parse_int
from ..base.text import Line
from .daemon_state import add_totem_counters
from .pacemaker_state import (
    NOT_RUNNING,
    check_errors,
    check_text,
    check_xml,
    node_names,
    parse_date,
    xml_elements,
)

_PAIR = re.compile(r"^\s*(?P<key>[A-Z][\w ]{1,30}?):\s*(?P<value>.*)$")
_RULE = re.compile(r"^\s*-[- ]*$")

# --- quorum ----------------------------------------------------------------------------------------------

_TITLE = r"^\s*(?:Quorum|Votequorum|Membership|Cluster) information:?$"
_COLUMNS = re.compile(r"^\s*Nodeid +(?:Votes +)?(?:Qdevice +)?Name\b")
_NODE = re.compile(
    r"^\s*(?P<id>0x[0-9a-fA-F]{1,8}|\d{1,10}) +(?:(?P<votes>\d{1,6}) +)?(?:(?P<device>(?:A|NA|NR)"
    r"(?:,N?[A-Z]{1,3}){0,2}) +)?"
    r"(?P<name>[A-Za-z0-9]\S*)(?P<local> \(local\))?(?: \(votes \d+\))?$"
)
_VOTES = (
    r"^\s*(?:Nodes|Expected votes|Highest expected|Total votes): +\d+$"
    r"|^\s*Quorum: +\d+(?: +Activity blocked)?$"
)
_QUORUM = (
    rf"{_TITLE}|{_COLUMNS.pattern}|{_VOTES}|^\s*Quorate: +(?:Yes|No)$|^\s*Quorum provider: +corosync_"
    r"|^\s*Ring ID: +[0-9a-f]+[./][0-9a-f]+$|^\s*Flags: +(?:2Node|Quorate|WaitForAll|Qdevice)\b"
    r"|^\s*(?:0x[0-9a-f]{8} +\d+ +\S|\d+ +\d+ +(?:N?A,N?V,N?MW |\S+ \(local\)$))"
)
"""Matches the lines that identify the output, even if its headings were removed."""
_QUORUM_SIGNATURE = rf"quorumtool|\bpvecm\b|^(?!\s*(?:Nodes:|Cluster information|Quorum: +\d+$))(?:{_QUORUM})"
"""Matches the commands, and the identifying lines except those that other cluster software also prints."""
_QUORUM_KEY = re.compile(
    r"Name|Config Version|Transport|Secure auth|Date|Quorum(?: provider)?|Nodes|Node ID|Ring ID|Quorate"
    r"|(?:Expected|Total|Node) votes|Highest expected|Flags|Node state|Version|Quorum type"
)
"""Matches the keys of the output. Any other key belongs to the output of another command."""
_SINGLE = re.compile(
    r"\s*(\w+ information|Nodeid|(?:Date|Nodes|Quorate|Ring ID|(?:Expected|Total) votes|Quorum|Flags)(?=:))\b"
)


def _quorum_key(text: str) -> str:
    return match[1] if (match := _SINGLE.match(text)) else ""


def _quorum(context: ParseContext) -> None:
    """Parse the output of ``corosync-quorumtool``: sections of key/value lines, and the member table."""
    values: dict[str, str] = {}
    rows: list[re.Match[str]] = []
    devices: list[QuorumDevice] = []
    first: Line | None = None
    for line in context.block.lines:
        if node := _NODE.match(line.text):
            rows.append(node)
            devices += _device_flags(context, line, node)
        elif not re.match(_TITLE, line.text) and not _COLUMNS.match(line.text) and not _RULE.match(line.text):
            if (pair := _PAIR.match(line.text)) is None or not _QUORUM_KEY.fullmatch(pair["key"]):
                continue
            values[pair["key"]] = pair["value"]
        context.at(line)
        first = first or line
    if first is None:
        return
    view = _quorum_view(context, first, values, rows)
    # pcs passes -p, which prints the Qdevice column with NR for every node if the cluster has no device.
    if view.qdevice or any(row["device"] not in {None, "NR"} for row in rows):
        context.facts += devices
    if transport := values.get("Transport"):
        context.add(first, TotemSettings, transport=transport)
    if view.count or view.votes is not None or view.expected or view.quorate is not None:
        context.facts.append(view)
    missing = ["some members"] if rows and not view.members else []
    # The member table alone is the whole output of ``pvecm nodes`` and ``corosync-quorumtool -l``.
    if values or not rows:
        parts = {
            "the quorum state": view.quorate,
            "the expected votes": view.expected,
            "the total votes": view.votes,
        }
        missing += [name for name, value in parts.items() if value is None]
    if missing:
        shows_state = view.count or view.votes is not None or view.quorate is not None or rows
        is_cut = not shows_state and re.match(_TITLE, first.text) is not None
        context.report_missing(first, join_names(missing), _shortening(is_cut=is_cut))


def _shortening(*, is_cut: bool) -> GapKind:
    """Return the gap kind for a truncated status output.

    If the output ends before it shows any state, other outputs cannot compensate for the missing part.
    """
    return GapKind.NOT_UNDERSTOOD if is_cut else GapKind.IF_MEMBERS_UNKNOWN


def _quorum_view(
    context: ParseContext, first: Line, values: Mapping[str, str], rows: Sequence[re.Match[str]]
) -> ClusterSeen:
    nodes = [row for row in rows if row["id"].strip("0x") and row["name"] != "Qdevice"]
    local = next((row["name"] for row in nodes if row["local"]), "")
    members = tuple(dict.fromkeys(row["name"] for row in nodes))
    is_whole = _is_whole_table(context, values, nodes)
    return ClusterSeen(
        where=context.block.host or local,
        at=context.at(first),
        local=local,
        members=members if is_whole else (),
        count=parse_int(values.get("Nodes")) or (len(nodes) if is_whole else 0) or None,
        votes=parse_int(values.get("Total votes")),
        expected=parse_int(values.get("Expected votes")),
        quorate=_is_quorate(values),
        qdevice=len(nodes) < len(rows) or "Qdevice" in values.get("Flags", ""),
        local_time_s=parse_date(values.get("Date", "")),
        ring=values.get("Ring ID", "").strip(),
        cluster=name if re.fullmatch(r"[\w.-]{1,255}", name := values.get("Name", "")) else "",
        config_version=parse_int(values.get("Config Version")),
    )


def _is_whole_table(context: ParseContext, values: Mapping[str, str], nodes: Sequence[re.Match[str]]) -> bool:
    """Return whether the member table is complete, so that a node without a row is really absent."""
    if count := parse_int(values.get("Nodes")):
        return len(nodes) >= count
    if (total := parse_int(values.get("Total votes"))) is not None:
        # The quorum device has node ID 0, and its row shows the votes that it casts.
        rows = (_NODE.match(line.text) for line in context.block.lines)
        return sum(int(row["votes"] or 1) for row in rows if row) >= total
    return any(_COLUMNS.match(line.text) for line in context.block.lines) and not values


def _is_quorate(values: Mapping[str, str]) -> bool | None:
    if quorate := values.get("Quorate"):
        return quorate.startswith("Yes")
    if "blocked" in values.get("Quorum", ""):
        return False
    return True if "Quorate" in values.get("Flags", "") else None


def _device_flags(context: ParseContext, line: Line, node: re.Match[str]) -> list[QuorumDevice]:
    """Interpret the Qdevice column: A (alive) or NA, V (casts a vote) or NV, or NR (not registered)."""
    if not node["device"]:
        return []
    flags = node["device"].split(",")
    return [
        QuorumDevice(
            where=(context.block.host if node["local"] else "") or node["name"],
            at=context.at(line),
            votes=flags[:2] == ["A", "V"],
            is_running=False if flags == ["NR"] else True if flags[0] == "A" else None,
        )
    ]


# --- cman ------------------------------------------------------------------------------------------------

_CMAN = r"^Version: [56]\.\d\.\d$|^Protocol version: \d|^Cluster Member: (?:Yes|No)$"


def _cman(context: ParseContext) -> None:
    """Parse the key/value lines of ``cman_tool status``.

    If the cluster has no quorum, "Activity blocked" follows the number of votes.
    """
    values: dict[str, str] = {}
    for line in context.block.lines:
        if pair := _PAIR.match(line.text.replace("_votes:", " votes:")):
            values[pair["key"]] = pair["value"]
            context.at(line)
    if not {"Nodes", "Quorum"} <= values.keys():
        return
    at = context.at(context.block.lines[0])
    local = values.get("Node name", "")
    groups = values.get("Multicast addresses", "").split()
    addresses = tuple(values.get("Node addresses", "").split())
    context.facts.append(
        ClusterSeen(
            where=context.block.host or local,
            at=at,
            local=local,
            members=(local,) if values["Nodes"].strip() == "1" and local else (),
            count=parse_int(values["Nodes"]),
            votes=parse_int(values.get("Total votes")),
            expected=parse_int(values.get("Expected votes")),
            quorate="blocked" not in values["Quorum"],
            qdevice="Quorum device votes" in values,
        )
    )
    if groups:
        context.facts.append(
            TotemSettings(where=context.block.host or local, at=at, group=groups[0], addresses=addresses)
        )


_CMAN_COLUMNS = r"^\s*Node +(?:Sts +Inc +Joined|Votes +Exp +Sts) +Name$"
_CMAN_NODE = re.compile(
    r"^\s*\d{1,10} +(?:\d+ +\d+ +)?(?P<state>[MXd])(?: +\d+(?: +\d{4}-\d\d-\d\d +[\d:]+)?)? +(?P<name>\S+)$"
)


def _cman_nodes(context: ParseContext) -> None:
    """Parse the table printed by ``cman_tool nodes``.

    Nodes are members (M) or dead (X), and a quorum disk is listed under its device path.
    """
    states: dict[str, str] = {}
    for line in context.block.lines:
        if node := _CMAN_NODE.match(line.text):
            states[node["name"]] = node["state"]
        elif not re.match(_CMAN_COLUMNS, line.text):
            continue
        context.at(line)
    names = [name for name in states if not name.startswith("/")]
    if names:
        members = tuple(name for name in names if states[name] == "M")
        context.add(
            context.block.lines[0],
            ClusterSeen,
            members=members,
            missing=tuple(name for name in names if states[name] != "M"),
            count=len(members),
            qdevice=len(names) < len(states),
        )


# --- pacemaker -------------------------------------------------------------------------------------------

_MARK = re.compile(r"^\s*(?:\* )?")
_PACEMAKER = (
    r"^\s*(?:\* )?(?:Cluster (?:Summary:$|name: (?! ))|Stack: [a-z]|Current DC: |(?:Online|OFFLINE): \[ )"
    r"|^Last updated: [A-Z][a-z]{2} |^Node List:$|^Status of pacemakerd: "
    r"|^\s*(?:\* )?Node \S+(?: \(\S+\))?: (?:UNCLEAN|OFFLINE|online|standby|pending|maintenance)"
    r"|^\s*(?:\* )?\d+ [Nn]odes? (?:and \d+ resources? )?configured|^\s*Daemon Status:$"
    r"|^\s*(?:corosync|pacemaker): (?:active|inactive|failed|activating)/\w+$"
)
_PARTITION = re.compile(r"\bpartition (?P<how>with|WITHOUT) quorum\b")
_LISTED = re.compile(r"^(?P<state>Online|OFFLINE): \[(?P<names>[^\]]*)\]")
_ONE_NODE = re.compile(
    r"^Node (?P<name>\S+?):?(?: \(\S+\):)? "
    r"(?P<state>UNCLEAN|OFFLINE|offline|pending|online|standby|maintenance)"
)
_CONFIGURED = re.compile(
    r"^(?P<count>\d{1,4}) [Nn]odes?\b.*configured(?:, (?P<votes>\d{1,4}) expected votes)?"
)
_PACEMAKER_REST = re.compile(
    r"#?(?:Cluster (?:name|Summary)|Stack|Current DC|Last (?:updated|change)|Version|Node List"
    r"|(?:corosync|pacemaker): (?:inactive|failed|activating)/|\d+ [Rr]esource)"
)


_DAEMON = re.compile(r"^\s*(?P<unit>corosync|pacemaker): (?P<state>inactive|failed|activating)/\w+$")
_OTHER_NODES = re.compile(
    r"(?:Guest|Remote)(?:Online|OFFLINE|Node)|[Cc]ontainer[\w ]{0,12}: |:(?:VirtualDomain|remote)\)"
)
_RESOURCES = re.compile(r"(?:Full list of|Active|Inactive) resources:", re.IGNORECASE)
_ONCE = re.compile(r"(Cluster (?:name|Summary)|Stack|Current DC|Last updated|Node List|Online|OFFLINE):")


def _pacemaker_key(text: str) -> str:
    match = _ONCE.match(_MARK.sub("", text, count=1))
    return match[1] if match else ""


def _pacemaker(context: ParseContext) -> None:
    """Parse the quorum state, the nodes and the daemons in Pacemaker's status output."""
    texts = {line: _MARK.sub("", line.text, count=1) for line in context.block.lines}
    forms = (_LISTED, _ONE_NODE, _CONFIGURED, _PACEMAKER_REST)
    texts = {line: text for line, text in texts.items() if any(form.match(text) for form in forms)}
    quorate: bool | None = None
    configured: int | None = None
    for line, text in texts.items():
        at = context.at(line)
        if count := _CONFIGURED.match(text):
            configured = parse_int(count["votes"] or count["count"])
        elif partition := _PARTITION.search(text):
            quorate = partition["how"] == "with"
        elif daemon := _DAEMON.match(text):
            context.add(at, ServiceState, unit=daemon["unit"], state=daemon["state"])
    if texts:
        _pacemaker_view(context, texts, configured, quorate=quorate)
        check_text(context)


def _node_states(texts: Iterable[str]) -> dict[str, bool]:
    """Return whether each node is online, from both the node lists and the per-node lines."""
    states: dict[str, bool] = {}
    for text in texts:
        if listed := _LISTED.match(text):
            states |= dict.fromkeys(node_names(listed["names"]), listed["state"] == "Online")
        elif node := _ONE_NODE.match(text):
            states[node["name"]] = node["state"] in {"online", "standby", "maintenance"}
    return states


def _pacemaker_view(
    context: ParseContext, texts: Mapping[Line, str], configured: int | None, *, quorate: bool | None
) -> None:
    states, first = _node_states(texts.values()), next(iter(texts))
    members = tuple(name for name, online in states.items() if online)
    if states and all(
        any(form.search(n.text) for n in context.block.lines) for form in (_OTHER_NODES, _RESOURCES)
    ):
        configured = len(states)  # The configured number includes remote nodes, which do not run corosync.
    if not members and "Current DC: NONE" in texts.values():
        return  # Until a DC is elected, Pacemaker shows every node as offline.
    is_whole = bool(states) and len(states) >= (configured or 0)
    has_list = any(text.startswith("Online: ") for text in texts.values())
    parts = {
        "the quorum state": quorate is not None,
        "the number of configured nodes": configured is not None,
        "the state of some nodes": is_whole,
    }
    if missing := [name for name, is_shown in parts.items() if not is_shown]:
        is_cut = not states and quorate is None and _ONCE.match(texts[first]) is not None
        context.report_missing(first, join_names(missing), _shortening(is_cut=is_cut))
    if states or quorate is not None:
        context.facts.append(
            ClusterSeen(
                where=context.block.host or (members[0] if len(members) == 1 else ""),
                at=context.at(first),
                members=members if is_whole or has_list else (),
                missing=tuple(name for name, online in states.items() if not online),
                count=len(members) if members and (is_whole or has_list) else None,
                expected=configured,
                quorate=quorate,
            )
        )


_XML = r"^\s*<(?:crm_mon|pacemaker-result)\b"


def _pacemaker_xml(context: ParseContext) -> None:
    """Parse ``crm_mon -X`` line by line for the quorum state and the present and missing nodes."""
    states: dict[str, bool] = {}
    quorate: bool | None = None
    configured: int | None = None
    remote = 0
    for _, name, values in xml_elements(context):
        if name == "current_dc" and "with_quorum" in values:
            quorate = values["with_quorum"] == "true"
        elif name == "nodes_configured":
            configured = parse_int(values.get("number"))
        elif name == "node" and values.get("type") == "remote":
            remote += 1
        elif name == "node" and {"name", "online"} <= values.keys():
            states[values["name"]] = values["online"] == "true" and values.get("unclean") != "true"
    check_xml(context)
    if states and (any(states.values()) or quorate is not None):
        members = tuple(name for name, online in states.items() if online)
        context.add(
            context.block.lines[0],
            ClusterSeen,
            members=members,
            missing=tuple(name for name, online in states.items() if not online),
            count=len(members),
            expected=configured and configured - remote,
            quorate=quorate,
        )


# --- keys ------------------------------------------------------------------------------------------------

_KEY = re.compile(
    r"^(?P<key>(?:runtime|totem|nodelist|quorum)\.[\w.]+|config\.\w+"
    r"|(?:internal_configuration|logging|resources|system|uidgid|qb|nozzle|service)\.[\w.:-]+(?= \())"
    r" ?(?:\(\w+\) )?= ?(?P<value>.*)$"
)
_MEMBER = re.compile(r"\bmembers\.(?P<id>\d+)\.(?P<what>ip|status)$")
_ADDRESSES = re.compile(r"r\((?P<ring>\d)\) ip\((?P<address>[^()]*)\)")


def _keys(context: ParseContext) -> None:
    """Parse ``corosync-cmapctl`` output to find each node's ring addresses and whether the node has left."""
    addresses: dict[str, str] = {}
    left: set[str] = set()
    values: dict[str, str] = {}
    first: Line | None = None
    for line in context.block.lines:
        pair = _KEY.match(line.text)
        if pair is None:
            continue
        at = context.at(line)
        first = first or line
        values[pair["key"]] = pair["value"]
        member = _MEMBER.search(pair["key"])
        if pair["key"] == "totem.transport":
            context.add(at, TotemSettings, transport=pair["value"])
        elif member is not None and member["what"] == "status":
            left |= {member["id"]} if pair["value"].strip() == "left" else set()
        elif member is not None:
            for ring in _ADDRESSES.finditer(pair["value"]):
                addresses.setdefault(member["id"], ring["address"])
                if is_loopback(ring["address"]):
                    context.add(at, ClusterLink, link=ring["ring"], address=ring["address"])
    add_totem_counters(context)
    if first is not None and "totem.version" in values:
        context.facts.append(
            corosync_settings(values.items(), where=context.block.host, at=context.at(first), is_running=True)
        )
    if first is not None and addresses:
        members = tuple(address for number, address in addresses.items() if number not in left)
        context.add(
            first,
            ClusterSeen,
            members=members,
            missing=tuple(addresses[number] for number in addresses if number in left),
            count=len(members),
            member_ids=tuple(number for number in addresses if number not in left),
            left_ids=tuple((addresses[number], number) for number in addresses if number in left),
        )


FORMATS = (
    define_format("corosync-quorumtool", _QUORUM, _quorum, once=_quorum_key, signature=_QUORUM_SIGNATURE),
    define_format("corosync-cmapctl", _KEY.pattern, _keys),
    define_format(
        "cman_tool status",
        _CMAN,
        _cman,
        each=True,
        keeps=rf"{_VOTES}|Flags:",
        signature=r"\bcman.tool\b|^(?:Cluster (?:Name|I[dD]|Member)|Config [Vv]ersion|Nodes|Quorum): ",
    ),
    define_format("cman_tool nodes", _CMAN_COLUMNS, _cman_nodes, each=True),
    define_format("error of crm_mon", NOT_RUNNING, check_errors),
    define_format("crm_mon -X", _XML, _pacemaker_xml, each=True),
    define_format("crm_mon", _PACEMAKER, _pacemaker, once=_pacemaker_key),
)
