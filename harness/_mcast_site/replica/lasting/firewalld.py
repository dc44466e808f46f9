"""Writes the repairs for firewalld, which move an interface to the zone of the peers, or open its zone."""

from collections.abc import Sequence
from dataclasses import dataclass, replace
from itertools import product

from _mcast.algorithms import group_by
from _mcast.config.linux_commands import command
from _mcast.engine.netns.workloads.paths import Path
from _mcast.net.protocols.firewall.conditions import Field, simple_conditions
from _mcast.net.protocols.firewall.rules import RuleAction
from _mcast_site.facts.names import join_names
from _mcast_site.model.firewall import RuleLine
from _mcast_site.model.lab_rules import OWNER_MARK
from _mcast_site.model.openings import SAFE_NAME, ChainAddress, Opening, firewalld_commands, zone_move
from ..kernel_state.model import DeviceChange, Exemption, LastingChange, LineEdit, SettingOwner, Suspect
from .nodes import RecordedNode

_TABLE = ("inet", "firewalld")
_DISPATCH = frozenset({"INPUT_ZONES", "INPUT_ZONES_SOURCE", "INPUT_POLICIES"})
"""The chains that select the zone of a packet, in different versions and back ends."""
_UNKNOWN_ZONE = ""
_RELOAD = "firewall-cmd --reload"
_UNDONE_BY = "a reboot or a reload of firewalld"


@dataclass(frozen=True, slots=True, kw_only=True)
class _ZoneMove:
    """The move of an interface to another zone. ``model`` is a peer that uses the new zone."""

    interface: str
    old_zone: str
    new_zone: str
    model: RecordedNode


def open_zone(
    node: RecordedNode, rule: RuleLine, exemption: Exemption, paths: Sequence[Path]
) -> LastingChange | None:
    """Add the ports or protocols to the zones of the paths. Return None if a zone cannot express them."""
    zones = _receiving_zones(node, paths)
    if not zones or _UNKNOWN_ZONE in zones:
        return None
    if "_policy_" in rule.chain or "_direct" in rule.chain:  # These rules do not belong to a zone.
        return None
    for opening in exemption.openings:
        is_port_or_protocol = opening.protocol and not opening.message_types
        if not is_port_or_protocol:
            return None
    precedes_denials = rule.chain.endswith(("_deny", "_pre"))
    commands = dict.fromkeys(  # Several openings can need the same command.
        _permanent_command(opening, zone, precedes_denials=precedes_denials)
        for zone, opening in product(sorted(zones), exemption.openings)
    )
    return LastingChange(
        text=f"allow the traffic in the firewalld zone {join_names(sorted(zones))}",
        lines=(*commands, _RELOAD),
        owner=SettingOwner.FIREWALLD,
        undone_by=_UNDONE_BY,
        note="the zone then accepts this traffic from all of its sources",
    )


def _permanent_command(opening: Opening, zone: str, *, precedes_denials: bool) -> str:
    """Return the command that adds an opening to the permanent configuration of a zone."""
    addition, _undo = firewalld_commands(opening, zone, precedes_denials=precedes_denials)
    if "--permanent" in addition:
        return addition
    program, _, arguments = addition.partition(" ")
    return f"{program} --permanent {arguments}"


def _receiving_zones(node: RecordedNode, paths: Sequence[Path]) -> set[str]:
    """Return the zones in which a host receives some paths. They can include ``_UNKNOWN_ZONE``."""
    received = [path for path in paths if path.receiver == node.host.name]
    return {_zone(node, path) for path in received}


def move_interface(
    node: RecordedNode, peers: Sequence[RecordedNode], rule: RuleLine, suspect: Suspect, paths: Sequence[Path]
) -> list[DeviceChange]:
    """Return the change that gives an interface the rules of its zone on the peers, if that zone differs."""
    move = _find_zone_move(node, peers, paths)
    if move is None or (rule.family, rule.table) != _TABLE:
        return []
    dispatch = _dispatch_rules(node)
    if not SAFE_NAME.fullmatch(move.interface) or _binds_sources(dispatch):
        return []
    zone_rules = _rules_of_new_zone(node, move)
    if not zone_rules:
        return []
    document = suspect.reset.edits[0].document
    change = _apply_zone_rules(node, move, zone_rules, first_dispatch=dispatch[0], document=document)
    lasting = LastingChange(
        text=(
            f"move {move.interface} from the firewalld zone {move.old_zone} to {move.new_zone}, "
            "as on the other nodes"
        ),
        lines=(*zone_move(move.interface, move.new_zone), _RELOAD),
        owner=SettingOwner.FIREWALLD,
        undone_by=_UNDONE_BY,
    )
    return [replace(change, lasting=lasting)]


def _find_zone_move(
    node: RecordedNode, peers: Sequence[RecordedNode], paths: Sequence[Path]
) -> _ZoneMove | None:
    """Return a move if a node receives the paths on one interface, and all peers use one other zone."""
    interfaces = node.interfaces(paths)
    own_zones = _receiving_zones(node, paths)
    peer_by_zone: dict[str, RecordedNode] = {}
    for peer in peers:
        for zone in _receiving_zones(peer, paths):
            peer_by_zone[zone] = peer
    is_unambiguous = len(interfaces) == len(own_zones) == len(peer_by_zone) == 1
    if not is_unambiguous:
        return None
    old_zone = own_zones.pop()
    new_zone, model = peer_by_zone.popitem()
    if _UNKNOWN_ZONE in {old_zone, new_zone} or new_zone == old_zone:
        return None
    return _ZoneMove(interface=interfaces[0], old_zone=old_zone, new_zone=new_zone, model=model)


