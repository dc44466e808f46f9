"""Every command has the shared options that apply to it, and they mean the same everywhere.

An option applies according to what the command's module does, so a new command is checked without an entry.
"""

import inspect
import json
import re
from collections.abc import Callable, Iterator
from dataclasses import dataclass
from functools import cache

import click
import pytest

from _mcast.cli import _COMMANDS, cli
from _mcast.cli.review import merge
from _mcast.cli.scenarios import what_if
from _mcast.cli.setup.profiles import load_profile
from _mcast.cli.shared import common, progress
from _mcast.cli.shared.value_types import Duration, PlatformChoice
from _mcast.errors import ExitCode
from _mcast.platform_names import PLATFORM_PROFILES
from _mcast_site.cli.configs.fix_inputs import _is_scenario
from _mcast_site.collect.arguments import parse_arguments
from _mcast_site.ingest.configs.read import PLATFORMS
from multicast_harness import shipped


@dataclass(frozen=True)
class Subcommand:
    name: str
    command: click.Command

    @property
    def options(self) -> dict[str, click.Option]:
        found = {}
        for parameter in self.command.params:
            if isinstance(parameter, click.Option):
                found.update(dict.fromkeys(parameter.opts, parameter))
        return found

    def uses(self, pattern: str) -> bool:
        """Return whether the source of the command's module matches a pattern."""
        module = inspect.getmodule(inspect.unwrap(self.command.callback))
        return re.search(pattern, inspect.getsource(module)) is not None

    def takes(self, argument: str) -> bool:
        return any(parameter.name == argument for parameter in self.command.params)


@cache
def subcommands() -> dict[str, Subcommand]:
    def walk(prefix: str, group: click.Group) -> Iterator[Subcommand]:
        context = click.Context(group)
        for name in group.list_commands(context):
            command = group.get_command(context, name)
            if isinstance(command, click.Group):
                yield from walk(f"{name} ", command)
            else:
                yield Subcommand(prefix + name, command)

    found = [*walk("", cli), Subcommand("report merge", merge.command)]
    return {subcommand.name: subcommand for subcommand in found}


def reads_site(command: Subcommand) -> bool:
    return command.uses(r"\b(load_site|read_inputs|site_options)\(|@change_options")


def reads_scenarios_or_runs(command: Subcommand) -> bool:
    return command.uses(r"\b(variants|find_scenario_files|search_faults|run_inputs|check_folder)\(")


def has_assumptions(command: Subcommand) -> bool:
    return reads_site(command) or command.uses(r"assumptions\b|\bResults\(")


def compares_versions(command: Subcommand) -> bool:
    return command.takes("old") and command.takes("new")


NO_VERDICT = "it never reports a pass"
RULES: dict[str, tuple[Callable[[Subcommand], bool], dict[str, str]]] = {
    "--json": (
        lambda command: reads_site(command) or reads_scenarios_or_runs(command),
        {
            "draw": "its result is a diagram",
            "report": "its result is an HTML page",
            "watch": "it is interactive",
            "up": "mcast ps --json describes the lab",
        }
        | dict.fromkeys(("image prepare", "image remove"), "mcast image list --json describes the cache"),
    ),
    "--quiet": (
        lambda command: reads_site(command) or command.uses(r"\bProgressLine\("),
        {"kernel list": "only kernel build, in the same module, shows progress"}
        | dict.fromkeys(("image list", "image remove"), "only image prepare shows progress"),
    ),
    "--all": (has_assumptions, {"watch": "it is interactive"}),
    "--strict": (
        has_assumptions,
        dict.fromkeys(("check", "import", "read", "diagnose", "what-if"), NO_VERDICT)
        | {"watch": "it is interactive"},
    ),
    "--kernel": (
        lambda command: command.takes("backend"),
        {"check": "it runs no backend"},
    ),
    "--junit": (compares_versions, {}),
    "--markdown": (compares_versions, {}),
    "--html": (compares_versions, {}),
}
"""Each option, with the condition under which it applies and the commands that may lack it nevertheless."""
DECLARATIONS = {
    "--json": common.json_option,
    "--quiet": common.quiet_option,
    "--all": common.all_option,
    "--strict": common.strict_option,
    "--junit": common.junit_option,
    "--markdown": common.markdown_option,
    "--html": common.html_option,
    "--output": common.output_option,
}
OTHER_MEANINGS = {
    ("image remove", "--all"): "it selects all images",
    ("doctor", "--all"): "it lists all checks",
    ("down", "--all"): "it selects all labs",
    ("what-if", "--all"): "it also lifts the limit on combinations, which --all-assumptions does not",
    ("platforms", "--markdown"): "it is the released spelling of --print-markdown",
}


