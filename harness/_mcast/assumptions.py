"""Assumptions: input that was ignored, guessed or approximated on the way to a result.

Importers and the planner create assumptions, scenario files and plans store them, and every report prints
them next to the verdict. A result that rests on an assumption is only as reliable as that assumption.
"""

from __future__ import annotations

import re
from collections.abc import Collection, Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass, replace
from enum import Enum, StrEnum, auto
from typing import Any, Self

from .text import split_at_nodes

MAX_SHOWN = 6
"""The maximum number of assumptions that a summary prints.

A longer list would hide the important assumptions.
"""


class AssumptionKind(StrEnum):
    """The reason why the simulated network may differ from the input files.

    Summaries list assumptions in the order of these members.
    """

    OBSERVED_FAULT = "observed-fault"
    """The status or the interfaces of a node show a fault, which the scenario may not contain."""
    WARNING = "warning"
    """The scenario may not test what its author intends, for example because the run is too short."""
    NOT_MODELLED = "not-modelled"
    """A setting was parsed, but the simulation does not use it."""
    STAND_IN = "stand-in"
    """The simulation replaces a real mechanism with a simpler mechanism, such as kronosnet with udpu."""
    GUESS = "guess"
    """The input does not specify a value, such as a link, so the importer guessed the value."""
    NOT_PARSED = "not-parsed"
    """An input line or file could not be parsed and may be relevant to the result."""
    VENDOR_DEFAULT = "vendor-default"
    """The outcome depends on a default setting of a switch platform, and that default has not
    been verified.
    """


