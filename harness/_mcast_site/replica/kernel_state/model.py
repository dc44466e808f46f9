"""The recorded state of a Linux host as commands that restore it, and the changes that can be tried on it."""

from collections.abc import Callable, Iterable, Mapping, Sequence
from dataclasses import dataclass, field, replace
from enum import Enum, StrEnum, auto
from ipaddress import IPv4Address, IPv4Interface, IPv4Network, IPv6Address, IPv6Interface, IPv6Network

from _mcast.assumptions import Assumption
from _mcast.config.linux_commands import LinuxCommand
from _mcast.engine.netns.workloads.paths import Path
from _mcast_site.model.firewall import RuleLine
from _mcast_site.model.openings import ChainAddress, Opening
from _mcast_site.search.fix.model import CandidateChange


@dataclass(frozen=True, slots=True, kw_only=True)
class RestoreStep:
    """A command that restores a part of a host's state, and the input line that it was derived from.

    ``document`` names the entry of ``HostState.documents`` that the command reads on its standard input.
    """

    command: LinuxCommand
    document: str = ""
    file: str = ""
    line: int = 0


@dataclass(frozen=True, slots=True, kw_only=True)
class RecordedInterface:
    """A network interface. ``lower`` names its bridge ports, its bond members or its parent interface.

    ``kind`` is the link type that ``ip link add`` takes. It is empty for an adapter, which the lab creates.
    """

    name: str
    kind: str = ""
    lower: tuple[str, ...] = ()
    addresses: tuple[IPv4Interface | IPv6Interface, ...] = ()
    has_carrier: bool = True
    """False if an adapter was up but had no link. The carrier of an adapter that was down is unknown."""
    mtu: int | None = None
    vlan: int | None = None
    pvid: int | None = None
    """The VLAN of the untagged frames on a bridge port."""
    bond_mode: str = ""
    peer: str = ""
    """The other end of a veth pair."""
    cable: tuple[str, str] | None = None
    """The host and the adapter at the other end, if the adapter connects a guest to its hypervisor."""


@dataclass(frozen=True, slots=True, kw_only=True)
class LineEdit:
    """A replacement for one line of a document. ``text`` can be empty or contain several lines."""

    document: str
    line: int
    text: str


class SettingOwner(Enum):
    """The tool or the files from which a setting returns after a reboot."""

    PROXMOX = auto()
    FIREWALLD = auto()
    UFW = auto()
    DOCKER = auto()
    FAIL2BAN = auto()
    FILES = auto()
    VPN = auto()
    OTHER_PROGRAM = auto()
    UNKNOWN = auto()


@dataclass(frozen=True, slots=True, kw_only=True)
class LastingChange:
    """A change for the tool that owns a setting. ``lines`` are its commands, or the lines of its file.

    ``path`` is a file on the host. ``undone_by`` names the events that revert the temporary commands.
    """

    text: str
    lines: tuple[str, ...] = ()
    owner: SettingOwner = SettingOwner.UNKNOWN
    path: str = ""
    undone_by: str = "a reboot"
    note: str = ""
    is_needed: bool = True
    """False if the configuration is correct, and only the running state differs."""
    is_shared: bool = False
    """True if all nodes read the same file, so that the user changes it only once."""


@dataclass(frozen=True, slots=True, kw_only=True)
class Exemption:
    """The packets that a change accepts at the top of a firewall chain."""

    chain: ChainAddress
    openings: tuple[Opening, ...]

    @property
    def matches(self) -> tuple[str, ...]:
        """The match of each new rule, in the syntax of the chain's tool."""
        matches: list[str] = []
        for opening in self.openings:
            matches += self.chain.matches(opening)
        return tuple(dict.fromkeys(matches))


@dataclass(frozen=True, slots=True, kw_only=True)
class DeviceChange:
    """A change to one host.

    ``commands`` run after the host has been restored, and ``undo`` reverts them. ``edits`` apply before the
    host is restored. ``connects`` names adapters that regain their carrier. ``instruction`` tells the user
    how to make the part of the change that has no command, such as an edit to a file.
    """

    commands: tuple[LinuxCommand, ...] = ()
    undo: tuple[LinuxCommand, ...] = ()
    edits: tuple[LineEdit, ...] = ()
    connects: tuple[str, ...] = ()
    on_switch: CandidateChange | None = None
    """The edit of the imported scenario, if the device is a switch instead of a host."""
    instruction: str = ""
    lasting: LastingChange | None = None
    """The change that survives a reboot, if ``commands`` affect only the running host."""
    summary: str = ""
    """The effect of a repair as an imperative phrase, if the repair leaves the setting in place."""
    exemption: Exemption | None = None
    alternative: str = ""
    """Another repair that the user may prefer, which the report mentions in a note."""


