"""What every platform does in the end, inherited or not: ``platforms.txt``, to be read by a person.

After a change of a profile that is meant, write it anew and read the difference:
``python -m tests.golden.test_platforms_resolved`` in the root of the repository.
"""

from collections import defaultdict
from collections.abc import Iterator, Mapping
from pathlib import Path
from textwrap import fill

from _mcast.scenario import profiles
from _mcast.scenario.profiles import Profile
from _mcast.scenario.profiles.model import Value

FILE = Path(__file__).parent / "platforms.txt"


def resolved() -> str:
    """Each setting with its values: the commonest, then the others with the platforms that have them."""
    found: defaultdict[str, defaultdict[str, list[str]]] = defaultdict(lambda: defaultdict(list))
    for profile in map(profiles.load, profiles.names()):
        for setting, value in _values(profile).items():
            found[setting][value].append(profile.name)
    return "".join("\n".join((*_lines(setting, values), "")) for setting, values in found.items())


def _lines(setting: str, values: Mapping[str, list[str]]) -> Iterator[str]:
    commonest, *others = sorted(values, key=lambda value: (-len(values[value]), value))
    yield f"{setting}: {commonest}"
    for value in others:
        line = f"{value}: {' '.join(values[value])}"
        yield fill(line, 110, initial_indent="    ", subsequent_indent="        ", break_on_hyphens=False)


def _values(profile: Profile) -> dict[str, str]:
    identity = {
        "class": profile.behaviour_class.value,
        "data_plane": profile.data_plane.value,
        "habits": profile.habits.value,
    }
    settings = {
        origin.setting: f"{_word(profile.value_of(origin.setting))}{' (fixed)' if origin.fixed else ''}"
        for origin in profile.provenance
    }
    return settings | identity


def _word(value: Value) -> str:
    match value:
        case bool():
            return "on" if value else "off"
        case float():
            return f"{value:g} s"
        case tuple():
            return " ".join(value) or "none"
        case _:
            return str(value)


def test_resolved_platforms_match_golden_file() -> None:
    assert resolved() == FILE.read_text(encoding="utf-8")


if __name__ == "__main__":
    FILE.write_text(resolved(), encoding="utf-8")
