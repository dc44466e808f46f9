"""Load the files, folders, archives and pasted text that a command is given into one site.

Every command that reads configurations or command output starts here, so all of them use and ignore the same
files. The input may be incomplete, and each part of the site is parsed when it is first needed.
"""

import hashlib
import os
import re
import shlex
from collections.abc import Callable, Collection, Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass, field, replace
from functools import cached_property
from pathlib import Path

from _mcast.assumptions import Assumption, AssumptionCode
from _mcast.config.cluster import ClusterConfig
from _mcast.scenario import profiles
from _mcast.scenario.file_names import SUFFIXES
from ..diagnosis.fact_index import FactIndex
from ..diagnosis.topics.hosts.host_paths import stopped_hosts
from ..facts.hosts import BridgeVlans, Interface
from ..facts.observation import Fact
from ..facts.traffic import CorosyncVersion
from ..model.ceph import CephConfig
from ..model.changes import NO_CONDITIONS, AddressRemoval, FaultConditions
from ..model.flows import Flow
from ..model.hosts import VirtualAddress
from ..model.neighbours import unmatched_cables
from ..site_options import NO_OPTIONS, SiteOptions
from .bundles import STDIN, InputFileError, Inputs, Member, MemberKind, open_inputs
from .bundles.file_sets import NetworkFiles
from .bundles.limits import MAX_CONFIGURATION_BYTES
from .bundles.service_files import firewalld_item, is_proxmox_service_file
from .cluster_inputs.auth_keys import key_differences
from .cluster_inputs.config_copies import choose_cluster, cluster_differences
from .cluster_inputs.hosts_files import host_addresses
from .cluster_inputs.interface_faults import missing_addresses, tag_differences
from .cluster_inputs.node_identity import identify_nodes, node_aliases
from .cluster_inputs.pasted_listings import add_pasted_hosts
from .configs.base.line_coverage import LineStatus
from .configs.pasted import with_host
from .configs.read import Configuration
from .draft.evidence import Evidence
from .draft.hosts.uplinks import is_host
from .draft.measured_profiles import MeasuredSwitch
from .draft.nodes import known_nodes
from .draft.progress import named_switches
from .file_parser import FileParser, FileStatus, InputFile, digest_of
from .host_inputs import Selection, select_members
from .material import Material, parse_members
from .network_tools import recorded_network_tool
from .observed_state import observed_faults
from .outputs.read import read as read_outputs
from .pastes import split_pastes
from .service_inputs import (
    FirewalldFolder,
    choose_ceph,
    firewalld_folders,
    firewalld_rules,
    virtual_addresses,
)
from .switch_state import hidden_mtus, reported_mtus, with_reported_mtus
from .unrelated_files import restore_unrelated, set_aside_unrelated

_NOT_CURRENT = re.compile(
    r"(?:~|,v|\.(?:bak|old|orig|swp|(?P<text>md|rst|html?)|pdf|png|jpe?g|svg|docx|xlsx|vsdx))$", re.IGNORECASE
)
"""Matches the names of old copies and documents, whose configurations are not in use."""
_CHECKSUMS = (".sha256", ".md5")
_REPORT_MARK = b'<meta name="generator" content="multicast-harness">'
_HEAD_BYTES = 4096


@dataclass(frozen=True, slots=True, kw_only=True)
class Network:
    """Devices, their cluster and their command output, in which each node has a single name."""

    devices: list[Configuration]
    cluster: ClusterConfig | None
    evidence: Evidence


