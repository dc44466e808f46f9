"""The reference of causes matches the diagnosis's table of causes."""

import re
from pathlib import Path

from _mcast_site.diagnosis.cause_types import KnownCause
from _mcast_site.diagnosis.causes import CAUSES_BY_KEY
from docs.tools.cause_reference import render

DOCS = Path(__file__).parents[3] / "docs"
PAGE = (DOCS / "reference/causes.md").read_text(encoding="utf-8")


def test_cause_reference_lists_every_cause_once():
    assert sorted(re.findall(r"^### (.*)$", PAGE, re.MULTILINE)) == sorted(CAUSES_BY_KEY)


def test_markdown_syntax_is_escaped_outside_code_spans():
    cause = KnownCause(
        key="new", title="a (*,G) entry", command="ls *", tells="see <name>", remedy="run `a[*]`"
    )
    page = render([cause])["causes"]
    assert r"a (\*,G) entry" in page
    assert "`ls *`" in page
    assert "see &lt;name>" in page
    assert "run `a[*]`" in page


def test_diagnosis_reference_names_only_existing_causes():
    page = (DOCS / "reference/diagnosis.md").read_text(encoding="utf-8")
    named = set(re.findall(r"\(causes\.md#([\w-]+)\)", page))
    assert named
    assert named <= set(CAUSES_BY_KEY)
