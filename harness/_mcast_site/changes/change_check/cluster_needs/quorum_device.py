"""Evaluate the changes to the votes that the simulation of single failures does not cover."""

from collections.abc import Collection, Iterator, Sequence

from _mcast.config.corosync_keys import HEADER
from _mcast_site.changes.needs.catalogue import QUORUM
from _mcast_site.changes.needs.delivery import Health
from _mcast_site.changes.needs.state import parse_address
from _mcast_site.ingest.configs.linux.cluster import clause_key
from _mcast_site.model.cabling import Cabling
from _mcast_site.model.neighbours import discover_links
from ..blame import Culprit
from ..line_diff import FaultyLine, SettingChange
from ..losses import LostTolerance
from ..needs_check import NeedsCheck

_SERVER_KEYS = frozenset(
    {
        ("quorum.device", HEADER),
        ("quorum.device", "model"),
        ("quorum.device.net", HEADER),
        ("quorum.device.net", "host"),
    }
)


def new_server_lines(needs: NeedsCheck, changes: Sequence[SettingChange]) -> set[tuple[str, int]]:
    """Return the lines that add or move a known, reachable qnetd, or that remove an unneeded qnetd."""
    keys = _evaluated_keys(needs)
    lines = set()
    for change in changes:
        if change.setting.is_used and clause_key(change.setting.clause) in keys:
            lines.add((change.setting.file, change.setting.line.number))
    return lines


def _evaluated_keys(needs: NeedsCheck) -> Collection[tuple[str, str]]:
    old, new, need = needs.old.config, needs.new.config, needs.after.needs.get("qdevice")
    device = new.quorum.device
    if device is not None and (
        need is None or need.health is not Health.HEALTHY or not _is_known(needs, device.host)
    ):
        return ()
    if len(old.nodes) == len(new.nodes):  # The simulation evaluates the votes.
        if device is None:
            return ()
        return _SERVER_KEYS if old.quorum.device is None else {("quorum.device.net", "host")}
    if any(node.votes != 1 for node in new.nodes) or new.two_node or new.expected_votes:
        return ()
    if device is None:
        is_usual = len(new.nodes) % 2 == 1
    else:
        is_usual = len(new.nodes) % 2 == 0 and device.algorithm == "ffsplit" and device.votes == 1
    return _SERVER_KEYS | {("quorum.device", "votes")} if is_usual else ()


def lost_tolerance(needs: NeedsCheck) -> Iterator[LostTolerance]:
    """Yield a loss of redundancy if a cluster shrinks to two nodes that both need each other's vote."""
    old, new = needs.old.config, needs.new.config
    has_tie_breaker = new.two_node or new.qdevice or new.quorum.auto_tie_breaker
    if len(old.nodes) > len(new.nodes) == 2 and not has_tie_breaker:
        yield LostTolerance(
            device="cluster",
            port="votes",
            reason="without two_node or a quorum device, the failure of one of the two nodes ends quorum",
            responsible=(Culprit(file=needs.source, line=0, change=""),),
            is_lost_redundancy=True,
        )


def leftover_two_node(needs: NeedsCheck) -> Iterator[FaultyLine]:
    """Yield a fault if a cluster grows beyond two nodes, but keeps two_node."""
    old, new = needs.old.config, needs.new.config
    if len(old.nodes) <= 2 < len(new.nodes) and new.two_node and not new.quorum.auto_tie_breaker:
        reason = f"two_node can give quorum to several partitions of {len(new.nodes)} nodes; remove it"
        yield FaultyLine(file=needs.source, reason=reason, title="Cluster configuration", need=QUORUM)


def _is_known(needs: NeedsCheck, server: str) -> bool:
    """Return whether the files of a host outside the cluster, or a port's description, have an address."""
    state, address = needs.new, parse_address(server)
    owner = "" if address is None else state.owner_of(address)
    if not owner or owner in state.setting.nodes:
        return False
    devices = {name: switch.device for name, switch in state.switches.items()}
    is_described = Cabling(devices, discover_links(devices, (), {})).candidates([server])
    return state.hosts[owner].configuration is not None or bool(is_described)
