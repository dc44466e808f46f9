"""The commands that install a node's own corosync.conf or cluster.conf, and that reload it."""

from collections.abc import Mapping, Sequence
from dataclasses import replace

from _mcast.config.cluster import ClusterConfig, Program
from _mcast.net.wire.membership import Address
from _mcast.scenario.cluster_config.editing import file_text, key_file, text_with_version, with_version
from _mcast.secrets import HIDDEN
from _mcast_site.changes.needs.reloading import STALE_PING_TIMERS, needs_second_reload, reload_rejection
from _mcast_site.changes.needs.state import SiteState, cluster_nodes, is_same_config, link_addresses
from _mcast_site.rollouts.procedures.ordering import proxmox
from _mcast_site.rollouts.procedures.ordering.steps import StepAction, StepTransition
from .. import files
from ..files import FileChange, quote
from ..model import CommandBlock, Instructions, Outline
from ..requirements import COROSYNC_RUNS, READ_BACK
from . import services
from .checks import await_block, has_version, health_blocks, loaded_conditions
from .keys import key_instructions, login_address, remote_path, temporary_key_blocks

CERTIFICATES = "/etc/corosync/qdevice/net/nssdb"
SERVER_NOTE = "The nodes need corosync-qdevice, and {host} needs corosync-qnetd and must accept SSH as root."


def local_path(config: ClusterConfig) -> str:
    """Return the path from which a node reads its configuration."""
    return "/etc/cluster/cluster.conf" if config.program is Program.CMAN else "/etc/corosync/corosync.conf"


def install_block(node: str, change: FileChange, validation: Sequence[str] = ()) -> CommandBlock:
    """Return the block that installs a file, which has no lines if nothing changes."""
    lines = files.change_lines([change], validation) if change.has_effect else []
    notes = tuple(files.file_notes(change))
    outline = Outline(before=tuple(validation), edits=(files.changed_lines(change),))
    return CommandBlock(
        devices=(node,), lines=tuple(lines), notes=notes, files=(files.step_file(change),), outline=outline
    )


def read_back_block(nodes: Sequence[str], change: FileChange) -> CommandBlock:
    """Return the check that some nodes have the new version of a file."""
    return CommandBlock(devices=tuple(nodes), lines=tuple(files.check_lines(change))).requiring(READ_BACK)


def undo_block(nodes: Sequence[str], change: FileChange) -> CommandBlock:
    """Return the block that undoes the installation of a file."""
    return CommandBlock(
        devices=tuple(nodes), lines=tuple(files.undo_lines([change])), outline=files.undo_outline([change])
    )


def revert_block(
    node: str, path: str, current: ClusterConfig, earlier: ClusterConfig, commands: Sequence[str] = ()
) -> CommandBlock:
    """Return the block that installs an earlier configuration. commands run just before it is installed.

    The current file may have any config_version, because the undo of a later step may have raised it.
    """
    note = f"Restores the previous settings in {path}"
    note += f", with config_version {earlier.version}." if earlier.version else "."
    change = _from_any_version(path, current, earlier)
    lines = files.change_lines([change], commands)
    edit = files.changed_lines(FileChange(path=path, old=file_text(current), new=change.new))
    outline = Outline(before=tuple(commands), edits=(edit,))
    return CommandBlock(
        devices=(node,), lines=tuple(lines), notes=(note,), files=(files.step_file(change),), outline=outline
    )


def _from_any_version(path: str, current: ClusterConfig, new: ClusterConfig) -> FileChange:
    """Return a change whose guard accepts the current file with any config_version."""
    # The guard of a file skips a line with a hidden value.
    old = text_with_version(current, HIDDEN) if current.version else file_text(current)
    return FileChange(path=path, old=old, new=file_text(new))


# --- copies -------------------------------------------------------------------------------------------------


def copy_instructions(transition: StepTransition) -> Instructions:
    """Return the instructions that give some nodes a local file, without loading it."""
    before, after = transition.before, transition.after
    nodes = transition.step.devices(StepAction.COPY)
    # All nodes get the same file, so the first node shows which keys and certificates are new.
    first_node = nodes[0]
    old = before.files.get(first_node, before.shared_config)
    preparation = preparation_instructions(before, old, after.files[first_node])
    for node in nodes:
        preparation = preparation.then(key_instructions(transition, node))
    return preparation.then(_copies(transition, _file_changes(transition, nodes)))


