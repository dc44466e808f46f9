"""Evaluate the controller, the node modes and the resources in the text and XML output of ``crm_mon``.

Only the states that are listed here as normal count as healthy. Any other state becomes a fact or a gap, and
a line in an unknown format remains unrecognised. The formats follow Pacemaker 1.1 to 3.0, pcs and crmsh.
"""

import html
import re
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass, field
from datetime import UTC, datetime

from _mcast.algorithms import group_by
from _mcast.secrets import redact
from _mcast.terminal import replace_unprintable
from _mcast_site.facts.gaps import GapKind
from _mcast_site.facts.hosts import ServiceState
from _mcast_site.facts.pacemaker import PacemakerProblem, PacemakerState, PacemakerView
from ..base.output_format import ParseContext
from ..base.text import Line
from .node_attributes import is_normal_attribute

_PROMOTED = frozenset({"Promoted", "Master", "Masters"})
_UNPROMOTED = frozenset({"Unpromoted", "Slave", "Slaves"})
_RUNNING = _PROMOTED | _UNPROMOTED | {"Started"}
_NORMAL_FLAGS = frozenset({"Monitoring", "target-role:Started", "target-role:Master", "target-role:Promoted"})
_DISABLED = frozenset({"disabled", "target-role:Stopped"})
_UNMANAGED = "Pacemaker does not manage some or all resources, so their state may be out of date"
_ABNORMAL_NODE = "the node is in an abnormal state"
_FENCING = "a node was fenced, or its fencing is pending or has failed"
_MAX_LENGTH = 2000
_MAX_REASON_LENGTH = 200
_GENERIC_RESULTS = frozenset({"", "none", "error", "unknown error", "not running", "complete", "done"})
_NAME = re.compile(r"[\w.:-]{0,100}")


def parse_date(text: str) -> float | None:
    """Parse a date in the format of ctime(3), or return None."""
    try:
        return datetime.strptime(text.strip(), "%a %b %d %H:%M:%S %Y").replace(tzinfo=UTC).timestamp()
    except ValueError:
        return None


@dataclass(slots=True, kw_only=True)
class _Instance:
    """A resource, or the instances of a clone that share a role. ``clone`` is the clone or bundle name."""

    line: Line
    name: str
    role: str
    flags: set[str]
    nodes: list[str]
    clone: str = ""
    is_fence_device: bool = False


