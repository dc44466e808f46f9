"""Find the settings that differ between two versions of a configuration, with their line numbers.

Settings are compared in normalised form, so differences in indentation, line endings and the order of
independent blocks are ignored. Lines that the parser classifies as irrelevant are omitted.
"""

import re
from collections import Counter
from collections.abc import Collection, Hashable, Iterator, Sequence
from dataclasses import asdict, dataclass, replace
from functools import partial

from _mcast.assumptions import Assumption, AssumptionCode
from _mcast_site.ingest.configs.base.line_coverage import Clause, LineCoverage, LineStatus
from _mcast_site.ingest.configs.base.line_rules import Impact
from _mcast_site.ingest.configs.base.notes import CORRECTIONS, NoteCode
from _mcast_site.ingest.configs.read import Configuration
from _mcast_site.ingest.draft.progress import quote
from _mcast_site.ingest.draft.redaction import redacted_lines
from _mcast_site.ingest.outputs.base.text import Line

CLUSTER_ONLY = "the change was simulated only with the cluster's traffic"
GUESTS_TITLE = "Guests"
"""The title of the faults that cut off a guest."""
BOOT_REMEDY = "add --boot --allow-programs"
REHEARSAL_REMEDY = "run mcast rehearse for a procedure"
_INTERFACE_BLOCK = re.compile(r"interface |/interface (?:bridge port|ethernet|bonding) ")
NO_PATH_REMOVED = "this change is not simulated, because it cannot remove a path"


@dataclass(frozen=True, slots=True, kw_only=True)
class Unverified:
    """A configuration change that may affect the cluster and was not evaluated.

    For a changed line, ``change`` is "added", "removed" or "moved". For a whole file, ``change`` is empty and
    ``line`` is 0. The location of a removed line refers to the old file, and all other locations refer to the
    new file. ``is_lost_redundancy`` is true if the only effect is that a LAG or a bond has fewer links.
    ``needs_input`` is true if no lab resolves the doubt, because it results from missing or unparsed input,
    or concerns a failure, which a rehearsal does not include. ``is_model_limit`` is true if the model rejects
    the cluster's network, which a lab can run.

    ``--accept`` takes the ``code`` of a finding if it has one, and otherwise its location. ``remedy`` is a
    step that removes the finding. A finding with a remedy cannot be accepted unless it has a code or a file.
    """

    file: str
    line: int = 0
    change: str = ""
    text: str = ""
    reason: str
    is_lost_redundancy: bool = False
    is_new_file: bool = False
    needs_input: bool = False
    is_model_limit: bool = False
    code: AssumptionCode | None = None
    remedy: str = ""

    def out_of_scope(self, code: AssumptionCode = AssumptionCode.CHANGE_OUT_OF_SCOPE) -> Assumption:
        """Convert an unverified configuration change to an assumption.

        Use this method for a change that cannot affect traffic within a VLAN. The assumption appears in the
        report but does not make the check fail.
        """
        return code.assumption(file=self.file, line=self.line, text=self.text, reason=self.reason)


@dataclass(frozen=True, slots=True, kw_only=True)
class ConfigSetting:
    """One setting in a device configuration.

    The object records whether the importer used the setting's line, and how the line may affect traffic.
    """

    file: str
    line: Line
    clause: Clause
    is_used: bool
    is_stored: bool
    """Whether the device model contains the whole effect of the setting."""
    impact: Impact
    note: str
    code: NoteCode | None = None
    subjects: tuple[str, ...]
    port: str = ""
    """The interface of an unstored setting in an interface block.

    Such a setting is compared separately for each interface, because a range or a profile can apply an
    unchanged line to other interfaces.
    """

    @property
    def key(self) -> Hashable:
        """Return the value that is compared to decide whether the setting has changed."""
        if self.port:
            # The port replaces the first part of the context, which is the header of its interface block.
            return self.port, self.clause.context[1:], self.clause.text
        return self.clause, self.impact


@dataclass(frozen=True, slots=True)
class SettingChange:
    """A setting that was added, removed or moved. ``text`` quotes its line without secrets."""

    kind: str
    setting: ConfigSetting
    text: str

    def routed(self, *, affects_cluster: bool) -> Unverified | Assumption:
        """Report a routing change, which affects the cluster only if cluster traffic crosses a router."""
        item = self.unverified("traffic between subnets is not checked")
        return item if affects_cluster else item.out_of_scope()

    def unverified(self, reason: str = "") -> Unverified:
        """Report this change as not evaluated.

        The reason defaults to the parser's note on the changed line, which may also imply a remedy.
        """
        setting = self.setting
        finding = Unverified(
            file=setting.file,
            line=setting.line.number,
            change=self.kind,
            text=self.text,
            reason=reason or setting.note or "the line was not understood",
        )
        if self.kind == "added" and not reason and setting.code in CORRECTIONS:
            return EndangeredNeed.instead_of(finding, CORRECTIONS[setting.code])
        return finding


