"""Check that the installed nft and iptables accept the planned rule sets.

This host can lack a module, a user or a file that the real host has. The running rule set shows which errors
have such a cause, because the real host has loaded it:

| The error                      | Is new     | Also occurs in the running rule set |
|--------------------------------|------------|-------------------------------------|
| depends on the host            | unverified | assumption, if the line has changed |
| does not depend on the host    | failed     | unverified                          |
"""

import re
from collections.abc import Callable, Collection, Iterator, Sequence
from dataclasses import replace

from _mcast.assumptions import Assumption, AssumptionCode
from _mcast.config.rule_files import LoadError, Requirement, RuleFile
from _mcast.errors import HostError, LabError
from _mcast.net.sockets.platform import is_linux
from _mcast.secrets import HIDDEN, redact_rules
from _mcast_site.ingest.bundles.service_files import etc_path
from _mcast_site.ingest.draft.progress import quote
from _mcast_site.ingest.file_parser import InputFile
from _mcast_site.ingest.load import Site
from _mcast_site.ingest.outputs.base.terminal_cleanup import MARKED_DASH
from _mcast_site.ingest.rule_files import indexed_interfaces, layout_errors, loading_tool, rule_files
lazy from _mcast.engine.netns.hosts.rule_loader import load_rule_file
from .blame import Culprit
from .check_result import CheckResult
from .line_diff import BootDoubt, Unverified
from .pairing import pair_files
from .rejections import Rejection

Loader = Callable[[RuleFile], Sequence[LoadError]]
"""A function that returns the errors of a rule file. It can raise HostError and LabError."""
_Finding = Rejection | Unverified | Assumption


def load_in_namespace(file: RuleFile) -> Sequence[LoadError]:
    """Load a rule file with the installed tool. Raises HostError or LabError."""
    if not is_linux():
        raise HostError("nft and iptables need Linux", "run the check on Linux")
    return load_rule_file(file)


def decline_to_load(_: RuleFile) -> Sequence[LoadError]:
    """Raise HostError, because the user does not want any namespace to be created."""
    raise HostError("labs are turned off", "omit --no-lab")


def check_loading(
    result: CheckResult, before: Site, after: Site, load: Loader, *, is_required: bool = False
) -> CheckResult:
    """Load each changed rule set, and add the findings to the result of the comparison.

    If loading ``is_required``, a rule set that this host cannot load is unverified instead of assumed valid.
    """
    findings: list[_Finding] = []
    for old, new in pair_files(before.files, after.files):
        if new is None:
            continue
        if old is None or old.digest != new.digest:
            findings += _layout_findings(old, new)
            findings += _early_interfaces(old, new, after)
            findings += _file_findings(old, new, after, load, is_required=is_required)
        elif etc_path(new.member):
            findings += _unchanged_errors(new, after)
    return _with_findings(result, findings)


def _unchanged_errors(file: InputFile, site: Site) -> Iterator[_Finding]:
    """Yield an assumption for each reason why a host may not load a file that the change leaves alone."""
    for error, line in layout_errors(file).items():
        reason = f"the rules are assumed to be loaded, although their file has {error}"
        yield AssumptionCode.RULES_NOT_LOADED.assumption(file=str(file.path), line=line, reason=reason)
    yield from _early_interfaces(file, file, site)


def _with_findings(result: CheckResult, findings: Sequence[_Finding]) -> CheckResult:
    """Add the findings of the real tools to a result. They replace any other remark about the same line."""
    rejections = [finding for finding in findings if isinstance(finding, Rejection)]
    # Such a file may be only a part of a rule set, and need the other parts.
    fragments = {item.file for item in result.unverified if isinstance(item, BootDoubt) and not item.line}
    unverified = [item for item in findings if isinstance(item, Unverified) and item.file not in fragments]
    assumptions = [finding for finding in findings if isinstance(finding, Assumption)]

    reported_lines = {(item.file, item.line) for item in unverified if item.line}
    for rejection in rejections:
        reported_lines.update((culprit.file, culprit.line) for culprit in rejection.responsible)
    still_unverified = [item for item in result.unverified if (item.file, item.line) not in reported_lines]
    return replace(
        result,
        rejections=(*result.rejections, *rejections),
        unverified=(*unverified, *still_unverified),
        assumptions=(*assumptions, *result.assumptions),
    )