@dataclass(slots=True, kw_only=True)
class _Status:
    """The parts of one status output that can only be evaluated together."""

    context: ParseContext
    instances: list[_Instance] = field(default_factory=list)
    online: set[str] = field(default_factory=set)
    standby: list[Line] = field(default_factory=list)
    fixed_size: set[str] = field(default_factory=set)
    """The bundles and unique clones, whose instances must all run regardless of the number of nodes."""
    controller: str = ""
    local_time_s: float | None = None

    def add(self, line: Line, state: PacemakerState, resource: str = "", **details: str) -> None:
        """Add a fact. A name that is not a valid resource ID is treated as free text and omitted."""
        name = resource if _NAME.fullmatch(resource) else "(unnamed)"
        where, at = self.context.block.host, self.context.at(line)
        self.context.facts.append(PacemakerProblem(where=where, at=at, state=state, resource=name, **details))

    def add_failure(self, line: Line, resource: str, action: str, node: str, reasons: Sequence[str]) -> None:
        """Add a failed action. Results that do not explain the failure are omitted from its reason."""
        stated = ": ".join(dict.fromkeys(text for text in reasons if text.lower() not in _GENERIC_RESULTS))
        reason = replace_unprintable(redact(stated))[:_MAX_REASON_LENGTH]
        node = node if re.fullmatch(r"[\w.-]{1,100}", node) else ""
        self.add(line, PacemakerState.ACTION_FAILED, resource, action=action, node=node, reason=reason)

    def check_attribute(self, line: Line, name: str, value: str) -> None:
        """Report a node attribute unless it is known to be normal."""
        is_normal = is_normal_attribute(name, value)
        if is_normal is None:
            self.context.report(line, "the meaning of custom node attributes", GapKind.NOT_CHECKED)
        elif not is_normal:
            self.context.report(line, "the node attribute shows an abnormal or unknown state")

    def evaluate(self) -> None:
        """Add the facts and gaps for the nodes in standby and for the resources."""
        if self.standby and not self.online:
            self.add(self.standby[0], PacemakerState.ALL_STANDBY)
        elif self.standby:
            self.context.report(self.standby[0], "the reason why nodes are in standby", GapKind.NOT_CHECKED)
        resources = group_by(self.instances, lambda instance: instance.clone or instance.name)
        for name, instances in resources.items():
            for instance in instances:
                self._check_instance(instance)
            self._check_roles(name, instances)
        devices = [instance for instance in self.instances if instance.is_fence_device]
        if self.instances and all(instance.flags & _DISABLED for instance in self.instances):
            self.context.report(self.instances[0].line, "every resource is disabled")
        elif devices and all(device.flags & _DISABLED for device in devices):
            self.context.report(
                devices[0].line, "every fence device is disabled, so no failed node can be fenced"
            )
        self._add_view()

    def _add_view(self) -> None:
        """Add the DC and the locations of the resources, for comparison with the status of other nodes."""
        locations: dict[str, set[str]] = {}
        for item in self.instances:
            name = item.clone or item.name
            if item.role in (_PROMOTED if item.clone else _RUNNING) and _NAME.fullmatch(name):
                locations.setdefault(name, set()).update(filter(_NAME.fullmatch, item.nodes))
        if locations or self.controller:
            first = next(line for line in self.context.block.lines if line.number in self.context.understood)
            view = PacemakerView(
                where=self.context.block.host,
                at=self.context.at(first),
                controller=self.controller if _NAME.fullmatch(self.controller) else "",
                locations=tuple((name, tuple(sorted(nodes))) for name, nodes in locations.items()),
                local_time_s=self.local_time_s,
            )
            self.context.facts.append(view)

    def _check_instance(self, instance: _Instance) -> None:
        line, flags = instance.line, instance.flags - _NORMAL_FLAGS
        if "FAILED" in flags and "failure ignored" not in flags:
            self.add(line, PacemakerState.FAILED, instance.name)
        elif "blocked" in flags:
            self.add(line, PacemakerState.BLOCKED, instance.name)
        elif len(instance.nodes) > 1 and instance.name != instance.clone and instance.role in _RUNNING:
            self.add(line, PacemakerState.MULTIPLE_ACTIVE, instance.name)
        elif flags & {"unmanaged", "maintenance"}:
            self.context.report(line, _UNMANAGED)
        elif instance.role == "Stopped" and flags and flags <= _DISABLED | {"ORPHANED"}:
            self.context.report(line, "resources that are disabled", GapKind.NOT_CHECKED)
        elif flags or instance.role not in {*_RUNNING, "Stopped"}:
            self.context.report(line, "the resource is changing state or is in an abnormal state")

    def _check_roles(self, name: str, instances: Sequence[_Instance]) -> None:
        """Check that a resource is running on enough nodes and, if required, has a promoted instance."""
        active = [instance for instance in instances if instance.role != "Stopped"]
        stopped = [instance for instance in instances if instance.role == "Stopped" and not instance.flags]
        nodes = {node for instance in active for node in instance.nodes}
        if stopped and not active:
            self.add(stopped[0].line, PacemakerState.STOPPED, name)
        elif stopped and (name in self.fixed_size or not nodes >= self.online or _has_hole(active, stopped)):
            self.context.report(stopped[0].line, "some instances of the resource are stopped")
        settled = all(item.role in _RUNNING - _PROMOTED and item.flags <= _NORMAL_FLAGS for item in active)
        if settled and any(instance.role in _UNPROMOTED for instance in active):
            self.add(active[0].line, PacemakerState.NOT_PROMOTED, name)
        elif len({node for item in active if item.role in _PROMOTED for node in item.nodes}) > 1:
            reason = "the resource is promoted on several nodes, which is safe only if promoted-max allows it"
            self.context.report(active[0].line, reason)


