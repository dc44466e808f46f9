"""Report what the changed statements of a switch do while they are entered, by the table of effects."""

from collections.abc import Collection, Iterator
from dataclasses import replace

from _mcast.assumptions import AssumptionCode
from _mcast_site.emit.effects import EffectTable
from _mcast_site.emit.model import OutageScope, SwitchEffect
from _mcast_site.ingest.configs.base.classify import rule_for
from ..line_diff import SettingChange, Unverified
from ..losses import Finding
from .change import SwitchChange, is_setting
from .idle_subjects import idle_subjects

_UNKNOWN = "it is not known whether changing this setting interrupts traffic"


def effect_findings(switch: SwitchChange, reported: Collection[tuple[str, int]]) -> Iterator[Finding]:
    """Yield the interruptions, the unmet preconditions, and the changed settings that have no row.

    ``reported`` holds the file and the number of each line that is already unverified for another reason.
    """
    # The commands change a mode such as that of VTP before the settings that depend on it.
    table = EffectTable.of(switch.pair.new)
    idle = idle_subjects(switch)
    interruptions: dict[SwitchEffect, SettingChange] = {}
    for change in filter(is_setting, switch.pair.changes):
        setting = change.setting
        rows = table.rows(setting.clause, setting.subjects)
        is_in_use = not setting.subjects or not idle.issuperset(setting.subjects)
        # ``UnstoredSettings`` evaluates the statements that the parser does not know at all.
        is_recognised = setting.is_stored or rule_for(setting.clause) is not None
        if not rows and is_in_use and is_recognised and (setting.file, setting.line.number) not in reported:
            yield _doubt(change, _UNKNOWN, AssumptionCode.UNKNOWN_EFFECT)
        for row in rows:
            if row.is_unmet:
                yield _doubt(change, row.precondition, AssumptionCode.UNMET_PRECONDITION)
            # ``delay_findings`` reports the spanning tree.
            if row.interrupts not in {None, OutageScope.TREE} and (
                is_in_use or row.interrupts is not OutageScope.LINK
            ):
                interruptions.setdefault(row, change)
    for row, change in interruptions.items():
        yield change.unverified(row.interruption).out_of_scope(AssumptionCode.INTERRUPTION_LENGTH)


def _doubt(change: SettingChange, reason: str, code: AssumptionCode) -> Unverified:
    # A replica only has the result of a command, so no lab resolves the doubt.
    return replace(change.unverified(reason), code=code, needs_input=True)
