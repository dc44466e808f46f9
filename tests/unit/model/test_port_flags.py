"""Every entry in the table of port settings refers to names that exist in the higher layers."""

import re

import pytest

from _mcast.scenario.sections.switch_ports import SwitchPort
from _mcast_site.diagnosis.causes import KNOWN_CAUSES
from _mcast_site.emit.model import ChangeKind
from _mcast_site.facts.port_settings import PortRestriction
from _mcast_site.model.devices import Port
from _mcast_site.model.port_flags import PORT_FLAGS, enabled_flags


@pytest.mark.parametrize("flag", PORT_FLAGS, ids=lambda flag: flag.key)
def test_flag_is_a_field_of_both_port_models_that_is_off_by_default(flag):
    assert enabled_flags(Port(name="p1")) == enabled_flags(SwitchPort()) == []
    assert enabled_flags(Port(name="p1", **{flag.key: True})) == [flag]
    assert enabled_flags(SwitchPort.model_validate({flag.key: True})) == [flag]


@pytest.mark.parametrize("flag", PORT_FLAGS, ids=lambda flag: flag.key)
def test_flag_names_known_causes_restrictions_and_templates(flag):
    assert set(flag.causes) <= {cause.key for cause in KNOWN_CAUSES}
    assert flag.restriction in {"", *(restriction.value for restriction in PortRestriction)}
    assert flag.template in {"", *ChangeKind}
    assert not re.search(flag.pattern, "switchport access vlan 10")
