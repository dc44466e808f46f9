"""Each page of the manual stays within its budget of hand-written words."""

import pytest

from docs.tools.generated import hand_written
from support import REPOSITORY

BUDGETS = {
    "docs/README.md": 350,
    "docs/install.md": 1100,
    "docs/guides/tutorial.md": 1800,
    "docs/results.md": 3550,
    "docs/guides/troubleshooting.md": 800,
    "docs/guides/ci.md": 1300,
    "docs/guides/reports.md": 1100,
    "docs/guides/varying.md": 1500,
    "docs/guides/labs.md": 1950,
    "docs/guides/real-switches.md": 1450,
    "docs/guides/proxmox-ve.md": 1000,
    "docs/guides/diagnosing.md": 1450,
    "docs/guides/importing.md": 700,
    "docs/guides/live-tools.md": 800,
    "docs/reference/input.md": 3600,
    "docs/reference/diagnosis.md": 3000,
    "docs/guides/check-change.md": 850,
    "docs/guides/rehearsing.md": 950,
    "docs/reference/fixes.md": 1350,
    "docs/reference/change-rules.md": 3750,
    "docs/reference/rehearsals.md": 1750,
    "docs/reference/runbooks.md": 1850,
    "docs/reference/booted-changes.md": 1750,
    "docs/guides/testing-programs.md": 1050,
    "docs/guides/images.md": 900,
    "docs/reference/programs.md": 3050,
    "docs/reference/images.md": 1700,
    "docs/reference/scenario-files.md": 3000,
    "docs/reference/networks.md": 4700,
    "docs/reference/clusters.md": 3350,
    "docs/reference/scenario-keys.md": 50,
    "docs/reference/command-line.md": 550,
    "docs/reference/python-api.md": 450,
    "docs/reference/formats.md": 5850,
    "docs/reference/assumption-codes.md": 120,
    "docs/reference/causes.md": 50,
    "docs/reference/faults.md": 400,
    "docs/reference/platforms.md": 240,
    "docs/reference/limits.md": 3250,
    "docs/reference/glossary.md": 700,
    "docs/internals/extending.md": 1750,
    "docs/internals/design.md": 2000,
    "docs/internals/kernel-quirks.md": 2650,
    "ARCHITECTURE.md": 1400,
    "CONTRIBUTING.md": 1300,
}
"""The maximum number of words of each page, as ``wc -w`` counts them, without the generated parts."""


def test_every_page_has_a_budget():
    pages = {path.relative_to(REPOSITORY).as_posix() for path in REPOSITORY.glob("docs/**/*.md")}
    assert pages == {page for page in BUDGETS if page.startswith("docs/")}


@pytest.mark.parametrize("page", BUDGETS)
def test_page_is_within_its_budget(page):
    words = len(hand_written((REPOSITORY / page).read_text(encoding="utf-8")).split())
    assert words <= BUDGETS[page], "remove a topic, or move its details to a docstring or to --help"
