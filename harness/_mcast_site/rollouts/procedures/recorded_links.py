"""Start the hosts that are built from their files with the MTUs and masters that their archives record.

A host keeps these values until its network tool applies other files.
"""

from collections.abc import Iterator, Mapping
from dataclasses import replace
from itertools import chain

from _mcast.assumptions import Assumption, AssumptionCode
from _mcast_site.changes.needs.evidence import is_same_host, listing_of, read_evidence
from _mcast_site.changes.needs.state import SiteState
from _mcast_site.changes.needs.versions import Versions
from _mcast_site.facts.hosts import Interface
from _mcast_site.ingest.configs.linux.running_state import RUNNING_STATE
from _mcast_site.ingest.configs.read import read
from _mcast_site.ingest.load import Site
from _mcast_site.ingest.site_network.hosts import Host, OwnAddress
from _mcast_site.ingest.site_network.wiring import Card
from _mcast_site.model.devices import Device
from _mcast_site.model.hosts import HostInterface, HostNetwork
from .instructions.file_steps import changed_files
from .ordering.restarts import usual_tool
from .recorded_rules import rules_lost_to_hooks

_OVS_DATAPATH = "ovs-system"
"""The master that the kernel lists for every port of Open vSwitch."""
_Listing = Mapping[str, Interface]


def with_recorded_links(versions: Versions, old: Site) -> Versions:
    """Return the versions with the recorded values, and with an assumption for each one that NEW discards."""
    evidence = read_evidence(old) if old.inputs.snapshots else None
    if evidence is None:
        return versions
    start, end, *_ = versions.states
    states, assumptions = list(versions.states), list(versions.assumptions)
    for name, host in start.hosts.items():
        listing = listing_of(name, evidence.interfaces, old)
        assumptions += _unseen_carriers(name, listing, end)
        if host.configuration is None or host.configuration.platform is RUNNING_STATE:
            continue
        assumptions += _moved_ovs_cards(host, listing, old)
        is_reloaded = name in end.hosts and _runs_network_tool(host, end.hosts[name])
        if is_reloaded:
            assumptions += rules_lost_to_hooks(name, start, end, old)
        recorded = _as_recorded(host, listing, start)
        if recorded is host:
            continue
        for index, state in enumerate(states):
            version = state.hosts.get(name)
            if version is not None and not _runs_network_tool(host, version):
                version = replace(version, device=recorded.device, down=recorded.down)
                states[index] = replace(state, hosts={**state.hosts, name: version})
        if is_reloaded:
            assumptions += _discarded_mtus(host, recorded, end)
    return replace(versions, states=tuple(states), assumptions=tuple(assumptions))


def _unseen_carriers(host: str, listing: _Listing, end: SiteState) -> Iterator[Assumption]:
    """Yield an assumption for each card that NEW uses, but whose carrier is unknown because it is down."""
    for name, listed in listing.items():
        if not listed.is_enabled and Card(host, name) in end.switching.port_of:
            reason = f"{name} of {host} is disabled in the archive, and is assumed to get a carrier"
            yield AssumptionCode.LINK_PORTS.assumption(file="cluster", reason=reason, node=host, card=name)


def _moved_ovs_cards(host: Host, listing: _Listing, site: Site) -> Iterator[Assumption]:
    """Yield an assumption for each card in use that Open vSwitch may attach elsewhere than the files do."""
    assert host.configuration is not None
    cards = {card for path in chain(*host.exits.values()) for card in path.uplink.cards}
    attached = sorted(card for card in cards & listing.keys() if listing[card].master == _OVS_DATAPATH)
    if not attached:
        return
    shown = _shown_ovs_interfaces(host.name, site)
    bridges = [name for name in host.device.bridges if host.interface(name).is_ovs]
    for card in attached:
        master = host.tracer.interfaces[card].master
        if card in shown:
            agrees = shown[card].master == master
        else:
            agrees = len(bridges) == 1 and bridges[0] in host.tracer.masters(card)
        if not agrees:
            reason = (
                f"the archive does not show {card} of {host.name} in the Open vSwitch bridge or bond that "
                "its files specify; compare them with `ovs-vsctl show`"
            )
            yield AssumptionCode.UNSAVED_SETTING.assumption(
                file=host.configuration.coverage.source, reason=reason
            )


