"""The examples with booted nodes stay valid, although CI runs only one of them."""

import pytest

from _mcast.cli import execute
from _mcast.errors import ExitCode
from _mcast.image_sources import parse_source
from _mcast.scenario.sections.images import Image
from support import REPOSITORY
from support.scenarios.system_image import SYSTEM_IMAGE

EXAMPLES = REPOSITORY / "examples/boot"


@pytest.mark.slow
def test_examples_are_valid():
    assert execute(["check", str(EXAMPLES)]) is ExitCode.PASSED


@pytest.mark.parametrize("name", ["iptables", "querier", "udpu", "unsaved-fix"])
def test_example_has_the_packages_that_ci_prepares_for_the_tests(name):
    packages = ", ".join(SYSTEM_IMAGE["packages"])
    assert f"packages: [{packages}]" in (EXAMPLES / f"{name}.scenario.yaml").read_text(encoding="utf-8")


def test_installed_image_has_an_equivalent_name_on_the_command_line():
    source = Image.model_validate(SYSTEM_IMAGE).to_source()
    assert source.installed
    assert parse_source(str(source)) == source
