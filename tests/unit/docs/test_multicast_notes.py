"""The page about the multicast notes names only bundled scenarios and their variants."""

import re
from pathlib import Path

import yaml

ROOT = Path(__file__).parents[3]


def test_each_row_names_a_scenario_and_its_variants():
    page = (ROOT / "docs/reference/faults.md").read_text(encoding="utf-8")
    rows = re.findall(r"\| `mcast run (\S+)` \| (.*) \|", page)
    assert len(rows) == page.count("\n| ") - 1
    for path, variants in rows:
        scenario = yaml.safe_load((ROOT / path).read_text(encoding="utf-8"))
        assert set(re.findall(r"`(\S+)`", variants)) <= set(scenario["variants"]), path