@dataclass(kw_only=True)
class Site:
    """The switches, hosts, cluster and command output in the input of a command.

    ``inputs`` excludes the ignored files, whereas ``given`` lists all files in the ``arguments``.
    ``options`` holds the facts that the user specified. The hosts in ``persistent`` are described by their
    configuration files instead of their running state. A copy made with ``replace`` shares the parser.
    """

    inputs: Inputs
    given: tuple[Member, ...]
    earlier_results: tuple[Assumption, ...] = ()
    """The ignored scenarios and reports. They cannot hide a setting, so for the model they are only notes."""
    arguments: tuple[str, ...] = ()
    options: SiteOptions = NO_OPTIONS
    persistent: Collection[str] = ()
    parser: FileParser = field(default_factory=FileParser)
    flows: tuple[Flow, ...] = ()
    """The multicast flows that the user specified."""
    measured: Mapping[str, MeasuredSwitch] = field(default_factory=dict)
    """The measured profiles of ``options``, keyed by switch name."""
    file_keys: Mapping[str, str] = field(default_factory=dict)
    """For a comparison, the key of each file that replaces a file with another name."""
    edited_rule_files: tuple[Member, ...] = ()
    """For a comparison, the rule files of archives that ``inputs`` has replaced with their loaded rules."""
    live_commands: tuple[Member, ...] = ()
    """For a comparison, the files with commands that change only the running state of their hosts."""
    key_sources: Mapping[str, str] = field(default_factory=dict)
    """For a written fix, the host from which each host copies corosync's key."""
    address_removals: tuple[AddressRemoval, ...] = ()
    """For a written fix, the addresses of nodes that other devices give up."""
    conditions: FaultConditions = NO_CONDITIONS
    """For a written fix, the conditions under which its diagnosis has reproduced the fault."""

    def parse(self, member: Member) -> InputFile:
        """Return the configurations in a file, for the platform that the user specified, if any."""
        return self.parser.file(member, self.options.platform)

    def outputs(self, on_progress: Callable[[str], None] = lambda _: None) -> Material:
        """Return the facts in all files. Raises InputFileError if a named file cannot be read."""
        inputs = replace(self.inputs, guesses=(*self.inputs.guesses, *self.earlier_results))
        return parse_members(inputs, self.parser, on_progress, self.flows)

    @cached_property
    def _state(self) -> Material:
        """The facts in the files that can show the current state. ``check`` reports unreadable files."""
        members = tuple(filter(_may_show_state, self.inputs.members))
        # Searching switch configurations for command output is slow, and needless if no other file has any.
        others = tuple(member for member in members if not _is_plain_switch(self.parse(member)))
        state = parse_members(replace(self.inputs, members=others), self.parser, lambda _: None)
        sections = (section for reading in state.readings for section in reading.sections)
        if others == members or all(section.is_configuration for section in sections):
            return state
        return parse_members(replace(self.inputs, members=members), self.parser, lambda _: None)

    @cached_property
    def selection(self) -> Selection:
        """The files that describe the network."""
        selection = select_members(self.inputs, self.persistent, self.parser.output, self.live_commands)
        pasted: dict[Member, Sequence[Fact]] = {}
        for reading in self._state.readings:
            member = self._state.members.get(reading.source)
            is_listing = any(isinstance(fact, Interface | BridgeVlans) for fact in reading.facts)
            if is_listing and member and not member.command:
                pasted[member] = reading.facts
        if pasted:
            configured = replace(self)  # the site without the listings
            configured.files = [self.parse(member) for member in selection.members]
            add_pasted_hosts(selection, pasted, configured.hosts, configured.cluster)
        return selection

    @cached_property
    def files(self) -> list[InputFile]:
        """The selected files with their configurations. A caller can assign files that it has parsed."""
        return with_reported_mtus([self.parse(member) for member in self.selection.members], self.switch_mtus)

    @cached_property
    def switch_mtus(self) -> dict[str, int]:
        """The MTU of each switch whose ``show system mtu`` is in the input."""
        return reported_mtus(self._state.facts)

    def with_status(self, *statuses: FileStatus) -> list[InputFile]:
        """Return the selected files that have one of the given statuses."""
        return [file for file in self.files if file.status in statuses]

    @property
    def unknown(self) -> list[InputFile]:
        """The files that the user named, but that are neither a configuration nor command output."""
        files = self.with_status(FileStatus.EMPTY, FileStatus.UNRECOGNISED, FileStatus.UNSUPPORTED)
        return [file for file in files if file.member.is_named and not file.member.command]

    def reject_scenarios(self) -> None:
        """Raise InputFileError if the user named a scenario file."""
        for member in self.given:
            if member.is_named and member.name.endswith(SUFFIXES):
                raise InputFileError(
                    f"{member.name} is a scenario file, not a configuration; to predict its results, run: "
                    f"mcast predict {shlex.quote(member.name)}"
                )

    def check(self) -> None:
        """Raise InputFileError or ScenarioError if a named file is unreadable or a cluster file is invalid.

        A node's invalid copy of the cluster configuration is tolerated if there is a valid one.
        """
        for file in self.files:
            is_tolerated = file.status is FileStatus.INVALID and file.member.command and self.cluster
            if file.error is not None and not is_tolerated:
                raise file.error

    @cached_property
    def _network(self) -> Network:
        chosen = choose_cluster(self.files)
        devices: list[Configuration] = []
        evidence = Evidence()
        for file in self.files:
            is_other_copy = file.cluster and file.member.command and file is not chosen
            devices += () if is_other_copy else file.configurations
            evidence.add(file.evidence)
        return self.identify(devices, chosen.cluster if chosen else None, evidence)

    @property
    def devices(self) -> list[Configuration]:
        """The configurations of the switches, the hosts and the cluster, in input order."""
        return self._network.devices

    @property
    def switches(self) -> list[Configuration]:
        """The configurations of the switches."""
        return [found for found in self.devices if found.platform.profile]

    @property
    def hosts(self) -> list[Configuration]:
        """The network configurations of the hosts."""
        return list(filter(is_host, self.devices))

    @property
    def cluster(self) -> ClusterConfig | None:
        """The cluster configuration that applies to all nodes, if there is one."""
        return self._network.cluster

    @cached_property
    def evidence(self) -> Evidence:
        """The neighbour tables, the firewall listings, and the rules that the files of firewalld specify."""
        listed = self._network.evidence
        return replace(
            listed, rules=[*listed.rules, *firewalld_rules(self.firewalld, self.hosts, listed.rules)]
        )

    def identify(
        self, devices: Sequence[Configuration], cluster: ClusterConfig | None, evidence: Evidence
    ) -> Network:
        """Resolve the addresses of the cluster's nodes, and name each collected host after its node."""
        aliases: dict[str, str] = {}
        if cluster is not None:
            collected = {member.host for member in self.inputs.members if member.command} - {""}
            hosts = [found for found in devices if is_host(found) and found.device.host in collected]
            cluster = identify_nodes(cluster, hosts, self.host_addresses)
            aliases = dict(node_aliases(cluster, hosts))
        # This sysctl exists only if br_netfilter is loaded.
        filters_bridged = {
            found.device.host: bool(found.device.kernel.get("net.bridge.bridge-nf-call-iptables"))
            for found in devices
            if found.device.kernel
        }
        renamed = Evidence()
        for rules in evidence.rules:
            host = aliases.get(rules.host, rules.host)
            renamed.rules.append(replace(rules, host=host, filters_bridged=filters_bridged.get(rules.host)))
        for seen in evidence.neighbours:
            renamed.neighbours.append(replace(seen, host=aliases.get(seen.host, seen.host)))
        named = []
        for found in devices:
            alias = aliases.get(found.device.host)
            named.append(with_host(found, alias) if alias and is_host(found) else found)
        return Network(devices=named, cluster=cluster, evidence=renamed)

    @cached_property
    def host_addresses(self) -> dict[str, str]:
        """The IPv4 address of each lower-case name on which all copies of /etc/hosts agree."""
        return host_addresses(self.inputs.members)

    @cached_property
    def corosync_versions(self) -> set[int]:
        """The major versions of corosync that the command output shows."""
        return {fact.major for fact in self._corosync_version_facts()}

    @cached_property
    def corosync_releases(self) -> tuple[str, ...]:
        """The complete versions of corosync that the command output shows, or else its major versions."""
        releases = {fact.release for fact in self._corosync_version_facts() if fact.release}
        return tuple(sorted(releases or map(str, self.corosync_versions)))

    def _corosync_version_facts(self) -> list[CorosyncVersion]:
        facts = (fact for reading in self._state.readings for fact in reading.facts)
        return [fact for fact in facts if isinstance(fact, CorosyncVersion)]

    @cached_property
    def stopped_hosts(self) -> tuple[str, ...]:
        """The hosts whose archives show that corosync is not running."""
        if not self.inputs.snapshots:
            return ()
        return tuple(filter(None, stopped_hosts(FactIndex(self._state.facts))))

    @cached_property
    def ceph(self) -> CephConfig | None:
        """The networks and monitors of Ceph, if the input has a ceph.conf."""
        return choose_ceph(self.inputs, self.host_addresses)

    @cached_property
    def virtual_addresses(self) -> tuple[VirtualAddress, ...]:
        """The addresses in all copies of keepalived.conf."""
        found = virtual_addresses(self._state.readings, known_nodes(self.hosts, self.cluster))
        return tuple(replace(entry, host=self.aliases.get(entry.host, entry.host)) for entry in found)

    @cached_property
    def aliases(self) -> dict[str, str]:
        """The name that the site uses for each collected host, which can be that of its cluster node."""
        collected = {member.name: member.host for member in (file.member for file in self.files)}
        names = {collected.get(found.coverage.source, ""): found.device.host for found in self.hosts}
        return {host: name for host, name in names.items() if host and name}

    @cached_property
    def firewalld(self) -> list[FirewalldFolder]:
        """The copies of /etc/firewalld."""
        return firewalld_folders(self.inputs, self.aliases)

    @cached_property
    def faults(self) -> list[Assumption]:
        """The faults that the input shows, but that a scenario drafted from it may not contain."""
        imported = set(self.selection.state_lines)
        for file in self.files:
            source = "" if file.member.name == STDIN else file.member.name
            imported.update((source, number) for number in file.output_lines)
        size = len(self.cluster.nodes) if self.cluster else 0
        faults = observed_faults(self._state, size=size, imported=imported)
        if self.cluster and not self.switches:
            faults += tag_differences(self.cluster, self.hosts)
        return faults

    @property
    def assumptions(self) -> list[Assumption]:
        """The observed faults and the assumptions about the input."""
        # A single file may be an excerpt, and the importer represents a running state without the address.
        complete = {
            file.member.name
            for file in self.files
            if isinstance(file.member, NetworkFiles) and file.member.command
        }
        hosts = [found for found in self.hosts if found.coverage.source in complete]
        missing = missing_addresses(self.cluster, hosts) if self.cluster else ()
        return [*self.faults, *missing, *self.input_assumptions]

    @property
    def input_assumptions(self) -> list[Assumption]:
        """The assumptions about ignored, incomplete and contradictory input, except for ``unknown`` files."""
        unknown = {file.name for file in self.unknown}
        unused = (file.assumption for file in self.files if _is_gap(file) and file.name not in unknown)
        differences = cluster_differences(self.files)
        unknown_mtus = hidden_mtus(self.switches, self.hosts)
        return [*self.selection.assumptions, *unused, *differences, *self.conflicts, *unknown_mtus]

    @property
    def conflicts(self) -> Iterator[Assumption]:
        """The assumptions about unusable cabling, differing keys and duplicate switch names."""
        yield from (entry for file in self.files for entry in file.evidence.ignored)
        switches = {name: found.device for name, found in named_switches(self.switches).items()}
        nodes = known_nodes(self.hosts, self.cluster)
        yield from unmatched_cables(switches, self.evidence.neighbours, nodes)
        if self.cluster:
            # A rollout evaluates the keys that a written fix replaces.
            yield from key_differences(m for m in self.inputs.members if m.host not in self.key_sources)
        listed = {member.name for member in self.inputs.members if not member.is_named}
        first: dict[str, str] = {}
        for switch in (found for found in self.switches if found.device.host):
            source = switch.coverage.source
            other = first.setdefault(switch.device.host.lower(), source)
            if other != source and (source in listed or other in listed):
                reason = f"{other} has the same host name; the two files are assumed to be different switches"
                yield AssumptionCode.HOST_IDENTITY.assumption(file=source, reason=reason)

    @property
    def checksums(self) -> dict[str, str]:
        """A short checksum of the files in each argument, except for logs. Standard input has none."""
        if STDIN in self.arguments:
            return {}
        checksums = {}
        files = [*dict.fromkeys(member.whole for member in self.inputs.members), *self.inputs.unparsed]
        for argument in self.arguments:
            root, digests = Path(argument).as_posix(), []
            for member in files:
                is_inside = root in {".", member.name} or member.name.startswith((f"{root}/", f"{root}["))
                if is_inside and member.kind not in {MemberKind.LOG, MemberKind.CAPTURE}:
                    digests.append(digest_of(member))
            checksums[argument] = hashlib.sha256(b"".join(sorted(digests))).hexdigest()[:8]
        return checksums

    @property
    def notes(self) -> list[str]:
        """The remarks about input that does not describe the network."""
        logs = (f"{file.name}: {file.problem}" for file in self.with_status(FileStatus.LOG))
        results = (f"{entry.file}: {entry.reason}" for entry in self.earlier_results)
        return [*self.selection.notes, *logs, *results]


