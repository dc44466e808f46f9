"""Find the settings of Ceph, keepalived and firewalld among the files of a site."""

from collections import Counter
from collections.abc import Collection, Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass, field, replace
from ipaddress import ip_address

from _mcast.assumptions import Assumption, AssumptionCode
from ..facts.traffic import VrrpInUse
from ..model.ceph import CephConfig
from ..model.devices import Device
from ..model.firewall import IP_TOOLS, Table
from ..model.hosts import VirtualAddress
from ..model.names import match_device_name, source_device
from .bundles import InputFileError, Inputs, Member
from .bundles.service_files import all_files, firewalld_item, is_ceph_file, typed_name
from .configs.linux.ceph import parse_ceph
from .configs.linux.compiled_rules import FILTER_TABLE, TOOLS, CompiledFirewall, CompiledRule
from .configs.linux.firewalld import compile_firewalld
from .configs.linux.firewalld_files import MAIN_FILE, UNREADABLE, ConfigFile
from .configs.linux.firewalld_names import DEFAULT_ZONE
from .configs.linux.proxmox.files import LineProblem
from .configs.linux.running_state import RUNNING_STATE
from .configs.read import Configuration
from .draft.evidence import HostRules
from .draft.firewall.rule_texts import listing_of
from .draft.progress import quote
from .outputs.base.parsed_output import ParsedOutput

_ZONES_CHAIN = "INPUT_ZONES"
"""The chain by which the rules of firewalld are recognised."""


def choose_ceph(inputs: Inputs, addresses: Mapping[str, str]) -> CephConfig | None:
    """Return the last ceph.conf that belongs to no host, or else the most common of the hosts' copies."""
    copies, separate = [], []
    for member in filter(is_ceph_file, all_files(inputs)):
        copies.append(parse_ceph(member.name, read_text(member).split("\n"), addresses))
        separate += [] if member.host else copies[-1:]
    if not copies:
        return None
    # A client's copy may have no network settings.
    copies = [copy for copy in copies if copy.monitors or copy.public_networks or copy in separate] or copies
    chosen = separate[-1] if separate else max(copies, key=Counter(copies).__getitem__)
    reason = f"the networks or monitors in this file differ from those in {chosen.source}, which is used"
    differences = [
        AssumptionCode.INPUT_CHOICE.assumption(file=copy.source, reason=reason)
        for copy in copies
        if copy != chosen
    ]
    return replace(chosen, assumptions=(*chosen.assumptions, *differences))


def virtual_addresses(readings: Iterable[ParsedOutput], hosts: Collection[str]) -> Iterator[VirtualAddress]:
    """Yield the addresses of all VRRP instances. ``hosts`` holds the names of the known hosts."""
    for reading in readings:
        for fact in (fact for fact in reading.facts if isinstance(fact, VrrpInUse)):
            for address in fact.addresses:
                yield VirtualAddress(
                    host=source_device(fact.where, reading.source, hosts) or fact.where,
                    address=ip_address(address),
                    interface=fact.interface,
                    peers=tuple(map(ip_address, fact.peers)),
                    sender=ip_address(fact.source) if fact.source else None,
                    source=reading.source,
                    line=fact.at.line if fact.at else 0,
                )


@dataclass(slots=True, kw_only=True)
class FirewalldFolder:
    """A copy of /etc/firewalld. ``host`` is the host of the snapshot or file tree that contains it."""

    name: str
    host: str
    is_listed: bool
    """Whether the same snapshot lists the nftables rules, which show whether firewalld is running."""
    files: list[ConfigFile] = field(default_factory=list)

    def owner(self, hosts: Collection[str]) -> str:
        """Return the host to which the folder belongs, or an empty string if it is none of ``hosts``."""
        return match_device_name(self.host, hosts) if self.host else source_device("", self.name, hosts)

    def configuration(self, hosts: Sequence[Configuration]) -> Configuration | None:
        """Return the network configuration of the host to which the folder belongs."""
        named = {found.device.host: found for found in hosts}
        return named.get(self.owner(named))

    def zones(self, hosts: Sequence[Configuration]) -> dict[str, str] | None:
        """Return the ``profile_zones`` of the host to which the folder belongs."""
        host = self.configuration(hosts)
        return profile_zones(host.device if host else None)

    def assumption(self, reason: str) -> Assumption:
        """Return an assumption about the whole folder."""
        return AssumptionCode.FIREWALL_INPUT.assumption(file=self.name.rstrip("/"), reason=reason)