def _rules_of_new_zone(node: RecordedNode, move: _ZoneMove) -> list[str]:
    """Return the input rules of the new zone on a node, or else on a peer that defines it equally."""
    own_rules = _zone_rules(node, model=node, zone=move.new_zone)
    if own_rules:
        return own_rules
    # firewalld creates the chains of a zone only while the zone is in use.
    for zone in move.model.zones:
        if zone.name == move.new_zone and zone.is_defined_in(node.zones):
            return _zone_rules(node, model=move.model, zone=move.new_zone)
    return []


def _apply_zone_rules(
    node: RecordedNode, move: _ZoneMove, rules: Sequence[str], *, first_dispatch: RuleLine, document: str
) -> DeviceChange:
    """Return the change that applies some rules to the interface, before firewalld selects its zone."""
    jump = f'iifname "{move.interface}" goto'
    if OWNER_MARK in node.state.documents[document]:  # Only firewalld may change its table.
        anonymous_chain = [f"{jump} {{", *rules, "}"]
        text = "\n".join([*anonymous_chain, first_dispatch.text])
        edit = LineEdit(document=document, line=first_dispatch.line, text=text)
        return DeviceChange(edits=(edit,))
    change = _temporary_chain(f"temporary_zone_{move.new_zone}", rules, jump, first_dispatch)
    summary = (
        f"apply the rules of the firewalld zone {move.new_zone} to {move.interface}, "
        f"which is in the zone {move.old_zone}"
    )
    return replace(change, summary=summary)


def _temporary_chain(chain: str, rules: Sequence[str], jump: str, first: RuleLine) -> DeviceChange:
    """Return the change that creates a chain, and inserts a ``jump`` to it before the ``first`` rule."""
    body = "{ " + "; ".join(rules) + "; }"
    insertion, deletion = ChainAddress("nft", *first.place).insert_rule(f"{jump} {chain}")
    commands = (command("nft", "add", "chain", *_TABLE, chain, body), insertion)
    undo = (
        deletion,
        command("nft", "flush", "chain", *_TABLE, chain),
        command("nft", "delete", "chain", *_TABLE, chain),
    )
    return DeviceChange(commands=commands, undo=undo)


def _rules(node: RecordedNode) -> list[RuleLine]:
    rules: list[RuleLine] = []
    for listing in node.state.listings.values():
        rules += (rule for rule in listing if rule.is_rule)
    return rules


def _dispatch_rules(node: RecordedNode) -> list[RuleLine]:
    return [rule for rule in _rules(node) if rule.chain.removeprefix("filter_") in _DISPATCH]


def _binds_sources(dispatch: Sequence[RuleLine]) -> bool:
    """Return whether a zone is selected by anything but an interface, which would take precedence."""
    for rule in dispatch:
        part = rule.parsed[0]
        fields = {condition.field for condition in simple_conditions(part.conditions)}
        if part.unknown_matches or Field.SOURCE in fields:
            return True
    return False


def _zone(node: RecordedNode, path: Path) -> str:
    """Return the zone in which a host receives a path, or ``_UNKNOWN_ZONE``."""
    interfaces = node.interfaces([path])
    for rule in _dispatch_rules(node):
        part = rule.parsed[0]
        # The input chain of a zone is called filter_IN_ZONE or IN_ZONE.
        zone = part.target.removeprefix("filter_").removeprefix("IN_")
        if not zone or zone.startswith("policy_"):
            continue
        if not part.can_match(Field.IN_INTERFACE, interfaces):
            continue
        if not part.can_match(Field.SOURCE, [int(path.source)]):
            continue
        if part.unknown_matches or not SAFE_NAME.fullmatch(zone):
            return _UNKNOWN_ZONE
        return zone
    return _UNKNOWN_ZONE


def _zone_rules(node: RecordedNode, model: RecordedNode, zone: str) -> list[str]:
    """Return the input rules of a zone on ``model`` as one chain, or nothing if they cannot be copied."""
    model_chains = group_by(_rules(model), lambda rule: rule.chain)
    node_chains = {rule.chain for rule in _rules(node)}
    zone_chain = f"filter_IN_{zone}"
    copied: list[RuleLine] = []
    for rule in model_chains.get(zone_chain, ()):
        # A jump to one of the zone's own chains, or to a chain that the node lacks, is replaced by its rules.
        target = rule.parsed[0].target
        is_plain_jump = rule.bare == f"jump {target}"
        needs_copy = target.startswith(f"{zone_chain}_") or target not in node_chains
        if is_plain_jump and needs_copy:
            copied += model_chains.get(target, ())
        else:
            copied.append(rule)
    if not all(_can_copy(rule) for rule in copied):
        return []
    return [rule.bare for rule in copied]


def _can_copy(rule: RuleLine) -> bool:
    """Return whether a rule keeps its effect in another chain, and is safe as part of a command."""
    if RuleAction.UNKNOWN in rule.actions or RuleAction.RETURN in rule.actions:
        return False
    # The text comes from an archive, and must not add further commands.
    return ";" not in rule.text and "#" not in rule.text
