"""Match the devices in the old configuration files with the devices in the new files.

Changed files that cannot be compared line by line are reported as a whole.
"""

from collections import Counter
from collections.abc import Iterable, Iterator, Sequence
from dataclasses import dataclass, field, replace
from functools import cached_property

from _mcast.assumptions import Assumption
from _mcast.config.cluster import ClusterConfig
from _mcast_site.ingest.bundles.service_files import etc_path
from _mcast_site.ingest.configs.read import Configuration
from _mcast_site.ingest.draft.evidence import HostRules
from _mcast_site.ingest.file_parser import FileStatus, InputFile
from _mcast_site.ingest.load import Site
from _mcast_site.model.devices import Device
from ..needs.card_names import with_card_names
from ..needs.evidence import current_card_names
from .line_diff import SettingChange, UnparsedFile, Unverified, changed_settings


@dataclass(frozen=True)
class DevicePair:
    """The old and new configurations of one device.

    If there is no usable new configuration, the old configuration is used for both. ``outputs`` holds the
    numbers of the lines that contain pasted command output, for the old and the new file.
    """

    old: Configuration
    new: Configuration
    outputs: tuple[frozenset[int], frozenset[int]] = (frozenset(), frozenset())
    removed_file: InputFile | None = None
    """The old file if the new one is missing, or the new file if it is empty."""

    @property
    def is_removed(self) -> bool:
        """Whether the device has no configuration after the change."""
        return self.removed_file is not None

    @cached_property
    def changes(self) -> Sequence[SettingChange]:
        """The settings that differ between a device's old and new configurations."""
        return () if self.old is self.new else changed_settings(self.old, self.new, *self.outputs)

    @cached_property
    def old_names(self) -> dict[str, str]:
        """Maps the new name of each renamed port or LAG of a switch to its old name.

        A port is identified by its factory name, and a LAG by its members.
        """
        old, new = self.old.device, self.new.device
        old_name_of = _old_port_names(old, new)
        added_lags = new.lags.keys() - old.lags.keys()
        for name in added_lags:
            earlier_lags = set()
            for member in new.lags[name].members:
                old_port = old.ports.get(old_name_of.get(member, member))
                if old_port is not None and old_port.lag:
                    earlier_lags.add(old_port.lag)
            # The LAG is renamed if its members come from a single LAG that no longer exists.
            if len(earlier_lags) == 1 and earlier_lags.isdisjoint(new.lags):
                old_name_of[name] = earlier_lags.pop()
        return {name: old_name for name, old_name in old_name_of.items() if name != old_name}


def _old_port_names(old: Device, new: Device) -> dict[str, str]:
    """Map the name of each port of a switch to the name that the port had before the change."""
    old_name_by_factory_name = {}
    for name, port in old.ports.items():
        factory_name = port.default_name or name
        old_name_by_factory_name[factory_name] = name
    old_names = {}
    for name, port in new.ports.items():
        factory_name = port.default_name or name
        old_names[name] = old_name_by_factory_name.get(factory_name, name)
    return old_names


@dataclass(slots=True, kw_only=True)
class Pairing:
    """The result of matching old configuration files with new configuration files.

    The result holds the old and new versions of every device and of each changed firewall, the switches
    that the change adds, and the findings that concern whole files.
    """

    devices: list[DevicePair] = field(default_factory=list)
    firewalls: list[tuple[Sequence[HostRules], Sequence[HostRules]]] = field(default_factory=list)
    new_switches: list[Configuration] = field(default_factory=list)
    findings: list[Unverified | Assumption] = field(default_factory=list)

    def host_versions(self) -> list[Device]:
        """Return the old and the new version of each device that is not a switch."""
        pairs = [pair for pair in self.devices if not pair.old.platform.profile]
        return [pair.old.device for pair in pairs] + [pair.new.device for pair in pairs]


def pair_devices(old: Sequence[InputFile], new: Sequence[InputFile]) -> Pairing:
    """Match the devices in two sets of files."""
    pairing = Pairing()
    clusters = {file.digest for file in new if file.cluster is not None}
    for before, after in pair_files(old, new):
        is_cluster_copy = after is not None and after.status is FileStatus.UNUSED and after.digest in clusters
        if is_cluster_copy and _has_same_content(before, after):
            continue  # an identical file is evaluated
        if before is not None:
            _add_existing_file(pairing, before, after)
        elif after is not None:
            _add_new_file(pairing, after)
    return pairing


def with_current_cards(pairing: Pairing, old: Site) -> Iterator[tuple[list[HostRules], list[HostRules]]]:
    """Yield both versions of each firewall with the names that the renamed cards have now.

    A rule for a name that no longer exists matches no packet, so replacing that name loses no traffic.
    """

    def updated(rules: HostRules) -> HostRules:
        names = current_card_names(rules.host, old)
        return replace(rules, lines=tuple(with_card_names(line, names) for line in rules.lines))

    for old_rules, new_rules in pairing.firewalls:
        yield list(map(updated, old_rules)), list(map(updated, new_rules))


def _add_new_file(pairing: Pairing, file: InputFile) -> None:
    """Add the switches in a file that only NEW has, or else the reason why the file is not evaluated."""
    if file.is_switch and not file.problem:
        pairing.new_switches += file.configurations
    elif problem := _file_problem(None, file):
        pairing.findings.append(problem)


