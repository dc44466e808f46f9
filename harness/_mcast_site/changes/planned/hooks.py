"""Edit the hooks that would restore a fault when their interface comes up again."""

import shlex
from collections.abc import Iterator, Sequence
from contextlib import suppress
from ipaddress import ip_address

from _mcast.net.protocols.firewall.conditions import Field
from _mcast.net.protocols.firewall.loading import load_ruleset
from _mcast.net.protocols.firewall.packet import UDP
from _mcast.net.protocols.firewall.packet_sets import PacketSets
from _mcast.net.protocols.firewall.rules import FirewallRule
from _mcast.net.protocols.firewall.set_matching import History, Matcher
from _mcast.plan.types.devices import FirewallCommand
from _mcast.secrets import HIDDEN
from _mcast_site.ingest.bundles import Member
from _mcast_site.ingest.live_commands import is_covered
from _mcast_site.model.devices import Device, IneffectiveHook
from _mcast_site.model.firewall import IP_TOOLS, RuleLine
from _mcast_site.model.scripts.kernel_commands import KernelCommand, Verb, parse_kernel_command
from _mcast_site.model.scripts.startup_lines import StartupLine, parse_startup_file
from .files import NoPatchError, PlannedFiles
from .network import configured_network, host_network_files
from .network_settings import Argv, Settings


def remove_hooks(files: PlannedFiles, host: str, live: KernelCommand) -> None:
    """Remove the hooks that a live command reverts, together with their teardown. Raises NoPatchError."""
    for member in host_network_files(files, host):
        hooks = _hooks(files, member)
        faulty = [hook for hook in hooks if not hook.is_teardown and any(map(live.reverts, hook.commands))]
        if not faulty:
            continue
        for hook in faulty:
            if not is_covered(hook, [live]):
                raise NoPatchError(
                    f"line {hook.number} of {member.name} has other commands, so change it manually"
                )
        for hook in reversed(hooks):
            if is_covered(hook, [live]):
                _remove(files, host, member, hook)


def remove_failed_hooks(files: PlannedFiles, host: str, wanted: Settings) -> None:
    """Remove the hooks that are meant to make the ``wanted`` settings, but fail at boot."""
    device = configured_network(files, host).device
    failed = [hook.command for hook in device.ineffective_hooks.values() if _is_attempt(hook, device, wanted)]
    for member in host_network_files(files, host):
        lines = files.text(member).split("\n")
        for hook in reversed(_hooks(files, member)):
            if hook.only_command in failed and HIDDEN not in lines[hook.last - 1]:
                _remove(files, host, member, hook)


def _is_attempt(hook: IneffectiveHook, device: Device, wanted: Settings) -> bool:
    """Return whether a hook sets a wanted value, in the stanza of its interface or of one above or below."""
    network = device.network
    for key, value in wanted.items():
        if hook.command.settings == {key.name: value}:
            for top in network.interfaces.values():
                if {key.interface, hook.stanza} <= {layer.name for layer in network.stack(top)}:
                    return True
    return False


def repeat_exception(files: PlannedFiles, host: str, live: KernelCommand) -> None:
    """Repeat a live command after the last hook to whose route or rule it adds an exception."""
    for member in host_network_files(files, host):
        for hook in reversed(_hooks(files, member)):
            if not hook.is_teardown and any(map(live.bypasses, hook.commands)):
                _add_after(files, host, member, hook, f"{live} || true")
                break


def override_dropping_hooks(files: PlannedFiles, host: str, argv: Argv, *, is_saved: bool) -> None:
    """Keep the hooks of a host from dropping the packets that the rule in the command ``argv`` accepts.

    A hook is removed if it drops no other packets. Otherwise, a new hook repeats the command after it.
    ``is_saved`` is true if a rule file has the new rule, which then precedes every appended rule.
    """
    insertion = parse_kernel_command([word for word in argv if word not in {"--echo", "--handle"}])
    for member in host_network_files(files, host):
        hooks = _hooks(files, member)
        for hook in reversed(hooks):
            if hook.is_teardown:
                continue
            for dropping in filter(insertion.bypasses, hook.commands):
                overlaps, accepts_all = _compare(files, host, dropping, insertion)
                if overlaps and accepts_all and _is_removable(hook, hooks, files.text(member)):
                    _remove(files, host, member, hook)
                elif overlaps and (not is_saved or dropping.verb is Verb.INSERT):
                    _add_after(files, host, member, hook, str(insertion))
                    break


