"""Filters drop the same traffic in a lab as in the model."""

import pytest

from tests.lab.same_in_the_model import run_both
from tests.model.filter_cases import CASES, scenario_text

pytestmark = pytest.mark.lab


@pytest.mark.parametrize("name", CASES)
def test_filters_agree_with_the_model(tmp_path, name):
    run_both(tmp_path, scenario_text(CASES[name]))