def _file_changes(transition: StepTransition, nodes: Sequence[str]) -> list[tuple[str, FileChange]]:
    """Return each node whose local file changes, together with the change."""
    changes = []
    for node in nodes:
        old, new = transition.before.files.get(node), transition.after.files[node]
        old_text = None if old is None else file_text(old)
        change = FileChange(path=local_path(new), old=old_text, new=file_text(new))
        if change.has_effect:
            changes.append((node, change))
    return changes


def _copies(transition: StepTransition, changes: Sequence[tuple[str, FileChange]]) -> Instructions:
    """Return the instructions that install the changed local files."""
    commands, checks, obstacles = [], [], []
    for node, change in changes:
        commands.append(install_block(node, change))
        checks.append(read_back_block([node], change))
        obstacles += files.file_obstacles(change)

    # A reload affects all nodes, so the undo restores every file first.
    undo = [_copy_undo(transition, node, change) for node, change in changes]
    for node, _change in changes:
        if _replaces_running_version(transition, node):
            undo.append(_version_reload(transition, node))
    return Instructions(
        commands=tuple(commands),
        checks=tuple(checks),
        undo=tuple(undo),
        obstacles=tuple(dict.fromkeys(obstacles)),
    )


def _replaces_running_version(transition: StepTransition, node: str) -> bool:
    """Return whether a node runs its old file, and gets a file with another config_version."""
    old, new = transition.before.files.get(node), transition.after.files[node]
    if old is None or old.version == new.version:
        return False
    return is_same_config(transition.before.running.get(node), old)


def _copy_undo(transition: StepTransition, node: str, change: FileChange) -> CommandBlock:
    """Return the block that gives a node the local file that it had before a step."""
    old, new = transition.before.files.get(node), transition.after.files[node]
    if old is not None and old.program is Program.CMAN:  # cman accepts only a higher version.
        return revert_block(
            node, change.path, current=new, earlier=with_version(old, transition.undo_version)
        )
    if old is not None and transition.before.setting.is_proxmox:  # Proxmox VE may have replaced the copy.
        return revert_block(node, change.path, current=new, earlier=old)
    return undo_block([node], change)


def _version_reload(transition: StepTransition, node: str) -> CommandBlock:
    """Return the block that makes a node's running config_version equal to that of its restored file.

    The undo of a later restart leaves the higher version running, and a node with a lower one could not join.
    """
    old = transition.before.files[node]
    version = transition.undo_version if old.program is Program.CMAN else old.version
    reload = services.reload_command(transition.before)
    if version:
        line = f"{has_version(old, version)} || {reload}"
    else:  # The restored file has no version, so any running version is wrong.
        line = f"if corosync-cmapctl | grep -q ^totem.config_version; then {reload}; fi"
    return CommandBlock(devices=(node,), lines=(line,))


def preparation_instructions(
    state: SiteState, old: ClusterConfig, new: ClusterConfig, *, has_certificates: bool = False
) -> Instructions:
    """Return the instructions for the key and the certificates that a new configuration needs."""
    nodes = [node for node in cluster_nodes(new) if node in state.members and node not in state.off]
    commands, obstacles = [], []
    if state.setting.is_proxmox and old.name != new.name:
        obstacles.append("Proxmox VE has no procedure that renames a cluster")

    key = key_file(new)
    has_new_key = key != key_file(old)
    # Every cluster of Proxmox VE has a key.
    if key and has_new_key and not state.setting.is_proxmox:
        note = "All nodes need the same key. If there is none, run corosync-keygen on one node, and copy it."
        commands.append(CommandBlock(devices=tuple(nodes), lines=(f"test -s {quote(key)}",), notes=(note,)))

    device = new.quorum.device
    lacks_certificates = proxmox.needs_certificates(old, new) and not has_certificates
    if device is not None and lacks_certificates:
        if proxmox.uses_tls(old):
            obstacles.append("the quorum device needs new certificates; remove it, and then add it again")
        commands.append(_certificate_block(state, new.name, device.host, nodes))
    return Instructions(commands=tuple(commands), obstacles=tuple(obstacles))


