"""Selects the collected files and command output that describe a host's network.

The running state takes precedence over the configuration files, because the running state determines how the
cluster's traffic is handled.
"""

import json
import posixpath
import re
from collections.abc import Callable, Collection, Iterator, Sequence
from contextlib import suppress
from dataclasses import dataclass, field

from _mcast.assumptions import Assumption, AssumptionCode
from ..diagnosis.topics.hosts.host_state import HostFacts
from ..facts.hosts import BridgeVlans, Interface
from ..facts.observation import Fact
from .bundles import InputFileError, Inputs, Member, MemberKind
from .bundles.content import from_bytes
from .bundles.file_sets import join_network_files
from .configs.linux.running_state import RUNNING_STATE, Listings, build_device, missing_part
from .configs.read import Configuration
from .live_commands import LIVE_NETWORK, LiveNetwork, parse_live_commands
from .outputs.base.parsed_output import ParsedOutput
from .outputs.base.records import Record, records

CLUSTER_FILES = (
    "/etc/corosync/corosync.conf",
    "/etc/pve/corosync.conf",
    "/etc/cluster/cluster.conf",
    "/etc/pve/cluster.conf",
)
"""The cluster configuration paths in order of preference. Proxmox VE copies its files out of /etc/pve."""
_RUNNING_STATE = "running state"
_NETWORK_FILE = re.compile(r"/(?:network/|netplan/|system-connections/|network-scripts/)(?!ifcfg-lo$)")
_STATE = re.compile(
    r"ip(?: -(?![6o])\w+)* (?:link|a(?:ddr(?:ess)?)?|rule|route)(?: show| list)?(?: table all)?"
    r"|bridge(?: -\w+)* vlan(?: show)?"
)
"""Matches the commands that list the interfaces, VLANs, routes or routing rules of a host in full."""
_GROUPS = re.compile(r"bridge(?=.* -j)(?: -\w+)* mdb(?: show)?")
_QUEUES = re.compile(r"tc(?=.* -j)(?: -\w+)* qdisc(?: show)?")
_DAMAGED = "this listing is damaged or has an unknown format"
_FIREWALL = re.compile(r"(?P<tool>(?:ip6?|eb)tables)\b(?P<rest>.*)|nft\b.* ruleset")
_NEIGHBOURS = re.compile(r"lldpctl|lldpcli\b.*")
_HANDLE = re.compile(r" # handle \d+$", re.MULTILINE)
_LEGACY_WARNING = re.compile(r"^# Warning: ip6?tables-legacy.*", re.MULTILINE)
_NO_FIREWALL = "the input has no listing of this host's firewall, so it is assumed to be open"
_FRONT_END_ONLY = (
    "the model assumes an open firewall, because it cannot import firewalld or ufw listings; "
    "only the diagnosis rules evaluate them"
)


@dataclass(frozen=True, slots=True, kw_only=True)
class RunningState(Member):
    """The running state of a host, which is already parsed. Its text is a transcript for quoting."""

    configuration: Configuration = field(repr=False, compare=False)
    listings: Listings = field(repr=False, compare=False)

    def mixed_with(self, other: RunningState, lines: Collection[str]) -> RunningState:
        """Return a state with the settings that ``lines`` selects from this transcript and from another."""
        return _running_state(self, self.name, self.listings, other.listings, only=frozenset(lines))


@dataclass(slots=True, kw_only=True)
class Selection:
    """The input files to parse as configurations, with assumptions and notes about their selection."""

    members: list[Member] = field(default_factory=list)
    assumptions: list[Assumption] = field(default_factory=list)
    notes: list[str] = field(default_factory=list)
    state_lines: set[tuple[str, int]] = field(default_factory=set)
    """The source and the line number of each interface and bridge port in a running state."""

    def assume(self, file: str, reason: str) -> None:
        """Record that a file or a part of a host's state is not available to the importer."""
        self.assumptions.append(AssumptionCode.FILE_NOT_READ.assumption(file=file, reason=reason))

    def add_running_state(self, origin: Member, root: str, listings: Listings) -> None:
        """Add the running state of the host of ``origin``, with an assumption if it is incomplete."""
        running = _running_state(origin, f"{root}[{_RUNNING_STATE}]", listings)
        self.members.append(running)
        facts = (*listings.state.all(Interface), *listings.state.all(BridgeVlans))
        self.state_lines.update((fact.at.source, fact.at.line) for fact in facts if fact.at)
        if missing := missing_part(listings.state):
            self.assume(running.name, f"the running state is incomplete, because it does not show {missing}")


