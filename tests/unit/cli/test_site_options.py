"""Every command and API function that reads a site has the site options that apply to it."""

import inspect
import re
from dataclasses import fields

import click
import pytest

import multicast_harness
from _mcast.cli import _COMMANDS, cli
from _mcast_site.cli.shared.site_options import site_options
from _mcast_site.site_options import FLAGS, SiteOptions

NO_NEEDS = dict.fromkeys(("flows", "ignore_needs", "multicast"), "it evaluates expectations instead of needs")
ALL_VLANS = {"vlan": "it evaluates all VLANs"}
NO_COROSYNC = {"image": "it does not run the installed corosync"}
EXEMPTIONS = {
    "import": NO_NEEDS | NO_COROSYNC,
    "audit": NO_NEEDS | NO_COROSYNC,
    "fix": NO_NEEDS | NO_COROSYNC | {"platform": "its flag of that name selects the syntax of the commands"},
    "diagnose": {},
    "check-change": ALL_VLANS | NO_COROSYNC,
    "rehearse": ALL_VLANS,
    "read": dict.fromkeys(FLAGS, "it builds no model of the site"),
}
"""The commands that read a site, each with the options that it lacks and the reason."""
FUNCTIONS = {
    "import_configurations": "import",
    "diagnose_case": "diagnose",
    "check_change": "check-change",
    "rehearse": "rehearse",
}
SITE_PARAMETERS = {"files", "old"}


def command_named(name: str) -> click.Command:
    command = cli.get_command(click.Context(cli), name)
    assert command is not None
    return command


def applicable(command: str) -> list[str]:
    return [name for name in FLAGS if name not in EXEMPTIONS[command]]


def test_every_site_option_has_a_flag() -> None:
    assert {option.name for option in fields(SiteOptions)} == set(FLAGS)


@pytest.mark.parametrize("name", EXEMPTIONS)
def test_command_has_the_shared_declaration_of_each_applicable_option(name: str) -> None:
    declared = click.command()(site_options(*FLAGS)(lambda: None))
    shared = {option.name: option for option in declared.params}
    options = {option.name: option for option in command_named(name).params}
    for key in applicable(name):
        assert options[key].opts == shared[key].opts
        assert options[key].type is shared[key].type
        assert options[key].multiple == shared[key].multiple


@pytest.mark.slow
def test_every_command_that_loads_a_site_is_listed() -> None:
    loaders = "|".join(("load_site", "read_inputs", "scenario_argument", *FUNCTIONS))
    found = set()
    for name in _COMMANDS:
        callback = command_named(name).callback
        module = inspect.getmodule(inspect.unwrap(callback)) if callback else None
        if module and re.search(rf"\b({loaders})\(", inspect.getsource(module)):
            found.add(name)
    assert found == set(EXEMPTIONS)


def test_every_api_function_that_reads_a_site_has_the_options_of_its_command() -> None:
    found = set()
    for name in multicast_harness.__all__:
        function = getattr(multicast_harness, name)
        parameters = inspect.signature(function).parameters if inspect.isfunction(function) else {}
        if SITE_PARAMETERS & set(parameters):
            found.add(name)
            assert set(applicable(FUNCTIONS[name])) <= set(parameters), name
    assert found == set(FUNCTIONS)
