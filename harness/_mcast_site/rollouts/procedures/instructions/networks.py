"""The instructions for the steps that change the network configuration of a host."""

import re
from collections.abc import Iterator
from dataclasses import replace

from _mcast.config.etc_hosts import HOSTS_FILE
from _mcast.text import join_names
from _mcast_site.changes.needs.state import SiteState
from _mcast_site.ingest.live_commands import LIVE_NETWORK
from _mcast_site.ingest.site_network.hosts import Host
from _mcast_site.model.devices import Device
from ..ordering.kernel_state import NetworkChange
from ..ordering.restarts import NetworkTool, Restarts, decide_restarts, usual_tool
from ..ordering.steps import StepTransition
from . import activation
from .file_steps import Loading, SplitBlock, changed_files, file_instructions, split_block
from .files import PRIVATE_MODE, FileChange
from .kernel_checks import kernel_checks, shows, with_functions
from .live_commands import live_network_instructions
from .model import CommandBlock, Instructions, manual_block
from .requirements import READ_BACK

_PRIVATE_FILE = re.compile(r"/system-connections/|/netplan/")
NO_PENDING_CHANGES = (
    "test ! -e /etc/network/interfaces.new ||",
    '  { echo "the next boot would install interfaces.new; revert the pending changes first" >&2; false; }',
)
"""The guard against network changes that the web interface of Proxmox VE has saved, but not applied."""


def network_instructions(transition: StepTransition) -> Instructions:
    """Return the instructions for a step that only changes the networks of hosts."""
    instructions = Instructions()
    devices = [operation.device for operation in transition.step.operations]
    for name in dict.fromkeys(devices):
        old, new = transition.before.hosts.get(name), transition.after.hosts[name]
        if old is None:
            instructions = instructions.then(_new_host(new))
        elif old is not new:
            instructions = instructions.then(_changed_host(old, new, transition.before))
    return instructions


def split_host_change(transition: StepTransition, name: str) -> SplitBlock | None:
    """Split the commands that change a host's network. Return None if they activate no files."""
    state = transition.before
    old, new = state.hosts[name], transition.after.hosts[name]
    restarts = decide_restarts(old, new, state)
    commands = _changed_host(old, new, state).commands
    if not (restarts.tools and commands and commands[0].files):
        return None
    file_changes, _obstacles = _file_changes(old, new)
    return split_block(commands[0], file_changes, _forward_loading(restarts, state))


def _new_host(host: Host) -> Instructions:
    """Return the instructions for a host that is not part of the site yet, and has no files to replace."""
    names = [file.name for file in host.files]
    if names:
        action = f"Install {host.name} with the network configuration in {join_names(names)}."
    else:
        action = f"Install {host.name} with the addresses {_addresses(host)}."
    unconfigured = Host(name=host.name, device=Device(platform=host.device.platform))
    return Instructions(
        commands=(manual_block([host.name], action),),
        checks=_checks_without_files(NetworkChange(before=unconfigured, after=host)),
        undo=(manual_block([host.name], f"Disconnect {host.name} from the network."),),
    )


def _changed_host(old: Host, new: Host, state: SiteState) -> Instructions:
    """Return the instructions that install a host's changed files, or else ask for a change by hand."""
    live = live_network_instructions(old, new)
    if live is None:
        return _install_files(old, new, state)
    file_changes, obstacles = _file_changes(old, new)
    return live.then(_install_files(old, new, state)) if file_changes or obstacles else live


def _install_files(old: Host, new: Host, state: SiteState) -> Instructions:
    restarts = decide_restarts(old, new, state)
    network_change = restarts.change
    file_changes, obstacles = _file_changes(old, new)
    if len(restarts.tools) > 1:
        obstacles.append(
            f"{new.name} changes the files of several network tools, which the runbook cannot order"
        )
    if obstacles:
        return replace(_by_hand(network_change), obstacles=tuple(obstacles))

    if old.live_commands != new.live_commands and (network_change.needs_no_reload or not restarts.tools):
        return file_instructions(new.name, file_changes, Loading(), Loading(), ())
    checks = list(kernel_checks(network_change))
    # The kernel's state may have to change although no file of a known tool does.
    if checks and not restarts.tools:
        return _change_without_files(network_change, state)
    if not file_changes:
        return Instructions()
    forward = backward = Loading()  # A change to /etc/hosts alone needs no activation.
    if restarts.tools:
        (tool,) = restarts.tools
        forward = _forward_loading(restarts, state)
        backward = _loading(tool, decide_restarts(new, old, state))
    return file_instructions(new.name, file_changes, forward, backward, checks)


