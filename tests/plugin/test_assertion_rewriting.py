"""pytest rewrites the assertions of tests, but does not recompile the harness in every session.

It rewrites every regular package of a plugin's distribution, so the private packages are namespace packages.
"""

import sys

from _mcast.plan import build
from _mcast_site.model import devices


def is_rewritten(module):
    return "@pytest_ar" in vars(module)  # the name under which rewritten code imports pytest's helpers


def test_private_packages_are_not_rewritten():
    assert is_rewritten(sys.modules[__name__])
    assert not is_rewritten(build)
    assert not is_rewritten(devices)