class AssumptionCode(StrEnum):
    """The stable identifier of a class of assumptions, with the kind that these assumptions have.

    Decisions depend on the code and never on the wording. Files store the values, so a value must not change.
    ``docs/results.md`` defines each code and its parameters.
    """

    kind: AssumptionKind

    def __new__(cls, value: str, kind: AssumptionKind = AssumptionKind.NOT_MODELLED) -> Self:
        """Create a member whose value is only the identifier."""
        member = str.__new__(cls, value)
        member._value_ = value
        member.kind = kind
        return member

    UNSPECIFIED = "unspecified"
    """The user or an earlier release wrote the assumption, which can be of any kind."""
    TRUNCATED = "truncated"
    """The assumption counts further assumptions of its kind, which are not listed."""

    NODE_FAULT = "node-fault", AssumptionKind.OBSERVED_FAULT
    START_MISMATCH = "start-mismatch", AssumptionKind.OBSERVED_FAULT

    SCENARIO_WARNING = "scenario-warning", AssumptionKind.WARNING
    UNEVALUATED_CONTROL = "unevaluated-control", AssumptionKind.WARNING
    UNPROVED_FIX = "unproved-fix", AssumptionKind.WARNING
    REMAINING_SYMPTOM = "remaining-symptom", AssumptionKind.WARNING
    LASTING_HARM = "lasting-harm", AssumptionKind.WARNING
    UNNAMED_REMOVAL = "unnamed-removal", AssumptionKind.WARNING
    REDUCED_TRAFFIC = "reduced-traffic", AssumptionKind.WARNING
    UNCHECKED_STATE = "unchecked-state", AssumptionKind.WARNING
    SPLIT_BRAIN = "split-brain", AssumptionKind.WARNING
    EARLY_CHECK = "early-check", AssumptionKind.WARNING
    UNEXPECTED_STALL = "unexpected-stall", AssumptionKind.WARNING
    UNTESTED_RECOVERY = "untested-recovery", AssumptionKind.WARNING
    EXPIRY_AFTER_END = "expiry-after-end", AssumptionKind.WARNING
    IDLE_WINDOW = "idle-window", AssumptionKind.WARNING
    UNCHECKED_STEP = "unchecked-step", AssumptionKind.WARNING
    UNEXPECTED_FENCING = "unexpected-fencing", AssumptionKind.WARNING

    SWITCH_SETTING = "switch-setting", AssumptionKind.NOT_MODELLED
    SWITCH_PORT = "switch-port", AssumptionKind.NOT_MODELLED
    MULTICAST_SETTING = "multicast-setting", AssumptionKind.NOT_MODELLED
    HOST_SETTING = "host-setting", AssumptionKind.NOT_MODELLED
    HOST_ADDRESS = "host-address", AssumptionKind.NOT_MODELLED
    HOST_VLAN = "host-vlan", AssumptionKind.NOT_MODELLED
    HOST_MTU = "host-mtu", AssumptionKind.NOT_MODELLED
    HOST_UNMATCHED = "host-unmatched", AssumptionKind.NOT_MODELLED
    CABLE_IGNORED = "cable-ignored", AssumptionKind.NOT_MODELLED
    FIREWALL_RULE = "firewall-rule", AssumptionKind.NOT_MODELLED
    CLUSTER_SETTING = "cluster-setting", AssumptionKind.NOT_MODELLED
    CLUSTER_MISMATCH = "cluster-mismatch", AssumptionKind.NOT_MODELLED
    IMAGE = "image", AssumptionKind.NOT_MODELLED
    BOOT_SETTING = "boot-setting", AssumptionKind.NOT_MODELLED
    SKIPPED_COMMAND = "skipped-command", AssumptionKind.NOT_MODELLED
    SIGNAL_INCOMPLETE = "signal-incomplete", AssumptionKind.NOT_MODELLED
    BOOT_ERROR = "boot-error", AssumptionKind.NOT_MODELLED
    FENCING_TIMEOUT = "fencing-timeout", AssumptionKind.NOT_MODELLED
    SETTING_DROPPED = "setting-dropped", AssumptionKind.NOT_MODELLED
    NOT_UPDATED = "not-updated", AssumptionKind.NOT_MODELLED
    SCENARIO_KEY = "scenario-key", AssumptionKind.NOT_MODELLED
    TIMELINE_IGNORED = "timeline-ignored", AssumptionKind.NOT_MODELLED
    TRAFFIC_IGNORED = "traffic-ignored", AssumptionKind.NOT_MODELLED
    CONGESTION_IGNORED = "congestion-ignored", AssumptionKind.NOT_MODELLED
    CHANGE_OUT_OF_SCOPE = "change-out-of-scope", AssumptionKind.NOT_MODELLED
    CLUSTER_TRAFFIC_ONLY = "cluster-traffic-only", AssumptionKind.NOT_MODELLED
    NOT_SIMULATED = "not-simulated", AssumptionKind.NOT_MODELLED
    UNEXPLAINED_STATE = "unexplained-state", AssumptionKind.NOT_MODELLED
    STATE_NOT_RESTORED = "state-not-restored", AssumptionKind.NOT_MODELLED
    RULES_NOT_LOADED = "rules-not-loaded", AssumptionKind.NOT_MODELLED
    REAL_SWITCH_SETTING = "real-switch-setting", AssumptionKind.NOT_MODELLED
    MANUAL_COMMANDS = "manual-commands", AssumptionKind.NOT_MODELLED
    UNKNOWN_EFFECT = "unknown-effect", AssumptionKind.NOT_MODELLED
    UNMET_PRECONDITION = "unmet-precondition", AssumptionKind.NOT_MODELLED
    ABSENT_NODE = "absent-node", AssumptionKind.NOT_MODELLED
    UNSAVED_SETTING = "unsaved-setting", AssumptionKind.NOT_MODELLED
    MLAG_SUSPENSION = "mlag-suspension", AssumptionKind.NOT_MODELLED
    TREE_RECONVERGENCE = "tree-reconvergence", AssumptionKind.NOT_MODELLED
    BOND_BALANCING = "bond-balancing", AssumptionKind.NOT_MODELLED
    HOST_LOAD = "host-load", AssumptionKind.NOT_MODELLED
    INSTANT_COMPUTING = "instant-computing", AssumptionKind.NOT_MODELLED
    KEPT_SETTING = "kept-setting", AssumptionKind.NOT_MODELLED
    READ_BACK_CHECK = "read-back-check", AssumptionKind.NOT_MODELLED
    UNCHECKED_ADDRESS = "unchecked-address", AssumptionKind.NOT_MODELLED

    GENERIC_TRAFFIC = "generic-traffic", AssumptionKind.STAND_IN
    GENERIC_DISCOVERY = "generic-discovery", AssumptionKind.STAND_IN
    PACKET_SIZE = "packet-size", AssumptionKind.STAND_IN
    BUILT_IN_PROGRAM = "built-in-program", AssumptionKind.STAND_IN
    LOSS_DETECTION = "loss-detection", AssumptionKind.STAND_IN
    RANDOM_OUTCOME = "random-outcome", AssumptionKind.STAND_IN
    QUORUM_DEVICE = "quorum-device", AssumptionKind.STAND_IN
    FENCING_TIMERS = "fencing-timers", AssumptionKind.STAND_IN
    HOST_PATH = "host-path", AssumptionKind.STAND_IN
    HOST_BOND = "host-bond", AssumptionKind.STAND_IN
    VXLAN_TUNNEL = "vxlan-tunnel", AssumptionKind.STAND_IN
    BOND_HASH = "bond-hash", AssumptionKind.STAND_IN
    ARP_MONITOR = "arp-monitor", AssumptionKind.STAND_IN
    LACP_RECOVERY = "lacp-recovery", AssumptionKind.STAND_IN
    LAG_FAULT = "lag-fault", AssumptionKind.STAND_IN
    LINK_FAULT = "link-fault", AssumptionKind.STAND_IN
    MLAG_PORT = "mlag-port", AssumptionKind.STAND_IN
    MLAG_SIMPLIFIED = "mlag-simplified", AssumptionKind.STAND_IN
    MLAG_PEER_LINK = "mlag-peer-link", AssumptionKind.STAND_IN
    SILENT_LINK = "silent-link", AssumptionKind.STAND_IN
    FIX_SIDE_EFFECT = "fix-side-effect", AssumptionKind.STAND_IN
    KERNEL_VERSION = "kernel-version", AssumptionKind.STAND_IN
    COROSYNC_VERSION = "corosync-version", AssumptionKind.STAND_IN
    REPLICA_STAND_IN = "replica-stand-in", AssumptionKind.STAND_IN
    REPLICA_INCOMPLETE = "replica-incomplete", AssumptionKind.STAND_IN
    REAL_SWITCH_CARRIER = "real-switch-carrier", AssumptionKind.STAND_IN
    REAL_SWITCH_PREDICTED = "real-switch-predicted", AssumptionKind.STAND_IN
    SCALED_RATE = "scaled-rate", AssumptionKind.STAND_IN
    BOUNDED_STORM = "bounded-storm", AssumptionKind.STAND_IN
    RAPID_CONVERGENCE = "rapid-convergence", AssumptionKind.STAND_IN
    PERMANENT_NEIGHBOURS = "permanent-neighbours", AssumptionKind.STAND_IN
    NEIGHBOUR_TIMERS = "neighbour-timers", AssumptionKind.STAND_IN
    REASSEMBLY_MEMORY = "reassembly-memory", AssumptionKind.STAND_IN
    REASSEMBLY_TIMER = "reassembly-timer", AssumptionKind.STAND_IN
    SHARED_MEMBERSHIP = "shared-membership", AssumptionKind.STAND_IN
    SOURCE_LIMIT = "source-limit", AssumptionKind.STAND_IN
    ROUTER_FORWARDING = "router-forwarding", AssumptionKind.STAND_IN
    STATIC_ROUTE = "static-route", AssumptionKind.STAND_IN
    USERSPACE_ROUTER = "userspace-router", AssumptionKind.STAND_IN
    LAB_ROUTES = "lab-routes", AssumptionKind.STAND_IN
    MISSING_SUBNET = "missing-subnet", AssumptionKind.STAND_IN

    HOST_IDENTITY = "host-identity", AssumptionKind.GUESS
    INPUT_CHOICE = "input-choice", AssumptionKind.GUESS
    NODE_DATA_MISSING = "node-data-missing", AssumptionKind.GUESS
    LOG_CLOCK = "log-clock", AssumptionKind.GUESS
    LOG_TIME = "log-time", AssumptionKind.GUESS
    GENERIC_SWITCH = "generic-switch", AssumptionKind.GUESS
    SWITCH_PLATFORM = "switch-platform", AssumptionKind.GUESS
    CLUSTER_VLAN = "cluster-vlan", AssumptionKind.GUESS
    VLAN_ACTIVE = "vlan-active", AssumptionKind.GUESS
    NODE_PLACEMENT = "node-placement", AssumptionKind.GUESS
    NETWORK_PLACEMENT = "network-placement", AssumptionKind.GUESS
    QUORUM_DEVICE_PLACEMENT = "quorum-device-placement", AssumptionKind.GUESS
    GATEWAY_PLACEMENT = "gateway-placement", AssumptionKind.GUESS
    GATEWAY_MTU = "gateway-mtu", AssumptionKind.GUESS
    DHCP_SERVER = "dhcp-server", AssumptionKind.GUESS
    DISABLED_IPV6 = "disabled-ipv6", AssumptionKind.GUESS
    INTERFACE_START = "interface-start", AssumptionKind.GUESS
    LONE_ADDRESS = "lone-address", AssumptionKind.GUESS
    NAME_RESOLUTION = "name-resolution", AssumptionKind.GUESS
    SWITCH_LINK = "switch-link", AssumptionKind.GUESS
    LINK_PORTS = "link-ports", AssumptionKind.GUESS
    SUBNET = "subnet", AssumptionKind.GUESS
    HOST_INTERFACE = "host-interface", AssumptionKind.GUESS
    NETWORK_TOOL = "network-tool", AssumptionKind.GUESS
    USUAL_TOOL = "usual-tool", AssumptionKind.GUESS
    UNCOMPARED_TOOL = "uncompared-tool", AssumptionKind.GUESS
    ROOT_TIMERS = "root-timers", AssumptionKind.GUESS
    MTU = "mtu", AssumptionKind.GUESS
    BOND_TIMERS = "bond-timers", AssumptionKind.GUESS
    INTERRUPTION_LENGTH = "interruption-length", AssumptionKind.GUESS
    SNOOPING_STATE = "snooping-state", AssumptionKind.GUESS
    QUERIER = "querier", AssumptionKind.GUESS
    VXLAN_PORT = "vxlan-port", AssumptionKind.GUESS
    ACL_MATCH = "acl-match", AssumptionKind.GUESS
    FIREWALL_INPUT = "firewall-input", AssumptionKind.GUESS
    CONNECTION_TRACKING = "connection-tracking", AssumptionKind.GUESS
    TRANSPORT = "transport", AssumptionKind.GUESS
    CLUSTER_DEFAULT = "cluster-default", AssumptionKind.GUESS
    IMAGE_TAG = "image-tag", AssumptionKind.GUESS
    FENCING_POLICY = "fencing-policy", AssumptionKind.GUESS
    PREDICTED_FAILURE = "predicted-failure", AssumptionKind.GUESS

    FILE_NOT_READ = "file-not-read", AssumptionKind.NOT_PARSED
    LINE_NOT_PARSED = "line-not-parsed", AssumptionKind.NOT_PARSED
    MULTICAST_LINE_NOT_PARSED = "multicast-line-not-parsed", AssumptionKind.NOT_PARSED
    FIREWALL_NOT_PARSED = "firewall-not-parsed", AssumptionKind.NOT_PARSED
    CLUSTER_KEY_UNKNOWN = "cluster-key-unknown", AssumptionKind.NOT_PARSED

    PROFILE_VALUE = "profile-value", AssumptionKind.VENDOR_DEFAULT
    ACL_DEFAULT = "acl-default", AssumptionKind.VENDOR_DEFAULT

    def assumption(
        self, *, file: str, reason: str, line: int = 0, text: str = "", **parameters: str
    ) -> Assumption:
        """Create an assumption with this code and its kind."""
        created = Assumption(kind=self.kind, code=self, file=file, line=line, text=text, reason=reason)
        return created.with_parameters(**parameters)


