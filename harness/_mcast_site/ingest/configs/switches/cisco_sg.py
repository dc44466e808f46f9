"""Parser for Cisco small business switches (SG200 to SG550 and CBS).

The commands resemble those of IOS, but snooping is off by default. Snooping in a VLAN requires three lines:
the global ``bridge multicast filtering`` and ``ip igmp snooping``, and a per-VLAN line such as ``ip igmp
snooping vlan 44`` (300 Series Administration Guide, "Multicast"). Eltex MES switches have the same command
line.
"""

from collections.abc import Sequence

from _mcast_site.model.devices import Device, Groups, State
from _mcast_site.model.vlan_ranges import vlans
from ..base.line_coverage import LineCoverage
from ..base.line_rules import Impact
from ..base.platform import FRAME_HEADER, Platform
from ..syntax.blocks import statements
from ..syntax.clauses import Statement
from .cisco import read_statements
from .interfaces import parse_name

_FILTERING = ("bridge", "multicast", "filtering")
_LOOKUPS: dict[tuple[str, ...], str] = {
    ("mac-group",): "mac",
    ("ipv4-group",): "ip",
    ("ipv4-src-group",): "ip",
}
_HEADER = "config-file-header"
_MAX_HEADER_LINES = 20
_JUMBO = 9216
"""The maximum frame size, in bytes, when ``port jumbo-frame`` is configured."""
_UNREGISTERED = ("bridge", "multicast", "unregistered", "filtering")


def _read(coverage: LineCoverage, device: Device) -> None:
    found = statements(coverage)
    device.snooping.state = State.DEFAULT_DISABLED
    read_statements(device, found, coverage)
    _skip_header(coverage)
    filters = False
    for statement in found:
        if statement.words == _FILTERING:
            filters = not statement.is_no
            coverage.mark_used(statement.line)
        elif statement.words == ("port", "jumbo-frame"):
            device.mtu = None if statement.is_no else _JUMBO
            coverage.mark_used(statement.line)
        elif statement.words == ("vlan", "database") and not statement.is_no:
            coverage.mark_used(statement.line)
        elif statement.begins("interface"):
            _interface(device, statement, coverage)
    is_excerpt = all(
        line.text.strip() != _HEADER for line in coverage.lines
    )  # it may omit the global command
    for groups in (device, device.mld):
        _apply_global_state(
            groups, filters=filters and (is_excerpt or groups.snooping.state is State.ENABLED)
        )
    for vlan, querier in device.querier.vlans.items():
        svis = device.svis(vlan)
        if svis and "igmp_interval" in svis[0].settings:
            querier.settings.setdefault("interval", svis[0].settings["igmp_interval"])


def _skip_header(coverage: LineCoverage) -> None:
    """Skip the file header, which repeats the host name and the firmware version and ends with ``@``."""
    texts = [line.text.strip() for line in coverage.lines]
    start = texts.index(_HEADER) if _HEADER in texts else len(texts)
    header = texts[start : start + _MAX_HEADER_LINES]
    length = next((index + 1 for index, text in enumerate(header) if text == "@"), min(len(header), 2))
    for index, line in enumerate(coverage.lines[start : start + length]):
        if index < 2:
            coverage.mark_irrelevant(line)
        elif not coverage.is_decided(line):
            coverage.assess(line, Impact.ON_CHANGE, "the firmware version and system mode are not modelled")


def _apply_global_state(groups: Groups, *, filters: bool) -> None:
    """Apply the global snooping and querier settings to the VLANs.

    A feature stays enabled in a VLAN only if the global settings also allow it.
    """
    for feature, needs in ((groups.snooping, filters), (groups.querier, True)):
        if feature.vlans:
            is_on = needs and feature.state is not State.DISABLED
            feature.state = State.DEFAULT_DISABLED if is_on else State.DISABLED


def _interface(device: Device, statement: Statement, coverage: LineCoverage) -> None:
    numbers: Sequence[int] = (
        vlans(statement.words[2]) or ()
        if statement.begins("interface", "vlan") and statement.words[2:]
        else ()
    )
    for child in statement.children:
        if child.begins("name"):
            for number in numbers:
                device.vlan(number).name = parse_name(child)
        elif (lookup := _LOOKUPS.get(child.after("bridge", "multicast", "mode") or ())) and not child.is_no:
            for number in numbers:
                device.snooping.of(number).settings["lookup"] = lookup
            coverage.mark_used(child.line)
        elif child.begins(*_UNREGISTERED) and not child.is_no:
            coverage.mark_not_understood(
                child.line, "this port does not forward unregistered multicast groups"
            )


PLATFORMS = (
    Platform(
        name="cisco-sg",
        title="Cisco small business (SG, CBS)",
        profile="cisco-sg300",
        header=FRAME_HEADER,
        read=_read,
        marks=(
            r"config-file-header$|ssd-control-start$|bridge multicast (?:filtering|mode|unregistered)",
            r"CLI v1\.0$|unit-type-control-|interface (?:gigabitethernet|gi|te|fa)\d+$|voice vlan oui-table",
            r"file SSD indicator|switchport trunk allowed vlan add ",
        ),
    ),
)
