"""A seeded slice of the benchmark that checks strict mode for repeatability and sound pruning."""

import pytest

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
