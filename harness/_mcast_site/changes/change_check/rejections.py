"""Find the faults that no option accepts, such as new files that their software would not load."""

from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from pathlib import PurePosixPath

from _mcast.errors import ScenarioError
from _mcast.secrets import redact
from _mcast_site.ingest.configs.linux.firewalld_files import find_syntax_error
from _mcast_site.ingest.configs.linux.netplan import find_structure_error
from _mcast_site.ingest.file_parser import FileStatus, InputFile
from _mcast_site.ingest.load import Site
from _mcast_site.ingest.service_inputs import read_text
from ..needs.catalogue import QUORUM
from ..needs.cluster_versions import version_errors
from .blame import Blame, Culprit
from .config_version import StaleVersion
from .line_diff import FaultyLine

_MAX_PARSES = 200
"""The limit on the partly reverted files that are parsed to find the lines that make a file invalid."""


@dataclass(frozen=True, slots=True, kw_only=True)
class Rejection:
    """A fault that no option accepts, such as a new file that its software would not load."""

    title: str = "Cluster configuration"
    reason: str
    responsible: tuple[Culprit, ...]
    consequence: str = "the cluster would not start with the new configuration"
    need: str = ""
    """The name of the need that the fault impairs, if the cluster has such a need."""
    is_indirect: bool = False
    """Whether the fault was found in an unchanged file, so that it may only follow from a broken need."""

    @classmethod
    def at(cls, title: str, reason: str, file: str, line: int, need: str = "") -> Rejection:
        """Return a fault of one line, whose reason also states its consequence."""
        culprit = Culprit(file=file, line=line, change="")
        return cls(title=title, reason=reason, responsible=(culprit,), consequence=reason, need=need)


def cluster_rejections(
    before: Site, after: Site, stale_versions: Sequence[StaleVersion], blame: Blame
) -> Iterator[Rejection]:
    """Yield the reasons why the new cluster configuration cannot be rolled out."""
    for file in after.files:
        if isinstance(file.error, ScenarioError):
            reason = redact(str(file.error.problems[0]))
            yield Rejection(reason=reason, responsible=_invalid_lines(file.name, blame), need=QUORUM)
    for problem in version_errors(before, after):
        culprit = Culprit(file=str(problem.file), line=problem.line, change="")
        yield Rejection(reason=problem.message, responsible=(culprit,), need=QUORUM)
    for stale in stale_versions:
        if not stale.is_refused:
            continue
        finding = stale.finding
        yield Rejection(
            reason=finding.reason,
            responsible=(Culprit(file=finding.file, line=finding.line, change="changed", text=finding.text),),
            consequence="the new cluster configuration has a lower config_version than the current one",
        )


def firewalld_rejections(before: Site, after: Site) -> Iterator[Rejection]:
    """Yield the new and changed files of firewalld that are not well-formed XML."""
    old_files: set[tuple[str, str, str]] = set()
    for folder in before.firewalld:
        old_files.update((folder.host, file.item, file.text) for file in folder.files)
    for folder in after.firewalld:
        for file in folder.files:
            error = find_syntax_error(file)
            if error is not None and (folder.host, file.item, file.text) not in old_files:
                yield Rejection(
                    title="Firewall rules",
                    reason=str(error),
                    responsible=(Culprit(file=file.name, line=error.line, change=""),),
                    consequence=f"firewalld cannot load {file.name}",
                )


def netplan_rejections(before: Site, after: Site) -> Iterator[Rejection]:
    """Yield the new and changed files of netplan whose structure is invalid."""
    old_texts = _netplan_texts(before).values()
    for name, text in _netplan_texts(after).items():
        if text not in old_texts and (error := find_structure_error(text)):
            line, problem = error
            reason = f"netplan cannot load {name}, because line {line} {problem}"
            yield Rejection.at("Network configuration", reason, name, line)


def _netplan_texts(site: Site) -> dict[str, str]:
    members = [member for member in site.given if PurePosixPath(member.name).match("etc/netplan/*.yaml")]
    return {member.name: read_text(member) for member in members}


def line_rejections(findings: Sequence[object]) -> Iterator[Rejection]:
    """Yield the findings about settings that cannot work."""
    for finding in findings:
        if isinstance(finding, FaultyLine):
            yield Rejection.at(finding.title, finding.reason, finding.file, finding.line, finding.need)


def _invalid_lines(name: str, blame: Blame) -> tuple[Culprit, ...]:
    """Return the changed lines that make the file ``name`` invalid."""

    def is_involved(file: InputFile) -> bool:
        return file.name == name

    def is_valid(files: Sequence[InputFile]) -> bool:
        return not any(is_involved(file) and file.status is FileStatus.INVALID for file in files)

    return blame.find(is_valid, is_involved, _MAX_PARSES)