def load_site(
    names: Iterable[str | os.PathLike[str]], options: SiteOptions = NO_OPTIONS, *, skip_damaged: bool = False
) -> Site:
    """Open the named files, folders and archives, as ``open_inputs`` does. Raises InputFileError."""
    arguments = tuple(os.fspath(name) for name in names)
    return replace(site_of(open_inputs(arguments, skip_damaged=skip_damaged), options), arguments=arguments)


def reject_nested_copy(outer: Site, other: Site) -> None:
    """Raise InputFileError if one version of a site has a copy of the other version in a subfolder.

    ``cp -r old new`` creates that layout if ``new`` exists. Every device would then be read twice.
    """
    files, originals = _files_in_folder(outer), _files_in_folder(other)
    if files.keys().isdisjoint(originals):
        return  # The files have only moved.
    other_name, first = Path(other.arguments[0]).resolve().name, min(originals)
    for path in sorted(files):
        folder = path.removesuffix(f"/{first}")
        if folder == path or not all(f"{folder}/{name}" in files for name in originals):
            continue
        is_identical = all(
            digest_of(files[f"{folder}/{name}"]) == digest_of(originals[name]) for name in originals
        )
        if is_identical or Path(folder).name == other_name:
            problem = f"{outer.arguments[0]} contains a copy of {other.arguments[0]}"
            raise InputFileError(f"{problem}; move {Path(outer.arguments[0], folder)} out of that folder")


