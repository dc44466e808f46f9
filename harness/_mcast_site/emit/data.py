"""Loads the platform files in ``platforms/``."""

from functools import cache
from pathlib import Path

from _mcast.errors import ScenarioError
from _mcast.scenario.profiles import is_file, renamed
from _mcast.scenario.profiles.kernels import RENAMED_PROFILES
from _mcast.scenario.source import read
from .model import ChangeKind, Platform, Procedure, SwitchEffect
from .validation import validate

FOLDER = Path(__file__).parent / "platforms"
HOST = "linux-host"
COROSYNC = "corosync"
PACEMAKER = "pacemaker"
LINUX_BRIDGE = "linux-bridge"


def names() -> tuple[str, ...]:
    """Return the names of all platforms in alphabetical order."""
    return tuple(sorted(path.stem for path in FOLDER.glob("*.yaml")))


def switches() -> tuple[str, ...]:
    """Return the names of the switch and bridge platforms."""
    return tuple(name for name in names() if name not in {HOST, COROSYNC, PACEMAKER})


@cache
def platform(name: str) -> Platform:
    """Return a platform by its name. Raises ScenarioError if its file is invalid."""
    return validate(name, read(FOLDER / f"{name}.yaml"), is_host=name == HOST)


@cache
def shared_effects() -> tuple[SwitchEffect, ...]:
    """Return the rows of the table of effects that apply to all switch platforms."""
    return validate("shared", read(FOLDER / "shared" / "switches.yaml"), is_host=False).effects


def required_ways(name: str, kind: ChangeKind) -> tuple[Procedure, ...]:
    """Return a platform's procedures for a mandatory kind of configuration change.

    Raises ScenarioError if the platform file defines no procedure for that kind of change.
    """
    ways = platform(name).ways(kind)
    if not ways:
        message = f'the required change "{kind}" is missing under "changes"'
        raise ScenarioError.for_file(FOLDER / f"{name}.yaml", message)
    return ways


def platform_for_profile(profile: str, *, vlans: bool = False) -> Platform | None:
    """Return the platform for a switch profile, or None if the profile has no command templates."""
    if is_file(profile):
        return None
    name = RENAMED_PROFILES[profile][0] if renamed(profile) else profile
    found = [candidate for candidate in map(platform, names()) if name in candidate.profiles]
    return next(
        (candidate for candidate in found if candidate.of_vlans == vlans), found[0] if found else None
    )
