"""The reference of causes matches the diagnosis's table of causes."""

import re
import runpy
from pathlib import Path

from _mcast_site.diagnosis.cause_types import KnownCause
from _mcast_site.diagnosis.causes import CAUSES_BY_KEY

DOCS = Path(__file__).parents[3] / "docs"
PAGE = (DOCS / "reference/causes.md").read_text(encoding="utf-8")
render = runpy.run_path(str(DOCS / "tools/cause_reference.py"))["render"]


def test_cause_reference_is_current():
    assert render() == PAGE, "run: make docs"


def test_cause_reference_lists_every_cause_once():
    assert sorted(re.findall(r"^### (.*)$", PAGE, re.MULTILINE)) == sorted(CAUSES_BY_KEY)


def test_markdown_syntax_is_escaped_outside_code_spans():
    cause = KnownCause(
        key="new", title="a (*,G) entry", command="ls *", tells="see <name>", remedy="run `a[*]`"
    )
    page = render([cause])
    assert r"a (\*,G) entry" in page
    assert "`ls *`" in page
    assert "see &lt;name>" in page
    assert "run `a[*]`" in page


def test_input_reference_names_only_existing_causes():
    page = (DOCS / "reference/diagnosis-input.md").read_text(encoding="utf-8")
    named = set(re.findall(r"\(causes\.md#([\w-]+)\)", page))
    assert named
    assert named <= set(CAUSES_BY_KEY)
