"""Find the recorded state that each live command of a fix corrects, if no parsed configuration has it."""

from collections.abc import Iterator
from dataclasses import replace

from _mcast.config.linux_commands import LinuxCommand, command
from _mcast.net.wire.membership import Address
from _mcast_site.changes.needs.state import SiteState, link_addresses
from _mcast_site.health.comparison import RING, HealthPattern
from _mcast_site.ingest.live_commands import is_unmodelled, unknown_effect
from _mcast_site.ingest.site_network.hosts import Host, RecordedFault
from _mcast_site.model.scripts.kernel_commands import KernelCommand, Subject, Verb, parse_kernel_command
from _mcast_site.replica.kernel_state.comparison import HostNetworkState
from _mcast_site.replica.kernel_state.model import HostState


def recorded_faults(
    fixed: Host, network: HostNetworkState, state: HostState, observed: HealthPattern
) -> Iterator[RecordedFault]:
    """Yield the fault of each live command. Raises InputFileError if the archive does not record it."""
    failures = [key for key, holds in observed.holds.items() if not holds]
    is_disruptive = any(key == RING or fixed.name in key.nodes for key in failures)
    for live in filter(is_unmodelled, fixed.live_commands):
        undo = tuple(_undo(live, network))
        if not undo:
            raise unknown_effect(live)
        if live.chain is not None:
            loaders = [step for step in state.steps if step.command.argv[0].startswith(live.chain.tool)]
            setup = tuple(replace(step.command, input=state.documents[step.document]) for step in loaders)
        elif live.subject in {Subject.RULE, Subject.ROUTE, Subject.NEIGHBOUR}:
            setup = ()  # The table of the replica has these entries.
        else:
            setup = undo
        yield RecordedFault(repair=live, undo=undo, setup=setup, is_disruptive=is_disruptive)


def wrong_gateways(
    name: str, start: SiteState, end: SiteState, observed: HealthPattern
) -> Iterator[tuple[str, Address]]:
    """Yield each peer that a node has lost, with a gateway that the change no longer uses for that peer."""
    lost_pairs = [set(key.nodes) for key, holds in observed.holds.items() if not holds]
    for peer, config in start.files.items():
        if peer == name or {name, peer} not in lost_pairs:
            continue
        for address in filter(None, link_addresses(config, peer).values()):
            old, new = start.hosts[name].next_hop(address), end.hosts[name].next_hop(address)
            if old and new and old.address not in {address, new.address}:
                yield peer, old.address


def _undo(live: KernelCommand, network: HostNetworkState) -> Iterator[LinuxCommand]:
    """Yield the commands that restore the recorded state after a live command."""
    if live.chain is not None:
        yield live.chain._replace(tool=live.argv[0]).xtables("-D", *live.arguments)
    elif live.settings:
        for option in network.options:
            recorded = parse_kernel_command(option.set_to(option.value).argv)
            if live.is_same_entry(recorded):
                yield command(*recorded.argv)
    elif live.verb is Verb.ADD:
        tool_and_object = live.argv[: -len(live.arguments) - 1]
        yield command(*tool_and_object, "del", *live.arguments)
    else:
        additions = [entry.add for entry in (*network.entries, *network.routing.rules)]
        additions += [(route.command("add"),) for route in network.routing.routes]
        for commands in additions:
            if live.reverts(parse_kernel_command(commands[0].argv)):
                yield from commands