def _has_hole(active: Sequence[_Instance], stopped: Sequence[_Instance]) -> bool:
    """Return whether a stopped member of a cloned group runs on fewer nodes than another member."""
    counts = dict.fromkeys((instance.name for instance in stopped if instance.name != instance.clone), 0)
    for instance in active:
        if instance.name != instance.clone:
            counts[instance.name] = counts.get(instance.name, 0) + 1
    return len(set(counts.values())) > 1 and all(instance.name != instance.clone for instance in active)


# --- text ------------------------------------------------------------------------------------------------

_MARK = re.compile(r"\s*(?:\* )?")
_RESOURCE = re.compile(
    r"(?P<name>[\w.:-]+)(?: \([\w.:]+\))?\s+"
    r"\((?P<standard>ocf|stonith|systemd|lsb|service|upstart|nagios)\b[^()]*\):?"
    r"\s*(?P<marks>(?:ORPHANED |REMOVED |FAILED\b ?)*)(?P<role>[A-Z][a-z]+ing\b|"
    rf"(?:{'|'.join(sorted(_RUNNING))}|Stopped)\b)?(?P<rest>.*)"
)
_ROLE_LIST = re.compile(
    rf"(?P<role>{'|'.join(sorted(_RUNNING))}|Stopped)(?: \((?P<flag>[^()]*)\))?: \[(?P<nodes>[^\]]*)\]$"
)
_CLONE = re.compile(
    r"(?:Clone Set|Master/Slave Set|(?P<bundle>(?:\w+ )?[Cc]ontainer(?: bundle)?(?: set)?)): "
    r"(?P<name>[\w.:-]+) \[(?P<child>[^\]]*)\](?P<rest>.*)"
)
_NODE = re.compile(
    r"(?P<kind>Remote|Guest)?Node (?P<name>[^\s:]+)(?: \(\S+\))?: (?P<mode>.*?)(?:, feature set \S+?)?:?$"
)
_FAILED_ACTION = re.compile(
    r"(?P<old>[\w.:-]+?)_(?P<task>(?:migrate_)?[a-z]+)_\d+ on (?P<host>\S+) "
    r"|(?P<new>[\w.:-]+) (?:\S+-interval )?(?P<action>[a-z_]+) on (?P<node>\S+) "
    r"(?:returned|could not be executed)"
)
_REASON = re.compile(
    r"^ ?'([^']*)'| \((?!\d+\))(.*?)\)(?= at | because |$)|because '(.*?)'(?= at |$)"
    r"|status='?([\w ]+)|exitreason='(.*?)'(?=,|$)"
)
"""Matches the result, the execution status and the resource agent's message after a failed action."""
_CONFIGURED = re.compile(
    r"(?:\d+ nodes? and )?(?P<count>\d{1,6}) [Rr]esources?(?: instances?)? configured"
    r"(?:[ :(]+(?P<disabled>\d{1,6})(?: resources?)? DISABLED)?"
)
_SUMMARY_COMMAND = re.compile(r"pcs (?:cluster status|status cluster)|crm.mon.* (?:--exclude|-U)")
_NORMAL = re.compile(
    r"(?:(?:Full [Ll]ist of|Active|Inactive) [Rr]esources|Resources|Node Attributes|Migration [Ss]ummary"
    r"|Operations|Tickets|Fencing History|Negative Location Constraints|PCSD Status|Daemon Status"
    r"|Failed (?:Resource |Fencing )?[Aa]ctions|Pending Fencing Actions):$"
    r"|No (?:inactive )?resources$|Status of pacemakerd: 'Pacemaker is running'"
    r"|Resource Group: \S+(?: \(disabled\):?)?$|Replica\[\d+\]$"
    r"|(?:Guest|Remote)Online: \["
    r"|Node:? \S+(?: \(\S+\))?:$"
    r"|(?:corosync|pacemaker|pacemaker_remote|sbd): active/\w+$|pcsd: \w+/\w+$"
)
_NORMAL_IN_SECTION = {
    "Node Attributes:": re.compile(r"(?:\+ )?(?P<name>[\w#.:-]+)\s+:(?!.*Connectivity is)\s*(?P<value>\S*)"),
    "Migration Summary:": re.compile(r"[\w.:-]+: migration-threshold=\d+:?$"),
    "Operations:": re.compile(r"[\w.:-]+: migration-threshold=\d+:?$|(?:\+ )?\(-?\d+\) \w+:"),
    "Tickets:": re.compile(r"[\w.-]+:?\s+(?:granted|revoked)\b"),
    "Fencing History:": re.compile(r"(?:unfencing|turning on) of \S+ successful"),
    "Negative Location Constraints:": re.compile(r"\S+\s+prevents \S+ from running "),
    "Pcsd Status:": re.compile(r"\S+(?: \(\S+\))?: Online$"),
}
_ABNORMAL = (
    (re.compile(r"\*+ Resource management is DISABLED|The cluster will (?:not|keep)"), _UNMANAGED),
    (re.compile(r"Resource Group: .*(?:unmanaged|maintenance)"), _UNMANAGED),
    (re.compile(r"Stack: \S+ \((?![Pp]acemaker\S* is running)"), "Pacemaker is not ready"),
    (re.compile(r"Current DC: .*MIXED-VERSION"), "the nodes run different versions of Pacemaker"),
    (re.compile(r"RemoteOFFLINE: \["), "a remote node is offline"),
    (re.compile(r"\S+ migration-threshold=\d+ (?:fail-count|last-failure)"), "a resource has failed before"),
    (re.compile(r"(?:reboot|turning off|unfencing) of \S+ (?:failed|pending|successful)"), _FENCING),
    (re.compile(r"\d+ (?:nodes? and \d+ )?resource.* [(]?[1-9]\d* BLOCKED"), "resources are blocked"),
)  # fmt: skip


