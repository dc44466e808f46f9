"""Compare the cause of a bundled fault variant with the device or setting that its description blames."""

import re
from pathlib import Path

import yaml

from _mcast.analysis.observations.history import History
from _mcast.analysis.verdicts.expected_faults import explain_expected_fault

_LABELS = yaml.safe_load(Path(__file__).with_suffix(".yaml").read_text(encoding="utf-8"))


def check_fault_cause(plan, records):
    """Assert that the cause matches the variant's label, or that it does not if the variant is listed."""
    patterns = _LABELS["blamed"].get(plan.name) or _LABELS["blamed"].get(plan.name.partition("::")[0])
    assert patterns, f"{plan.name} has no label; add it to support/scenarios/blamed_causes.yaml"
    cause = explain_expected_fault(History(records, plan))
    missing = [pattern for pattern in patterns if not re.search(pattern, cause, re.IGNORECASE)]
    assert bool(missing) is (plan.name in _LABELS["unnamed"]), f"{missing} not in: {cause}"
