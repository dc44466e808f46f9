"""Express the main settings of a corosync.conf as the keys of a traffic entry."""

from _mcast.net.protocols.totem.group import group_of
from _mcast.plan.types.model import Plan
from _mcast.plan.workloads.corosync import PlanCorosync
from _mcast.scenario.sections.tools import CorosyncUse
from _mcast.testing.scenario_data import Section
from _mcast.testing.trial import duration


def cluster_keys(cluster: PlanCorosync, plan: Plan) -> Section:
    """Return the transport, and the other addressing, timing and quorum keys that differ from the default."""
    values: Section = {
        "version": cluster.version,
        "broadcast": cluster.broadcast,
        "port": cluster.port,
        "ttl": cluster.hops,
        "netmtu": cluster.net_mtu,
        "two_node": cluster.two_node,
    }
    if cluster.transport.needs_multicast:
        values["cluster_name"] = cluster.cluster_name
        if cluster.group != group_of(cluster.cluster_name, cluster.version):
            values["group"] = str(cluster.group)
    if cluster.times.token_s is not None:
        values["token"] = duration(cluster.token_s)
    if len(cluster.knet.links) > 1:
        values["links"] = [plan.host(cluster.endpoints(link)[0]).interface for link in cluster.knet.links]
    changed = {key: value for key, value in values.items() if value != CorosyncUse.model_fields[key].default}
    return {"transport": cluster.transport.value, **changed}
