"""The signatures in the manual are those of the functions.

A signature is a call in the first cell of a table row, or at the start of a paragraph. A final ``...`` stands
for further optional keyword arguments.
"""

import inspect
import re
from inspect import Parameter

import pytest

import multicast_harness
from support import REPOSITORY

PAGES = ("python-api.md", "programs.md", "fault-schedules.md")
OWNERS = {
    "Function": multicast_harness,
    "Lab": multicast_harness.Lab,
    "Node": multicast_harness.Node,
    "Program": multicast_harness.Program,
}
"""The object whose members a table lists, by the heading of its first column."""
CALL = re.compile(r"`([\w.]+)\(([^`]*)\)`")


def find_signatures():
    """Yield each documented function with the text of its parameters."""
    for page in PAGES:
        text = (REPOSITORY / "docs/reference" / page).read_text(encoding="utf-8")
        for block in text.split("\n\n"):
            if block.startswith("|"):
                heading, *cells = (row.split("|")[1].strip() for row in block.strip().splitlines())
                for name, parameters in CALL.findall(" ".join(cells)):
                    yield getattr(OWNERS[heading], name), parameters
            elif call := CALL.match(block):
                name, _, method = call[1].partition(".")
                owner = getattr(multicast_harness, name.capitalize()) if method else multicast_harness
                yield getattr(owner, method or name), call[2]


SIGNATURES = list(find_signatures())


def parameters_of(function):
    parameters = inspect.signature(function).parameters.values()
    return [each.replace(annotation=Parameter.empty) for each in parameters if each.name != "self"]


@pytest.mark.parametrize(("function", "text"), SIGNATURES, ids=[each.__qualname__ for each, _ in SIGNATURES])
def test_documented_signature_matches_the_function(function, text):
    documented = parameters_of(eval(f"lambda {text.removesuffix(', ...')}: None"))
    actual = parameters_of(function)
    assert actual[: len(documented)] == documented

    omitted = actual[len(documented) :]
    assert bool(omitted) == text.endswith("...")
    for parameter in omitted:
        is_optional = parameter.kind is Parameter.KEYWORD_ONLY and parameter.default is not Parameter.empty
        assert is_optional or parameter.kind is Parameter.VAR_KEYWORD


def test_every_exported_function_has_a_documented_signature():
    exported = {getattr(multicast_harness, name) for name in multicast_harness.__all__}
    undocumented = set(filter(inspect.isfunction, exported)) - {function for function, _ in SIGNATURES}
    assert undocumented == set()
