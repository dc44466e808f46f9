"""Load a file of firewall rules with the installed tool in an empty namespace, and collect its errors.

A file can refer to interfaces, IP sets and other files that exist only on its own host. The loader creates a
stand-in for such an object or omits the line, and then tries again, so that the other lines are validated.
"""

from collections.abc import Iterator, Sequence
from dataclasses import replace
from itertools import takewhile

from _mcast.config.linux_commands import LinuxCommand, check_command
from _mcast.config.rule_files import LoadError, Requirement, RuleFile, count_open_braces
from _mcast.engine.child_process import call_in_child
from _mcast.errors import HostError, LabError
from ..linux.tools import find_tool
from ..linux.userns import isolate
from .commands import run_commands
from .rule_errors import parse_errors

MAX_ATTEMPTS = 200
_NFT_BLOCKS = ("table ", "chain ", "set ", "map ", "flowtable ")
_NFT_CONTROL = "table inet control {\nchain input {\ntype filter hook input priority 0;\n}\n}\n"
_XTABLES_CONTROL = "*filter\n-A INPUT -j ACCEPT\nCOMMIT\n"


def load_rule_file(file: RuleFile) -> list[LoadError]:
    """Return the errors of a file, up to the first error that does not depend on the host.

    Raises HostError if this host cannot load any rules with the file's tool, and LabError if a limit is
    reached.
    """
    result = call_in_child(lambda: _load_in_isolation(file))
    if isinstance(result, tuple):
        raise HostError(*result)
    if isinstance(result, LabError):
        raise result
    return result


def _load_in_isolation(file: RuleFile) -> list[LoadError] | tuple[str, str] | LabError:
    """Return the errors of a file, the arguments of a HostError, or a LabError."""
    loader = _Loader(file)
    try:
        isolate()
        loader.check_host()
        return list(loader.errors())
    except HostError as error:
        return error.missing, error.cure
    except LabError as error:
        return error


class _Loader:
    """Loads a rule file into the current network namespace."""

    def __init__(self, file: RuleFile) -> None:
        self._tool, self._lines = file.tool, list(file.lines)
        self._argv = ("nft", "-f", "-") if file.tool == "nft" else (f"{file.tool}-restore",)

    def check_host(self) -> None:
        """Raise HostError unless the tool can load a trivial rule set."""
        if find_tool(self._argv[0]) is None:
            package = "nftables" if self._tool == "nft" else "iptables"
            raise HostError(f"{self._argv[0]} is not installed", f"apt-get install {package}")
        control = f"{_NFT_CONTROL}delete table inet control\n" if self._tool == "nft" else _XTABLES_CONTROL
        if error := self._run(control):
            raise HostError(f"{self._argv[0]} does not work: {error.splitlines()[0]}", "run mcast doctor")

    def errors(self) -> Iterator[LoadError]:
        """Yield the errors of the file. Raises LabError if the file cannot be loaded within the limits."""
        yield from self._omit_unsafe_lines()
        created = set()
        for _ in range(MAX_ATTEMPTS):
            if reason := self._unsafe_content(self._text):
                raise LabError(reason)
            output = self._run(self._text)
            if not output:
                return
            errors = parse_errors(self._tool, output, self._lines)
            if errors[0].requirement is None or not errors[0].line:
                yield errors[0]
                return
            for error in takewhile(lambda error: error.requirement is not None, errors):
                # A stand-in cannot help if the tool still reports its object as missing.
                is_first = error is errors[0]
                if (error.cause in created and not is_first) or self._create_stand_in(error):
                    created.add(error.cause)
                    yield replace(error, is_worked_around=True)
                else:
                    yield from (replace(error, line=line) for line in self._omit_statement(error.line))
        raise LabError(f"the file still has errors after {MAX_ATTEMPTS} attempts")

    @property
    def _text(self) -> str:
        return "\n".join(self._lines) + "\n"

    def _run(self, text: str) -> str:
        return run_commands([LinuxCommand(self._argv, text)])[0].error

    def _unsafe_content(self, text: str) -> str:
        """Return why a text could act outside the namespace, or an empty string if it cannot."""
        try:
            check_command(LinuxCommand(self._argv, text))
        except ValueError as error:
            return str(error).partition(";")[0]
        return ""

    def _omit_unsafe_lines(self) -> Iterator[LoadError]:
        if not self._unsafe_content(self._text):
            return
        for number, text in enumerate(self._lines, 1):
            if reason := self._unsafe_content(text):
                error = LoadError(line=number, message=reason, subject=text.strip())
                for line in self._omit_statement(number):
                    yield replace(error, line=line, requirement=Requirement.OTHER)

    def _create_stand_in(self, error: LoadError) -> bool:
        """Create the interface or IP set that an error names, and return whether that has succeeded."""
        if error.subject.startswith("-"):
            return False
        if error.requirement is Requirement.INTERFACE:
            argv: tuple[str, ...] = ("ip", "link", "add", "name", error.subject, "type", "bridge")
        elif error.requirement is Requirement.IP_SET:
            family = "inet6" if self._tool == "ip6tables" else "inet"
            argv = ("ipset", "create", error.subject, "hash:net", "family", family)
        else:
            return False
        return not run_commands([LinuxCommand(argv)])[0].error

    def _omit_statement(self, number: int) -> list[int]:
        """Blank the statement that contains a line, and return the numbers of the blanked lines."""
        indexes = _nft_statement(self._lines, number - 1) if self._tool == "nft" else [number - 1]
        blanked = [index + 1 for index in indexes if self._lines[index].strip()]
        for index in indexes:
            self._lines[index] = ""
        return blanked


def _nft_statement(lines: Sequence[str], index: int) -> range:
    """Return the lines of the statement or block that a line starts or continues."""
    first, depth = 0, 0
    for position, line in enumerate(lines[:index]):
        starts_block = not depth and line.lstrip().removeprefix("add ").startswith(_NFT_BLOCKS)
        depth = 0 if starts_block else max(depth + count_open_braces(line), 0)
        if not depth and not line.endswith("\\"):
            first = position + 1
    depth = 0
    for last in range(first, len(lines)):
        depth += count_open_braces(lines[last])
        if last >= index and depth <= 0 and not lines[last].endswith("\\"):
            return range(first, last + 1)
    return range(first, len(lines))