def _files_in_folder(site: Site) -> dict[str, Member]:
    """Return the files of a site that was loaded from one folder, by their relative paths."""
    root = Path(site.arguments[0])
    files = {}
    for member in site.inputs.members:
        if root in Path(member.name).parents:
            files[Path(member.name).relative_to(root).as_posix()] = member
    return files


def site_of(inputs: Inputs, options: SiteOptions = NO_OPTIONS) -> Site:
    """Return the site in opened inputs, after removing the files that no command should read."""
    used, results = _current_inputs(set_aside_unrelated(inputs))
    parser = FileParser(options.network_tool or recorded_network_tool(used.members))
    return Site(inputs=used, given=inputs.members, earlier_results=results, options=options, parser=parser)


def with_restored_files(site: Site, names: Collection[str]) -> Site:
    """Return a site that uses some of the files that it has set aside as unrelated to the network."""
    if not names:
        return site
    members = site.inputs.members
    inputs = restore_unrelated(site.inputs, names)
    added, results = _current_inputs(replace(inputs, members=inputs.members[len(members) :]))
    inputs = replace(added, members=(*members, *added.members))
    return replace(site, inputs=inputs, earlier_results=(*site.earlier_results, *results))


def _current_inputs(inputs: Inputs) -> tuple[Inputs, tuple[Assumption, ...]]:
    """Return the inputs without old copies and documents, and the assumptions about ignored results."""
    kept, results, guesses = [], [], list(inputs.guesses)
    for member in inputs.members:
        is_loose = not (member.is_named or member.command or member.snapshot or _is_hook(member))
        if member.name.endswith(SUFFIXES) or _is_report(member):
            reason = "this file is a scenario or an mcast report, and is ignored"
            results.append(AssumptionCode.FILE_NOT_READ.assumption(file=member.name, reason=reason))
        elif profiles.is_file(member.name):
            reason = "this file is a switch profile, which is used only if it is given with --profile"
            results.append(AssumptionCode.FILE_NOT_READ.assumption(file=member.name, reason=reason))
        elif is_loose and member.name.endswith(".old") and firewalld_item(member.name.removesuffix(".old")):
            continue  # firewalld keeps the previous version of each file that it writes.
        elif is_loose and _is_not_current(member):
            reason = "this file is ignored, because it is named like a document or an old copy"
            guesses.append(AssumptionCode.FILE_NOT_READ.assumption(file=member.name, reason=reason))
        elif not (is_loose and member.name.endswith(_CHECKSUMS)):
            kept.append(member)
    return split_pastes(replace(inputs, members=tuple(kept), guesses=tuple(guesses))), tuple(results)


