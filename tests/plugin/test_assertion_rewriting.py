"""pytest rewrites the assertions of tests and of the plugin, but does not recompile the whole harness."""

import sys

from _mcast import pytest_plugin
from _mcast.plan import build


def is_rewritten(module):
    return "@pytest_ar" in vars(module)  # the name under which rewritten code imports pytest's helpers


def test_only_the_plugin_module_is_rewritten():
    assert is_rewritten(pytest_plugin) == is_rewritten(sys.modules[__name__])
    assert not is_rewritten(build)
