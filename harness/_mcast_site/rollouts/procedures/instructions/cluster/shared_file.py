"""The commands that change the corosync.conf in /etc/pve, and that make a node join Proxmox VE.

Because pvecm reformats the file, the user's own text is installed after each of its edits.
"""

from collections.abc import Iterator, Sequence
from dataclasses import replace

from _mcast.config.cluster import ClusterConfig, Program
from _mcast.scenario.cluster_config.editing import file_text, with_version
from _mcast.scenario.cluster_config.old_versions import CURRENT_VERSION
from _mcast.text import join_names
from _mcast_site.changes.needs.reloading import reloaded
from _mcast_site.changes.needs.state import SiteState, cluster_nodes, is_same_config, parse_address
from _mcast_site.rollouts.procedures.ordering import proxmox
from _mcast_site.rollouts.procedures.ordering.steps import StepTransition
from .. import files
from ..files import FileChange, quote
from ..model import ONLY_WAITS, CommandBlock, Instructions, Outline
from ..requirements import READ_BACK
from . import guests, local_files, services
from .checks import WAIT_S, await_block, await_lines, health_blocks
from .keys import login_address

_MOUNT_POINT = "/etc/pve/"
_IS_WRITABLE = "true 2>/dev/null >/etc/pve/mcast-write-test && rm -f /etc/pve/mcast-write-test"
"""Only a write shows the state, because "test -w" always succeeds for root."""
_USE_SSH_IF_KNOWN = "$(pvecm help add 2>&1 | grep -q use_ssh && echo --use_ssh)"
"""Proxmox VE 4 and 5 both have corosync 2. Before pve-cluster 5.0-23, pvecm always joins over SSH."""


def with_write_waits(instructions: Instructions) -> Instructions:
    """Make each block that writes to /etc/pve wait for it, because pmxcfs regains quorum after corosync."""
    paths = []
    for block in instructions.commands:
        paths += [file.path for file in block.files if file.path.startswith(_MOUNT_POINT)]
    if not paths:
        return instructions
    return replace(
        instructions,
        commands=tuple(_with_write_wait(block, paths) for block in instructions.commands),
        undo=tuple(_with_write_wait(block, paths) for block in instructions.undo),
    )


def _with_write_wait(block: CommandBlock, paths: Sequence[str]) -> CommandBlock:
    """Add the wait to a block if it changes one of some paths."""
    if block.files:
        is_writer = any(file.path in paths for file in block.files)
    else:  # A block that restores a backup has no files.
        text = "\n".join(block.lines)
        is_writer = block.outline != ONLY_WAITS and any(path in text for path in paths)
    if not is_writer:
        return block
    outline = block.outline or Outline(after=block.lines)
    lines = (*await_lines([_IS_WRITABLE]), *block.lines)
    return replace(block, lines=lines, outline=outline, wait_s=block.wait_s + WAIT_S)


def _shared_path(config: ClusterConfig) -> str:
    return f"{_MOUNT_POINT}{config.file_name}"


def distribute_instructions(transition: StepTransition) -> Instructions:
    """Return the instructions that replace the shared file, which Proxmox VE then installs and reloads."""
    before = transition.before
    old, new = before.shared_config, transition.after.shared_config
    edits = proxmox.ToolEdits.of(before, new)
    change = FileChange(path=_shared_path(new), old=file_text(old), new=file_text(new))
    distribution = Instructions(
        commands=tuple(_distribution_blocks(transition, change, edits)),
        checks=tuple(_distribution_checks(transition, change)),
        undo=tuple(_undo_blocks(transition)) if change.has_effect else (),
        obstacles=tuple(files.file_obstacles(change)),
    )
    if proxmox.has_newer_copies(before):  # The step that made the copies has prepared the nodes.
        return distribution
    preparation = local_files.preparation_instructions(before, old, new, has_certificates=edits.adds_device)
    return preparation.then(distribution)