def _is_hook(member: Member) -> bool:
    """Return whether ifupdown2 runs a file, which it does even if the name is that of an old copy."""
    return "/etc/network/if-" in member.name and bool((member.mode or 0) & 0o100)


def _may_show_state(member: Member) -> bool:
    """Return whether a file can contain command output. A standalone log may be a terminal session."""
    if member.kind is MemberKind.CAPTURE or (member.kind is MemberKind.LOG and member.snapshot):
        return False
    try:
        return "\0" not in member.text()
    except InputFileError:
        return False


def _is_plain_switch(file: InputFile) -> bool:
    """Return whether a file configures switches, and has no line that may be command output."""
    if file.output_lines or not file.is_switch:
        return False
    entries = (entry for found in file.configurations for entry in found.coverage)
    return not any(status is LineStatus.NOT_UNDERSTOOD and not note for _, status, note in entries)


def _is_report(member: Member) -> bool:
    if not member.name.endswith(".html"):
        return False
    with member.open() as stream:
        return _REPORT_MARK in stream.read(_HEAD_BYTES)


def _is_not_current(member: Member) -> bool:
    """Return whether a file is an old copy, or a document such as a README with example configurations.

    A text document that contains command output is a ticket or a saved session, so it counts as current.
    """
    match = _NOT_CURRENT.search(member.name)
    if match is None or member.kind in {MemberKind.LOG, MemberKind.CAPTURE}:
        return False
    if not match["text"] or member.size > MAX_CONFIGURATION_BYTES:
        return True
    return not read_outputs(member.text(), member.name, parse=lambda *_: ()).sections


def _is_gap(file: InputFile) -> bool:
    """Return whether a file that has no configuration may have been meant to describe the network."""
    if file.status in {FileStatus.CONFIGURATION, FileStatus.OUTPUT, FileStatus.LOG, FileStatus.SERVICE}:
        return False
    if file.status is FileStatus.UNRECOGNISED and is_proxmox_service_file(file.member):
        return False
    # A host without neighbours prints a table without entries.
    return not file.member.command.startswith("lldp")
