"""The instructions that remove the address of a node from a guest or another device."""

from _mcast_site.changes.needs.state import ForeignAddress
from ..ordering.steps import StepAction, StepTransition
from .files import quote
from .model import CommandBlock, Instructions, manual_block
from .requirements import READ_BACK


def duplicate_instructions(transition: StepTransition) -> Instructions:
    """Return the instructions for a step that only removes duplicate addresses."""
    before, after = transition.before, transition.after
    instructions = Instructions()
    for node in transition.step.devices(StepAction.DUPLICATES):
        peers = tuple(peer for peer in after.files if peer != node and peer not in after.off)
        for duplicate in before.foreign_addresses.get(node, ()):
            if duplicate not in after.foreign_addresses[node]:
                instructions = instructions.then(_removal(duplicate, node, peers))
    return instructions


def _removal(duplicate: ForeignAddress, node: str, peers: tuple[str, ...]) -> Instructions:
    address = duplicate.address
    action = (
        f"Remove {address} from {duplicate.owner}, whose MAC address is {duplicate.mac}, and from its "
        f"network configuration. On Linux, run `ip address flush to {address}` in that device, not on {node}."
    )
    flush = f"ip neighbour flush to {address}"
    check = f"ip neighbour show to {address} | {{ ! grep -q -i {quote(duplicate.mac)}; }}"
    undo = f"Do not restore the duplicate. If {duplicate.owner} needs an address, give it an unused one."
    device = (duplicate.owner,)
    return Instructions(
        commands=(manual_block(device, action), CommandBlock(peers, (flush,))),
        checks=(CommandBlock(peers, (check,)).requiring(READ_BACK),),
        undo=(manual_block(device, undo),),
    )