class AssumptionTopic(Enum):
    """A tag that groups imported assumptions of different codes by the changes that they can affect."""

    MULTICAST_CONTROL = auto()
    """The assumption concerns a filter, querier or IGMP setting.

    Such a setting can cause an outage when the snooping or querier configuration is changed.
    """
    VXLAN = auto()
    """The assumption concerns a VXLAN overlay, which can carry the cluster's traffic across routers."""
    FAILOVER = auto()
    """The setting has no effect on a working network, but changes its reaction to a failure or a recovery."""
    TOPOLOGY = auto()
    """The assumption is a guess about the cluster's VLANs or about the connections between devices."""


@dataclass(frozen=True, slots=True, kw_only=True)
class Assumption:
    """One difference between the input files and the network that was evaluated.

    ``line`` counts from 1, and is 0 if the assumption concerns the whole file. ``text`` quotes the input
    line, with its secrets already removed. ``parameters`` holds the names and values that the code defines.
    """

    kind: AssumptionKind
    file: str
    line: int = 0
    reason: str
    text: str = ""
    code: AssumptionCode = AssumptionCode.UNSPECIFIED
    parameters: tuple[tuple[str, str], ...] = ()
    topic: AssumptionTopic | None = None

    @classmethod
    def from_data(cls, data: Mapping[str, Any]) -> Assumption:
        """Restore an assumption from the form that ``as_data`` returns, or that an earlier release stored."""
        restored = cls(
            kind=AssumptionKind(data["kind"]),
            code=AssumptionCode(data.get("code", AssumptionCode.UNSPECIFIED)),
            file=str(data["file"]),
            line=int(data.get("line", 0)),
            text=str(data.get("text", "")),
            reason=str(data["reason"]),
        )
        if restored.code is AssumptionCode.UNSPECIFIED:
            return _with_derived_code(restored)
        return restored.with_parameters(**dict(data.get("parameters", ())))

    @property
    def location(self) -> str:
        """Return ``file:line``, or only the file name if the assumption has no line."""
        return f"{self.file}:{self.line}" if self.line else self.file

    def with_topic(self, topic: AssumptionTopic | None) -> Assumption:
        """Return a copy of the assumption that is tagged with ``topic``, or the assumption itself if
        ``topic`` is None.
        """
        return self if topic is None else replace(self, topic=topic)

    def has_topic(self, topic: AssumptionTopic) -> bool:
        """Return whether the importer tagged this assumption with the given topic.

        Scenario files do not store topics.
        """
        return self.topic is topic

    def with_parameters(self, **parameters: str) -> Assumption:
        """Return a copy of the assumption that has the given parameters."""
        return replace(self, parameters=tuple(sorted(parameters.items())))

    def parameter(self, name: str) -> str:
        """Return the value of a parameter, or an empty string if the assumption does not have it."""
        return dict(self.parameters).get(name, "")

    def as_data(self) -> dict[str, Any]:
        """Return the assumption as it appears in JSON output and in scenario files."""
        data: dict[str, Any] = {"kind": self.kind.value}
        if self.code is not AssumptionCode.UNSPECIFIED:
            data["code"] = self.code.value
        if self.parameters:
            data["parameters"] = dict(self.parameters)
        data |= {"file": self.file, "line": self.line}
        return data | ({"text": self.text} if self.text else {}) | {"reason": self.reason}

    def __str__(self) -> str:
        if self.code is AssumptionCode.PROFILE_VALUE and self.text:
            place = "" if _BUILT_IN_PROFILE.fullmatch(self.file) else f"{self.location}: "
            return f"{place}{self.reason} [{self.text}]"
        return (
            f"{self.location}: {self.text}: {self.reason}" if self.text else f"{self.location}: {self.reason}"
        )


