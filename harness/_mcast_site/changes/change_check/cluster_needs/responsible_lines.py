"""Find the changed lines behind the failures that do not cite any.

A check reports a fault at the file that configures the affected guest, storage or service. If that file is
unchanged, the cause is elsewhere. A broken need has no file at all.
"""

from collections import Counter
from collections.abc import Callable, Hashable, Iterable, Sequence
from dataclasses import dataclass, replace
from functools import cached_property

from _mcast_site.changes.needs.end_state.subnets import configured_nodes
from _mcast_site.changes.needs.state import link_addresses
from _mcast_site.ingest.bundles.service_files import all_files
from _mcast_site.ingest.file_keys import file_key
from _mcast_site.ingest.file_parser import InputFile, digest_of
from _mcast_site.ingest.load import Site
from _mcast_site.ingest.service_inputs import read_text
from ..blame import Blame, Culprit
from ..check_result import CheckResult
from ..needs_check import CheckScope, NeedChange, NeedsCheck
from ..rejections import Rejection, line_rejections
from ..unevaluated import is_compared_separately
from ..unverified_lines import one_per_line
from .findings import CheckedChange, run_checks
from .lost_paths import are_needs_restored
from .switch_guards import guard_rejections

_MAX_TRIALS = 16
"""The limit on the partly reverted sites that all searches evaluate together."""


def mark_indirect_faults(rejections: Iterable[Rejection], old: Site, new: Site) -> tuple[Rejection, ...]:
    """Set ``is_indirect`` in each rejection that cites only unchanged files."""
    marked = []
    for rejection in rejections:
        names = {culprit.file for culprit in rejection.responsible}
        is_indirect = bool(names) and all(_is_unchanged(name, old, new) for name in names)
        marked.append(replace(rejection, is_indirect=is_indirect))
    return tuple(marked)


def _is_unchanged(name: str, old: Site, new: Site) -> bool:
    key = file_key(new, name)
    before = [digest_of(file) for file in all_files(old.inputs) if file_key(old, file.name) == key]
    after = [digest_of(file) for file in all_files(new.inputs) if file.name == name]
    return bool(before) and before == after


@dataclass
class _Trial:
    """The comparison of OLD with one version of NEW."""

    needs: NeedsCheck
    sites: tuple[Site, Site]

    @cached_property
    def fault_places(self) -> set[Culprit]:
        """The places at which the checks of the cluster report a fault."""
        findings = run_checks(CheckedChange((), self.needs, self.sites, ()), CheckScope.STATES)
        places: set[Culprit] = set()
        for rejection in (*line_rejections(findings), *guard_rejections(self.needs)):
            places.update(rejection.responsible)
        return places


class ResponsibleLines:
    """Reverts changed lines until a failure disappears.

    ``sites`` holds OLD and NEW, and ``check_needs`` compares OLD with another version of NEW.
    """

    def __init__(
        self, check: NeedsCheck, sites: tuple[Site, Site], check_needs: Callable[[Site], NeedsCheck | None]
    ) -> None:
        self._planned = _Trial(check, sites)
        self._old, self._new = sites
        self._check_needs = check_needs
        self._trials: dict[Hashable, _Trial | None] = {}

    @cached_property
    def _blame(self) -> Blame:
        return Blame(_revertible_files(self._old), _revertible_files(self._new))

    def add_to(self, result: CheckResult) -> CheckResult:
        """Return a result whose failures cite changed lines, as far as the search finds them."""
        rejections = []
        explained: set[tuple[str, int]] = set()
        for rejection in result.rejections:
            culprits = self._blame_fault(rejection.responsible) if rejection.is_indirect else ()
            rejections.append(replace(rejection, responsible=culprits or rejection.responsible))
            if culprits:
                explained |= self._blame.last_places
        # No option accepts a rejection, so omitting the doubts about its lines cannot cause a pass.
        unverified = one_per_line(result.unverified, excluded=explained)

        needs = result.needs
        has_culprits = result.losses or rejections or any(each.worse for each in result.comparisons)
        if needs is not None and not needs.responsible:
            needs = replace(needs, responsible=self._blame_addresses(needs.changes))
        if needs is not None and not (has_culprits or needs.responsible):
            needs = replace(needs, responsible=self._blame_needs(needs.changes))
        return replace(result, rejections=tuple(rejections), unverified=unverified, needs=needs)

    def _blame_fault(self, places: Sequence[Culprit]) -> tuple[Culprit, ...]:
        if self._planned.fault_places.isdisjoint(places):
            return ()  # The trials do not repeat the check that has found this fault.
        return self._search(lambda trial: trial.fault_places.isdisjoint(places))

    def _blame_addresses(self, changes: Sequence[NeedChange]) -> tuple[Culprit, ...]:
        """Return the lines with a wrong address if only new needs fail. Reverting any line removes those."""
        failed = [change for change in changes if change.is_worse and change.is_faulty and change.is_certain]
        if not failed or any(change.before is not None for change in failed):
            return ()
        state = self._planned.needs.new
        owners: Counter[object] = Counter()
        for host in state.hosts.values():
            owners.update({address.value.ip for address in host.addresses})
        wrong = {address for address, total in owners.items() if total > 1}
        for host in configured_nodes(state):
            if not host.has_unknown_address:
                wrong.update({*link_addresses(state.config, host.name).values()} - {None, *owners})
        return self._blame.lines_with(set(map(str, wrong)))

    def _blame_needs(self, changes: Sequence[NeedChange]) -> tuple[Culprit, ...]:
        failed = [change for change in changes if change.is_worse and change.is_faulty and change.is_certain]
        if not failed:
            return ()
        return self._search(lambda trial: are_needs_restored(failed, self._planned.needs, trial.needs))

    def _search(self, is_gone: Callable[[_Trial], bool]) -> tuple[Culprit, ...]:
        """Return the lines whose reversal removes a failure, or nothing if the search cannot isolate them."""
        is_exhausted = False

        def is_repaired(files: Sequence[InputFile]) -> bool:
            nonlocal is_exhausted
            key = tuple((file.name, file.digest) for file in files)
            if key not in self._trials:
                is_exhausted = len(self._trials) >= _MAX_TRIALS
                if is_exhausted:
                    return False
                site = _with_files(self._new, files)
                needs = self._check_needs(site)
                self._trials[key] = None if needs is None else _Trial(needs, (self._old, site))
            trial = self._trials[key]
            return trial is not None and is_gone(trial)

        # Some input, such as the settings of a guest, cannot be reverted.
        if not is_repaired(_revertible_files(self._old)):
            return ()
        culprits = self._blame.find(is_repaired, lambda _file: True, 2 * _MAX_TRIALS)
        return () if is_exhausted else culprits


def _revertible_files(site: Site) -> list[InputFile]:
    """Return the configurations, and the files that the checks read directly, such as cluster.fw."""
    files = [file for file in site.files if not is_compared_separately(file.member)]
    for member in filter(is_compared_separately, all_files(site.inputs)):
        key = file_key(site, member.name)
        files.append(InputFile(member=member, name=key, text=read_text(member)))
    return files


def _with_files(site: Site, files: Sequence[InputFile]) -> Site:
    """Return a site with another version of its ``_revertible_files``."""
    members = [member for member in site.inputs.members if not is_compared_separately(member)]
    members += [file.member for file in files if is_compared_separately(file.member)]
    unparsed = tuple(member for member in site.inputs.unparsed if not is_compared_separately(member))
    reverted = replace(site, inputs=replace(site.inputs, members=tuple(members), unparsed=unparsed))
    reverted.files = [file for file in files if not is_compared_separately(file.member)]
    return reverted