def _distribution_blocks(
    transition: StepTransition, change: FileChange, edits: proxmox.ToolEdits
) -> list[CommandBlock]:
    """Return the blocks that write the shared file, and make the daemons follow it."""
    before, after, writer = transition.before, transition.after, transition.reloader
    old, new = before.shared_config, after.shared_config
    install = local_files.install_block(writer, change, validation=_tool_lines(edits, old, new))
    blocks = [_with_server_note(install, edits, new)]
    writer_has_file = is_same_config(before.files[writer], new)
    if writer_has_file and local_files.changed_nodes(before, after):
        # Proxmox VE reloads corosync only if the node's own file changes.
        blocks.append(CommandBlock(devices=(writer,), lines=(services.reload_command(before),)))
    # A second reload must wait for the first, and so must the quorum device, which gets its settings from it.
    if updates := [*local_files.timer_blocks(before, after), *_device_blocks(before, after, edits)]:
        blocks += local_files.loaded_blocks(before, after)
        blocks += updates

    leaving_nodes = _listed_only_in(old, other=new)
    blocks += _mask_blocks(before, leaving_nodes)
    # A former member that is listed again has been masked by the step that removed it.
    added_nodes = _listed_only_in(new, other=old)
    blocks += _unmask_blocks(before, added_nodes)
    return blocks


def _distribution_checks(transition: StepTransition, change: FileChange) -> Iterator[CommandBlock]:
    """Yield the checks that the shared file is written, that the nodes receive it, and that they load it."""
    before, after = transition.before, transition.after
    yield local_files.read_back_block([transition.reloader], change)
    is_received = f"cmp -s {change.path} {local_files.local_path(after.shared_config)}"
    for node in after.running:
        if after.files[node] is after.shared_config:
            yield await_block([node], [is_received]).requiring(READ_BACK)
    yield from local_files.loaded_blocks(before, after)


def _undo_blocks(transition: StepTransition) -> list[CommandBlock]:
    """Return the blocks that restore the previous shared file, with a version that the nodes accept."""
    before, after, writer = transition.before, transition.after, transition.reloader
    old, new = before.shared_config, after.shared_config
    if is_same_config(before.files[writer], new):
        return _catch_up_undo(transition)

    # A file without a version stays without one.
    restored_version = transition.undo_version if old.version else None
    restored = with_version(old, restored_version)
    reverse_edits = proxmox.ToolEdits.between(new, old)
    pvecm_lines = _tool_lines(reverse_edits, new, old)
    restore = local_files.revert_block(
        writer, _shared_path(new), current=new, earlier=restored, commands=pvecm_lines
    )
    blocks = [_with_server_note(restore, reverse_edits, old)]
    blocks += _unmask_blocks(before, _listed_only_in(old, other=new))
    blocks += _left_behind_blocks(transition, restored)

    # The undo leads from the state after the step back to the state before it.
    reloaded_configs = {node: reloaded(config, restored) for node, config in after.running.items()}
    blocks += local_files.loaded_blocks(after, before, configs=reloaded_configs)
    blocks += local_files.timer_blocks(after, before)
    blocks += _device_blocks(after, before, reverse_edits)
    blocks += health_blocks(before)
    return blocks


def _left_behind_blocks(transition: StepTransition, restored: ClusterConfig) -> Iterator[CommandBlock]:
    """Yield the blocks that give the restored file to the nodes which do not receive the shared one.

    Such a node would exit at its next start, because of its lower version.
    """
    before, after = transition.before, transition.after
    old, new = before.shared_config, after.shared_config
    if not old.version:
        return
    for node in _powered_members(before, list(cluster_nodes(old))):
        has_received_file = after.files[node] is new
        if not has_received_file and is_same_config(before.files[node], old):
            yield local_files.revert_block(node, local_files.local_path(old), current=old, earlier=restored)


def _catch_up_undo(transition: StepTransition) -> list[CommandBlock]:
    """Return the undo of a step in which the shared file only catches up with the nodes' local copies."""
    before, after, writer = transition.before, transition.after, transition.reloader
    old, new = before.shared_config, after.shared_config
    blocks = [local_files.revert_block(writer, _shared_path(new), current=new, earlier=old)]
    blocks += _unmask_blocks(before, _listed_only_in(old, other=new))
    # The nodes keep their own files and settings, because the restored version is lower than theirs.
    earlier_configs = {node: before.running[node] for node in local_files.changed_nodes(before, after)}
    if earlier_configs:
        reload = CommandBlock(devices=(writer,), lines=(services.reload_command(before),))
        blocks += local_files.with_earlier_files(transition, earlier_configs, [reload])
    return blocks


