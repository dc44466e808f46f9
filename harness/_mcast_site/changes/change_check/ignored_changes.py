"""List the changed lines that the check ignores, so that the user can see what a pass does not cover."""

from collections.abc import Iterable, Iterator

from _mcast.text import abbreviate
from _mcast_site.ingest.bundles import Member
from _mcast_site.ingest.bundles.file_sets import NetworkFiles
from _mcast_site.ingest.configs.read import Configuration
from _mcast_site.ingest.file_parser import InputFile
from _mcast_site.ingest.outputs.base.text import Line
from _mcast_site.model.devices import Device
from _mcast_site.model.scripts.card_tuning import tunes_card
from .config_version import VERSION_SETTING
from .line_diff import ignored_lines
from .pairing import DevicePair, files_by_configuration

_MAX_LISTED = 10


def ignored_change_notes(pairs: Iterable[DevicePair], files: Iterable[InputFile]) -> Iterator[str]:
    """Yield a note with the locations of the ignored changes, if there are any.

    ``files`` contains the old and the new input.
    """
    members = {key: file.member for key, file in files_by_configuration(files).items()}
    places: list[str] = []
    tuning: list[str] = []
    for pair in pairs:
        if pair.old is pair.new or pair.is_removed:
            continue
        for configuration, lines, outputs in zip(
            (pair.old, pair.new), _ignored(pair), pair.outputs, strict=True
        ):
            cards = _tuned_cards(configuration.device)
            for line, place in _locations(lines, outputs, configuration, members.get(id(configuration))):
                if line.number not in cards:
                    places.append(place)
                elif cards[line.number] in configuration.device.network.interfaces:
                    tuning.append(place)
                else:
                    tuning.append(f"{place} (the file has no interface {cards[line.number]})")
    if tuning:
        yield f"The tuning of adapters is not checked: {abbreviate(tuning, _MAX_LISTED)}."
    if places:
        yield (
            "Changes to comments, labels, management access, logging and name services are not checked: "
            f"{abbreviate(places, _MAX_LISTED)}."
        )


def _tuned_cards(device: Device) -> dict[int, str]:
    """Map the line of each hook that tunes a card to the name of that card."""
    cards = {}
    for hook in device.hooks:
        for command in hook.commands:
            if tunes_card(command.argv):
                cards[hook.line] = command.argv[2]
    return cards


def _ignored(pair: DevicePair) -> tuple[list[Line], list[Line]]:
    """Return the ignored lines that one device loses, and those that it gains."""
    added = list(ignored_lines(pair.new, pair.old))
    # An edited line is listed once, at its new location.
    added_keywords = {_keyword(line) for line in added}
    removed = [line for line in ignored_lines(pair.old, pair.new) if _keyword(line) not in added_keywords]
    return removed, added


def _keyword(line: Line) -> str:
    return line.text.split()[0]


def _locations(
    lines: Iterable[Line], output_lines: frozenset[int], configuration: Configuration, member: Member | None
) -> Iterator[tuple[Line, str]]:
    """Yield each ignored line of one configuration, with its location as ``file:line``."""
    for line in lines:
        if line.number in output_lines or VERSION_SETTING.match(line.text):
            continue  # other stages evaluate these lines
        file, number = configuration.coverage.source, line.number
        if isinstance(member, NetworkFiles):
            if any(start == number for _, start in member.starts):
                continue  # a heading that separates the joined files
            file, number = member.locate(number)
        yield line, f"{file}:{number}"