def select_members(
    inputs: Inputs,
    persistent: Collection[str],
    parse: Callable[[Member], ParsedOutput],
    live_commands: Sequence[Member] = (),
) -> Selection:
    """Return the standalone files, and each host's interfaces, firewall, neighbours and cluster file.

    For the hosts in ``persistent``, the configuration files take precedence over the running state. ``parse``
    parses one listing, and lets the caller share the results with the diagnosis. The running state
    includes the effect of the ``live_commands``.
    """
    selection = Selection(assumptions=list(inputs.assumptions), notes=list(inputs.notes))
    failed = {gap.name for gap in inputs.unread if gap.status == "failed"}
    hosts: dict[str, list[Member]] = {snapshot.name: [] for snapshot in inputs.snapshots}
    for member in inputs.members:
        if not (member.command or member.snapshot) or (member.is_named and not member.command):
            selection.members.append(member)
        elif member.name not in failed:
            root = member.snapshot.name if member.snapshot else member.name.removesuffix(member.path)
            hosts.setdefault(root, []).append(member)
    snapshots = {snapshot.name for snapshot in inputs.snapshots}
    for root, members in hosts.items():
        state = _observed_state(selection, members, parse)
        for file in live_commands:
            if file.path == LIVE_NETWORK and file.snapshot is not None and file.snapshot.name == root:
                network = LiveNetwork(state)
                network.run(parse_live_commands(file.text().splitlines()))
                state = network.state
        prefers_files = any(m.host in persistent for m in members)
        _add_interfaces(selection, root, members, state, prefers_files=prefers_files)
        _add_firewall(selection, root, members, is_expected=root in snapshots)
        selection.members += (m for m in members if _NEIGHBOURS.fullmatch(m.command) and m.size)
        clusters = [member for path in CLUSTER_FILES for member in members if member.path == path]
        selection.members += clusters[:1]
        if len(clusters) > 1 and clusters[0].text().split() != clusters[1].text().split():
            selection.assume(clusters[1].name, f"this file differs from {clusters[0].path}, which is used")
    return selection


def network_files(members: Sequence[Member]) -> list[Member]:
    """Return the files that configure a host's interfaces at boot, excluding generated copies."""
    files = [m for m in members if m.kind is MemberKind.CONFIGURATION and _NETWORK_FILE.search(m.path)]
    has_netplan = any("/netplan/" in member.path for member in files)
    files = [member for member in files if not (has_netplan and "netplan-" in member.path)]
    return sorted(files, key=lambda member: member.path)


def applied_network_files(inputs: Inputs) -> set[Member]:
    """Return the network files of the hosts whose archives record the state that these files have produced.

    A hook can change the links, the routes and the firewall, so the archive must list all of them.
    """
    applied: set[Member] = set()
    for snapshot in inputs.snapshots:
        members = [member for member in inputs.members if member.snapshot == snapshot]
        commands = [member.command for member in members]
        listings = " ".join(filter(_STATE.fullmatch, commands))
        has_network = all(word in listings for word in (" link", " addr", " route"))
        has_firewall = any(map(_FIREWALL.fullmatch, (*commands, *snapshot.absent)))
        has_gap = any(gap.host == snapshot.host and _lists_state(gap.command) for gap in inputs.unread)
        if has_network and has_firewall and not has_gap:
            applied.update(network_files(members))
    return applied


def unsourced_files(inputs: Inputs) -> set[str]:
    """Return the names of the archives' files in ``interfaces.d`` that no source line includes."""
    names: set[str] = set()
    for snapshot in inputs.snapshots:
        files = network_files([member for member in inputs.members if member.snapshot == snapshot])
        fragments = {member.name for member in files if "/interfaces.d/" in member.path}
        if fragments:
            with suppress(InputFileError):  # The parser reports an unreadable file.
                used = dict(join_network_files("", files).starts)
                names |= fragments - used.keys()
    return names


def _lists_state(command: str) -> bool:
    return bool(_STATE.fullmatch(command) or _FIREWALL.fullmatch(command))