def _layout_findings(old: InputFile | None, new: InputFile) -> Iterator[_Finding]:
    """Yield the line endings and blanks that the tool rejects. They may exist only in the user's copy."""
    file = str(new.path)
    if (tool := loading_tool(new)) and _has_crlf(new):
        if old is None or _has_crlf(old):
            reason = f"the file is assumed to be installed with LF line endings, because {tool} rejects CRLF"
            yield AssumptionCode.RULES_NOT_LOADED.assumption(file=file, reason=reason)
        else:
            yield Unverified(
                file=file,
                reason=f"the file now has CRLF line endings, with which {tool} cannot load it",
                remedy="save the file with LF line endings",
            )
    old_errors = layout_errors(old) if old else {}
    new_errors = layout_errors(new)
    for error, line in new_errors.items():
        reason = f"the file has {error}, so {tool} may load none of its rules"
        doubt = Unverified(file=file, line=line, reason=reason, remedy="correct the file", needs_input=True)
        may_be_pasted = error in old_errors and not etc_path(new.member)
        yield doubt.out_of_scope(AssumptionCode.RULES_NOT_LOADED) if may_be_pasted else doubt
    if old_errors and not new_errors:
        reason = f"the old rules are assumed to be loaded, although their file has {next(iter(old_errors))}"
        yield AssumptionCode.RULES_NOT_LOADED.assumption(file=file, reason=reason)


def _early_interfaces(old: InputFile | None, new: InputFile, site: Site) -> Iterator[_Finding]:
    """Yield the rules that need a virtual interface, although nftables starts before the network."""
    if not new.member.name.endswith("nftables.conf"):
        return
    known = indexed_interfaces(old) if old else {}
    for name, line in indexed_interfaces(new).items():
        interfaces = [host.device.network.interfaces.get(name) for host in site.hosts]
        if name != "lo" and any(interface and interface.kind for interface in interfaces):
            reason = f"{name} may not exist yet at boot, so nft may load no rules; use iifname or oifname"
            doubt = BootDoubt(file=str(new.path), line=line, reason=reason, needs_input=True)
            # A host that already has such a rule may start nftables later than the distribution does.
            yield doubt.out_of_scope(AssumptionCode.RULES_NOT_LOADED) if name in known else doubt


def _file_findings(
    old: InputFile | None, new: InputFile, site: Site, load: Loader, *, is_required: bool
) -> Iterator[_Finding]:
    """Load each rule set in the file ``new`` that differs from those in ``old``, and yield the findings."""
    running = rule_files(old) if old is not None else []
    for planned in rule_files(new):
        if any(file.lines == planned.lines for file in running):
            continue
        if dashes := list(_typographic_options(planned, str(new.path))):
            yield from dashes
            continue
        try:
            errors = load(planned)
            if not errors:
                continue
            of_same_tool = [file for file in running if file.tool == planned.tool]
            classifier = _ErrorClassifier(source=new, planned=planned, running=of_same_tool, load=load)
            yield from classifier.classify(errors, _interfaces(site))
        except HostError as error:
            reason = f"the rules were not loaded with {planned.tool}, which may reject them: {error.missing}"
            doubt = Unverified(
                file=str(new.path), reason=f"{reason}; fix: {error.cure}", remedy="use --no-lab"
            )
            yield doubt if is_required else doubt.out_of_scope(AssumptionCode.RULES_NOT_LOADED)
        except LabError as error:
            yield Unverified(
                file=str(new.path), reason=f"loading the rules was abandoned: {quote(str(error))}"
            )


def _typographic_options(rules: RuleFile, file: str) -> Iterator[Rejection]:
    """Yield the lines that no version of the tool accepts, because an option was copied from a web page."""
    for number, text in zip(rules.numbers, rules.lines, strict=True):
        if MARKED_DASH.search(text):
            reason = (
                f"{rules.tool} rejects {file}, because an option in line {number} begins with a typographic "
                "dash, so the host would boot without these rules; type the option with hyphens"
            )
            yield Rejection.at("Firewall rules", reason, file, number)


