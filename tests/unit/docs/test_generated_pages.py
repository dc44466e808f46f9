"""The generated parts of the manual are current, and the API reference has only the public interface."""

import inspect
import re
import subprocess
import sys

import pytest

import multicast_harness
from docs.tools import api_reference
from docs.tools.generate import GENERATORS
from docs.tools.generated import REFERENCE, attribute_docstrings, hand_written, with_parts
from support import REPOSITORY

PAGE = "before\n<!-- generated: list -->\nold\n<!-- end generated -->\nafter\n"


@pytest.mark.slow
@pytest.mark.parametrize("page", GENERATORS)
def test_committed_page_is_current(page):
    # A new process is needed because click caches the help option of a command that another test has invoked,
    # and because other tests define further types of facts.
    script = (
        "import sys; from docs.tools.generate import current_text; print(current_text(sys.argv[1]), end='')"
    )
    command = [sys.executable, "-X", "utf8", "-c", script, page]
    generated = subprocess.check_output(command, cwd=REPOSITORY, encoding="utf-8", timeout=120)
    assert generated == (REFERENCE / page).read_text(encoding="utf-8"), "run: make docs"


def test_only_the_marked_part_is_replaced():
    updated = with_parts(PAGE, {"list": r"new \1"})
    assert updated.split() == PAGE.replace("old", r"new \1").split()
    assert hand_written(updated).split() == ["before", "after"]


@pytest.mark.parametrize("page", ["no markers\n", PAGE * 2, PAGE.replace("list", "other")])
def test_page_must_mark_each_part_once(page):
    with pytest.raises(ValueError, match="marks the parts"):
        with_parts(page, {"list": "new"})


def test_docstrings_of_fields_and_of_attributes_in_constructors_are_found():
    assert attribute_docstrings(multicast_harness.Budget)["jobs"]
    attributes = attribute_docstrings(multicast_harness.Program)
    assert attributes["pid"]
    assert attributes["name"] == ""


def test_api_reference_lists_every_exported_name():
    listed = [name for names in api_reference.SECTIONS.values() for name in names]
    assert sorted(listed) == sorted(multicast_harness.__all__)


def test_api_reference_has_no_empty_section_or_internal_parameter():
    page = (REFERENCE / "python-api.md").read_text(encoding="utf-8")
    assert "executor" in inspect.signature(multicast_harness.audit).parameters
    assert "executor" not in page
    assert re.findall(r"(?m)^### (\w+)\n+(?:#|<!--|Attributes)", page) == []


def example(scenario, seed: int = 1, *, strict: bool = False, executor=None):
    """Run a ``scenario``. ``executor`` is internal.

    ``strict`` is public.
    """


def test_internal_parameter_is_omitted_from_the_signature_and_the_description():
    signature, text = api_reference.function_paragraphs("example", example, ["scenario", "seed", "strict"])
    assert signature.splitlines()[1] == "example(scenario, seed=1, *, strict=False)"
    assert text == "Run a `scenario`.\n\n`strict` is public."


@pytest.mark.parametrize(
    ("public", "problem"),
    [(["scenario", "seed", "renamed"], "lacks the public parameters"), (["scenario"], "seed of example")],
)
def test_missing_public_parameter_or_positional_internal_parameter_is_an_error(public, problem):
    with pytest.raises(ValueError, match=problem):
        api_reference.public_signature(example, public)