def test_walk_finds_every_command() -> None:
    assert {name.split()[0] for name in subcommands()} == set(_COMMANDS)


@pytest.mark.parametrize("flag", RULES)
def test_commands_have_each_shared_option_that_applies(flag: str) -> None:
    applies, exceptions = RULES[flag]
    applicable = [command for command in subcommands().values() if applies(command)]

    assert len(applicable) > len(exceptions)
    assert {command.name for command in applicable if flag not in command.options} == set(exceptions)


@pytest.mark.parametrize("flag", DECLARATIONS)
def test_shared_option_has_the_same_spellings_and_type_everywhere(flag: str) -> None:
    (shared,) = click.command()(DECLARATIONS[flag]()(lambda: None)).params
    for command in subcommands().values():
        option = command.options.get(flag)
        if option is not None and (command.name, flag) not in OTHER_MEANINGS:
            assert set(shared.opts) <= set(option.opts), command.name
            assert (option.is_flag, option.type.name) == (shared.is_flag, shared.type.name), command.name


@pytest.mark.parametrize(
    ("name", "released", "preferred"),
    [
        ("fix", "--platform", "--syntax"),
        ("emit", "--platform", "--syntax"),
        ("check-change", "--vlan", "--only-vlan"),
    ],
)
def test_flag_with_another_meaning_has_an_unambiguous_spelling(
    name: str, released: str, preferred: str
) -> None:
    assert subcommands()[name].options[released].opts == [preferred, released]


@pytest.mark.parametrize(
    ("flag", "code"),
    [("--no-limit", ExitCode.PASSED), ("--all", ExitCode.PASSED), ("--all-assumptions", ExitCode.BAD_INPUT)],
)
def test_what_if_lifts_its_limit_only_on_request(scenario, mcast, monkeypatch, flag, code) -> None:
    monkeypatch.setattr(what_if, "MAX_COMBINATIONS", 1)

    assert (
        mcast("what-if", str(scenario("one", "first")), "--vary", "seed=1,2", "--no-cache", flag).code is code
    )


def test_every_time_is_a_duration_and_every_platform_has_both_names() -> None:
    not_times = {"--speed", "--pace"}
    for command in subcommands().values():
        for flag, option in command.options.items():
            is_number = isinstance(option.type, click.types.FloatParamType) and flag not in not_times
            is_time = option.name.endswith("_s") or re.search("TIME|SECONDS|DURATION", option.metavar or "")
            if is_number or is_time:
                assert isinstance(option.type, Duration), (command.name, flag)
            if flag == "--platform":
                assert isinstance(option.type, PlatformChoice), command.name


@pytest.mark.parametrize(
    ("text", "seconds"), [("5m", 300), ("250ms", 0.25), ("90", 90), ("0", 0), (".5", 0.5), ("1e3", 1000)]
)
def test_duration_accepts_units_and_plain_seconds(text: str, seconds: float) -> None:
    assert Duration()(text) == seconds


@pytest.mark.parametrize("text", ["-1", "nan", "5 minutes", "", "500ms", "0.9"])
def test_duration_rejects_invalid_and_too_short_values(text: str) -> None:
    with pytest.raises(click.BadParameter):
        Duration(minimum_s=1)(text)


