"""An omping result that matches a membership timeout is reproduced without a switch configuration."""

import pytest

from _mcast.assumptions import AssumptionCode
from multicast_harness import diagnose_case
from support.sites.pasted_sessions import CONF, NODES, write

pytestmark = pytest.mark.slow
UDP_CONF = CONF.replace("site\n", "site\n transport: udp\n")


def diagnose(folder, received, cluster):
    omping = "root@n1:~# omping -c 600 -i 1 -q n1 n2 n3\n"
    for peer in ("n2", "n3"):
        for cast, count in (("  unicast", 600), ("multicast", received)):
            omping += f"{peer} : {cast}, xmt/rcv/%loss = 600/{count}/{(600 - count) // 6}%, "
            omping += "min/avg/max/std-dev = 0.100/0.200/0.300/0.030\n"
    files = {"omping.txt": omping} | ({"corosync.conf": cluster} if cluster else {})
    for node in NODES:
        files[f"n{node}.interfaces"] = f"auto eth0\niface eth0 inet static\n address 10.0.0.{node}/24\n"
    return diagnose_case(write(folder, files), lab=False, within_s=600)


def assumes_snooping(case):
    return any(entry.code is AssumptionCode.SNOOPING_STATE for entry in case.report.assumptions)


def test_scenario_has_an_unknown_switch_that_snoops(tmp_path):
    case = diagnose(tmp_path, 260, UDP_CONF)
    assert assumes_snooping(case)
    assert "code: snooping-state" in case.as_scenario(shrink=False)


def test_probe_is_reproduced_without_a_cluster(tmp_path):
    assert diagnose(tmp_path, 260, "").simulation.snooped is not None


@pytest.mark.parametrize("received", [0, 500])
def test_other_loss_does_not_imply_snooping(tmp_path, received):
    assert not assumes_snooping(diagnose(tmp_path, received, UDP_CONF))