def firewalld_folders(inputs: Inputs, aliases: Mapping[str, str]) -> list[FirewalldFolder]:
    """Group the files of firewalld by folder. ``aliases`` maps host names to the names of their nodes."""
    folders: dict[str, FirewalldFolder] = {}
    listed = {member.snapshot for member in inputs.members if member.command.startswith("nft")} - {None}
    for member in all_files(inputs):
        if item := firewalld_item(typed_name(member)):
            name, host = member.name.removesuffix(item), aliases.get(member.host, member.host)
            empty = FirewalldFolder(name=name, host=host, is_listed=member.snapshot in listed)
            folders.setdefault(name, empty).files.append(ConfigFile(item, member.name, read_text(member)))
    for folder in folders.values():
        folder.files.sort()
    return list(folders.values())


def firewalld_rules(
    folders: Iterable[FirewalldFolder], hosts: Sequence[Configuration], listings: Sequence[HostRules]
) -> Iterator[HostRules]:
    """Yield the IPv4 rules of each folder, unless a listing shows which rules its host has loaded."""
    for folder in folders:
        own = [rules for rules in listings if rules.tool in IP_TOOLS and _is_of_same_host(folder, rules)]
        tables = (table for rules in own for table in listing_of(rules).tables)
        if folder.is_listed or any(map(is_firewalld_table, tables)):
            continue
        host, zones = folder.configuration(hosts), folder.zones(hosts)
        firewall = compile_firewalld(folder.files, zones)
        rules, guesses = _simulated_rules(firewall)
        source = max(folder.files, key=lambda file: _count_rules(rules, file.name)).name
        start = (*FILTER_TABLE, f":{_ZONES_CHAIN} -", f"-A INPUT -j {_ZONES_CHAIN}")
        numbers = (next((line.line for line in rule.origins if line.file == source), 0) for rule in rules)
        yield HostRules(
            host=folder.host,
            tool=TOOLS[4],
            zones_from=host.coverage.source if host else "",
            source=source,
            lines=(*start, *(rule.text(chain=_ZONES_CHAIN) for rule in rules), "COMMIT"),
            numbers=(*(0 for _ in start), *numbers, 0),
            assumptions=(*guesses, firewalld_guess(folder.files, zones)),
        )


def _simulated_rules(firewall: CompiledFirewall) -> tuple[list[CompiledRule], list[Assumption]]:
    """Return the inbound IPv4 rules. An unknown rule accepts whatever it may accept, and drops nothing."""
    rules, problems = [], {problem.source: problem for problem in firewall.problems}
    for rule in (rule for rule in firewall.rules[4] if rule.direction == "in"):
        if rule.is_known and rule.accepts is not None:
            rules.append(rule)
            continue
        for source in rule.origins[:1]:
            problems.setdefault(
                source, LineProblem(source, "the effect of this rule is unknown", is_skipped=False)
            )
        if rule.accepts is not False:
            known = tuple(match for match in rule.matches if match.is_known)
            rules.append(replace(rule, matches=known, accepts=True))
    return rules, list(map(problem_assumption, problems.values()))


def _is_of_same_host(folder: FirewalldFolder, rules: HostRules) -> bool:
    names = [folder.host] if folder.host else folder.name.removesuffix("etc/firewalld/").split("/")[-2:-1]
    return bool(source_device(rules.host, rules.source, names))


def _count_rules(rules: Sequence[CompiledRule], file: str) -> int:
    return sum(any(line.file == file for line in rule.origins) for rule in rules)


def read_text(member: Member) -> str:
    """Return the text of a file, or for an unreadable file a text that every parser reports as invalid."""
    try:
        return member.text().replace("\r\n", "\n")
    except InputFileError:
        return UNREADABLE


def is_firewalld_table(table: Table) -> bool:
    """Return whether firewalld has loaded a table, with either of its back ends."""
    return table.key[1] == "firewalld" or _ZONES_CHAIN in table.chains


def profile_zones(host: Device | None) -> dict[str, str] | None:
    """Return the zones in a host's connection profiles by interface, or None if the profiles are unknown."""
    return None if host is None or host.platform == RUNNING_STATE.name else host.zones


def problem_assumption(problem: LineProblem) -> Assumption:
    """Return the assumption for a line of a firewall's file that is skipped or not understood."""
    source = problem.source
    return AssumptionCode.FIREWALL_NOT_PARSED.assumption(
        file=source.file, line=source.line, text=quote(source.text), reason=str(problem)
    )


def firewalld_guess(files: Sequence[ConfigFile], zones: Mapping[str, str] | None) -> Assumption:
    """Return the assumption about the state of firewalld, and about the zones of the interfaces."""
    guesses = ["firewalld is assumed to run with these files"]
    if not any(file.item == MAIN_FILE for file in files):
        guesses.append(f"the default zone is assumed to be {DEFAULT_ZONE}")
    if zones is None:
        guesses.append("no connection profile is assumed to select a zone")
    folder = files[0].name.removesuffix(files[0].item).rstrip("/")
    guess = AssumptionCode.FIREWALL_INPUT.assumption(file=folder, reason="; ".join(guesses))
    return guess if zones is None else guess.with_parameters(subject="firewalld")
