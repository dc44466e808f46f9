"""Filters drop the same traffic in a lab as in the model. The shipped scenarios cover the common cases."""

import shutil

import pytest

from support.scenarios.filter_cases import CASES, VRRP_SCENARIO, scenario_text
from tests.lab.model_comparison import run_both

pytestmark = pytest.mark.lab


@pytest.mark.parametrize(
    "name",
    [
        "outbound-acl-spares-own-queries",
        "acl-by-address",
        "fragments-follow-the-first",
        "protected-on-a-real-bridge",
        "forward-ipv6-multicast",
        "forward-port-rule-misses-later-fragments",
        "forward-port-rule-misses-later-ipv6-fragments",
        "forward-accepts-later-fragments",
        "forward-reassembles-with-conntrack",
    ],
)
def test_filters_agree_with_the_model(tmp_path, name):
    run_both(tmp_path, scenario_text(CASES[name]))


@pytest.mark.skipif(not shutil.which("iptables"), reason="iptables is not installed; fix: install iptables")
def test_vrrp_is_filtered_as_in_the_model(tmp_path):
    run_both(tmp_path, VRRP_SCENARIO)