def _add_existing_file(pairing: Pairing, before: InputFile, after: InputFile | None) -> None:
    """Add the devices and the firewall of a file of OLD. ``after`` is its new version, if it has one."""
    is_same = _has_same_content(before, after)
    problem = None if is_same else _file_problem(before, after)
    if problem is not None:
        pairing.findings.append(problem)
    if after is None or problem is not None:
        # Without a usable new file, the old configuration stands for both versions.
        removed_file = _removed_file(before, after)
        for device in before.configurations:
            pairing.devices.append(DevicePair(old=device, new=device, removed_file=removed_file))
        return

    if after.problem:  # The file is unchanged, so its problem is only an assumption.
        pairing.findings.append(after.assumption)
    if not is_same:
        pairing.firewalls.append((before.evidence.rules, after.evidence.rules))
    outputs = before.output_lines, after.output_lines
    for old_device, new_device in zip(before.configurations, after.configurations, strict=True):
        pairing.devices.append(DevicePair(old=old_device, new=new_device, outputs=outputs))


def _has_same_content(old: InputFile | None, new: InputFile | None) -> bool:
    """Return whether both versions of a file exist and are equal. An unreadable file has no digest."""
    return old is not None and new is not None and old.digest != b"" and old.digest == new.digest


def _removed_file(old: InputFile, new: InputFile | None) -> InputFile | None:
    """Return the old file if the new file is missing, the new file if it is empty, and otherwise None."""
    if new is None:
        return old
    return new if new.status is FileStatus.EMPTY else None


def files_by_configuration(files: Iterable[InputFile]) -> dict[int, InputFile]:
    """Return the file that contains each configuration, by the ``id`` of the configuration."""
    file_of = {}
    for file in files:
        for configuration in file.configurations:
            file_of[id(configuration)] = file
    return file_of


def pair_files(
    old: Sequence[InputFile], new: Sequence[InputFile]
) -> Iterator[tuple[InputFile | None, InputFile | None]]:
    """Yield each old file with its new version. A file without a counterpart is paired with None.

    Files are matched by name. Renamed files are matched by the host names in them.
    """
    unmatched = {file.name: file for file in new}
    by_name = {}
    for file in old:
        if file.name in unmatched:
            by_name[file.name] = unmatched.pop(file.name)
    by_hosts = {file.hosts: file for file in unmatched.values() if file.hosts}
    for before in old:
        after = by_name.get(before.name)
        if after is None and before.hosts in by_hosts:
            renamed = by_hosts.pop(before.hosts)
            after = unmatched.pop(renamed.name)
        yield before, after
    for added in unmatched.values():
        yield None, added


def new_cluster_copies(old: Site, new: Site) -> set[str]:
    """Return the new cluster configurations that equal a file whose changes are evaluated line by line."""
    compared, added = set(), []
    for before, after in pair_files(old.files, new.files):
        if after is None or after.cluster is None:
            continue
        if before is None:
            added.append(after)
        elif not _has_node_settings(after.cluster):
            compared.add(after.digest)
    return {str(file.path) for file in added if file.digest in compared}


def _has_node_settings(config: ClusterConfig) -> bool:
    """Return whether a file contains the ID or the bind address of one node, so that no other can use it."""
    addresses = {address for node in config.nodes for _, address in node.addresses}
    return "totem.nodeid" in dict(config.settings) or any(ring.net in addresses for ring in config.rings)


def _file_problem(old: InputFile | None, new: InputFile | None) -> Unverified | None:
    """Return the reason why a changed file cannot be compared line by line, or None if a comparison is
    possible.
    """
    present = [file for file in (new, old) if file is not None]
    path = str(present[0].path)
    for file in present:
        if file.status is FileStatus.UNRECOGNISED and etc_path(file.member):
            return UnparsedFile(file=path, reason="the change to this file is not evaluated")
        if file.problem:
            return UnparsedFile(file=path, reason=file.problem)
    if old is not None and new is not None:
        reason = _why_incomparable(old, new)
        return Unverified(file=path, reason=reason) if reason else None
    if _is_neighbour_table(present[0]):
        return None
    reason = "the file is missing after the change" if new is None else "new files are not evaluated"
    return Unverified(file=path, reason=reason, is_new_file=old is None)


def _why_incomparable(old: InputFile, new: InputFile) -> str:
    """Return why two readable versions of a file cannot be compared, or an empty string."""
    old_is_switch = [bool(configuration.platform.profile) for configuration in old.configurations]
    new_is_switch = [bool(configuration.platform.profile) for configuration in new.configurations]
    if old_is_switch != new_is_switch:
        return "the file no longer describes the same devices"
    # If the new file has no neighbour table at all, the old table still applies.
    new_neighbours = _count_neighbours(new)
    missing_neighbours = _count_neighbours(old) - new_neighbours
    if new_neighbours and missing_neighbours:
        return "a neighbour has disappeared from the table, and its new position is unknown"
    return ""


def _count_neighbours(file: InputFile) -> Counter[str]:
    """Count the stated cables of each device. A device that only a neighbour table shows counts once."""
    counts: Counter[str] = Counter()
    for neighbour in file.evidence.neighbours:
        if neighbour.is_stated:
            counts.update((neighbour.host, neighbour.name))
    for neighbour in file.evidence.neighbours:
        counts.setdefault(neighbour.name, 1)
    return counts


def _is_neighbour_table(file: InputFile) -> bool:
    """Return whether a file contains only a neighbour table, which applies before and after the change."""
    if not file.evidence.neighbours or file.evidence.rules:
        return False
    for configuration in file.configurations:
        has_known_syntax = bool(configuration.platform.marks)
        if has_known_syntax or configuration.device.routed or configuration.device.bridges:
            return False
    return True
