"""Convert the commands for the differences between two scenarios into a ``SiteChange``."""

from collections.abc import Iterable, Iterator
from dataclasses import replace

from ..model.changes import CommandStatus, HostCommands, ManualEdit, SiteChange, SiteEdit, SwitchCommands
from . import data
from .model import ChangeKind
from .network import DeviceCommands
from .port_steps import MANUALLY
from .steps import ChangeStep, Steps

_LINUX = frozenset({data.HOST, data.LINUX_BRIDGE, "linux-bridge-vlans", "openvswitch"})
BOND = "BOND"
"""The placeholder for the name of a bond, which the files of its host provide."""
_NOT_SWITCHES = _LINUX | {data.COROSYNC, data.PACEMAKER}
_NEED_MORE_THAN_A_FILE = frozenset({ChangeKind.CLUSTER_LINKS, ChangeKind.QUORUM_DEVICE})
_WITHOUT_TEMPLATE = ChangeStep(
    what="",
    kind=None,
    lines=(),
    undo=(),
    by_clicks=False,
    keep=(),
    proof="compare the running configuration with these commands",
    shows="",
    watch="",
    source="",
    verified=True,
    names={},
)


def site_change(parts: Iterable[DeviceCommands]) -> SiteChange:
    """Return the commands of some devices as a change, whose commands are not tested yet."""
    edits: list[SiteEdit] = []
    for part in parts:
        platform = "" if part.platform is None else part.platform.name
        is_by_clicks = any(step.by_clicks for step in part.steps.steps)
        if platform and platform not in _NOT_SWITCHES and not is_by_clicks:
            edits.append(_switch_commands(part))
        else:
            edits += (ManualEdit(device=part.device, text=text) for text in part.steps.without)
            edits += _other_edits(part, platform)
    return SiteChange(edits=tuple(edits))


def _other_edits(part: DeviceCommands, platform: str) -> Iterator[SiteEdit]:
    steps = part.steps.steps
    if platform == data.COROSYNC:
        for step in steps:
            # A comment in an excerpt asks for a removal, or identifies a node.
            is_excerpt = step.lines[0].endswith("{") and not any("#" in line for line in step.lines)
            is_complete = is_excerpt and step.kind not in _NEED_MORE_THAN_A_FILE
            yield ManualEdit(device=part.device, text=step.what, excerpt=step.lines if is_complete else ())
    elif platform in _LINUX:
        for device in part.devices:
            # The importer names the bridge of a host HOST-BRIDGE.
            host = device.removesuffix(f"-{part.bridge}") if part.bridge else device
            for step in steps:
                if step.names.keys() - {BOND}:
                    yield ManualEdit(device=host, text=step.what)
                else:
                    yield HostCommands(device=host, commands=step.lines, undo=step.undo)
    else:
        yield from (ManualEdit(device=part.device, text=step.what) for step in steps)


def _switch_commands(part: DeviceCommands) -> SwitchCommands:
    commands, undo = _joined_commands(part)
    placeholders: dict[str, str] = {}
    for step in part.steps.steps:
        placeholders |= step.names
    return SwitchCommands(
        device=part.device,
        commands=commands,
        undo=undo,
        intended=part.intended,
        placeholders=tuple(placeholders),
        manual=part.steps.without,
    )


def _joined_commands(part: DeviceCommands) -> tuple[tuple[str, ...], tuple[str, ...]]:
    """Return the commands of all steps, and their undo commands, which start with the last step."""
    commands: tuple[str, ...] = ()
    undo: tuple[str, ...] = ()
    for step in part.steps.steps:
        commands, undo = (*commands, *step.lines), (*step.undo, *undo)
    return commands, undo


def describe_test(edit: SwitchCommands) -> str:
    """Return a sentence about the test of a switch's commands."""
    if edit.status is CommandStatus.WITHHELD:
        return f"the commands are withheld, because {edit.reason}"
    if edit.status is CommandStatus.UNTESTED:
        result = f"these commands are untested, because {edit.reason}"
    else:
        result = f"these commands and their undo commands were tested on {edit.file}"
    return f"{result}; {edit.note}" if edit.note else result


def with_tested_commands(part: DeviceCommands, change: SiteChange) -> DeviceCommands:
    """Return the steps of a device with the commands that the test has completed, replaced or withheld."""
    edit = change.switch_commands(part.device)
    if edit is None or part.platform is None or not (part.steps.steps or edit.commands):
        return part
    steps, without = part.steps.steps, part.steps.without
    if edit.status is CommandStatus.WITHHELD:
        without += tuple(f"{MANUALLY}{step.what}" for step in steps)
        steps = ()
    elif (edit.commands, edit.undo) != _joined_commands(part):
        resolved = [text.removeprefix(MANUALLY) for text in without if text not in edit.manual]
        what = "; ".join((*(step.what for step in steps), *resolved))
        model = steps[-1] if steps else _WITHOUT_TEMPLATE
        steps = (replace(model, what=what, lines=edit.commands, undo=edit.undo, names={}, others=()),)
        without = edit.manual
    return replace(part, steps=Steps(steps=steps, without=(*without, describe_test(edit))))
