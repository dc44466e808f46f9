"""An environment outside of the checkout, with the harness from its wheel and what that needs, no more."""

import subprocess
import sys
import sysconfig
import venv
from collections.abc import Callable, Iterator
from importlib import metadata
from pathlib import Path

import pytest
from packaging.requirements import Requirement

ROOT = Path(__file__).parents[2]
NAME = "multicast-harness"
LIMIT_S = 600.0
"""Only guards against a hang. Labs with a high priority can starve these commands for minutes."""
COMMAND = """#!{python}
import sys
from pytest import console_main
sys.exit(console_main())
"""
"""What pip writes for pytest; a link would run it in the environment of these tests."""

Installed = Callable[..., subprocess.CompletedProcess[str]]
"""Runs a program of the environment in a folder."""


@pytest.fixture(scope="session")
def environment(tmp_path_factory: pytest.TempPathFactory) -> Path:
    """The environment's folder."""
    folder = tmp_path_factory.mktemp("installed")
    pip = (sys.executable, "-m", "pip", "--disable-pip-version-check", "--quiet")
    options = ("--no-deps", "--no-index")
    made = folder / "wheel"
    subprocess.run(
        (*pip, "wheel", *options, "--no-build-isolation", "--wheel-dir", made, ROOT), check=True, cwd=folder
    )
    (wheel,) = made.iterdir()
    environment = folder / "venv"
    venv.create(environment, symlinks=True)
    install = ("--python", environment, "install", "--no-compile")  # the tests import only some modules
    subprocess.run((*pip, *install, *options, wheel), check=True, cwd=folder)
    packages = Path(sysconfig.get_path("purelib", vars={"base": str(environment)}))
    (harness,) = metadata.distributions(name=NAME, path=[str(packages)])
    for distribution in needed(harness):
        link(distribution, packages)
    command = environment / "bin" / "pytest"
    command.write_text(COMMAND.format(python=environment / "bin" / "python"), encoding="utf-8")
    command.chmod(0o755)
    return environment


def needed(distribution: metadata.Distribution) -> Iterator[metadata.Distribution]:
    """What a distribution requires, and what that requires, from the environment of these tests."""
    waiting, seen = [distribution], {NAME}
    while waiting:
        for text in waiting.pop().requires or ():
            requirement = Requirement(text)
            wanted = requirement.marker is None or requirement.marker.evaluate({"extra": ""})
            if wanted and requirement.name not in seen:
                seen.add(requirement.name)
                found = metadata.distribution(requirement.name)
                waiting.append(found)
                yield found


def link(distribution: metadata.Distribution, packages: Path) -> None:
    """Put the packages and modules of a distribution into a folder, by links."""
    tops = {path.parts[0] for path in distribution.files or ()} - {"..", "__pycache__"}
    for top in tops:
        place = packages / top
        if not place.exists():
            place.symlink_to(Path(str(distribution.locate_file(top))))


@pytest.fixture
def installed(environment: Path, tmp_path: Path) -> Installed:
    """Run a program of the environment in this test's folder; nothing of the checkout is in its reach."""

    def run(program: str, *arguments: str) -> subprocess.CompletedProcess[str]:
        return subprocess.run(
            (environment / "bin" / program, *arguments),
            cwd=tmp_path,
            env={"PATH": "/usr/sbin:/usr/bin:/sbin:/bin"},
            capture_output=True,
            text=True,
            check=False,
            timeout=LIMIT_S,
        )

    return run
