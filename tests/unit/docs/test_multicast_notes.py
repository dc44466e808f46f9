"""The index of the multicast notes names only bundled scenarios and their variants."""

import re
from pathlib import Path

import yaml

ROOT = Path(__file__).parents[3]


def test_each_row_names_a_scenario_and_its_variants():
    page = (ROOT / "docs/reference/faults.md").read_text(encoding="utf-8")
    notes = page.partition("\n## The multicast notes\n")[2].partition("\n## ")[0]
    rows = re.findall(r"\| \[(\S+)\]\(#\1\) \| (.*) \|", notes)
    assert len(rows) == notes.count("\n| ") - 1
    for name, variants in rows:
        (path,) = ROOT.glob(f"scenarios/**/{name}.scenario.yaml")
        scenario = yaml.safe_load(path.read_text(encoding="utf-8"))
        assert set(re.findall(r"`(\S+)`", variants)) <= set(scenario["variants"]), path