def _certificate_block(state: SiteState, cluster: str, server: str, nodes: Sequence[str]) -> CommandBlock:
    """Return the block with which the first node creates the certificates of the server and all nodes."""
    addresses = [login_address(state, node) for node in nodes]
    arguments = " ".join(quote(word) for word in (cluster, server, *addresses))
    line = f"test -d {CERTIFICATES} || corosync-qdevice-net-certutil -Q -n {arguments}"
    return CommandBlock(devices=tuple(nodes[:1]), lines=(line,), notes=(SERVER_NOTE.format(host=server),))


def key_blocks(state: SiteState, node: str, config: ClusterConfig) -> list[CommandBlock]:
    """Return the block that copies the key and the certificates of a member to a new node."""
    # A running member is preferred as the source.
    candidates = (*state.running, *cluster_nodes(config))
    members = [name for name in candidates if name in state.members]
    if not members:
        return []
    source_address = login_address(state, members[0])
    lines = []
    if key := key_file(config):
        lines += _download_lines(source_address, key)
    if proxmox.uses_tls(config):
        lines += _download_lines(source_address, CERTIFICATES)
    return [CommandBlock(devices=(node,), lines=tuple(lines))]


def _download_lines(address: str, path: str) -> list[str]:
    """Return the commands that copy a file or a folder from another host to the same local path."""
    parent, _, _ = path.rpartition("/")
    folder = quote(f"{parent}/")
    source = remote_path(address, path)
    return [f"mkdir -p {folder}", f"scp -rp {source} {folder}"]


# --- loading ------------------------------------------------------------------------------------------------


def with_earlier_files(
    transition: StepTransition, configs: Mapping[str, ClusterConfig], blocks: Sequence[CommandBlock]
) -> list[CommandBlock]:
    """Surround some blocks of an undo, so that each node in ``configs`` loads these instead of its file.

    The file is put back afterwards, because the step did not change it.
    """
    state = transition.after
    preparation, cleanup = [], []
    for node, config in configs.items():
        for address in _missing_addresses(state, node, config):
            words = f"{address}/{address.max_prefixlen} dev lo"
            note = f"Corosync must bind to {address}, which the node no longer has."
            preparation.append(
                CommandBlock(devices=(node,), lines=(f"ip address add {words}",), notes=(note,))
            )
            cleanup.append(CommandBlock(devices=(node,), lines=(f"ip address del {words}",)))
        file = state.files[node]
        if config.knet.key_number != file.knet.key_number:
            installation, restoration = temporary_key_blocks(node, config)
            preparation.append(installation)
            cleanup.append(restoration)
        if not is_same_config(config, file) and not _differs_only_in_key(config, file):
            installation, restoration = _temporary_file_blocks(transition, node, config)
            preparation.append(installation)
            cleanup.append(restoration)
    return [*preparation, *blocks, *cleanup]


def _differs_only_in_key(first: ClusterConfig, second: ClusterConfig) -> bool:
    return first.knet.key_number != second.knet.key_number and file_text(first) == file_text(second)


def _temporary_file_blocks(
    transition: StepTransition, node: str, config: ClusterConfig
) -> tuple[CommandBlock, CommandBlock]:
    """Return the block that installs a configuration on a node, and the block that puts its file back."""
    state = transition.after
    file = state.files[node]
    change = _from_any_version(local_path(file), file, config)
    # The undo of a later step may have raised the version of the cluster, so the host's version is kept.
    may_be_raised = file.version == config.version and file.version != transition.undo_version
    keep_version = []
    if state.setting.is_proxmox and file.version and may_be_raised:
        keep_version = [
            "version=$(awk '$1 == \"config_version:\" { print $2 }' $backup/old)",
            'sed -i "s/config_version:.*/config_version: $version/" $backup/new',
        ]
    note = f"Installs the previous settings in {change.path}, until corosync has loaded them."
    shown = replace(change, old=file_text(file))
    installation = CommandBlock(
        devices=(node,),
        lines=tuple(files.change_lines([change], keep_version)),
        outline=Outline(edits=(files.changed_lines(shown),)),
        notes=(note,),
    )
    note = f"Puts back the {file.file_name} that the node had before the step."
    restoration = CommandBlock(
        devices=(node,),
        lines=tuple(files.undo_lines([change])),
        outline=files.undo_outline([shown]),
        notes=(note,),
    )
    return installation, restoration