def _change_without_files(change: NetworkChange, state: SiteState) -> Instructions:
    """Return the instructions for a host whose network changes, although the input has no changed file."""
    host = change.after
    if host.name not in state.setting.nodes and host.configuration is None:
        return _by_hand(change)  # A server outside the cluster has another owner.
    obstacle = (
        f"the network of {host.name} changes, but the input does not contain both versions of its files; "
        f"put them in {host.name}/etc/"
    )
    return replace(_by_hand(change), obstacles=(obstacle,))


def _file_changes(old: Host, new: Host) -> tuple[list[FileChange], list[str]]:
    """Return the changes that a step can install, and the reasons why it cannot install the others."""
    obstacles = []
    if name := _changed_file_without_path(old, new):
        obstacles.append(
            f"the path of {name} on {new.name} is unknown; put each file in its place in {new.name}/etc/"
        )
    changes = []
    for change in changed_files(old.files, new.files):
        if usual_tool(change.path):
            is_private = _PRIVATE_FILE.search(change.path)
            mode = PRIVATE_MODE if is_private else change.mode
            changes.append(replace(change, mode=mode))
        elif NetworkChange(before=old, after=new).only_stores_live_values(change.path):
            changes.append(change)
        elif change.path not in {HOSTS_FILE, LIVE_NETWORK}:
            obstacles.append(
                f"{change.path} of {new.name} changes, but the runbook cannot activate this file"
            )
        elif change.old is not None and change.new is not None:  # Every host has this file.
            changes.append(change)
    return changes, obstacles


def _changed_file_without_path(old: Host, new: Host) -> str:
    """Return the name of a file whose path on the host is unknown, if such files differ between versions."""
    old_files = [file for file in old.files if not file.path]
    new_files = [file for file in new.files if not file.path]
    old_settings = [file.settings for file in old_files]
    new_settings = [file.settings for file in new_files]
    if old_settings == new_settings:
        return ""
    return new_files[0].name if new_files else old_files[0].name


def _forward_loading(restarts: Restarts, state: SiteState) -> Loading:
    """Return the commands that activate a change of one tool's files, with the guards that an undo omits."""
    (tool,) = restarts.tools
    loading = _loading(tool, restarts)
    if not state.setting.is_proxmox:
        return loading
    return replace(loading, guards=[*NO_PENDING_CHANGES, *loading.guards])


def _loading(tool: NetworkTool, restarts: Restarts) -> Loading:
    """Return the commands with which a tool activates a change, guarded against detaching guests."""
    commands = activation.activate(tool, restarts)
    guards = list(activation.guest_guards(restarts.change))
    notes = ("The commands stop if a bridge that they remove still has guests.",) if guards else ()
    return Loading(
        probe=commands.probe,
        guards=guards,
        before=commands.before,
        after=commands.after,
        notes=notes,
        is_tested=_is_tested(restarts.change),
    )


def _is_tested(change: NetworkChange) -> bool:
    """Return false for a host with ifcfg files or Open vSwitch, which the runbook benchmark lacks."""
    all_files = (*change.before.files, *change.after.files)
    all_interfaces = (*change.old.values(), *change.new.values())
    has_ifcfg = any("/ifcfg-" in file.path for file in all_files)
    has_ovs = any(interface.is_ovs for interface in all_interfaces)
    return not (has_ifcfg or has_ovs)


def _by_hand(change: NetworkChange) -> Instructions:
    return Instructions(
        commands=(_manual_configuration(change.after),),
        checks=_checks_without_files(change),
        undo=(_manual_configuration(change.before),),
    )


def _manual_configuration(host: Host) -> CommandBlock:
    return manual_block(
        [host.name], f"Configure the network of {host.name} with the addresses {_addresses(host)}."
    )


def _checks_without_files(change: NetworkChange) -> tuple[CommandBlock, ...]:
    host = change.after
    checks = kernel_checks(change) if host.configuration else _address_checks(host)
    return (CommandBlock(devices=(host.name,), lines=tuple(with_functions(checks))).requiring(READ_BACK),)


def _address_checks(stand_in: Host) -> Iterator[str]:
    """Yield the checks for a host whose interfaces have unknown names."""
    for address in stand_in.addresses:
        yield shows("valid_lft", f"ip address show to {address.value.ip} up")


def _addresses(host: Host) -> str:
    return join_names([str(address.value) for address in host.addresses])