def changed_settings(
    old: Configuration,
    new: Configuration,
    old_outputs: Collection[int] = (),
    new_outputs: Collection[int] = (),
) -> list[SettingChange]:
    """Return the settings that were removed, added or reordered between two configurations.

    Lines that belong to pasted command output are not compared.
    """
    before = list(_settings(old, old_outputs))
    after = list(_settings(new, new_outputs))
    removed, common_before = _subtract(before, after)
    added, common_after = _subtract(after, before)
    moved = _moved_settings(common_before, common_after, is_switch=bool(old.platform.profile))
    return [
        *_changes("removed", removed, old),
        *_changes("added", added, new),
        *_changes("moved", moved, new),
    ]


def _moved_settings(
    before: Sequence[ConfigSetting], after: Sequence[ConfigSetting], *, is_switch: bool
) -> list[ConfigSetting]:
    """Compare two orders of the same settings, and return the settings that move within their group."""
    old_groups = _ordered_groups(before, is_switch=is_switch)
    new_groups = _ordered_groups(after, is_switch=is_switch)
    moved = []
    for group, new_settings in new_groups.items():
        old_settings = old_groups.get(group, ())
        for old_setting, new_setting in zip(old_settings, new_settings, strict=False):
            if old_setting.key != new_setting.key:
                moved.append(new_setting)
    return moved


def ignored_lines(configuration: Configuration, other: Configuration) -> Iterator[Line]:
    """Yield the lines that another version lacks, and that ``changed_settings`` ignores."""
    unmatched = Counter(line.text.strip() for line in other.coverage.lines)
    # Among lines with the same text, those that stay on their interface are matched first.
    kept = {(line.text, *other.coverage.subjects(line)) for line in other.coverage.lines}
    coverage = configuration.coverage
    for line in sorted(coverage.lines, key=lambda line: (line.text, *coverage.subjects(line)) not in kept):
        text = line.text.strip()
        if unmatched[text] > 0:
            unmatched[text] -= 1
            continue
        has_words = any(character.isalnum() for character in text)
        if has_words and _is_ignored(coverage, line):
            yield line


def _is_ignored(coverage: LineCoverage, line: Line) -> bool:
    return coverage.fate(line) is LineStatus.WITHOUT_INFLUENCE and coverage.impact(line) is Impact.NONE


def _changes(
    kind: str, settings: Sequence[ConfigSetting], configuration: Configuration
) -> Iterator[SettingChange]:
    """Yield a change of one kind for each setting, with the redacted text of its line."""
    if not settings:
        return
    texts = redacted_lines(configuration.coverage)
    for setting in settings:
        yield SettingChange(kind, setting, quote(texts[setting.line.number]))


def _settings(configuration: Configuration, outputs: Collection[int]) -> Iterator[ConfigSetting]:
    """Yield each setting of a configuration that may affect traffic, except for pasted command output."""
    coverage = configuration.coverage
    is_switch = bool(configuration.platform.profile)
    sections = indented_contexts(coverage.lines) if is_switch else {}
    for line, status, note in coverage:
        if line.number in outputs or _is_ignored(coverage, line):
            continue
        clauses = coverage.clauses(line)
        is_used = status is LineStatus.USED
        if is_switch and not clauses:
            only_opens_block = is_used
            if only_opens_block or coverage.is_continuation(line):
                continue  # The clauses of the block's lines or of the continued line are compared instead.

        subjects = coverage.subjects(line)
        line_setting = partial(
            ConfigSetting,
            file=coverage.source,
            line=line,
            is_used=is_used,
            impact=coverage.impact(line) if is_switch else coverage.change_impact(line),
            note=note,
            code=coverage.note_code(line),
        )
        unstored = coverage.unstored(line)
        if not clauses:
            # The parser has not split the line, so its whole text is compared.
            context = (*subjects, *sections.get(line.number, ()))
            whole_line = Clause(context, " ".join(line.text.split()))
            yield line_setting(clause=whole_line, is_stored=is_used, subjects=subjects)
        for clause in clauses:
            is_stored = clause not in unstored
            is_unstored_on_switch = is_switch and not is_stored
            if is_unstored_on_switch and subjects and _INTERFACE_BLOCK.match(str(clause)):
                # The setting is compared separately for each interface (see ``ConfigSetting.port``).
                for name in subjects:
                    yield line_setting(clause=clause, is_stored=False, subjects=(name,), port=name)
            else:
                yield line_setting(clause=clause, is_stored=is_stored, subjects=subjects)


