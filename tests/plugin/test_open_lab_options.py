"""``open_lab`` warns about the options of pytest that it ignores."""

import pytest

pytest_plugins = ["pytester"]

TEST = """
import pytest
from multicast_harness import ScenarioError, open_lab

@pytest.fixture(scope="module")
def shared():
    with pytest.raises(ScenarioError), open_lab("missing.scenario.yaml"):
        pass

def test_shared(shared):
    pass
"""


@pytest.mark.parametrize("options", [(), ("--harness-seed=0", "--harness-strict")])
def test_a_warning_names_each_ignored_option(pytester, options):
    pytester.makepyfile(test_own=TEST)
    result = pytester.runpytest("-Wdefault::UserWarning", *options)
    result.assert_outcomes(passed=1, warnings=int(bool(options)))
    for option in options:
        result.stdout.fnmatch_lines([f"*test_own.py:*{option.partition('=')[0]}*"])
