"""The guide to testing programs prints the files of the example that CI runs."""

import re
from pathlib import Path

ROOT = Path(__file__).parents[3]


def test_first_test_in_guide_matches_example_file():
    guide = (ROOT / "docs/guides/testing-programs.md").read_text(encoding="utf-8")
    scenario, test, *_ = re.findall(r"^```\w+\n(.*?)^```$", guide, re.DOTALL | re.MULTILINE)
    files = (ROOT / "examples/python-cluster").iterdir()
    example = {file.name: file.read_text(encoding="utf-8") for file in files if file.is_file()}
    assert scenario == example["three.scenario.yaml"]
    assert test in example["test_python_cluster.py"]