def hook_rules(files: PlannedFiles, host: str) -> Iterator[tuple[Member, RuleLine]]:
    """Yield the firewall rules that the hooks of a host add, each with its file."""
    for member in host_network_files(files, host):
        for hook in _hooks(files, member):
            if hook.is_teardown:
                continue
            for command in hook.commands:
                address = command.chain
                if address and address.tool in IP_TOOLS and command.verb in {Verb.ADD, Verb.INSERT}:
                    join = " ".join if address.tool == "nft" else shlex.join
                    text = address.file_line(join(command.arguments))
                    yield member, RuleLine(**address._asdict(), line=hook.number, text=text, is_rule=True)


def _is_removable(hook: StartupLine, hooks: Sequence[StartupLine], text: str) -> bool:
    """Return whether a hook only adds a rule, and no other hook would fail to delete that rule."""
    if hook.only_command is None or HIDDEN in text.split("\n")[hook.last - 1]:
        return False
    for other in hooks:
        if any(each.verb is Verb.DELETE and each.chain == hook.only_command.chain for each in other.commands):
            return False
    return True


def _hooks(files: PlannedFiles, member: Member) -> tuple[StartupLine, ...]:
    return parse_startup_file(member.path, files.text(member))


def _remove(files: PlannedFiles, host: str, member: Member, hook: StartupLine) -> None:
    lines = files.text(member).split("\n")
    del lines[hook.number - 1 : hook.last]
    files.update(member, "\n".join(lines), host)


def _add_after(files: PlannedFiles, host: str, member: Member, hook: StartupLine, command: str) -> None:
    lines = files.text(member).split("\n")
    lines.insert(hook.last, hook.prefix + command)
    files.update(member, "\n".join(lines), host)


def _compare(
    files: PlannedFiles, host: str, hook: KernelCommand, insertion: KernelCommand
) -> tuple[bool, bool]:
    """Return whether a new rule may accept any packet that a hook drops, and whether it accepts all."""
    assert hook.chain is not None
    version = 6 if hook.chain.tool == "ip6tables" or "ip6" in insertion.arguments else 4
    dropping, accepting = _rule(hook, version), _rule(insertion, version)
    if dropping is None or accepting is None:
        return True, False
    if accepting.can_match(Field.PROTOCOL, (UDP,)) and _spares_cluster(files, host, dropping):
        return False, False
    sets = PacketSets(version)
    matcher = Matcher(sets, (dropping, accepting))
    dropped, accepted = matcher.matching(dropping, History()), matcher.matching(accepting, History())
    # A multicast frame carries a packet for a multicast address.
    frames = matcher.where(Field.LINK_TYPE, "multicast")
    impossible = sets.difference(frames, matcher.where(Field.DESTINATION_KIND, "multicast"))
    dropped = sets.difference(dropped, impossible)
    return bool(sets.intersection(dropped, accepted)), not sets.difference(dropped, accepted)


def _rule(command: KernelCommand, version: int) -> FirewallRule | None:
    """Return the rule that a command adds to any chain, or None if it cannot be evaluated by itself."""
    if command.chain is None or command.verb is Verb.OTHER or command.has_variable:
        return None
    if command.chain.tool == "nft":
        rule = " ".join(command.arguments)
        text = f"table inet t {{\nchain c {{\ntype filter hook forward priority 0\n{rule}\n}}\n}}\n"
        call = FirewallCommand(tool="nft", arguments=("-f", "-"), text=text)
    else:
        call = FirewallCommand(tool=command.chain.tool, arguments=("-A", "FORWARD", *command.arguments))
    ruleset, problems = load_ruleset([call])
    for chain, _ in ruleset.base_chains(version, "forward"):
        if chain.rules and not problems:
            return chain.rules[0]
    return None


def _spares_cluster(files: PlannedFiles, host: str, rule: FirewallRule) -> bool:
    """Return whether a rule certainly matches no UDP packet between the nodes."""
    if files.site.cluster is None:
        return False
    addresses: set[str] = set()
    for node in files.site.cluster.nodes:
        addresses.update((node.address, *dict(node.links).values()))
    interfaces = []
    for name, interface in configured_network(files, host).device.network.interfaces.items():
        if any(address.partition("/")[0] in addresses for address in interface.addresses or ()):
            interfaces.append(name)
    known: dict[Field, Sequence[int | str]] = {Field.PROTOCOL: (UDP,)}
    with suppress(ValueError):  # A node has a name instead of an address.
        known[Field.SOURCE] = [int(ip_address(address)) for address in addresses]
        known[Field.IN_INTERFACE] = known[Field.OUT_INTERFACE] = interfaces
    return any(values and not rule.can_match(field, values) for field, values in known.items())
