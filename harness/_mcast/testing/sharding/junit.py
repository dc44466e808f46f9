"""Format runs as a JUnit file, with the test names that pytest uses.

The format has no standard. These are the elements that pytest writes (xunit2) and that GitLab and Jenkins
read. The class name is the file's path with dots as separators.
"""

from collections.abc import Iterable, Sequence
from xml.etree import ElementTree as ET

from _mcast.reporting.diagram.xml_text import ILLEGAL_CHARACTER
from _mcast.reporting.text.assumptions import block
from .record import RunResult

_ELEMENTS = {
    "failed": "failure",
    "inconclusive": "failure",
    "unverified": "failure",
    "error": "error",
    "interrupted": "error",
    "missing": "error",
    "skipped": "skipped",
    "xfailed": "skipped",
}
_COUNTS = {"failure": "failures", "error": "errors", "skipped": "skipped"}


def junit(ran: Sequence[RunResult]) -> str:
    """Return the JUnit XML document for these runs."""
    cases = [_case(run) for run in ran]
    found = [element.tag for case in cases for element in case]
    suite = ET.Element(
        "testsuite",
        {count: str(found.count(tag)) for tag, count in _COUNTS.items()},
        name="mcast",
        tests=str(len(cases)),
        time=_seconds(run.real_s for run in ran),
    )
    suite.extend(cases)
    root = ET.Element("testsuites", name="mcast")
    root.append(suite)
    ET.indent(root)
    return f'<?xml version="1.0" encoding="utf-8"?>\n{ET.tostring(root, encoding="unicode")}\n'


def _case(run: RunResult) -> ET.Element:
    path, _, name = run.name.rpartition("::")
    case = ET.Element(
        "testcase",
        classname=_legal(path.replace("/", ".")),
        name=_legal(name + run.suffix),
        time=_seconds([run.real_s]),
    )
    assumptions = run.result.assumptions
    if assumptions or run.result.accepted:
        properties = ET.SubElement(case, "properties")
        for assumption in assumptions:
            ET.SubElement(properties, "property", name="assumption", value=_legal(str(assumption)))
        for entry in run.result.accepted:
            ET.SubElement(properties, "property", name="accepted", value=_legal(entry))
    if (tag := _ELEMENTS.get(run.result.state)) is not None:
        element = ET.SubElement(case, tag, message=_legal(run.result.reason))
        element.text = _legal(run.text or run.result.reason)
    if assumptions and tag is not None:  # GitLab does not show properties.
        ET.SubElement(case, "system-out").text = _legal("\n".join(block(assumptions)))
    return case


def _legal(text: str) -> str:
    return ILLEGAL_CHARACTER.sub(lambda found: f"#x{ord(found[0]):02X}", text)


def _seconds(values: Iterable[float]) -> str:
    return f"{sum(values):.3f}"