def _has_crlf(file: InputFile) -> bool:
    return "\r\n" in file.member.text()


def _interfaces(site: Site) -> set[str]:
    """Return the interfaces that the planned configurations of the hosts create or use."""
    names: set[str] = set()
    for file in site.files:
        for configuration in file.configurations:
            names.update(configuration.device.network.interfaces)
    return names


class _ErrorClassifier:
    """Evaluates the errors of a planned rule set against those of the running rule sets."""

    def __init__(
        self, source: InputFile, planned: RuleFile, running: Sequence[RuleFile], load: Loader
    ) -> None:
        self._source, self._planned = source, planned
        self._running_causes: set[object] = set()
        self._running_lines: set[str] = set()
        for file in running:
            self._running_causes.update(error.cause for error in load(file))
            self._running_lines.update(text.strip() for text in file.lines)

    def classify(self, errors: Sequence[LoadError], interfaces: Collection[str]) -> Iterator[_Finding]:
        """Yield the findings for the errors. An error with the same cause as an earlier error is omitted."""
        reported_causes = set()
        for error in errors:
            place = self._locate(error)
            # The real host evidently has whatever its running rules need, and its configured interfaces.
            is_configured = error.requirement is Requirement.INTERFACE and error.subject in interfaces
            is_known = error.cause in self._running_causes or is_configured
            # Such an error hides nothing if the loader worked around it, or if its line is unchanged.
            is_in_unchanged_line = error.line and error.requirement and not place.change
            is_harmless = is_known and (error.is_worked_around or is_in_unchanged_line)
            if not is_harmless and error.cause not in reported_causes:
                reported_causes.add(error.cause)
                yield self._finding(error, place, is_known=is_known)

    def _finding(self, error: LoadError, place: Unverified, *, is_known: bool) -> _Finding:
        """Classify an error by the table at the top of this module. ``is_known`` is false if it is new."""
        tool = self._planned.tool
        message = quote(self._without_free_text(error))
        # The output of a command was in a kernel, even if this version of the tool cannot read it back.
        depends_on_host = error.requirement or self._source.member.command
        if is_known and depends_on_host:
            reason = f"not loaded with {tool}, which fails here on the running rules too: {message}"
            return replace(place, reason=reason).out_of_scope(AssumptionCode.RULES_NOT_LOADED)
        if is_known:
            return replace(place, reason=f"{tool} rejects the old and the new file: {message}")
        if error.requirement:
            reason = f"{tool} rejects the file here, but may load it on its host: {message}"
            return replace(place, reason=reason)
        return self._reject(place, message)

    def _without_free_text(self, error: LoadError) -> str:
        """Return the tool's message, which may quote a word of a comment or of a payload pattern."""
        message = error.message
        if error.line:
            line = self._planned.lines[error.line - 1]
            redacted = redact_rules(line)
            for word in re.findall(r"""[^\s"']+""", line):
                if word not in redacted:
                    message = message.replace(word, HIDDEN)
        return message

    def _locate(self, error: LoadError) -> Unverified:
        """Return a finding without a reason at the line of an error. Its ``change`` marks an added line."""
        file = str(self._source.path)
        if not error.line:
            return Unverified(file=file, reason="")
        text = self._planned.lines[error.line - 1].strip()
        change = "" if text in self._running_lines else "added"
        line = self._planned.numbers[error.line - 1]
        return Unverified(file=file, line=line, change=change, text=quote(text), reason="")

    def _reject(self, place: Unverified, message: str) -> Rejection:
        tool = self._planned.tool
        culprit = Culprit(file=place.file, line=place.line, change=place.change, text=place.text)
        return Rejection(
            title="Firewall rules",
            reason=f"{tool}: {message}",
            responsible=(culprit,),
            consequence=f"the installed {tool} rejects {place.file}; if the host has a newer version, "
            "check the file there and use --no-lab",
        )
