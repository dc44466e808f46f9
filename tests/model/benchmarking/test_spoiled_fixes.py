"""A seeded slice of the benchmark that spoils the bundled fixes."""

import random

import pytest

from benchmarks.accuracy.spoiled_fixes import ESCAPED, bundled_fixes, measure

pytestmark = pytest.mark.slow


def test_no_spoiled_fix_passes_without_a_warning():
    # Clusters and probe tools take ten times as long to simulate, and have their own tests.
    fixes = [
        fix for fix in bundled_fixes() if fix.file.parent.name in {"cables", "querier-lost", "size", "vlans"}
    ]
    counts, _ = measure(random.Random(1).sample(fixes, 10))
    assert [form for form, result in counts if result == ESCAPED] == []
    reviewed = {form for form, result in counts if result in {"control fails it", "unverified"}}
    assert reviewed >= {"no-step", "removed-step", "no-setting", "no-receiver", "short", "short + unrelated"}
