"""An unknown global statement is harmless to new traffic only if it cannot select frames."""

import pytest
from multicast_harness._internal.ingest.configs.base.line_coverage import Clause
from multicast_harness._internal.ingest.configs.base.unknown_statements import is_unselective
from multicast_harness._internal.site.devices import Device


@pytest.mark.parametrize(
    "text", ["configuration-lockout central managed", "xml server timeout 0", "inventory server 192.0.2.1"]
)
def test_administrative_statement_is_unselective(text):
    assert is_unselective(Device(platform="ios"), Clause(context=(), text=text))


@pytest.mark.parametrize(
    "word", ["vlan", "Gi1/0/1", "Po5", "9000", "jumbo", "10.0.0.0/8", "acl", "lacp", "rstp", "multicast"]
)
def test_property_of_frames_is_recognised_in_statement_and_block(word):
    device = Device(platform="ios")

    assert not is_unselective(device, Clause(context=(), text=f"frobnicate {word}"))
    assert not is_unselective(device, Clause(context=(f"frobnicate {word}",), text="enable"))