_BUILT_IN_PROFILE = re.compile(r"profiles/[\w.-]+(?<!\.profile)\.yaml")
"""The file of a built-in profile. It is not in the user's project, so text reports omit it."""
_FORMER_WORDING = {
    AssumptionCode.FENCING_POLICY: "the fencing policy is assumed to be ",
    AssumptionCode.GENERIC_TRAFFIC: "no cluster configuration ",
    AssumptionCode.NOT_UPDATED: "not updated by the import: ",
    AssumptionCode.PROFILE_VALUE: r"(?P<behaviour>.+) has not been verified for (?P<profile>\S+)$",
}
"""The reasons that releases without codes wrote, for the codes that matter in a stored file.

These patterns describe existing files, so they must not follow changes to the current wording.
"""


def _with_derived_code(stored: Assumption) -> Assumption:
    """Add the code and parameters to an assumption that was stored without them, if its wording is known."""
    for code, wording in _FORMER_WORDING.items():
        if code.kind is stored.kind and (found := re.match(wording, stored.reason)):
            parameters = found.groupdict()
            if code is AssumptionCode.PROFILE_VALUE and stored.text:
                is_querier = parameters["behaviour"] == "the default configuration of the querier"
                section = "querier_defaults." if is_querier else ""
                parameters["setting"] = section + stored.text.partition(":")[0]
            if timer := re.fullmatch(r"(?:membership|router_port)_interval: ([0-9.]+)s", stored.text):
                parameters["timeout_s"] = timer[1]
            return replace(stored, code=code).with_parameters(**parameters)
    return stored


