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
"""The maximum number of assumptions that a summary prints. A longer list would hide the important ones."""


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
    """The outcome depends on a default setting of a switch platform that has not been verified."""


class AssumptionCode(StrEnum):
    """The stable identifier of a class of assumptions, with the kind that these assumptions have.

    Decisions depend on the code and never on the wording. Files store the values, so a value must not change.
    The manual prints each member's docstring, which names the parameters of the code.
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
    """The state of a ``node`` or switch shows a fault. ``observed`` is "before-fix" for a written fix."""
    START_MISMATCH = "start-mismatch", AssumptionKind.OBSERVED_FAULT
    """The simulated site does not behave as its logs and status output show."""

    SCENARIO_WARNING = "scenario-warning", AssumptionKind.WARNING
    """The scenario ``key`` has no effect, or is probably unintended."""
    UNEVALUATED_CONTROL = "unevaluated-control", AssumptionKind.WARNING
    """It is unknown whether the ``fault`` would violate the expectations of the fix."""
    UNPROVED_FIX = "unproved-fix", AssumptionKind.WARNING
    """The ``fix`` has no fault to which its change can be applied. Add the key ``fixes``."""
    REMAINING_SYMPTOM = "remaining-symptom", AssumptionKind.WARNING
    """The run of a ``fix`` may have a symptom of its fault, for this ``traffic`` and these ``nodes``."""
    LASTING_HARM = "lasting-harm", AssumptionKind.WARNING
    """A ``harm`` to the ``traffic`` of the ``nodes`` remains, and no expectation states it."""
    UNNAMED_REMOVAL = "unnamed-removal", AssumptionKind.WARNING
    """A ``key`` of the ``fix`` discards the values ``lost`` of its fault without naming them."""
    REDUCED_TRAFFIC = "reduced-traffic", AssumptionKind.WARNING
    """The ``fix`` lowers a ``quantity`` of the ``traffic`` that it checks, such as the rate, to ``value``."""
    UNCHECKED_STATE = "unchecked-state", AssumptionKind.WARNING
    """The state of the cluster ``traffic`` differed before its only check, at the time ``at``."""
    SPLIT_BRAIN = "split-brain", AssumptionKind.WARNING
    """Separate rings of the cluster ``traffic`` have quorum."""
    EARLY_CHECK = "early-check", AssumptionKind.WARNING
    """The checks of the cluster ``traffic`` end before it could have reacted to the step at time ``at``."""
    UNEXPECTED_STALL = "unexpected-stall", AssumptionKind.WARNING
    """The ring of the cluster ``traffic`` stalls on these ``nodes``."""
    UNTESTED_RECOVERY = "untested-recovery", AssumptionKind.WARNING
    """The ``traffic`` of a ``heals`` expectation was not interrupted at the time ``after`` or later."""
    EXPIRY_AFTER_END = "expiry-after-end", AssumptionKind.WARNING
    """The run ends before a membership expires on the ``switch``."""
    IDLE_WINDOW = "idle-window", AssumptionKind.WARNING
    """The stream ``traffic`` stops in the first half of an expectation's time window."""
    UNCHECKED_STEP = "unchecked-step", AssumptionKind.WARNING
    """The step at the time ``at`` follows the end of all expectations."""
    UNEXPECTED_FENCING = "unexpected-fencing", AssumptionKind.WARNING
    """The ``nodes`` of the cluster ``traffic`` are fenced, or may be."""

    SWITCH_SETTING = "switch-setting", AssumptionKind.NOT_MODELLED
    """A switch setting. ``failover`` names the switch if the setting acts only during a failure or a
    recovery. ``subject`` is "mlag-domain" for the settings that join an MLAG pair.
    """
    SWITCH_PORT = "switch-port", AssumptionKind.NOT_MODELLED
    """A port's mode, filter, connection or spanning tree setting. With ``bound`` "upper", the real port
    forwards no later than the simulated port. ``subject`` is "trunk-like" for a general or hybrid port, and
    "edge-ports" if the ``switch`` may not support edge ports.
    """
    MULTICAST_SETTING = "multicast-setting", AssumptionKind.NOT_MODELLED
    """A snooping, querier or multicast routing setting."""
    HOST_SETTING = "host-setting", AssumptionKind.NOT_MODELLED
    """A setting or state of an interface. ``failover`` names the host if it matters only in a failure."""
    HOST_ADDRESS = "host-address", AssumptionKind.NOT_MODELLED
    """A duplicate or additional address, or with ``subject`` "ipv6-router", an unknown IPv6 router."""
    HOST_VLAN = "host-vlan", AssumptionKind.NOT_MODELLED
    """A host's VLAN filter or VLAN interface."""
    HOST_MTU = "host-mtu", AssumptionKind.NOT_MODELLED
    """A differing MTU on a host."""
    HOST_UNMATCHED = "host-unmatched", AssumptionKind.NOT_MODELLED
    """A host's file that matches no node."""
    CABLE_IGNORED = "cable-ignored", AssumptionKind.NOT_MODELLED
    """An unusable entry of a cabling file."""
    FIREWALL_RULE = "firewall-rule", AssumptionKind.NOT_MODELLED
    """A firewall rule or table, or its effect on a querier."""
    CLUSTER_SETTING = "cluster-setting", AssumptionKind.NOT_MODELLED
    """A cluster setting that the built-in node ignores."""
    CLUSTER_MISMATCH = "cluster-mismatch", AssumptionKind.NOT_MODELLED
    """Cluster configurations that differ between nodes. ``subject`` is "key" for different keys."""
    IMAGE = "image", AssumptionKind.NOT_MODELLED
    """An image that does not run, or that differs from a container, for example in its file owners."""
    BOOT_SETTING = "boot-setting", AssumptionKind.NOT_MODELLED
    """A setting of a booted node that a lab cannot apply, or that a boot does not test."""
    SKIPPED_COMMAND = "skipped-command", AssumptionKind.NOT_MODELLED
    """A command that a change affects, and that the booted hosts have skipped or cannot trace."""
    SIGNAL_INCOMPLETE = "signal-incomplete", AssumptionKind.NOT_MODELLED
    """A daemon of the program ``subject`` on the ``node`` may not have been killed or paused with it."""
    BOOT_ERROR = "boot-error", AssumptionKind.NOT_MODELLED
    """A failed unit or hook on a booted ``node``. ``subject`` is the unit."""
    FENCING_TIMEOUT = "fencing-timeout", AssumptionKind.NOT_MODELLED
    """A quorum device timeout that may exceed SBD's watchdog timeout."""
    SETTING_DROPPED = "setting-dropped", AssumptionKind.NOT_MODELLED
    """An imported value that failed validation."""
    NOT_UPDATED = "not-updated", AssumptionKind.NOT_MODELLED
    """A difference that a re-import did not apply."""
    SCENARIO_KEY = "scenario-key", AssumptionKind.NOT_MODELLED
    """Text that resembles a placeholder, but is not replaced."""
    TIMELINE_IGNORED = "timeline-ignored", AssumptionKind.NOT_MODELLED
    """The scenario's timeline, in an audit."""
    TRAFFIC_IGNORED = "traffic-ignored", AssumptionKind.NOT_MODELLED
    """Traffic other than the cluster's, in an audit."""
    CONGESTION_IGNORED = "congestion-ignored", AssumptionKind.NOT_MODELLED
    """Traffic that could use up a rate limit, in an audit."""
    CHANGE_OUT_OF_SCOPE = "change-out-of-scope", AssumptionKind.NOT_MODELLED
    """A change that cannot remove a path, or that concerns unchecked traffic."""
    CLUSTER_TRAFFIC_ONLY = "cluster-traffic-only", AssumptionKind.NOT_MODELLED
    """A change's effect on traffic other than the cluster's."""
    NOT_SIMULATED = "not-simulated", AssumptionKind.NOT_MODELLED
    """A simulation or search that could not be completed."""
    UNEXPLAINED_STATE = "unexplained-state", AssumptionKind.NOT_MODELLED
    """An abnormal state without an established cause."""
    STATE_NOT_RESTORED = "state-not-restored", AssumptionKind.NOT_MODELLED
    """Node state that a replica lacks, identified by ``interface``, ``destination``, ``table`` or ``daemon``.
    ``effect`` is "none", "multicast" (it matters only to multicast) or "default" (its default is assumed).
    ``subject`` is "payload" for a firewall rule whose pattern may be a secret.
    """
    RULES_NOT_LOADED = "rules-not-loaded", AssumptionKind.NOT_MODELLED
    """Firewall rules that were not loaded with nft or iptables, which may reject them. Run a lab."""
    REAL_SWITCH_SETTING = "real-switch-setting", AssumptionKind.NOT_MODELLED
    """A setting for a real switch."""
    MANUAL_COMMANDS = "manual-commands", AssumptionKind.NOT_MODELLED
    """The states within a runbook step that you perform by hand."""
    UNKNOWN_EFFECT = "unknown-effect", AssumptionKind.NOT_MODELLED
    """A switch command for which it is unknown whether it interrupts traffic."""
    UNMET_PRECONDITION = "unmet-precondition", AssumptionKind.NOT_MODELLED
    """A command that the switch would reject in its current state, or a runbook check that would fail."""
    ABSENT_NODE = "absent-node", AssumptionKind.NOT_MODELLED
    """A node that is assumed to be off, and that could not rejoin the cluster after the change."""
    UNSAVED_SETTING = "unsaved-setting", AssumptionKind.NOT_MODELLED
    """A setting of a running host that is not in its files, and that a step would discard."""
    MLAG_SUSPENSION = "mlag-suspension", AssumptionKind.NOT_MODELLED
    """A possible interruption by different settings on two vPC peers."""
    TREE_RECONVERGENCE = "tree-reconvergence", AssumptionKind.NOT_MODELLED
    """A possible interruption by a new root bridge."""
    BOND_BALANCING = "bond-balancing", AssumptionKind.NOT_MODELLED
    """Members of a balance-tlb or balance-alb bond that are in different broadcast domains."""
    HOST_LOAD = "host-load", AssumptionKind.NOT_MODELLED
    """A delay on the lab's host that could have caused a pass, or disturbed corosync in a rehearsal."""
    INSTANT_COMPUTING = "instant-computing", AssumptionKind.NOT_MODELLED
    """The time for which your programs compute, if ``auto`` has selected virtual time."""
    KEPT_SETTING = "kept-setting", AssumptionKind.NOT_MODELLED
    """An old value that a reload of a host's network may keep."""
    READ_BACK_CHECK = "read-back-check", AssumptionKind.NOT_MODELLED
    """The runbook's checks of files, settings and services, which were not run."""
    UNCHECKED_ADDRESS = "unchecked-address", AssumptionKind.NOT_MODELLED
    """A new address without a cluster's node list, or a subnet or gateway that gets worse in one VLAN."""

    GENERIC_TRAFFIC = "generic-traffic", AssumptionKind.STAND_IN
    """A plain multicast stream replaces the cluster, because the input has no cluster configuration."""
    GENERIC_DISCOVERY = "generic-discovery", AssumptionKind.STAND_IN
    """Plain requests replace a discovery protocol."""
    PACKET_SIZE = "packet-size", AssumptionKind.STAND_IN
    """The packets are smaller than the real packets."""
    BUILT_IN_PROGRAM = "built-in-program", AssumptionKind.STAND_IN
    """A built-in implementation replaces an installed program. ``traffic`` is the cluster, and ``subject``
    names the situation in which corosync may differ, such as "partial-partition" or "lost-interface".
    """
    LOSS_DETECTION = "loss-detection", AssumptionKind.STAND_IN
    """The time at which corosync detects multicast loss depends on the real load."""
    RANDOM_OUTCOME = "random-outcome", AssumptionKind.STAND_IN
    """Other random values, which ``cause`` names, could reverse a pass. ``traffic`` is set if they did."""
    QUORUM_DEVICE = "quorum-device", AssumptionKind.STAND_IN
    """A built-in implementation replaces the quorum device."""
    FENCING_TIMERS = "fencing-timers", AssumptionKind.STAND_IN
    """Fencing is derived from documented timers."""
    HOST_PATH = "host-path", AssumptionKind.STAND_IN
    """A host's stack of interfaces is simplified."""
    HOST_BOND = "host-bond", AssumptionKind.STAND_IN
    """A host's bond is simplified. ``failover`` names the node if the bond's mode is replaced."""
    VXLAN_TUNNEL = "vxlan-tunnel", AssumptionKind.STAND_IN
    """A link replaces a VXLAN tunnel."""
    BOND_HASH = "bond-hash", AssumptionKind.STAND_IN
    """Real addresses, a real switch or other traffic may move the traffic to another member of a bond."""
    ARP_MONITOR = "arp-monitor", AssumptionKind.STAND_IN
    """The target or traffic of an ARP monitor is simplified, or a host combines it with ``miimon``."""
    LACP_RECOVERY = "lacp-recovery", AssumptionKind.STAND_IN
    """A bond's recovery depends on the phase of its LACP timers."""
    LAG_FAULT = "lag-fault", AssumptionKind.STAND_IN
    """A misconfigured port-channel is simplified."""
    LINK_FAULT = "link-fault", AssumptionKind.STAND_IN
    """A link with mismatched VLANs is simplified."""
    MLAG_PORT = "mlag-port", AssumptionKind.STAND_IN
    """An MLAG port-channel is simulated as a port of one peer."""
    MLAG_SIMPLIFIED = "mlag-simplified", AssumptionKind.STAND_IN
    """An MLAG pair is simplified further."""
    MLAG_PEER_LINK = "mlag-peer-link", AssumptionKind.STAND_IN
    """Frames bypass a peer link that is faulty or lacks their VLAN."""
    SILENT_LINK = "silent-link", AssumptionKind.STAND_IN
    """The spanning tree's reaction to a silent link is simplified."""
    FIX_SIDE_EFFECT = "fix-side-effect", AssumptionKind.STAND_IN
    """A fix has an effect that the simulation cannot verify."""
    KERNEL_VERSION = "kernel-version", AssumptionKind.STAND_IN
    """A pass depends on the kernel version of the Linux bridge ``switch``, or of ``node``."""
    COROSYNC_VERSION = "corosync-version", AssumptionKind.STAND_IN
    """The ``site`` runs another version of corosync than the ``lab``. ``subject`` names a known difference:
    "ping-timeout", "token-default" or "kronosnet".
    """
    REPLICA_STAND_IN = "replica-stand-in", AssumptionKind.STAND_IN
    """A replica replaces a node, switch, router or key."""
    REPLICA_INCOMPLETE = "replica-incomplete", AssumptionKind.STAND_IN
    """A replica lacks the real corosync or keepalived, a hypervisor, or a host bridge's spanning tree."""
    REAL_SWITCH_CARRIER = "real-switch-carrier", AssumptionKind.STAND_IN
    """A real switch keeps its carrier when the lab cuts a link."""
    REAL_SWITCH_PREDICTED = "real-switch-predicted", AssumptionKind.STAND_IN
    """In a prediction, a profile replaces the real switch."""
    SCALED_RATE = "scaled-rate", AssumptionKind.STAND_IN
    """A lab scales link rates down, and keeps the queueing delay."""
    BOUNDED_STORM = "bounded-storm", AssumptionKind.STAND_IN
    """The lab limits the storm of a loop."""
    RAPID_CONVERGENCE = "rapid-convergence", AssumptionKind.STAND_IN
    """RSTP converges immediately."""
    COMPUTED_TREE = "computed-tree", AssumptionKind.STAND_IN
    """A lab's pass depends on a Linux bridge that neither sends queries nor snoops until a port forwards."""
    PERMANENT_NEIGHBOURS = "permanent-neighbours", AssumptionKind.STAND_IN
    """Permanent entries replace neighbour resolution, which matters for the given ``cause``."""
    NEIGHBOUR_TIMERS = "neighbour-timers", AssumptionKind.STAND_IN
    """A pass can depend on the random expiry of a neighbour entry, or on timers that ``speed`` omits."""
    REASSEMBLY_MEMORY = "reassembly-memory", AssumptionKind.STAND_IN
    """Fragments may fill the reassembly memory of a receiver or a bridge, which is only estimated."""
    REASSEMBLY_TIMER = "reassembly-timer", AssumptionKind.STAND_IN
    """A lab with a ``speed`` cannot scale the timeout of a reassembly memory that could fill."""
    SHARED_MEMBERSHIP = "shared-membership", AssumptionKind.STAND_IN
    """Only in stored runs: the lab had a membership that a real host lacks."""
    SOURCE_LIMIT = "source-limit", AssumptionKind.STAND_IN
    """Only in stored runs: the lab had a limit on sources that a real host lacks."""
    ROUTER_FORWARDING = "router-forwarding", AssumptionKind.STAND_IN
    """The model and Linux forward differently at the ``router``."""
    STATIC_ROUTE = "static-route", AssumptionKind.STAND_IN
    """The ``router`` delivered a group without a usable join. Specify its ``forwarding``."""
    USERSPACE_ROUTER = "userspace-router", AssumptionKind.STAND_IN
    """The lab forwards multicast in place of the kernel of the ``router``."""
    LAB_ROUTES = "lab-routes", AssumptionKind.STAND_IN
    """Only in stored runs: the lab had routes that a real host lacks."""
    MISSING_SUBNET = "missing-subnet", AssumptionKind.STAND_IN
    """Only in stored runs: the lab's addresses lacked the subnet of a real host."""

    HOST_IDENTITY = "host-identity", AssumptionKind.GUESS
    """The host that a file describes."""
    INPUT_CHOICE = "input-choice", AssumptionKind.GUESS
    """The current input, among several versions."""
    NODE_DATA_MISSING = "node-data-missing", AssumptionKind.GUESS
    """The state of a node without an archive or a cluster status."""
    LOG_CLOCK = "log-clock", AssumptionKind.GUESS
    """The clock offset of a ``node``."""
    LOG_TIME = "log-time", AssumptionKind.GUESS
    """The order, year or time zone of log lines."""
    GENERIC_SWITCH = "generic-switch", AssumptionKind.GUESS
    """A switch without a configuration."""
    SWITCH_PLATFORM = "switch-platform", AssumptionKind.GUESS
    """The platform of a ``switch``."""
    CLUSTER_VLAN = "cluster-vlan", AssumptionKind.GUESS
    """The cluster's VLAN."""
    VLAN_ACTIVE = "vlan-active", AssumptionKind.GUESS
    """An undeclared VLAN is assumed to be active."""
    NODE_PLACEMENT = "node-placement", AssumptionKind.GUESS
    """The cabling of a ``node``."""
    NETWORK_PLACEMENT = "network-placement", AssumptionKind.GUESS
    """The cabling of a further cluster network."""
    QUORUM_DEVICE_PLACEMENT = "quorum-device-placement", AssumptionKind.GUESS
    """The cabling of the quorum server."""
    GATEWAY_PLACEMENT = "gateway-placement", AssumptionKind.GUESS
    """The port or VLAN of a gateway that is not in the input."""
    GATEWAY_MTU = "gateway-mtu", AssumptionKind.GUESS
    """A node is assumed to send its gateway no packet that exceeds the MTU of the path."""
    DHCP_SERVER = "dhcp-server", AssumptionKind.GUESS
    """An interface is assumed to get an address from DHCP or SLAAC after its VLAN or its path changes."""
    DISABLED_IPV6 = "disabled-ipv6", AssumptionKind.GUESS
    """An interface is assumed to get an IPv6 address, although a sysctl or a hook disables IPv6 on it."""
    INTERFACE_START = "interface-start", AssumptionKind.GUESS
    """An interface that the cluster begins to use is assumed to be up, although it may not start at boot."""
    LONE_ADDRESS = "lone-address", AssumptionKind.GUESS
    """A new address is assumed to be intended, although it is outside the subnet of the other nodes."""
    NAME_RESOLUTION = "name-resolution", AssumptionKind.GUESS
    """Whether DNS resolves a ring name that a member's /etc/hosts lacks."""
    SWITCH_LINK = "switch-link", AssumptionKind.GUESS
    """A link between the ``switch`` and its ``peer``."""
    LINK_PORTS = "link-ports", AssumptionKind.GUESS
    """The ports of a known link or node, or the carrier of a disabled ``card`` of a ``node``."""
    SUBNET = "subnet", AssumptionKind.GUESS
    """A subnet."""
    HOST_INTERFACE = "host-interface", AssumptionKind.GUESS
    """A host's cluster interface."""
    NETWORK_TOOL = "network-tool", AssumptionKind.GUESS
    """The network tool of a host, if the possible tools disagree."""
    USUAL_TOOL = "usual-tool", AssumptionKind.GUESS
    """A host with a vmbr bridge is assumed to use ifupdown2, like Proxmox VE. Specify ``--network-tool``."""
    UNCOMPARED_TOOL = "uncompared-tool", AssumptionKind.GUESS
    """A network tool that the harness has not been compared with is assumed to apply a setting as written.
    ``reversed_by`` lists the multicast options that NetworkManager may ignore.
    """
    ROOT_TIMERS = "root-timers", AssumptionKind.GUESS
    """A root bridge that may be missing from the input is assumed to have the default forward delay. Ports
    then block for 30 s instead of up to 60 s. Add the other switches, or use edge ports.
    """
    MTU = "mtu", AssumptionKind.GUESS
    """An MTU."""
    BOND_TIMERS = "bond-timers", AssumptionKind.GUESS
    """A bond's link monitoring interval or LACP rate."""
    INTERRUPTION_LENGTH = "interruption-length", AssumptionKind.GUESS
    """A switch command interrupts traffic for ``assumed_s``. Quorum survives ``survived_s``, or "any" time.
    """
    SNOOPING_STATE = "snooping-state", AssumptionKind.GUESS
    """Whether snooping is active."""
    QUERIER = "querier", AssumptionKind.GUESS
    """Whether a querier is active."""
    VXLAN_PORT = "vxlan-port", AssumptionKind.GUESS
    """A VXLAN without a ``port`` uses 4789, although a filter matches 8472, the default of Linux."""
    ACL_MATCH = "acl-match", AssumptionKind.GUESS
    """Whether an entry of an access list matches."""
    FIREWALL_INPUT = "firewall-input", AssumptionKind.GUESS
    """The meaning of an ambiguous listing, or with ``subject`` "firewalld", its state and default zone."""
    CONNECTION_TRACKING = "connection-tracking", AssumptionKind.GUESS
    """A closed kronosnet port is assumed to work, because the firewall accepts established connections."""
    TRANSPORT = "transport", AssumptionKind.GUESS
    """The corosync transport."""
    CLUSTER_DEFAULT = "cluster-default", AssumptionKind.GUESS
    """A node ID or the quorum provider."""
    IMAGE_TAG = "image-tag", AssumptionKind.GUESS
    """A registry tag or a Debian suite is assumed to still name the cached image."""
    FENCING_POLICY = "fencing-policy", AssumptionKind.GUESS
    """The fencing policy. ``evidence`` is "strong" if a host has a vmbr bridge or a file of Proxmox VE."""
    PREDICTED_FAILURE = "predicted-failure", AssumptionKind.GUESS
    """A failure that depends on guessed input, or a broken need that the model does not show."""

    FILE_NOT_READ = "file-not-read", AssumptionKind.NOT_PARSED
    """A missing or unreadable file, or a part of it."""
    LINE_NOT_PARSED = "line-not-parsed", AssumptionKind.NOT_PARSED
    """A line. ``subject`` is "stock-include" for the include of interfaces.d, or "zone" for firewalld."""
    MULTICAST_LINE_NOT_PARSED = "multicast-line-not-parsed", AssumptionKind.NOT_PARSED
    """An IGMP or PIM command."""
    FIREWALL_NOT_PARSED = "firewall-not-parsed", AssumptionKind.NOT_PARSED
    """A firewall rule or table."""
    CLUSTER_KEY_UNKNOWN = "cluster-key-unknown", AssumptionKind.NOT_PARSED
    """A key of a cluster configuration."""

    PROFILE_VALUE = "profile-value", AssumptionKind.VENDOR_DEFAULT
    """The value of a ``setting`` in a ``profile``. ``behaviour`` names the mechanism that it controls, and
    ``timeout_s`` is the value of a timer.
    """
    ACL_DEFAULT = "acl-default", AssumptionKind.VENDOR_DEFAULT
    """The way in which a platform applies an access list."""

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


def summarize(assumptions: Iterable[Assumption], *, limit: int | None = MAX_SHOWN) -> Iterator[str]:
    """Yield one line for each of the ``ranked_groups``, or with ``limit=None`` for each assumption."""
    if limit is None:
        order = list(AssumptionKind)
        yield from map(str, sorted(dict.fromkeys(assumptions), key=lambda entry: order.index(entry.kind)))
    else:
        yield from summarize_groups(ranked_groups(assumptions, limit), limit)


def merge_group(group: Sequence[Assumption]) -> Assumption:
    """Return the first assumption of a group for display, with the number of the others."""
    first, *similar = group
    return replace(first, reason=f"{first.reason} (and {len(similar)} similar)") if similar else first


def summarize_groups(groups: Sequence[Sequence[Assumption]], limit: int, hint: str = "") -> Iterator[str]:
    """Yield a line for each of the first groups, and then the number of omitted assumptions with a hint."""
    yield from (str(merge_group(group)) for group in groups[:limit])
    if omitted := sum(map(len, groups[limit:])):
        yield f"and {omitted} more{hint}"