def indented_contexts(lines: Sequence[Line]) -> dict[int, tuple[str, ...]]:
    """Map each line number to the lines above it that have less indentation.

    A line that the parser cannot split into clauses is compared in this context, so that it counts as changed
    if it moves to another block.
    """
    contexts = {}
    headers_by_indent: dict[int, str] = {}
    for line in lines:
        if not line.text.strip():
            continue
        indent = len(line.text) - len(line.text.lstrip())
        headers_by_indent = {depth: text for depth, text in headers_by_indent.items() if depth < indent}
        contexts[line.number] = tuple(headers_by_indent.values())
        headers_by_indent[indent] = line.text.strip()
    return contexts


def _subtract(
    settings: Sequence[ConfigSetting], others: Sequence[ConfigSetting]
) -> tuple[list[ConfigSetting], list[ConfigSetting]]:
    """Split ``settings`` into two lists: the settings missing from ``others``, and the settings in both."""
    available = Counter(setting.key for setting in others)
    missing: list[ConfigSetting] = []
    common: list[ConfigSetting] = []
    for setting in settings:
        available[setting.key] -= 1
        if available[setting.key] < 0:
            missing.append(setting)
        else:
            common.append(setting)
    return missing, common


def _ordered_groups(
    settings: Sequence[ConfigSetting], *, is_switch: bool
) -> dict[Hashable, list[ConfigSetting]]:
    """Group the settings whose order may matter, such as the entries of one access list.

    Switch settings that the parser understands are excluded, because the parsed result already reflects their
    order.
    """
    groups: dict[Hashable, list[ConfigSetting]] = {}
    for setting in settings:
        clause = setting.clause
        if not is_switch:
            groups.setdefault(clause.context, []).append(setting)
        elif not (setting.is_used or setting.port):
            groups.setdefault(_ordered_list(clause), []).append(setting)
    return groups


def _ordered_list(clause: Clause) -> tuple[str, ...]:
    """Return the name of the list within which the position of a switch statement may matter."""
    if not clause.context:
        return tuple(clause.text.split()[:2])  # such as "access-list 10"
    if clause.context[0].startswith("/"):
        return clause.context[:1]  # a menu of RouterOS
    return clause.context


@dataclass(frozen=True, slots=True, kw_only=True)
class EndangeredNeed(Unverified):
    """A doubt that no review of the files can settle. ``--accept`` still takes it, but is never advised."""

    @classmethod
    def instead_of(cls, finding: Unverified, remedy: str) -> EndangeredNeed:
        """Return a finding whose only advised step is a remedy."""
        return cls(**asdict(replace(finding, remedy=remedy)))


@dataclass(frozen=True, slots=True, kw_only=True)
class FaultyLine(Unverified):
    """A setting that certainly cannot work as it is written. It fails the check."""

    title: str = "Faulty setting"
    need: str = ""
    """The name of the need that the fault impairs, which a report then does not list as healthy."""


@dataclass(frozen=True, slots=True, kw_only=True)
class Downtime(Unverified):
    """An interruption during the rollout only. ``--accept downtime`` accepts it, as does its location."""


class MeasuredChange(Unverified):
    """A difference between the booted hosts of OLD and NEW that may be harmful, but breaks no need."""


@dataclass(frozen=True, slots=True, kw_only=True)
class UninstalledFile(Unverified):
    """A changed file that is evaluated as part of the new state, but that no step of a rehearsal installs."""

    reason: str = "no step of the rehearsal installs this file"


@dataclass(frozen=True, slots=True, kw_only=True)
class UnparsedFile(Unverified):
    """A changed file that has no line-by-line comparison."""


@dataclass(frozen=True, slots=True, kw_only=True)
class BootDoubt(Unverified):
    """A hook or a file whose effect only a booted node shows. It ``may_repair`` a predicted fault."""

    remedy: str = BOOT_REMEDY
    may_repair: bool = False


@dataclass(frozen=True, slots=True, kw_only=True)
class ToolDependence(Unverified):
    """A setting of an ``interface`` whose effect depends on the network tool of its host."""

    interface: str