def node_names(text: str) -> list[str]:
    """Split a list of nodes. In detailed output, each name is followed by the node's ID in parentheses."""
    return [word for word in text.split() if not word.startswith("(")]


def _indent(line: Line) -> int:
    return len(line.text) - len(line.text.lstrip())


class _TextParser:
    """Reads the lines of ``crm_mon -1``, ``pcs status`` or ``crm status`` in order."""

    def __init__(self, context: ParseContext) -> None:
        self.status = _Status(context=context)
        self._context = context
        self._section = ""
        self._node = ""
        """The node under which the resources are listed, as with ``crm_mon -n``."""
        self._clone: tuple[re.Match[str], int] | None = None
        """The heading of the current clone, and its indentation."""
        self._expected = 0
        """The number of configured resource instances that are not disabled."""

    def read(self, line: Line) -> None:
        """Interpret one line."""
        text = _MARK.sub("", line.text[:_MAX_LENGTH], count=1)
        if re.fullmatch(r"[A-Z][A-Za-z ]+:", text) and text != "Resources:":
            self._section, self._node, self._clone = text.title(), "", None
        if self._clone and text.startswith("Resource Group") and _indent(line) <= self._clone[1]:
            self._clone = None
        known = _NORMAL_IN_SECTION.get(self._section)
        self._read_summary(text)
        if _NORMAL.match(text):
            self._context.at(line)
        elif known is not None and (entry := known.match(text)):
            self._read_entry(line, entry)
        elif reason := next((reason for form, reason in _ABNORMAL if form.match(text)), ""):
            self._context.report(line, reason)
        elif text.startswith("Current DC: NONE"):
            self.status.add(line, PacemakerState.NO_DC)
        elif text == "No active resources":
            self._context.at(line)
            if self._expected > 0:
                self.status.add(line, PacemakerState.NONE_ACTIVE)
        elif action := _FAILED_ACTION.match(text):
            resource, task, host = filter(None, action.groups())
            reasons = ["".join(groups) for groups in _REASON.findall(text[action.end() :])]
            self.status.add_failure(line, resource, task, host, reasons)
        elif text.startswith("Online: ["):
            self.status.online.update(node_names(text.partition("[")[2].rstrip("]")))
        elif node := _NODE.match(text):
            self._read_node(line, node)
        else:
            self._read_resource(line, text)

    def _read_entry(self, line: Line, entry: re.Match[str]) -> None:
        self._context.at(line)
        if self._section == "Node Attributes:":
            self.status.check_attribute(line, entry["name"], entry["value"])

    def _read_summary(self, text: str) -> None:
        if count := _CONFIGURED.match(text):
            self._expected = int(count["count"]) - int(count["disabled"] or 0)
        elif controller := re.match(r"Current DC: (?!NONE)(\S+)", text):
            self.status.controller = controller[1]
        elif updated := re.match(r"Last updated: (.*?:\d\d \d{4})", text):
            self.status.local_time_s = parse_date(updated[1])

    def _read_node(self, line: Line, node: re.Match[str]) -> None:
        self._context.at(line)
        self._node, mode = node["name"], node["mode"]
        if mode == "online":
            self.status.online.update(() if node["kind"] else (node["name"],))
            if line.text.endswith(":"):
                subject = "whether the resources that are listed under several nodes are clones"
                self._context.report(line, subject, GapKind.NOT_CHECKED)
        elif mode == "standby":
            self.status.standby.append(line)
        elif mode == "maintenance":
            self._context.report(line, _UNMANAGED)
        elif node["kind"] == "Remote" or not mode.startswith(("OFFLINE", "UNCLEAN", "offline", "pending")):
            # Absent cluster nodes are part of the membership, and guest nodes are resources.
            self._context.report(line, _ABNORMAL_NODE)

    def _read_resource(self, line: Line, text: str) -> None:
        indent, instances = _indent(line), self.status.instances
        if heading := _CLONE.match(text):
            self._clone, self._node = (heading, indent), ""
            self.status.fixed_size.update([heading["name"]] * bool(heading["bundle"] or "unique" in text))
            if re.search("unmanaged|maintenance", heading["rest"]):
                self._context.report(line, _UNMANAGED)
        elif listed := _ROLE_LIST.match(text):
            name = self._clone[0]["name"] if self._clone else "(unnamed)"
            flags, nodes = set(filter(None, [listed["flag"]])), listed["nodes"].split()
            instances.append(
                _Instance(line=line, name=name, role=listed["role"], flags=flags, nodes=nodes, clone=name)
            )
        elif resource := _RESOURCE.match(text):
            instances.append(self._instance(line, resource, indent))
        elif instances and instances[-1].line.number + len(instances[-1].nodes) + 1 == line.number:
            # Pacemaker can list the nodes of a resource that is active more than once on separate lines.
            if not re.fullmatch(r"[\w.-]+", text) or "* " not in line.text:
                return
            instances[-1].nodes.append(text)
        else:
            return
        self._context.at(line)

    def _instance(self, line: Line, resource: re.Match[str], indent: int) -> _Instance:
        name, rest = re.sub(r":\d+$", "", resource["name"]), resource["rest"]
        if self._clone and indent <= self._clone[1] and name != self._clone[0]["child"]:
            self._clone = None
        flags = {flag.strip() for group in re.findall(r"\(([^()]*)\)", rest) for flag in group.split(",")}
        flags.update(resource["marks"].replace("REMOVED", "ORPHANED").split())
        words = re.sub(r"\([^()]*\)", "", rest).split()
        nodes = [word.strip("[]") for word in words if word.strip("[]")]
        # Any words after a single node are the description of the resource.
        nodes = [self._node] if self._is_by_node(line) else nodes if "[" in rest else nodes[:1]
        clone = self._clone[0]["name"] if self._clone else ""
        role = resource["role"] or ""
        return _Instance(
            line=line,
            name=name,
            role=role,
            flags=flags,
            nodes=nodes,
            clone=clone,
            is_fence_device=resource["standard"] == "stonith",
        )

    def _is_by_node(self, line: Line) -> bool:
        return bool(self._node) and self._section in {"", "Node List:"} and line.text[:1].isspace()

    def check_count(self) -> None:
        """Report the configured resources that the output omits.

        Without ``-r``, ``crm_mon`` omits stopped resources.
        """
        lines, instances = self._context.block.lines, self.status.instances
        shown = sum(max(len(item.nodes), 1) for item in instances if not item.flags & _DISABLED)
        if any(isinstance(fact, PacemakerProblem) for fact in self._context.facts):
            return
        command, texts = self._context.block.command, {line.text.strip() for line in lines}
        # ``pcs cluster status`` prints no resources, and ``pcs status`` always ends with the daemons.
        is_summary = "PCSD Status:" in texts or _SUMMARY_COMMAND.search(command) is not None
        is_cut = lines[0].text.startswith("Cluster name:") and "Daemon Status:" not in texts
        if shown >= self._expected:
            if is_cut:
                self._context.report(lines[0], "failed actions, if the status was cut", GapKind.NOT_CHECKED)
            return
        # The configured number includes the helpers of bundles and the clone instances of remote nodes.
        is_exact = not self.status.fixed_size and not any(re.search("Remote|Guest", n.text) for n in lines)
        lists_stopped = any(re.match(r"(?:Full list of|Inactive) resources:", n.text, re.I) for n in lines)
        if instances and is_exact and not (lists_stopped and any(item.clone for item in instances)):
            reason = "fewer resources are listed than are configured; `crm_mon -1 -r` lists all of them"
            self._context.report(instances[-1].line, reason)
        elif not is_summary and (is_cut or not instances):
            part = "some resources" if instances else "the resources"
            self._context.report_missing(lines[0], part, GapKind.NOT_UNDERSTOOD)
        elif not lists_stopped or not instances:
            self._context.report(lines[0], "resources that the status does not list", GapKind.NOT_CHECKED)


