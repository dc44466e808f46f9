"""A seeded slice of the benchmark that checks strict mode for repeatability and sound pruning."""

from pathlib import Path

import pytest

from _mcast.scenario.loader import load
from benchmarks.agreement import single_defaults
from benchmarks.agreement.strict_mode import bundled_variants, generated_variants, measure

pytestmark = pytest.mark.slow


def test_bundled_variants_finish_their_search_with_the_same_result_for_any_cache():
    results = list(filter(None, map(measure, bundled_variants(sample=2, folder="querier-missing"))))
    assert any(result.cpu_s is not None for result in results)
    assert [result for result in results if not result.is_correct] == []


def test_pruned_search_keeps_the_same_defaults_as_the_exhaustive_search():
    results = [measure(variant, exhaustive=True) for variant in generated_variants(5)]
    assert any(result.cpu_s is not None for result in results)
    assert [result for result in results if not result.is_correct or result.surplus] == []


FORTY_GROUPS = """\
scenario: One receiver joins forty groups
duration: 20s
network:
  switches: {sw: {profile: juniper-ex}}
  routers: {r: {on: sw}}
  nodes: {src: {on: sw}, dst: {on: sw}}
traffic: {feed: {groups: 239.1.1.1-239.1.1.40, senders: src, receivers: dst, rate: 12/m}}
expect: [{deliver: feed, result: all}]
"""


def test_comparison_of_single_defaults_finds_only_a_default_that_the_search_omits(
    tmp_path: Path, monkeypatch
):
    file = tmp_path / "groups.scenario.yaml"
    file.write_text(FORTY_GROUPS)
    (variant,) = load(file).variants
    assert single_defaults.compare(variant).reversals == []
    monkeypatch.setattr(single_defaults, "STRICT_ALTERNATIVES", 0)
    assert single_defaults.compare(variant).reversals == ["juniper-ex most_groups_per_port: 32 (variant)"]
