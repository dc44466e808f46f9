"""Evaluate the packets for which a change opens a firewall, after the hooks of the host have run."""

from collections.abc import Iterable, Iterator, Mapping, Sequence
from dataclasses import replace
from ipaddress import IPv4Address
from typing import NamedTuple

from _mcast.config.linux_commands import LinuxCommand, firewall_call
from _mcast.net.protocols.firewall.loading import load_ruleset
from _mcast.net.protocols.firewall.outcomes import chain_results
from _mcast.net.protocols.firewall.packet import Direction, OwnAddress, Packet
from _mcast.net.protocols.firewall.packet_state import FlowContext
from _mcast.net.protocols.firewall.rules import TooManyRulesError
from _mcast.net.protocols.firewall.ruleset import Ruleset
from _mcast.plan.types.devices import FirewallCommand
from _mcast_site.ingest.node_firewalls.firewall import NodeFirewall
from _mcast_site.ingest.site_network.hosts import Host
from _mcast_site.model.host_files import StartupCommand
from _mcast_site.model.scripts.kernel_commands import KernelCommand, Subject, Verb
from ..crossings import RouteSource
from ..hops import HostHop
from ..membership_filters import membership_messages
from ..state import SiteState

_FLUSHING = frozenset({"-F", "--flush", "flush"})


class HostFlow(NamedTuple):
    """A packet that a host with the addresses ``own`` sends, receives or bridges."""

    direction: Direction
    packet: Packet
    own: tuple[OwnAddress, ...] = ()
    is_bridged: bool = False


class HookedFirewall:
    """The firewall that results if the hooks of a host run after the commands in ``start``."""

    def __init__(self, start: Sequence[FirewallCommand], startup: Iterable[StartupCommand] = ()) -> None:
        self._start = start
        self._hooks = [entry for entry in startup if _hook_calls(entry)]
        self._loaded: dict[tuple[int, bool], tuple[Ruleset, tuple[str, ...]]] = {}

    def passes(self, flow: HostFlow) -> bool:
        """Return whether a packet certainly passes after all hooks."""
        return self._result_after(len(self._hooks), flow) is True

    def dropping_hooks(self, flows: Mapping[HostFlow, str]) -> Iterator[tuple[StartupCommand, str]]:
        """Yield each hook after which a packet no longer passes, with the need of that packet."""
        if not self._hooks:
            return
        for flow, need in flows.items():
            if self.passes(flow):
                continue
            if closing := self._closing_hook(flow):
                yield closing, need
            elif self._start:  # The start itself is undecided, so it may hide the effect of a hook.
                inserting = [hook for hook in self._hooks if hook.command.verb is Verb.INSERT]
                yield from HookedFirewall((), inserting).dropping_hooks({flow: need})
        if self._load(len(self._hooks))[1] != self._load(0)[1]:
            for count, hook in enumerate(self._hooks):
                is_evaluated = self._load(count + 1)[1] == self._load(count)[1]
                if hook.command.drops and not is_evaluated:
                    yield hook, next(iter(flows.values()))

    def _closing_hook(self, flow: HostFlow) -> StartupCommand | None:
        """Return the hook after which a packet no longer passes, or else is certainly dropped, or None."""
        results = [self._result_after(count, flow) for count in range(len(self._hooks) + 1)]
        for better_result in (True, None):
            if results[-1] is better_result:
                return None
            for count in reversed(range(len(self._hooks))):
                if results[count] is better_result:
                    return self._hooks[count]
        return None

    def _load(self, count: int, *, skips_flushes: bool = False) -> tuple[Ruleset, tuple[str, ...]]:
        """Return the rules and the errors after the first ``count`` hooks.

        If ``skips_flushes`` is true, the flushes that depend on a condition do not run.
        """
        key = count, skips_flushes
        if key not in self._loaded:
            commands = list(self._start)
            for hook in self._hooks[:count]:
                if not (skips_flushes and _is_conditional_flush(hook)):
                    commands += _hook_calls(hook)
            self._loaded[key] = load_ruleset(commands)
        return self._loaded[key]

    def _result_after(self, count: int, flow: HostFlow) -> bool | None:
        """Return whether a packet passes after the first ``count`` hooks, or None if that is undecided."""
        rulesets = [self._load(count)[0]]
        if any(map(_is_conditional_flush, self._hooks)):
            # A flush removes the rules that accept as well as those that drop, so either case may be worse.
            rulesets.append(self._load(count, skips_flushes=True)[0])
        context = FlowContext(own=flow.own, is_bridged=flow.is_bridged)
        results: set[bool | None] = set()
        for ruleset in rulesets:
            try:
                chains = chain_results(ruleset, flow.packet, flow.direction, context)
            except TooManyRulesError:
                return None
            results.update(chain.passes for chain in chains)
        if False in results:
            return False
        return None if None in results else True