def check_text(context: ParseContext) -> None:
    """Add the facts and gaps for everything in a text status except the membership."""
    parser = _TextParser(context)
    for line in context.block.lines:
        parser.read(line)
    parser.status.evaluate()
    parser.check_count()


NOT_RUNNING = (
    r"^\s*(?:Error: error running crm_mon, is pacemaker running\?$"
    r"|(?:crm_mon: )?Error: cluster is not (?:currently running|available) on this node$"
    r"|(?:error: |crm_mon: )?(?:Could not connect to launcher|Connection to cluster failed): "
    r"(?:Connection refused|Transport endpoint is not connected)$)"
)
"""Matches the errors of the status commands on a node on which Pacemaker is not running."""


def check_errors(context: ParseContext) -> None:
    """Add a fact if an error message shows that Pacemaker is not running."""
    context.is_evaluated = True
    places = [context.at(line) for line in context.block.lines if re.match(NOT_RUNNING, line.text)]
    context.facts += (
        ServiceState(where=context.block.host, at=at, unit="pacemaker", state="inactive") for at in places[:1]
    )


# --- XML -------------------------------------------------------------------------------------------------

_ELEMENT = re.compile(r"<(?P<name>/?[\w-]+)(?P<rest>(?:\"[^\"<]*\"|[^<>\"])*+)")
_ATTRIBUTE = re.compile(r"(?<![\w-])([\w-]+)=\"([^\"]*)\"")
_FLAGS = {
    ("failed", "true"): "FAILED",
    ("blocked", "true"): "blocked",
    ("managed", "false"): "unmanaged",
    ("orphaned", "true"): "ORPHANED",
    ("failure_ignored", "true"): "failure ignored",
    **{("target_role", role): "disabled" for role in ("Stopped", "stopped")},
    **{("target_role", role): "target-role" for role in _UNPROMOTED},
}
_NORMAL_ATTRIBUTES = {
    "cluster_options": (_UNMANAGED, {"maintenance-mode": "false", "stop-all-resources": "false"}),
    "node": (_ABNORMAL_NODE, dict.fromkeys(("standby_onfail", "maintenance", "pending", "shutdown"), "false")
             | {"health": "green"}),
    "current_dc": ("the nodes run different versions of Pacemaker", {"mixed_version": "false"}),
    "stack": ("Pacemaker is not ready", {"pacemakerd-state": "running"}),
    "resources_configured": ("resources are blocked", {"blocked": "0"}),
    "resource_history": ("a resource has failed before", {"fail-count": "0"}),
    "fence_event": (_FENCING, {"action": "on", "status": "success"}),
    "status": ("crm_mon reports an error", {"code": "0"}),
}  # fmt: skip
"""For each element, the normal values of its optional attributes, and the meaning of any other value."""


