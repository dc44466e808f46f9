"""The show commands whose output tells the state after a change from the state before it."""

from dataclasses import dataclass

from _mcast_site.ingest.configs.base.line_coverage import Clause
from .. import data
from ..effects import EffectTable
from .model import Setting
from .verification import sections_of
from .versions import State, dialect_of, version_of


@dataclass(frozen=True, slots=True, kw_only=True)
class Check:
    """A command, with the lines that its output must and must not contain.

    If ``is_ordered`` is true, only the order of the lines has changed, and ``expected`` has the new order.
    """

    command: str
    expected: tuple[str, ...] = ()
    unexpected: tuple[str, ...] = ()
    is_ordered: bool = False


def list_checks(old: State, new: State) -> list[Check]:
    """Return a check for each changed section of a supported platform.

    Lines with secrets are omitted, and so are the lines that the switch does not print.
    """
    dialect = dialect_of(new)
    templates = data.platform(dialect.data_name).show
    before, after = sections_of(version_of(old)), sections_of(version_of(new))
    table = EffectTable(new.device, (line.text for line in version_of(old).lines))

    def is_printed(setting: Setting) -> bool:
        rows = table.rows(Clause(setting[:-1], setting[-1]))
        return all(row.in_configuration for row in rows) and not dialect.obstacle(setting)

    checks = []
    for section in {**after, **before}:
        if not section.name or before.get(section) == after.get(section):
            continue
        old_lines, new_lines = (
            [setting[-1] for setting in sections.get(section, ()) if is_printed(setting)]
            for sections in (before, after)
        )
        command = templates[section.kind].format(name=section.name)
        expected = tuple(line for line in new_lines if line not in old_lines)
        unexpected = tuple(line for line in old_lines if line not in new_lines)
        if section.kind == "ip access-list":
            # The listing has another heading than the configuration, and omits the remarks on IOS.
            expected, unexpected = (
                tuple(line for line in lines if not line.startswith(("ip access-list", "remark")))
                for lines in (expected, unexpected)
            )
            new_lines = [line for line in new_lines if line.startswith(("permit", "deny"))]
            old_lines = [line for line in old_lines if line.startswith(("permit", "deny"))]
        if expected:
            # A reader would find "vlan 10" in "vlan 10,20".
            unexpected = tuple(line for line in unexpected if not any(line in own for own in new_lines))
        if expected or unexpected:
            checks.append(Check(command=command, expected=expected, unexpected=unexpected))
        elif old_lines != new_lines:
            checks.append(Check(command=command, expected=tuple(new_lines), is_ordered=True))
    return checks