def _is_conditional_flush(hook: StartupCommand) -> bool:
    return not hook.line.is_certain and not _FLUSHING.isdisjoint(hook.command.argv)


def _opens_firewall(command: KernelCommand) -> bool:
    """Return whether a command adds a rule or a policy that lets packets pass, or deletes any other rule."""
    lets_pass = command.target in {"ACCEPT", "RETURN"}
    return not lets_pass if command.verb is Verb.DELETE else lets_pass


def _hook_calls(hook: StartupCommand) -> list[FirewallCommand]:
    """Return a hook's command for the IP firewall, unless it opens that firewall only under a condition."""
    command = hook.command
    if command.subject is not Subject.FIREWALL or command.verb is Verb.LOAD:
        return []
    if not hook.line.is_certain and _opens_firewall(command):
        return []
    may_drop = command.drops or ("$" in command.target and command.verb is not Verb.DELETE)
    if may_drop and command.has_variable and command.chain is not None:
        # The rule may match any packet.
        insertion, _ = command.chain.insert_rule("drop" if command.chain.tool == "nft" else "-j DROP")
        command = replace(command, argv=insertion.argv)
    argv = tuple(word for word in command.argv if word not in {"--echo", "--handle"})
    return _calls([LinuxCommand(argv)])


def _calls(commands: Iterable[LinuxCommand]) -> list[FirewallCommand]:
    calls = filter(None, map(firewall_call, commands))
    return [FirewallCommand(tool=tool, arguments=arguments, text=text) for tool, arguments, text in calls]


def loaded_rules(firewall: NodeFirewall | None) -> list[FirewallCommand]:
    """Return the commands that load the present rules of a host."""
    return [] if firewall is None else _calls(firewall.commands)


def opened_packets(old: SiteState, new: SiteState, name: str, trace: RouteSource) -> dict[HostFlow, str]:
    """Return the packets that only the old firewall of a host drops, each with the title of its need."""
    before, after = old.firewall(name), new.firewall(name)
    if before is None or before is after:
        return {}
    old_rules, new_rules = HookedFirewall(loaded_rules(before)), HookedFirewall(loaded_rules(after))
    opened: dict[HostFlow, str] = {}
    for flow, need in _flows(new, new.hosts[name], trace):
        if flow.is_bridged:
            is_opened = new_rules.passes(flow) and not old_rules.passes(flow)
        else:
            passes = after is None or after.decide(flow.direction, flow.packet).passes
            is_opened = bool(passes) and not before.decide(flow.direction, flow.packet).passes
        if is_opened:
            opened.setdefault(flow, need)
    return opened


def _flows(state: SiteState, host: Host, trace: RouteSource) -> Iterator[tuple[HostFlow, str]]:
    """Yield the packets of the needs at a host, with the queries and reports on which they depend."""
    own = tuple(address.value for address in host.addresses)
    # Only a hypervisor, or a bridge with several uplinks, forwards the packets of other nodes.
    is_transit = any(len({path.uplink for path in paths}) > 1 for paths in host.exits.values())
    bridges = list(host.device.bridges) if is_transit or host.name not in state.files else []
    for need, _, route in trace(state):
        direction = Direction.OUT if host.find(route.packet.source) else Direction.IN
        names = {
            hop.layers[0] for hop in route.hops if isinstance(hop, HostHop) and hop.card.host == host.name
        }
        for name in sorted(names or bridges):
            packet = replace(route.packet, interface=name)
            yield HostFlow(direction, packet, own, is_bridged=not names), need.title
        group = route.packet.destination
        if not group.is_multicast:
            continue
        for address in host.addresses:
            if address.interface in names and address.value.version == group.version:
                for message in membership_messages(address, group, (route.packet.source, IPv4Address(0))):
                    yield HostFlow(*message, own), need.title