def xml_elements(context: ParseContext) -> Iterator[tuple[Line, str, dict[str, str]]]:
    """Yield the line, name and attributes of each tag, and mark the line as recognised."""
    for line in context.block.lines:
        for element in _ELEMENT.finditer(line.text) if line.text.lstrip().startswith("<") else ():
            context.at(line)
            yield line, element["name"], dict(_ATTRIBUTE.findall(element["rest"]))


def check_xml(context: ParseContext) -> None:
    """Add the facts and gaps for everything in an XML status except the membership."""
    status, clone, name = _Status(context=context), "", ""
    for line, name, values in xml_elements(context):
        reason, normal = _NORMAL_ATTRIBUTES.get(name, ("", {}))
        if any(values.get(key, value) != value for key, value in normal.items()):
            context.report(line, reason)
        if name in {"clone", "bundle", "/clone", "/bundle"}:
            clone = values.get("id", "")
            status.fixed_size.update([clone] * (name == "bundle" or values.get("unique") == "true"))
        elif name == "resource":
            flags = {_FLAGS[pair] for pair in values.items() if pair in _FLAGS}
            flags.update(filter(None, [values.get("pending")]))
            identifier, role = re.sub(r":\d+$", "", values.get("id", "")), values.get("role", "")
            status.instances.append(
                _Instance(
                    line=line,
                    name=identifier,
                    role=role,
                    flags=flags,
                    nodes=[],
                    clone=clone,
                    is_fence_device=values.get("resource_agent", "").startswith("stonith:"),
                )
            )
        elif name == "node":
            _xml_node(status, line, values)
        elif name == "current_dc" and values.get("present") == "false":
            status.add(line, PacemakerState.NO_DC)
        elif name == "current_dc":
            status.controller = values.get("name", "")
        elif name == "last_update":
            status.local_time_s = parse_date(values.get("time", ""))
        elif name == "attribute":
            status.check_attribute(line, values.get("name", ""), values.get("value", ""))
        elif name == "failure":
            _xml_failure(status, line, values)
    if name not in {"/crm_mon", "/pacemaker-result"}:
        context.report(context.block.lines[0], "the XML document is incomplete", GapKind.NOT_UNDERSTOOD)
    status.evaluate()


def _xml_failure(status: _Status, line: Line, values: Mapping[str, str]) -> None:
    action = _FAILED_ACTION.match(f"{values.get('op_key', '')[:_MAX_LENGTH]} on node ")
    if action and action["old"]:
        reasons = [html.unescape(values.get(key, "")) for key in ("exitstatus", "status", "exitreason")]
        status.add_failure(line, action["old"], action["task"], values.get("node", ""), reasons)
    else:
        status.add(line, PacemakerState.ACTION_FAILED, "(unnamed)")


def _xml_node(status: _Status, line: Line, values: Mapping[str, str]) -> None:
    """Interpret a node of the cluster, or the node on which the preceding resource runs."""
    if "cached" in values and status.instances:
        status.instances[-1].nodes.append(values.get("name", ""))
    elif values.get("type") == "remote":
        if values.get("online") != "true" and "id_as_resource" not in values:
            status.context.report(line, "a remote node is offline")
    elif values.get("online") == "true" and values.get("standby") == "true":
        status.standby.append(line)
        if values.get("resources_running", "0") != "0":
            status.context.report(line, _ABNORMAL_NODE)
    elif values.get("online") == "true":
        status.online.add(values.get("name", ""))
