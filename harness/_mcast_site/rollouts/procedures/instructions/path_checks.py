"""The checks of bond members and of new paths, whose failure a cluster's votes do not show."""

from collections.abc import Collection, Iterator

from _mcast.net.wire.membership import Address
from _mcast_site.changes.needs.delivery import Connection, Health
from _mcast_site.changes.needs.state import SiteState
from _mcast_site.changes.needs.tracer import Tracer
from _mcast_site.ingest.site_network.hosts import Bundling, Host, PhysicalUplink
from _mcast_site.ingest.site_network.wiring import Card
from _mcast_site.model.devices import STANDARD_MTU
from ..ordering.steps import StepAction, StepTransition
from ..ordering.transients import list_phases
from .cluster.checks import LONG_WAIT_S, WAIT_S, await_block
from .files import quote
from .model import CommandBlock
from .requirements import CardRequirement, PingRequirement

_PING_TRIES = 30
"""A lost ping and the pause after it take two seconds."""


# --- bond members -------------------------------------------------------------------------------------------


def interrupted_cards(transition: StepTransition) -> set[Card]:
    """Return the cards that lose their carrier in a step, on the nodes that keep their power."""
    before, after = transition.before, transition.after
    lost = before.switching.port_of.keys() - after.switching.port_of.keys()
    lost |= _restarted_cards(transition) & before.switching.port_of.keys()
    return {card for card in lost if card.host in after.setting.nodes and card.host not in after.off}


def _restarted_cards(transition: StepTransition) -> set[Card]:
    """Return the cards that gain or regain their carrier in a step."""
    after = transition.after
    cards: set[Card] = set()
    reloading: set[str] = set()
    for phase in list_phases(transition):
        cards |= phase.state.outage.cards
        reloading |= phase.state.off - after.off
    return cards | {card for card in after.switching.port_of if after.cables[card].switch in reloading}


def member_guards(transition: StepTransition) -> list[CommandBlock]:
    """Return the blocks that require all members of each bond that must survive the loss of some of them."""
    interrupted = interrupted_cards(transition)
    if not interrupted:
        return []
    before = transition.before
    endangered = set()
    for host, bond in _bonds(before):
        members = {card for card, _port in before.switching.carriers(host.name, bond)}
        if members - interrupted:
            endangered |= members & interrupted
    return _member_blocks(before, endangered, WAIT_S)


def member_checks(transition: StepTransition) -> list[CommandBlock]:
    """Return the checks that all members work in each bond in which a step brings a member up."""
    limit_s = LONG_WAIT_S if transition.step.devices(StepAction.POWER_ON) else WAIT_S
    return _member_blocks(transition.after, _restarted_cards(transition), limit_s)


def _bonds(state: SiteState) -> Iterator[tuple[Host, PhysicalUplink]]:
    """Yield the bonds of the nodes whose files are known."""
    for name, host in state.powered_hosts.items():
        if name not in state.setting.nodes or host.configuration is None:
            continue
        for uplink in host.uplinks.values():
            if uplink.name in host.device.lags:
                yield host, uplink


def _member_blocks(state: SiteState, cards: Collection[Card], limit_s: int) -> list[CommandBlock]:
    """Return a block for each bond that contains one of some cards."""
    blocks = []
    for host, bond in _bonds(state):
        if any(Card(host.name, name) in cards for name in bond.cards):
            members = list(_required_members(state, host, bond))
            conditions = [_member_condition(host, bond, member) for member in members]
            blocks.append(await_block([host.name], conditions, limit_s).requiring(*members))
    return blocks


def _required_members(state: SiteState, host: Host, bond: PhysicalUplink) -> Iterator[CardRequirement]:
    """Yield each member of a bond that should have a carrier."""
    carriers = state.switching.carriers(host.name, bond)
    # A bond with links to several LAGs uses only one of them.
    ports = {port.key: port for _card, port in carriers}
    is_one_lag = len(ports) == 1 and all(port.bundling is Bundling.LACP for port in ports.values())
    for card, _port in sorted(carriers, key=lambda carrier: carrier[0]):
        yield CardRequirement(name=card.name, must_forward=bond.bundling is Bundling.LACP and is_one_lag)