_OWN_ADDRESS = re.compile(r"[\da-f.:]{3,45}/\d+ of ")
_PER_DEVICE = frozenset(
    {
        AssumptionCode.CABLE_IGNORED,
        AssumptionCode.LINK_PORTS,
        AssumptionCode.MLAG_SIMPLIFIED,
        AssumptionCode.NODE_PLACEMENT,
        AssumptionCode.SNOOPING_STATE,
        AssumptionCode.SWITCH_LINK,
        AssumptionCode.VLAN_ACTIVE,
    }
)
"""The codes whose assumptions are repeated for each device or port, with its name in the reason."""
_DECISIVE = frozenset(
    {
        AssumptionCode.BOOT_ERROR,
        AssumptionCode.CLUSTER_VLAN,
        AssumptionCode.COROSYNC_VERSION,
        AssumptionCode.FILE_NOT_READ,
        AssumptionCode.MULTICAST_LINE_NOT_PARSED,
        AssumptionCode.MULTICAST_SETTING,
        AssumptionCode.NODE_PLACEMENT,
        AssumptionCode.QUERIER,
        AssumptionCode.SWITCH_PLATFORM,
        AssumptionCode.SWITCH_LINK,
    }
)
"""The codes that put the whole simulated network, its corosync or its multicast settings in doubt."""


