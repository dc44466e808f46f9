"""Combines the suspects of a node that has changed its address, and has updated only its own files."""

from collections.abc import Iterator, Sequence
from dataclasses import replace
from ipaddress import ip_interface

from _mcast_site.facts.names import join_names
from ..kernel_state.daemon_files import COROSYNC, HOSTS, resolve_name
from ..kernel_state.file_suspects import PROXMOX_COPY
from ..kernel_state.model import LineEdit, StateClass, Suspect
from .nodes import RecordedNode


def join_moved_addresses(
    node: RecordedNode, peers: Sequence[RecordedNode], suspects: Sequence[Suspect]
) -> list[Suspect]:
    """Merge each missing address with the lines of the daemon's files that name its successor.

    The reset keeps the new address, because the user's session and the host's routes can depend on it.
    """
    joined = list(suspects)
    for suspect in suspects:
        for old_ip, new_ip in _possible_moves(node, suspect):
            file_suspects = [other for other in joined if _replaces(other, new=new_ip, old=old_ip)]
            if file_suspects:
                merged = _moved(node, peers, missing=suspect, files=file_suspects, new=new_ip)
                joined[joined.index(suspect)] = merged
                joined = [other for other in joined if other not in file_suspects]
                break
    return joined


def _possible_moves(node: RecordedNode, suspect: Suspect) -> Iterator[tuple[str, str]]:
    """If a suspect is a missing address, pair that address with each address that its interface has now."""
    # The reset of a missing address is only "ip address add ADDRESS dev INTERFACE".
    commands = suspect.reset.commands
    only_adds_address = len(commands) == 1 and commands[0].argv[:3] == ("ip", "address", "add")
    if not only_adds_address:
        return
    missing, *_, interface = commands[0].argv[3:]
    if interface not in node.host.links:
        return
    for address in node.host.links[interface].routable:
        yield str(ip_interface(missing).ip), str(address.value.ip)


def _replaces(suspect: Suspect, new: str, old: str) -> bool:
    """Return whether a reset replaces one address with another in a file."""
    if suspect.state_class is not StateClass.FILE or new not in suspect.quote.split():
        return False
    return any(old in edit.text.split() for edit in suspect.reset.edits)


def _moved(
    node: RecordedNode, peers: Sequence[RecordedNode], missing: Suspect, files: Sequence[Suspect], new: str
) -> Suspect:
    """Return one suspect for a ``missing`` address and for the ``files`` that name the ``new`` address."""
    name = missing.host
    # The reset ends with "ADDRESS dev INTERFACE".
    old = ip_interface(missing.reset.commands[0].argv[-3]).ip
    peer_names = join_names(peer.host.name for peer in peers)
    instructions = [suspect.reset.instruction for suspect in files]
    edits: list[LineEdit] = []
    for suspect in files:
        edits += suspect.reset.edits
    edits_corosync_conf = any(edit.document == COROSYNC for edit in edits)
    path = COROSYNC if edits_corosync_conf else HOSTS

    hosts_file = node.state.documents.get(HOSTS, "")
    resolves_to_new = new in resolve_name(hosts_file, name).values()
    if edits_corosync_conf and resolves_to_new:
        instructions.insert(0, f"map {name} to {old} in {HOSTS}")

    copy_destination = peer_names
    if edits_corosync_conf and node.files(PROXMOX_COPY):  # Proxmox VE distributes that copy to all nodes.
        copy_destination = f"{PROXMOX_COPY} on a node with quorum"
    alternative = (
        f"to keep {new} instead, copy the {path} of {name} to {copy_destination} and restart corosync on "
        "all nodes, which the replica did not test"
    )
    return replace(
        missing,
        text=f"the move from {old} to {new} (the {path} of {peer_names} still specifies {old})",
        quote=files[0].quote,
        file=files[0].file,
        line=files[0].line,
        reset=replace(
            missing.reset,
            edits=tuple(dict.fromkeys(edits)),
            instruction="; ".join(instructions),
            alternative=alternative,
            summary=f"move {name} back to {old}, correct its {path} and restart its corosync",
        ),
    )