def _member_condition(host: Host, bond: PhysicalUplink, member: CardRequirement) -> str:
    name = member.name
    if host.tracer.interfaces[bond.name].is_ovs_bond:
        return f"ovs-appctl bond/show {quote(bond.name)} | grep -qF {quote(f' {name}: enabled')}"
    master = quote(f"master.{bond.name}")
    link = f"ip -d -o link show dev {quote(name)} | grep LOWER_UP | grep -w {master}"
    # A member is in the state GOING_BACK during its updelay.
    unusable = "mii_status (DOWN|GOING)"
    if member.must_forward:
        unusable += "|state BACKUP"  # LACP has not put the member into the active aggregator.
    return f'{link} | grep -Eqv "{unusable}"'


# --- new paths ----------------------------------------------------------------------------------------------


def path_checks(transition: StepTransition) -> list[CommandBlock]:
    """Return the checks of the paths between nodes that a step creates, or whose MTU it raises."""
    blocks = []
    for sender, pings in required_pings(transition):
        block = await_block([sender], [_path_condition(ping) for ping in pings], _PING_TRIES)
        blocks.append(block.requiring(*pings))
    return blocks


def required_pings(transition: StepTransition) -> Iterator[tuple[str, list[PingRequirement]]]:
    """Yield each sender with its pings in one subnet.

    A later step may move corosync to such a path. A changed host tests one peer in each subnet. After a
    change of a switch, the first node of each subnet tests all others.
    """
    step, after = transition.step, transition.after
    changes_switch = bool(step.devices(StepAction.SWITCH))
    changed_hosts = step.devices(StepAction.NETWORK, StepAction.CABLES)
    if not changes_switch and not changed_hosts:
        return
    old_tracer, new_tracer = _unfiltered_tracer(transition.before), _unfiltered_tracer(after)
    for members in _subnets(after):
        senders = list(members)[:1] if changes_switch else [node for node in members if node in changed_hosts]
        for sender in senders:
            pings: list[PingRequirement] = []
            for peer, address in members.items():
                connection = Connection(sender=sender, receiver=peer, destination=address)
                is_complete = bool(pings) and not changes_switch
                if peer == sender or is_complete:
                    continue
                mtu = _path_mtu(new_tracer, connection)
                is_new_host = not {sender, peer} <= transition.before.powered_hosts.keys()
                if mtu and (is_new_host or mtu > _path_mtu(old_tracer, connection)):
                    pings.append(PingRequirement(peer=peer, address=address, mtu=mtu))
            yield sender, pings


def _unfiltered_tracer(state: SiteState) -> Tracer:
    return Tracer(state.powered_hosts, state.switching, lambda _host: None, state.setting.direct_cables)


def _subnets(state: SiteState) -> list[dict[str, Address]]:
    """Return the address of each node with known files in each subnet."""
    subnets: dict[object, dict[str, Address]] = {}
    for name, host in state.powered_hosts.items():
        if name not in state.setting.nodes or host.configuration is None:
            continue
        for address in host.addresses:
            subnets.setdefault(address.value.network, {}).setdefault(name, address.value.ip)
    return list(subnets.values())


def _path_mtu(tracer: Tracer, connection: Connection) -> int:
    """Return the largest packet that certainly passes in both directions, or 0 if there is no such path."""
    outcome = tracer.evaluate(connection)
    if outcome.health is Health.UNKNOWN or not outcome.mtu:
        return 0
    return min(route.size for route in outcome.routes)


def _path_condition(required: PingRequirement) -> str:
    """Return the condition that a peer answers. If a firewall drops all pings, an ARP reply counts."""
    address = required.address
    ping = f"ping{'6' if address.version == 6 else ''} -c1 -W1"
    small_ping = f"{ping} {address} >/dev/null"
    is_neighbour = f"ip neigh show {address} | grep -q REACHABLE"
    if required.mtu <= STANDARD_MTU:
        return f"{small_ping} || {is_neighbour}"
    large_ping = f"{ping} -M do -s {required.payload} {address} >/dev/null"
    return f"{large_ping} || {{ ! {small_ping} && {is_neighbour}; }}"