def test_table_of_platform_names_matches_the_parsers() -> None:
    for platform in PLATFORMS:
        if platform.profile:
            assert PLATFORM_PROFILES.get(platform.name, platform.name) == platform.profile


@pytest.mark.parametrize(("name", "profile"), PLATFORM_PROFILES.items())
def test_both_names_of_a_platform_select_the_same_platform(name: str, profile: str) -> None:
    for command in subcommands().values():
        if option := command.options.get("--platform"):
            assert option.type(name) == option.type(profile), command.name
    assert load_profile(name).name == profile
    if name != "openvswitch":
        assert parse_arguments(["--switch", profile]).switch == name


def test_check_prints_valid_files_and_errors_as_json(scenario, mcast) -> None:
    valid, invalid = scenario("valid", "first"), scenario("invalid", "first", result="perhaps")
    ran = mcast("check", "--json", str(valid), str(invalid))

    data = json.loads(ran.out)
    assert ran.code is ExitCode.BAD_INPUT
    assert [(file["file"], file["variants"][0]["variant"]) for file in data["files"]] == [
        (str(valid), "first")
    ]
    assert {error["file"] for error in data["errors"]} == {str(invalid)}


def test_json_is_short_for_the_json_format(scenario, mcast) -> None:
    arguments = ("what-if", str(scenario("one", "first")), "--vary", "seed=1", "--no-cache")

    assert json.loads(mcast(*arguments, "--json").out) == json.loads(
        mcast(*arguments, "--format", "json").out
    )
    assert mcast(*arguments, "--json", "--format", "csv").code is ExitCode.BAD_INPUT


def test_quiet_suppresses_the_progress_but_not_the_result(scenario, mcast, monkeypatch) -> None:
    monkeypatch.setattr(progress, "_SILENT_S", 0.0)
    arguments = ("what-if", str(scenario("one", "first")), "--vary", "seed=1", "--no-cache")
    quiet, normal = mcast(*arguments, "-q"), mcast(*arguments)

    assert (quiet.out, quiet.err) == (normal.out, "")
    assert normal.err


def test_kernel_conflicts_with_another_backend_in_every_command() -> None:
    for command in subcommands().values():
        if "--kernel" in command.options:
            arguments = ["file", "--kernel", "6.12", "--backend", "model"]
            if command.takes("sender"):
                arguments += ["--from", "n1", "--to", "n2"]
            with pytest.raises(click.UsageError, match="--kernel"):
                command.command.main(arguments, standalone_mode=False)


def test_audit_does_not_turn_its_input_folder_into_scenarios(tmp_path, mcast) -> None:
    earlier = tmp_path / ".harness" / "audit" / "finding.scenario.yaml"
    earlier.parent.mkdir(parents=True)
    earlier.touch()

    assert not _is_scenario(str(tmp_path))
    assert _is_scenario(str(earlier.parent))
    ran = mcast("audit", str(tmp_path), "--write-scenarios", str(tmp_path / "found"))
    assert ran.code is ExitCode.BAD_INPUT
    assert "input folder" in ran.err


@pytest.mark.parametrize(
    ("command", "option", "value"),
    [
        ("rehearse", "--steps-file", "steps.txt"),
        ("rehearse", "--write-scenario", "case.txt"),
        ("diagnose", "--write-scenario", "case.txt"),
    ],
)
def test_error_names_the_main_spelling_of_an_option(mcast, tmp_path, command, option, value):
    (tmp_path / "steps.txt").write_text("apply nosuch\n", encoding="utf-8")
    site = shipped.folder("examples") / "querier"
    result = mcast(command, str(site / "old"), str(site / "new"), "--no-lab", option, str(tmp_path / value))
    assert result.code is ExitCode.BAD_INPUT
    assert f"Invalid value for {option}:" in result.err