def _tool_lines(edits: proxmox.ToolEdits, old: ClusterConfig, new: ClusterConfig) -> list[str]:
    """Return the pvecm commands that make some edits."""
    lines = []
    if edits.removes_device:
        lines.append("pvecm qdevice remove")
    for node in edits.leaving:
        listed_name = cluster_nodes(old)[node].name or node
        lines += guests.no_guest_lines(listed_name)  # pvecm does not object to guests.
        lines.append(f"pvecm delnode {quote(listed_name)}")
    if edits.adds_device and new.quorum.device is not None:
        # pvecm rejects a quorum device for an odd number of nodes, unless it is forced.
        option = " --force" if len(new.nodes) % 2 else ""
        host = new.quorum.device.host
        if parse_address(host) is not None:
            lines.append(f"pvecm qdevice setup {quote(host)}{option}")
        else:  # pvecm rejects a name. The lookup comes first, so that its failure changes nothing.
            lines = [*_lookup_lines(host), *lines, f'pvecm qdevice setup "$address"{option}']
    return lines


def _lookup_lines(host: str) -> list[str]:
    """Return the commands that store the IP address of a host in ``$address``, or else fail."""
    message = quote(f"cannot resolve {host}; add it to /etc/hosts")
    return [
        f"address=$(getent ahosts {quote(host)} | awk 'NR == 1 {{ print $1 }}')",
        f'test -n "$address" || {{ echo {message} >&2; false; }}',
    ]


def _with_server_note(block: CommandBlock, edits: proxmox.ToolEdits, config: ClusterConfig) -> CommandBlock:
    if not edits.adds_device or config.quorum.device is None:
        return block
    note = local_files.SERVER_NOTE.format(host=config.quorum.device.host)
    return replace(block, notes=(note, *block.notes))


def _device_blocks(before: SiteState, after: SiteState, edits: proxmox.ToolEdits) -> list[CommandBlock]:
    """Return the blocks that make the quorum device follow a new file, unless pvecm has removed it."""
    if edits.adds_device:  # The daemon has started with the settings of pvecm, not with those of the user.
        return [CommandBlock(devices=tuple(after.running), lines=("systemctl restart corosync-qdevice",))]
    if edits.removes_device:
        return []
    return local_files.device_blocks(before, after)


def _listed_only_in(config: ClusterConfig, *, other: ClusterConfig) -> list[str]:
    """Return the nodes that only ``config`` lists. There are none for cman, whose services are left alone."""
    if config.program is Program.CMAN:
        return []
    return [node for node in cluster_nodes(config) if node not in cluster_nodes(other)]


def _powered_members(state: SiteState, nodes: list[str]) -> tuple[str, ...]:
    return tuple(node for node in nodes if node in state.powered_hosts and node in state.members)


def _mask_blocks(state: SiteState, nodes: list[str]) -> list[CommandBlock]:
    powered = _powered_members(state, nodes)
    if not powered:
        return []
    note = f"Corosync must not start on {join_names(powered)} again before a reinstallation."
    return [CommandBlock(devices=powered, lines=("systemctl mask corosync",), notes=(note,))]


def _unmask_blocks(state: SiteState, nodes: list[str]) -> list[CommandBlock]:
    powered = _powered_members(state, nodes)
    if not powered:
        return []
    return [CommandBlock(devices=powered, lines=("systemctl unmask corosync",))]


def join_blocks(transition: StepTransition, node: str) -> list[CommandBlock]:
    """Return the blocks that make a listed node join. Over SSH, pvecm accepts a node that is listed."""
    before, config = transition.before, transition.after.shared_config
    member = proxmox.writing_node(before)
    address = quote(login_address(before, member))
    command = " ".join(["pvecm add", address, *_join_options(config, node)])
    note = f"{node} must have no guests. The command asks for the root password of {member}."
    join = CommandBlock(devices=(node,), lines=(command,), notes=(note,))

    change = FileChange(path=_shared_path(config), old=None, new=file_text(config))
    note = f"Replaces the file that pvecm has written with your own text, at config_version {config.version}."
    restore = CommandBlock(
        devices=(member,),
        lines=tuple(files.install_lines(change)),
        notes=(note,),
        files=(files.step_file(change),),
    )
    return [join, restore]


def _join_options(config: ClusterConfig, node: str) -> list[str]:
    """Return the quoted options of ``pvecm add`` that give a node the ID and the addresses of its entry."""
    if config.program is Program.CMAN:
        return ["--force"]
    entry = cluster_nodes(config)[node]
    has_links = config.major_version >= CURRENT_VERSION
    options = ["--use_ssh" if has_links else _USE_SSH_IF_KNOWN]
    if entry.node_id:
        options += ["--nodeid", str(entry.node_id)]
    for link_number, address in entry.addresses:
        option = f"--link{link_number}" if has_links else f"--ring{link_number}_addr"
        options += [option, quote(address)]
    return options
