"""Detect quorum devices that the built-in programs cannot reach through a lab's real firewalls."""

from collections.abc import Iterator

from _mcast.engine.common.base import UnsupportedSetting
from _mcast.plan.types.implementations import Made
from _mcast.plan.types.model import Plan
from _mcast.plan.workloads.corosync import PlanCorosync
from _mcast.plan.workloads.quorum_rules import device_users, find_block


def refusals(plan: Plan) -> Iterator[str]:
    """Yield a message for each cluster whose firewall rules block only the built-in quorum device.

    The built-in device connects to qnetd over UDP, whereas the real device uses TCP.
    """
    for cluster in plan.tools:
        if not isinstance(cluster, PlanCorosync) or cluster.made is Made.SYSTEM:
            continue
        for node in device_users(cluster):
            real, replaced = (find_block(plan, cluster, node, protocol=name) for name in ("tcp", "udp"))
            if replaced is not None and replaced.rule and (real is None or not real.rule):
                yield UnsupportedSetting(
                    f"{cluster.name}: the built-in quorum device uses UDP, which the firewall on "
                    f'{replaced.host} drops although it accepts TCP; set "tool: system" or use the model',
                    device="",
                    setting=("traffic", cluster.name, "quorum_device"),
                    value_s=None,
                )
                break
