"""A sentence that names a port or a VLAN counts as a request, unless it is known to be something else."""

import pytest

from _mcast_site.ingest.tickets.markup import instruction_objects


@pytest.mark.parametrize(
    ("sentence", "objects"),
    [
        ("Afterwards please bounce Gi1/0/48.", {"1/0/48"}),
        ("Take 30 off the uplink, thanks.", {"30"}),
        ("Could you get rid of VLAN 30?", {"30"}),
        ("Port 7 is unused and must be shut.", {"7"}),
        ("Check Gi1/0/2, then flap xe-0/0/3.", {"0/0/3"}),
        ("The printer is on Gi1/0/7.", set()),
        ("Do not touch Gi1/0/48.", set()),
        ("Please verify that VLAN 30 still works.", set()),
        ("Impact: none for VLAN 30", set()),
        ("Window: 12/14 at 22:00", set()),
    ],
)
def test_requested_objects_do_not_depend_on_the_verb(sentence, objects):
    assert instruction_objects(sentence) == objects