def _shown_ovs_interfaces(host: str, site: Site) -> Mapping[str, HostInterface]:
    for member in site.inputs.members:
        is_listing = member.command.startswith("ovs-vsctl") and member.command.endswith(" show")
        if is_listing and is_same_host(member.host, host, site) and (parsed := read(member.text())):
            return parsed.device.network.interfaces
    return {}


def _runs_network_tool(old: Host, new: Host) -> bool:
    return any(usual_tool(change.path) for change in changed_files(old.files, new.files))


def _as_recorded(host: Host, listing: _Listing, start: SiteState) -> Host:
    """Return a host with its listed masters and MTUs, or the same object if they agree with its files."""
    for listed in listing.values():
        configured = host.tracer.interfaces.get(listed.name)
        master = configured.master if configured else ""
        if listed.master == master:
            continue
        if not listed.master and host.tracer.masters(listed.name) and listed.name not in host.down:
            host = replace(host, down=host.down | {listed.name})  # It carries no frames of its master.
        elif Card(host.name, listed.name) in start.cables and _is_linux_master(host, listed.master):
            device = _with_master(host.device, listed.name, listed.master)
            host = replace(host, device=device, down=host.down - {listed.name})

    mtus = {}
    for name in _used_interfaces(host):
        if name in listing and listing[name].is_enabled and (mtu := listing[name].mtu):
            mtus[name] = mtu
    if all(mtu == host.tracer.mtu(name) for name, mtu in mtus.items()):
        return host
    return replace(host, device=_with_mtus(host.device, mtus))


def _is_linux_master(host: Host, name: str) -> bool:
    return (name in host.device.bridges or name in host.device.lags) and not host.interface(name).is_ovs


def _used_interfaces(host: Host) -> Iterator[str]:
    for paths in host.exits.values():
        for path in paths:
            yield from host.devices_on(path.layers)


def _with_master(device: Device, card: str, master: str) -> Device:
    """Return a device in which a card belongs to one bridge or bond, and to no other."""

    def members(name: str, configured: list[str]) -> list[str]:
        others = [member for member in configured if member != card]
        return [*others, card] if name == master else others

    interfaces = dict(device.network.interfaces)
    interface = interfaces.get(card, HostInterface(name=card, flags=("UP",)))
    interfaces[card] = replace(interface, master=master)
    return replace(
        device,
        network=HostNetwork(interfaces.values()),
        bridges={
            name: replace(each, ports=members(name, each.ports)) for name, each in device.bridges.items()
        },
        lags={name: replace(each, members=members(name, each.members)) for name, each in device.lags.items()},
    )


def _with_mtus(device: Device, mtus: Mapping[str, int]) -> Device:
    """Return a device with MTUs that, like those of hooks, do not depend on the network tool."""
    interfaces, members = [], {}
    for name, interface in device.network.interfaces.items():
        interfaces.append(replace(interface, mtu=mtus.get(name, interface.mtu)))
        members[name] = [member.name for member in device.network.members(interface)]
    tooling = replace(device.tooling, hook_mtus={*device.tooling.hook_mtus, *mtus})
    return replace(device, network=HostNetwork(interfaces, members), tooling=tooling)


def _discarded_mtus(configured: Host, recorded: Host, end: SiteState) -> Iterator[Assumption]:
    """Yield an assumption for each MTU that only the running state has, although the peers rely on it."""
    assert configured.configuration is not None
    for own in recorded.addresses:
        mtu = _mtu_in_subnet(recorded, own)
        new_mtu = _mtu_in_subnet(end.hosts[recorded.name], own)
        is_unsaved = _mtu_in_subnet(configured, own) == new_mtu and 0 < new_mtu < mtu
        if is_unsaved and any(_mtu_in_subnet(peer, own) > new_mtu for peer in end.hosts.values()):
            reason = (
                f"{own.interface} of {recorded.name} runs with the MTU {mtu}, which applying its files "
                f"lowers to {new_mtu}; specify the MTU in NEW"
            )
            file = configured.configuration.coverage.source
            yield AssumptionCode.UNSAVED_SETTING.assumption(file=file, reason=reason)


def _mtu_in_subnet(host: Host, address: OwnAddress) -> int:
    """Return the MTU of a host's path into the subnet of an address, or 0 if it has no such path."""
    for own in host.addresses:
        if own.value.network == address.value.network:
            return min((path.mtu for path in host.exits[own.interface]), default=0)
    return 0