def _add_interfaces(
    selection: Selection, root: str, members: Sequence[Member], state: HostFacts, *, prefers_files: bool
) -> None:
    has_addresses = any(interface.addresses is not None for interface in state.interfaces.values())
    missing = missing_part(state)
    files = network_files(members)
    if has_addresses and not (files and (missing or prefers_files)):
        groups, queues = (_json_records(selection, members, command) for command in (_GROUPS, _QUEUES))
        selection.add_running_state(members[0], root, Listings(state=state, groups=groups, queues=queues))
        if files:
            selection.notes.append(f"{root}: the running state is used instead of {_paths(files)}")
    elif files:
        joined = join_network_files(root, files)
        selection.members.append(joined)
        for name in sorted({member.name for member in files} - dict(joined.starts).keys()):
            selection.notes.append(f"{name}: this file is ignored, because no source line includes it")
        if has_addresses and not prefers_files:
            reason = (
                f"{_paths(files)} is used instead of the running state, because it does not show {missing}"
            )
            selection.assumptions.append(AssumptionCode.INPUT_CHOICE.assumption(file=root, reason=reason))
    elif not members or members[0].snapshot:
        selection.assume(
            root, "the input shows neither the interfaces nor the network configuration of this host"
        )


def recorded_network(members: Sequence[Member], parse: Callable[[Member], ParsedOutput]) -> LiveNetwork:
    """Return the network that the listings of one host show."""
    return LiveNetwork(_observed_state(Selection(), members, parse))


def _observed_state(
    selection: Selection, members: Sequence[Member], parse: Callable[[Member], ParsedOutput]
) -> HostFacts:
    """Parse the listings of a host's interfaces, routes and kernel settings, as the diagnosis does."""
    facts: list[Fact] = []
    for member in members:
        if is_sysctl(member) or _STATE.fullmatch(member.command):
            reading = parse(member)
            facts += reading.facts
            # sysctl prints errors between the values, for the settings that it cannot read.
            if reading.unknown and not (is_sysctl(member) and reading.sections):
                selection.assume(member.name, _DAMAGED)
    return HostFacts("", facts)


def is_sysctl(member: Member) -> bool:
    """Return whether an input file lists a host's kernel settings."""
    return member.command.startswith("sysctl") or member.item == "commands/sysctl.txt"


def _json_records(selection: Selection, members: Sequence[Member], command: re.Pattern[str]) -> list[Record]:
    found: list[Record] = []
    for member in members:
        if command.fullmatch(member.command):
            try:
                found += records(json.loads(member.text().strip() or "[]"))
            except ValueError, RecursionError:
                selection.assume(member.name, _DAMAGED)
    return found


def _running_state(
    origin: Member, name: str, *listings: Listings, only: Collection[str] | None = None
) -> RunningState:
    device, coverage = build_device(name, *listings, only=only)
    transcript = "".join(f"{line.text}\n" for line in coverage.lines).encode(errors="replace")
    return RunningState(
        name=name,
        opener=from_bytes(transcript),
        size=len(transcript),
        host=origin.host,
        command=_RUNNING_STATE,
        item=_RUNNING_STATE,
        snapshot=origin.snapshot,
        listings=listings[0],
        platforms=(RUNNING_STATE.name,),
        configuration=Configuration(platform=RUNNING_STATE, device=device, coverage=coverage),
    )


def _paths(files: Sequence[Member]) -> str:
    folder = posixpath.commonpath([member.path.lstrip("/") for member in files])
    return files[0].path if len(files) == 1 else f"the network configuration in /{folder}"


def _add_firewall(selection: Selection, root: str, members: Sequence[Member], *, is_expected: bool) -> None:
    listings = list(_firewall_listings(members))
    if is_expected and not any(member.command.startswith(("iptables", "nft")) for member in listings):
        has_front_end = any(member.command.startswith(("firewall-cmd", "ufw")) for member in members)
        selection.assume(root, _FRONT_END_ONLY if has_front_end else _NO_FIREWALL)
    for member in listings:
        text = _HANDLE.sub("", member.text())
        if any("-legacy" in other.command for other in listings):
            text = _LEGACY_WARNING.sub("", text)
        if " -t security" in member.command:  # Its chains are indistinguishable from filter chains.
            if re.search(r"\b(?:DROP|REJECT)\b", text):
                selection.assume(member.name, "the rules of the security table are not evaluated")
        elif (
            any(line.strip() and not line.startswith("#") for line in text.splitlines()) or "Warning" in text
        ):
            selection.members.append(member.with_text(text))


def _firewall_listings(members: Sequence[Member]) -> Iterator[Member]:
    """Yield the most precise listing of each firewall table. The draft later removes duplicates from nft."""
    matches = [(member, match) for member in members if (match := _FIREWALL.fullmatch(member.command))]
    saved = {match["tool"] for member, match in matches if "-save" in member.command}
    has_filter = any(member.command.startswith("iptables -t filter") for member, _ in matches)
    for member, match in matches:
        tool = match["tool"]
        if (
            tool is None
            or "-save" in member.command
            or (tool == "iptables" and tool not in saved and (" -t " in member.command or not has_filter))
        ):
            yield member