HostChange = tuple[str, DeviceChange]
"""The name of a device, and a change to it."""


def changes_to(device: str, changes: Iterable[HostChange]) -> list[DeviceChange]:
    """Return those of some changes that apply to one device."""
    return [change for name, change in changes if name == device]


def commands_by_host(changes: Iterable[HostChange]) -> dict[str, list[LinuxCommand]]:
    """Group the commands of some changes by host. A host without commands has no entry."""
    commands: dict[str, list[LinuxCommand]] = {}
    for host, change in changes:
        if change.commands:
            commands.setdefault(host, []).extend(change.commands)
    return commands


def rules_in_same_table(rule: RuleLine, listing: Iterable[RuleLine]) -> list[RuleLine]:
    """Return the rules and policies of a listing that belong to the table of a rule."""
    return [line for line in listing if line.family == rule.family and line.table == rule.table]


@dataclass(frozen=True, slots=True, kw_only=True)
class HostState:
    """The state of a host.

    The steps start from a new network namespace that contains only the loopback interface and the adapters,
    all of which are down. ``documents`` holds rule sets, and files under their absolute paths. Each line of a
    document has the same number as in the input. ``assumptions`` lists the state that is not restored.
    """

    name: str
    interfaces: tuple[RecordedInterface, ...] = ()
    gateways: tuple[IPv4Address | IPv6Address, ...] = ()
    destinations: tuple[IPv4Network | IPv6Network, ...] = ()
    """The destinations of the routes in all tables."""
    steps: tuple[RestoreStep, ...] = ()
    documents: Mapping[str, str] = field(default_factory=dict)
    assumptions: tuple[Assumption, ...] = ()
    listings: Mapping[str, Sequence[RuleLine]] = field(default_factory=dict, repr=False)
    """The firewall rules of each input file, including the rules that are not restored."""
    configured_adapters: Mapping[IPv4Address | IPv6Address, Sequence[str]] = field(default_factory=dict)
    """The adapters that the host's network files put below each address."""

    @property
    def addresses(self) -> list[IPv4Interface | IPv6Interface]:
        """The addresses of all interfaces."""
        addresses: list[IPv4Interface | IPv6Interface] = []
        for interface in self.interfaces:
            addresses += interface.addresses
        return addresses

    @property
    def commands(self) -> tuple[LinuxCommand, ...]:
        """The commands of all steps, each with its input."""
        commands = []
        for step in self.steps:
            if step.document:
                commands.append(replace(step.command, input=self.documents[step.document]))
            else:
                commands.append(step.command)
        return tuple(commands)

    @property
    def files(self) -> dict[str, str]:
        """The contents of the host's files, by path."""
        return {name: text for name, text in self.documents.items() if name.startswith("/")}

    def edited(self, edits: Iterable[LineEdit]) -> HostState:
        """Return a copy with edited documents. The line numbers of all edits refer to the current text."""
        changed: dict[str, list[str]] = {}
        for edit in edits:
            if edit.document not in changed:
                changed[edit.document] = self.documents[edit.document].split("\n")
            changed[edit.document][edit.line - 1] = edit.text
        texts = {name: "\n".join(lines) for name, lines in changed.items()}
        return replace(self, documents={**self.documents, **texts})


class StateClass(StrEnum):
    """A class of host state. The values are used in reports."""

    FIREWALL = "firewall"
    LINK = "link"
    BRIDGE = "bridge"
    ADDRESS = "address"
    ROUTE = "route"
    RULE = "routing rule"
    NEIGHBOUR = "neighbour"
    SYSCTL = "sysctl"
    QUEUE = "queueing discipline"
    IPSEC = "IPsec policy"
    FILE = "file"
    SWITCH = "switch"


@dataclass(frozen=True, slots=True, kw_only=True)
class Suspect:
    """A rule or setting that could cause a fault, and the change that resets it.

    ``text`` is a noun phrase that names the setting, such as "the MTU 1200 of ens19 (n1 has 1500)". ``quote``
    is the recorded value in the syntax of its tool. ``reset`` restores the default or a peer's value.
    ``repairs`` takes the failing paths and returns the changes that a user could make, the narrowest first.
    Without it, the reset is also the repair.
    """

    host: str
    state_class: StateClass
    text: str
    quote: str
    file: str
    line: int
    reset: DeviceChange
    repairs: Callable[[Sequence[Path]], Sequence[DeviceChange]] | None = field(default=None, compare=False)
    rule: str = field(default="", compare=False)
    """The chain and the text of a firewall rule, which are equal on all hosts that have the rule."""