def ranked_groups(
    assumptions: Iterable[Assumption], limit: int = MAX_SHOWN, nodes: Collection[str] = ()
) -> list[list[Assumption]]:
    """Group the assumptions whose reasons differ at most in the ``nodes``, with the most significant first.

    If there are more than ``limit`` groups, assumptions that differ only in their device are merged too, and
    the decisive groups move up to follow the observed faults.
    """
    order = list(AssumptionKind)
    ordered = sorted(dict.fromkeys(assumptions), key=lambda assumption: order.index(assumption.kind))
    is_long = len({(assumption.kind, assumption.reason) for assumption in ordered}) > limit
    if is_long:
        fault = AssumptionKind.OBSERVED_FAULT
        ordered.sort(key=lambda assumption: (assumption.kind is not fault, assumption.code not in _DECISIVE))
        ordered.sort(key=lambda assumption: assumption.code is AssumptionCode.TRUNCATED)  # it names nothing
    groups: dict[tuple[AssumptionKind, object], list[Assumption]] = {}
    for assumption in ordered:
        reason = _OWN_ADDRESS.sub("", assumption.reason) if nodes else assumption.reason
        is_per_device = is_long and assumption.code in _PER_DEVICE
        subject = assumption.code if is_per_device else split_at_nodes(reason, nodes)[0]
        groups.setdefault((assumption.kind, subject), []).append(assumption)
    return list(groups.values())


def summarize(
    assumptions: Iterable[Assumption], *, limit: int | None = MAX_SHOWN, nodes: Collection[str] = ()
) -> Iterator[str]:
    """Yield one line for each of the ``ranked_groups``, or with ``limit=None`` for each assumption."""
    if limit is None:
        order = list(AssumptionKind)
        yield from map(str, sorted(dict.fromkeys(assumptions), key=lambda entry: order.index(entry.kind)))
    else:
        yield from summarize_groups(ranked_groups(assumptions, limit, nodes), limit)


def merge_group(group: Sequence[Assumption]) -> Assumption:
    """Return the first assumption of a group for display, with the number of the others."""
    first, *similar = group
    return replace(first, reason=f"{first.reason} (and {len(similar)} similar)") if similar else first


def summarize_groups(groups: Sequence[Sequence[Assumption]], limit: int, hint: str = "") -> Iterator[str]:
    """Yield a line for each of the first groups, and then the number of omitted assumptions with a hint."""
    yield from (str(merge_group(group)) for group in groups[:limit])
    if omitted := sum(map(len, groups[limit:])):
        yield f"and {omitted} more{hint}"
