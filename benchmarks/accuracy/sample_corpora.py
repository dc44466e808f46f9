"""Load the device output that genieparser, ntc-templates, NAPALM and napalm-logs keep for their tests.

The files are only read as data. Python files are parsed with ``ast`` and are never imported or executed.
"""

import ast
import json
import re
import warnings
import zlib
from collections.abc import Iterator
from dataclasses import dataclass
from pathlib import Path

import yaml

_CISCO, _VRP, _JUNOS, _LINUX = "sw1#", "<sw1>", "admin@sw1> ", "root@n1:~# "
PROMPTS = {
    **dict.fromkeys(("ios", "iosxe", "iosxr", "nxos", "ironware", "sonic"), _CISCO),
    **dict.fromkeys(("cisco_ios", "cisco_nxos", "cisco_xr", "cisco_s300", "arista_eos"), _CISCO),
    **dict.fromkeys(("aruba_aoscx", "hp_procurve", "dell_force10", "dell_powerconnect"), _CISCO),
    **dict.fromkeys(("brocade_fastiron", "brocade_netiron", "ruckus_fastiron"), _CISCO),
    **dict.fromkeys(("broadcom_icos", "ubiquiti_edgeswitch"), "(sw1) #"),
    **dict.fromkeys(("comware", "hvrp", "hp_comware", "huawei_vrp"), _VRP),
    **dict.fromkeys(("junos", "juniper_junos"), _JUNOS),
    **dict.fromkeys(("eos", "nxos_ssh"), _CISCO),
    "mikrotik_routeros": "[admin@sw1] > /",
    "linux": _LINUX,
}
"""The supported platforms, by their folder names in the projects, and a prompt for each platform."""
_ECHO = re.compile(
    r"^\s*(?:\S+ ?[#>$] ?)?(?:sh|sho|show|dis|display) \S.*$|^.*executing command .*$", re.MULTILINE
)
"""Matches a command line that was captured together with the output."""
SYSLOG = "syslog"
"""The command of a sample that is a message as a syslog server receives it."""
_ARGUMENT = re.compile(r"\{(\w+)\}")


@dataclass(frozen=True, slots=True, kw_only=True)
class Sample:
    """The output of one command, without the command line, and the file with its parsed result."""

    path: Path
    platform: str
    command: str
    text: str
    reference_path: Path

    @property
    def with_command(self) -> str:
        """The output below a prompt and its command. A syslog message has no command."""
        if self.command == SYSLOG:
            return self.text
        return f"{PROMPTS.get(self.platform, _CISCO)}{self.command}\n{self.text}"

    @property
    def is_held_out(self) -> bool:
        """Whether the sample is in the held-out quarter, which is selected by a hash of the command.

        Samples of the same command are similar, so they are all in the same part.
        """
        return zlib.crc32(" ".join(re.findall(r"[a-z]+", self.command.lower())[:5]).encode()) % 4 == 0

    @property
    def is_in_held_out_half(self) -> bool:
        """Whether the sample is in the held-out half, which is selected by a hash of its file.

        This split suits the parsers of a few commands, which need development samples of each command.
        """
        return zlib.crc32(self.path.read_bytes()) % 2 == 0

    def reference(self) -> object:
        """Return the other project's parsed result. Return None if it is missing or is not a literal."""
        if not self.reference_path.exists():
            return None
        text = _read(self.reference_path)
        if self.reference_path.suffix == ".yml":
            return yaml.safe_load(text)["parsed_sample"]
        if self.reference_path.suffix == ".json":
            return json.loads(text)
        return _assigned(_parse(text), "expected_output")


def load_samples(folder: Path) -> Iterator[Sample]:
    """Yield the samples in a checkout of one of the projects. Empty samples are omitted."""
    for sample in (*_ntc_samples(folder), *_genie_samples(folder), *_napalm_samples(folder)):
        if sample.text.strip():
            yield sample


def _ntc_samples(folder: Path) -> Iterator[Sample]:
    for path in sorted(folder.glob("tests/*/*/*.raw")):
        yield Sample(
            path=path,
            platform=path.parents[1].name,
            command=path.parent.name.replace("_", " "),
            text=_ECHO.sub("", _read(path)),
            reference_path=path.with_suffix(".yml"),
        )


def _napalm_samples(folder: Path) -> Iterator[Sample]:
    for path in sorted(folder.glob("test/*/mocked_data/*/*/show_*.txt")):
        yield Sample(
            path=path,
            platform=path.parents[3].name,
            command=path.stem.replace("___", " | ").replace("_", " "),
            text=_ECHO.sub("", _read(path)),
            reference_path=path.with_name("expected_result.json"),
        )
    for path in sorted(folder.glob("tests/config/*/*/*/syslog.msg")):
        yield Sample(
            path=path,
            platform=path.parents[2].name,
            command=SYSLOG,
            text=_read(path),
            reference_path=path.with_name("yang.json"),
        )


def _genie_samples(folder: Path) -> Iterator[Sample]:
    root = folder / "src/genie/libs/parser"
    templates = _command_templates(root)
    for path in sorted(root.glob("**/tests/*/cli/*/*_output.txt")):
        platform, parser = path.relative_to(root).parts[0], path.parents[2].name
        stem = path.name.removesuffix("_output.txt")
        arguments_path = path.with_name(f"{stem}_arguments.json")
        arguments = json.loads(_read(arguments_path) or "{}") if arguments_path.exists() else {}
        # Most IOS parsers inherit their commands from the IOS-XE parser of the same name.
        candidates = templates.get((platform, parser)) or templates.get(("iosxe", parser))
        from_name = re.sub(r"(?<=[a-z\d])(?=[A-Z])|_", " ", parser).lower()
        yield Sample(
            path=path,
            platform=platform,
            command=_fill(candidates, arguments) if candidates else from_name,
            text=_ECHO.sub("", _read(path)),
            reference_path=path.with_name(f"{stem}_expected.py"),
        )


def _command_templates(root: Path) -> dict[tuple[str, str], list[str]]:
    """Return the ``cli_command`` values of genieparser's classes, by platform and class name."""
    templates = {}
    for path in sorted(root.glob("*/**/*.py")):
        if "tests" in path.relative_to(root).parts:
            continue
        for node in _parse(_read(path)):
            if isinstance(node, ast.ClassDef) and (commands := _assigned(node.body, "cli_command")):
                key = (path.relative_to(root).parts[0], node.name)
                templates[key] = list(commands) if isinstance(commands, list | tuple) else [str(commands)]
    return templates


def _fill(templates: list[str], arguments: dict[str, object]) -> str:
    """Fill in the command template that best matches a sample's arguments. A missing argument becomes 1."""
    template = min(templates, key=lambda text: len(set(_ARGUMENT.findall(text)) ^ set(arguments)))
    return " ".join(_ARGUMENT.sub(lambda match: str(arguments.get(match[1], 1)), template).split())


def _parse(source: str) -> list[ast.stmt]:
    with warnings.catch_warnings():
        warnings.simplefilter("ignore")  # the files contain invalid escape sequences
        try:
            return ast.parse(source).body
        except SyntaxError:
            return []


def _assigned(statements: list[ast.stmt], name: str) -> object:
    """Return the literal that is assigned to a name, or None if there is no such assignment."""
    for node in statements:
        if isinstance(node, ast.Assign) and ast.unparse(node.targets[0]) == name:
            try:
                return ast.literal_eval(node.value)
            except ValueError:
                return None
    return None


def _read(path: Path) -> str:
    return path.read_text(encoding="utf-8", errors="replace")
