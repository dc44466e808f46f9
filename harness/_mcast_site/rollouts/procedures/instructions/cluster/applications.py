"""The commands that install ceph.conf and keepalived.conf, and that make their daemons use them."""

from collections.abc import Iterator

from _mcast_site.changes.needs.service_files import CEPH_CONF, KEEPALIVED_CONF
from _mcast_site.changes.needs.state import SiteState
from _mcast_site.changes.needs.versions import PUBLIC
from _mcast_site.rollouts.procedures.ordering import proxmox
from _mcast_site.rollouts.procedures.ordering.steps import StepTransition
from .. import files
from ..files import FileChange
from ..model import CommandBlock, Instructions
from ..requirements import READ_BACK, NeedRequirement
from .checks import LONG_WAIT_S, await_block, await_lines
from .local_files import install_block, read_back_block, undo_block

_CEPH_NEEDS = tuple(NeedRequirement(name=f"ceph-{part}") for part in ("monitors", "public", "cluster"))
_IS_CEPH_UP = (
    'health=$(ceph --connect-timeout 5 health detail) && ! echo "$health" | '
    'grep -Eq "MON_DOWN|OSD_DOWN|PG_AVAILABILITY|PG_DEGRADED"'
)


def application_instructions(transition: StepTransition) -> Instructions:
    """Return the instructions for a step that changes the files of Ceph and keepalived."""
    before, after = transition.before, transition.after
    instructions = Instructions(obstacles=tuple(_obstacles(before, after)))
    for (host, name), new in after.service_files.items():
        old = before.service_files.get((host, name))
        if old == new:
            continue
        path = _service_path(name, is_proxmox=before.setting.is_proxmox)
        old_text = old.text if old else None
        change = FileChange(path=path, old=old_text, new=new.text, source=new.source)
        if name == KEEPALIVED_CONF:
            instructions = instructions.then(_keepalived(host, change))
        else:
            instructions = instructions.then(_ceph(before, change))
    return instructions


def _service_path(name: str, *, is_proxmox: bool) -> str:
    if name == KEEPALIVED_CONF:
        return f"/etc/keepalived/{name}"
    return f"/etc/pve/{name}" if is_proxmox else f"/etc/ceph/{name}"


def _obstacles(before: SiteState, after: SiteState) -> Iterator[str]:
    """Yield the changes to Ceph and keepalived that installing their files does not perform."""
    if after.ceph is not None:
        if before.ceph is None:
            yield "a runbook cannot set up Ceph"
        elif before.ceph.monitors != after.ceph.monitors:
            yield (
                f"{CEPH_CONF} does not change Ceph's monitor map; add or remove one monitor at a time with "
                "Ceph's own tools, and then rehearse the remaining changes"
            )
    file_names = {name for _host, name in after.service_files}
    if before.shared_addresses != after.shared_addresses and KEEPALIVED_CONF not in file_names:
        yield f"the input has the settings of keepalived, but no file named {KEEPALIVED_CONF}"


def _file_instructions(hosts: list[str], change: FileChange) -> Instructions:
    return Instructions(
        commands=tuple(install_block(host, change) for host in hosts),
        checks=(read_back_block(hosts, change),),
        undo=(undo_block(hosts, change),),
        obstacles=tuple(files.file_obstacles(change)),
    )


def _keepalived(host: str, change: FileChange) -> Instructions:
    """Return the instructions that install keepalived.conf, and then start or reload the daemon."""
    installation = _file_instructions([host], change)
    is_first_installation = change.old is None
    load = "enable --now" if is_first_installation else "reload"
    unload = "disable --now" if is_first_installation else "reload"
    return Instructions(
        commands=(
            *installation.commands,
            CommandBlock(devices=(host,), lines=(f"systemctl {load} keepalived",)),
        ),
        checks=(
            *installation.checks,
            await_block([host], ["systemctl -q is-active keepalived"]).requiring(READ_BACK),
        ),
        undo=(*installation.undo, CommandBlock(devices=(host,), lines=(f"systemctl {unload} keepalived",))),
        obstacles=installation.obstacles,
    )


def _powered_ceph_nodes(state: SiteState) -> list[str]:
    powered = [node for node in state.setting.nodes if node in state.powered_hosts]
    ceph_nodes = state.setting.ceph_nodes.get(PUBLIC, ())
    powered_ceph_nodes = [node for node in powered if node in ceph_nodes]
    # If the input does not show which nodes use Ceph, all of them are assumed to use it.
    return powered_ceph_nodes or powered


def _ceph(state: SiteState, change: FileChange) -> Instructions:
    """Return the instructions that install ceph.conf, and then restart Ceph on one node at a time."""
    nodes = _powered_ceph_nodes(state)
    # Proxmox VE distributes the file from any one node.
    writers = [proxmox.writing_node(state)] if state.setting.is_proxmox else nodes
    installation = _file_instructions(writers, change)

    # The monitors need a few seconds to notice the restart.
    lines = ("systemctl restart ceph.target", "sleep 10", *await_lines([_IS_CEPH_UP], LONG_WAIT_S))
    note = "Complete this on one node before you begin on the next."
    restart = CommandBlock(devices=tuple(nodes), lines=lines, notes=(note,), wait_s=LONG_WAIT_S * len(nodes))
    return Instructions(
        commands=(*installation.commands, restart),
        checks=(*installation.checks, await_block(nodes[:1], [_IS_CEPH_UP]).requiring(*_CEPH_NEEDS)),
        undo=(*installation.undo, restart),
        obstacles=installation.obstacles,
    )
