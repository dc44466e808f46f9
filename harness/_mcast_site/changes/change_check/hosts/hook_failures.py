"""Report the hooks and interfaces that depend on the success of a hook in their stanza.

The original ifupdown abandons a stanza at its first failing hook (``execute_options`` in execute.c).
ifupdown2 logs a warning, and runs the remaining hooks (addons/usercmds.py).
"""

from collections.abc import Hashable, Iterator

from _mcast.algorithms import group_by
from _mcast.assumptions import AssumptionCode
from _mcast_site.ingest.file_parser import InputFile
from _mcast_site.model.devices import Device, EvaluatedHook
from _mcast_site.model.host_settings.tools import Tool
from _mcast_site.model.scripts.kernel_commands import Subject
from ..line_diff import BootDoubt
from ..losses import Finding

_LINK_LAYER = frozenset({Subject.LINK, Subject.VLAN, Subject.MDB})


def skippable_hooks(old: Device, new: Device, file: InputFile) -> Iterator[Finding]:
    """Yield a finding for each part of ``new`` that ifupdown may skip. ``file`` contains ``new``."""
    # A file that has not been applied yet is no evidence of the installed tool.
    may_abort = Tool.IFUPDOWN in (*old.tooling.candidates, *new.tooling.candidates)
    if not may_abort and not old.tooling.is_guessed:
        return
    existing = {(_identity(earlier), _identity(hook)) for earlier, hook in _dependencies(old)}
    # The interface would be down today if one of these hooks failed.
    proven = {_identity(hook) for hook in old.hooks if hook.phase == "pre-up"}
    doubted: dict[int, int] = {}
    assumed: dict[int, int] = {}
    first_in_stanza: dict[str, tuple[int, int]] = {}
    for earlier, hook in _dependencies(new):
        is_failing = earlier.line in new.ineffective_hooks
        if _identity(earlier) in proven and not is_failing:
            continue
        is_new = (_identity(earlier), _identity(hook)) not in existing
        # A missing route or address is noticed at once, but a missing option of a bridge or a link is not.
        is_serious = is_failing or _configures_link(hook)
        if may_abort and is_new and is_serious:
            doubted.setdefault(hook.line, earlier.line)
        elif is_new or is_serious:
            assumed.setdefault(hook.line, earlier.line)
        else:  # One assumption covers the unchanged routes of a stanza, which can have thousands.
            first_in_stanza.setdefault(hook.stanza, (hook.line, earlier.line))

    code = AssumptionCode.HOST_SETTING if may_abort else AssumptionCode.USUAL_TOOL
    for line, earlier_line in (dict(first_in_stanza.values()) | assumed | doubted).items():
        doubt = _doubt(file, line, earlier_line)
        yield doubt if line in doubted else doubt.out_of_scope(code)
    for hook in new.hooks:
        if hook.phase == "pre-up" and hook.may_fail and _identity(hook) not in proven:
            name, line = file.member.locate(hook.line)
            reason = f'the original ifupdown leaves {hook.stanza} down if this hook fails; append "|| true"'
            yield code.assumption(file=name, line=line, reason=reason)


def _dependencies(device: Device) -> Iterator[tuple[EvaluatedHook, EvaluatedHook]]:
    """Yield pairs of a hook that may fail and a later hook of its stanza that has an effect.

    A stanza can add thousands of routes, so each is paired only with the last possible and certain failure.
    """
    for hooks in group_by(device.hooks, lambda hook: hook.stanza).values():
        # For the original ifupdown, post-up is another name for up.
        hooks.sort(key=lambda hook: (hook.phase != "pre-up", hook.line))
        fallible: list[EvaluatedHook] = []
        failing: list[EvaluatedHook] = []
        for hook in hooks:
            if hook.has_effect:
                relevant = fallible if _configures_link(hook) else fallible[-1:] + failing[-1:]
                yield from ((earlier, hook) for earlier in relevant)
            if hook.may_fail:
                fallible.append(hook)
                if hook.line in device.ineffective_hooks:
                    failing.append(hook)


def _configures_link(hook: EvaluatedHook) -> bool:
    return any(command.subject in _LINK_LAYER for command in hook.commands)


def _identity(hook: EvaluatedHook) -> Hashable:
    return hook.stanza, hook.phase == "pre-up", hook.commands


def _doubt(file: InputFile, line: int, earlier_line: int) -> BootDoubt:
    name, line = file.member.locate(line)
    _, earlier_line = file.member.locate(earlier_line)
    reason = (
        f"the original ifupdown skips this hook and the later ones if the hook in line {earlier_line} fails; "
        'append "|| true" to that line'
    )
    return BootDoubt(file=name, line=line, reason=reason, needs_input=True)
