"""The needs of the addresses against a kernel. benchmarks/agreement/address_needs.py runs many more edits."""

import pytest

from _mcast.engine.kernels import cache
from _mcast.errors import HostError
from benchmarks.agreement.address_needs import compare


@pytest.mark.slow
def test_edit_passes_only_if_the_kernel_keeps_every_gateway_and_peer():
    try:
        kernel = cache.find()
    except HostError as error:
        pytest.skip(str(error))

    results = list(compare(kernel, range(8)))

    assert {result.is_harmful for result in results} == {True, False}
    assert [result for result in results if result.is_false_pass or result.is_false_alarm] == []
