"""Recorded hosts, and the replicas that are built from them."""

from ipaddress import ip_address, ip_interface

from _mcast_site.replica.application import corosync_application
from _mcast_site.replica.kernel_state.daemon_files import COROSYNC
from _mcast_site.replica.kernel_state.model import HostState, RecordedInterface
from _mcast_site.replica.kernel_state.stand_ins import stand_in_server
from _mcast_site.replica.network import ReplicaNetwork
from _mcast_site.replica.site_replica import SiteReplica


def interface(name, *addresses, **settings):
    return RecordedInterface(name=name, **settings, addresses=tuple(map(ip_interface, addresses)))


def corosync_conf(totem="", rings=("10.0.0.{}",), size=3):
    nodes = "".join(
        f"node {{\nname: n{n}\nnodeid: {n}\n"
        + "".join(f"ring{link}_addr: {ring.format(n)}\n" for link, ring in enumerate(rings))
        + "}\n"
        for n in range(1, size + 1)
    )
    return f"totem {{\nversion: 2\ncluster_name: c\n{totem}\n}}\nnodelist {{\n{nodes}}}\n"


def host(number, *interfaces, conf=None, hosts="", gateways=()):
    return HostState(
        name=f"n{number}",
        interfaces=interfaces or (interface("eth0", f"10.0.0.{number}/24"),),
        gateways=tuple(map(ip_address, gateways)),
        documents={COROSYNC: conf or corosync_conf(), "/etc/hosts": hosts},
    )


def two_links(number, *interfaces):
    usual = interface("eth0", f"10.0.0.{number}/24"), interface("eth1", f"10.0.1.{number}/24")
    return host(number, *(interfaces or usual), conf=corosync_conf(rings=("10.0.0.{}", "10.0.1.{}")))


def replica_of(*hosts):
    application = corosync_application(hosts)
    if (server := application.quorum_server) and server.is_stand_in:
        hosts += (stand_in_server(server.name, server.address, hosts),)
    network = ReplicaNetwork(hosts, application, None)
    states = {state.name: state for state in (*hosts, network.router) if state}
    return SiteReplica(hosts=states, application=application, network=network)