def _missing_addresses(state: SiteState, node: str, config: ClusterConfig) -> list[Address]:
    """Return a node's link addresses that an earlier step has removed while corosync was using them."""
    host = state.hosts[node]
    if host.configuration is None or host.has_unknown_address:
        return []
    addresses = link_addresses(config, node).values()
    return [address for address in addresses if address and not host.find(address)]


def reload_instructions(transition: StepTransition) -> Instructions:
    """Return the instructions that reload corosync on all members of a ring."""
    before, after = transition.before, transition.after
    commands = [_reload_block(transition)]
    checks = loaded_blocks(before, after)
    # A second reload must wait for the first, and so must the quorum device, which gets its settings from it.
    if updates := [*timer_blocks(before, after), *device_blocks(before, after)]:
        commands += [*checks, *updates]
    return Instructions(commands=tuple(commands), checks=tuple(checks), undo=tuple(_reload_undo(transition)))


def _reload_block(transition: StepTransition) -> CommandBlock:
    """Return the block that requests the reload, and makes Pacemaker forget the removed nodes."""
    before, after, node = transition.before, transition.after, transition.reloader
    reload = services.reload_command(before)
    notes: tuple[str, ...] = ()
    if rejection := reload_rejection(before.running[node], before.files[node]):
        reload = f"{reload} || true"
        notes = (f"Corosync rejects this reload, because {rejection}.",)
    removed_names = _removed_names(before.running[node], after.running[node])
    return CommandBlock(
        devices=(node,), lines=(reload, *services.forget_lines(before, removed_names)), notes=notes
    )


def _removed_names(old: ClusterConfig, new: ClusterConfig) -> list[str]:
    """Return the nodes that only ``old`` lists. The name in a node's entry is preferred, if it has one."""
    remaining_nodes = cluster_nodes(new)
    names = []
    for node, entry in cluster_nodes(old).items():
        if node not in remaining_nodes:
            names.append(entry.name or node)
    return names


def _reload_undo(transition: StepTransition) -> list[CommandBlock]:
    """Return the blocks that make the nodes load the settings that they ran before a reload."""
    before, after = transition.before, transition.after
    earlier_configs = {}
    for node in changed_nodes(before, after):
        config = before.running[node]
        if services.Stack.of(before) is services.Stack.CMAN:  # Only cman rejects a lower version.
            config = with_version(config, transition.undo_version)
        earlier_configs[node] = config
    if not earlier_configs:
        return []
    reload = CommandBlock(devices=(transition.reloader,), lines=(services.reload_command(before),))
    # The undo leads from the state after the step back to the state before it.
    blocks = [reload, *loaded_blocks(after, before, configs=earlier_configs)]
    blocks += [*timer_blocks(after, before), *device_blocks(after, before)]
    return [*with_earlier_files(transition, earlier_configs, blocks), *health_blocks(before)]


def changed_nodes(before: SiteState, after: SiteState) -> list[str]:
    """Return the nodes that keep running, but with other settings."""
    nodes = [node for node in after.running if node in before.running]
    return [node for node in nodes if not is_same_config(before.running[node], after.running[node])]


def loaded_blocks(
    before: SiteState, after: SiteState, configs: Mapping[str, ClusterConfig] | None = None
) -> list[CommandBlock]:
    """Return the blocks that wait until a reload has taken effect. configs overrides those of after."""
    expected_configs = configs or after.running
    blocks = []
    for node in changed_nodes(before, after):
        conditions = loaded_conditions(node, old=before.running[node], new=expected_configs[node])
        blocks.append(await_block([node], conditions).requiring(COROSYNC_RUNS))
    return blocks


def timer_blocks(before: SiteState, after: SiteState) -> list[CommandBlock]:
    """Return the block that repeats a reload, if the first one leaves kronosnet's ping timers too long."""
    for node in changed_nodes(before, after):
        if needs_second_reload(before.running[node], after.running[node]):
            note = f"Corosync needs this second reload, because {STALE_PING_TIMERS}."
            return [CommandBlock(devices=(node,), lines=(services.reload_command(before),), notes=(note,))]
    return []


def device_blocks(before: SiteState, after: SiteState) -> list[CommandBlock]:
    """Return the blocks that start, stop or restart the quorum device after a reload."""
    blocks = []
    for node in changed_nodes(before, after):
        lines = services.device_lines(before.running[node], after.running[node])
        if lines:
            blocks.append(CommandBlock(devices=(node,), lines=tuple(lines)))
    return blocks
