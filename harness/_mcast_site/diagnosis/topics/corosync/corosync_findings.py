"""Checks that compare corosync across nodes: settings, keys, quorum devices and stopped daemons."""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterator, Mapping, Sequence

from _mcast.algorithms import group_by
from _mcast.config.corosync_keys import Trait
from _mcast_site.diagnosis.cause_types import FaultSite
from _mcast_site.diagnosis.corosync_settings import canonical_settings, compare_settings, setting_row
from _mcast_site.diagnosis.fact_index import FactIndex
from _mcast_site.diagnosis.findings import RuleFinding, make_finding
from _mcast_site.diagnosis.graded_findings import Graded, shell
from _mcast_site.diagnosis.review.health import shows_all_members
from _mcast_site.diagnosis.rule_types import Weight
from _mcast_site.facts.canonical import is_loopback, parse_ip_address
from _mcast_site.facts.cluster import ClusterLink, ClusterSeen
from _mcast_site.facts.event_kinds import EventKind
from _mcast_site.facts.host_multicast import GroupJoined
from _mcast_site.facts.hosts import (
    CorosyncSettings,
    CorosyncUnreachable,
    KeyFingerprint,
    KnetLink,
    QuorumDevice,
)
from _mcast_site.facts.names import join_names
from _mcast_site.facts.observation import Fact
from _mcast_site.facts.text import name_node
from _mcast_site.facts.traffic import QNETD_PORT, CorosyncVersion, NameAddress
from ..hosts.host_paths import ClusterStatus, is_stopped, stopped_units
from ..hosts.host_state import HostFacts, host_states

_VERSION = "totem.config_version"
_CRYPTO = ("totem.crypto_cipher", "totem.crypto_hash")
_MAX_LISTED = 3


def _effective(case: FactIndex, config: CorosyncSettings) -> dict[str, str]:
    """Return a node's corosync settings, normalised for comparison: defaults and host names are resolved."""
    host = case.derived(host_states)[config.where]
    versions = host.all(CorosyncVersion) or case.all(CorosyncVersion)
    values = canonical_settings(dict(config.settings), min((v.major for v in versions), default=None))
    # One table serves all nodes, because ``find_differing_names`` reports names that resolve differently.
    addresses = case.derived(_addresses_by_name)
    return {key: addresses.get(v, v) if key.endswith(("_addr", ".host")) else v for key, v in values.items()}


def _addresses_by_name(case: FactIndex) -> dict[str, str]:
    """Map each host name to its first address other than a loopback address."""
    addresses: dict[str, str] = {}
    for entry in case.all(NameAddress):
        if not is_loopback(entry.address):
            addresses.setdefault(entry.name.lower(), entry.address)
    return addresses


def _differences(
    case: FactIndex,
) -> list[tuple[CorosyncSettings, list[CorosyncSettings], dict[str, tuple[str, str]]]]:
    """Return each configuration that differs from the majority, with the majority and the differing values.

    Configuration files and running configurations are compared separately. If there is no majority, the
    configuration with the highest version is the reference.
    """
    found = []
    for is_running in (False, True):
        configs = [
            config
            for config in case.all(CorosyncSettings)
            if config.where and config.is_running is is_running
        ]
        groups = group_by(configs, lambda config: tuple(sorted(_effective(case, config).items())))
        if len(groups) < 2:
            continue
        usual = max(
            groups, key=lambda key: (len({config.where for config in groups[key]}), _version(dict(key)))
        )
        for settings, members in groups.items():
            if differing := compare_settings(dict(settings), dict(usual)):
                found += [(config, groups[usual], differing) for config in members]
    return found


def _version(settings: Mapping[str, str]) -> int:
    return int(settings[_VERSION]) if settings.get(_VERSION, "").isdecimal() else 0


def _is_separating(key: str) -> bool:
    row = setting_row(key)
    return row is not None and Trait.SEPARATING in row.traits


def _has_lost_contact(case: FactIndex, name: str) -> bool:
    """Return whether corosync was stopped on a node, or had lost a member or a link, at collection time."""
    host = case.derived(host_states)[name]
    total = len(case.traffic.nodes)
    is_apart = any(not view.is_complete or (view.count or total) < total for view in host.all(ClusterSeen))
    return is_stopped(host) or is_apart or any(link.lost or link.faulty for link in host.all(ClusterLink))


def _ways_out(case: FactIndex, config: CorosyncSettings, usual: CorosyncSettings) -> str:
    """Describe how to make either of two configurations the only one, starting with the newer one."""
    if config.is_running or config.where == usual.where:
        return (
            "install the same corosync.conf, with one config_version, on all nodes, and restart corosync on "
            "each node that runs with other settings"
        )
    first, second = sorted((usual, config), key=lambda found: -_version(dict(found.settings)))
    return f"either {_adoption(case, first)}; or {_adoption(case, second)}"


def _adoption(case: FactIndex, reference: CorosyncSettings) -> str:
    """Describe the steps that bring all nodes to one configuration, including the ring addresses in it."""
    wanted = _effective(case, reference)
    files = [config for config in case.all(CorosyncSettings) if config.where and not config.is_running]
    nodes = join_names(config.where for config in files if _effective(case, config) != wanted)
    version = f" (config_version {wanted[_VERSION]})" if _VERSION in wanted else ""
    steps = [f"copy corosync.conf{version} from {reference.where} to {nodes}"]
    for name, node in case.derived(ClusterStatus).nodes.items():
        host = case.derived(host_states)[name]
        for key, value in wanted.items() if node and host.addresses else ():
            is_own = node is not None and key.startswith(f"node.{node.nodeid}.") and key.endswith("_addr")
            if is_own and any(address not in host.addresses for address in parse_ip_address(value)):
                steps.append(f"give {name} the address {value}")
    return f"{', '.join(steps)}, and restart corosync on {nodes}"


def _describe_differences(
    differing: Mapping[str, tuple[str, str]], own: Mapping[str, str], usual: Mapping[str, str]
) -> list[str]:
    """Describe differences by their written values. Omit those that only follow from another setting."""
    written, implied = [], []
    for key, (own_value, usual_value) in differing.items():
        if key in own and own[key] == usual.get(key):
            implied.append(f"{key} is {own_value} instead of {usual_value}")
        else:
            written.append(f"{key} is {own.get(key, own_value)} instead of {usual.get(key, usual_value)}")
    return written or implied


def _mismatch(
    case: FactIndex,
    config: CorosyncSettings,
    usual: Sequence[CorosyncSettings],
    differing: Mapping[str, tuple[str, str]],
) -> RuleFinding:
    others = join_names(other.where for other in usual if other.where != config.where) or "its other copy"
    listed = _describe_differences(differing, dict(config.settings), dict(usual[0].settings))
    details = ", ".join(listed[:_MAX_LISTED]) + (
        f", and {len(listed) - _MAX_LISTED} more" if listed[_MAX_LISTED:] else ""
    )
    subject = "the running configuration" if config.is_running else "corosync.conf"
    text = f"{subject} on {config.where} differs from that on {others}: {details}"
    return RuleFinding(
        text=text,
        facts=(config, *usual),
        site=FaultSite(host=config.where),
        title=text,
        command="corosync-cmapctl totem nodelist quorum"
        if config.is_running
        else "cat /etc/corosync/corosync.conf",
        at=f"on {config.where} and on {usual[0].where}",
        tells="compare the two outputs",
        remedy=_ways_out(case, config, usual[0]),
    )


def find_differing_settings(case: FactIndex) -> Iterator[Graded]:
    """Find nodes whose corosync configuration differs from the majority, ignoring encryption settings."""
    for config, usual, differing in case.derived(_differences):
        plain = {key: values for key, values in differing.items() if key not in _CRYPTO}
        has_zero_ttl = any(key.endswith(".ttl") and own == "0" for key, (own, _) in plain.items())
        is_separating = any(map(_is_separating, plain)) or (has_zero_ttl and case.traffic.uses_multicast)
        is_affected = any(_has_lost_contact(case, other.where) for other in (config, *usual))
        if is_separating or (plain and not config.is_running):
            weight = (Weight.PROVES if is_affected else Weight.POINTS) if is_separating else Weight.SUGGESTS
            yield weight, _mismatch(case, config, usual, plain)


def find_differing_versions(case: FactIndex) -> Iterator[Graded]:
    """Find nodes with different major versions of corosync. A log may show several for one node."""
    versions = [host.all(CorosyncVersion) for host in case.derived(host_states).values() if host.name]
    newest = [max(facts, key=lambda fact: fact.major) for facts in versions if facts]
    latest = max(newest, key=lambda fact: fact.major, default=None)
    for version in newest:
        if latest is not None and version.major < latest.major:
            text = (
                f"{version.where} runs corosync {version.major}, but {latest.where} runs corosync "
                f"{latest.major}"
            )
            yield (
                Weight.POINTS if case.has_symptoms else Weight.SUGGESTS,
                RuleFinding(
                    text=text,
                    facts=(version, latest),
                    site=FaultSite(host=version.where),
                    title=text,
                    command="corosync -v",
                    tells="the major version must be the same on all nodes",
                    remedy=f"upgrade corosync on {version.where}",
                ),
            )


def find_differing_names(case: FactIndex) -> Iterator[Graded]:
    """Find host names in the node list that resolve to different addresses on different nodes."""
    names = {name for config in case.all(CorosyncSettings) for name in config.ring_addresses}
    hosts = [host for host in case.derived(host_states).values() if host.name]
    for name in sorted(names):
        resolved = [(host, host.resolve(name)) for host in hosts if name in host.names]
        entries = [host.names[name] for host, address in resolved if address and not address.is_loopback]
        counts = Counter(entry.address for entry in entries)
        owned = {str(address) for host, address in resolved if address in host.addresses}
        usual = max(entries, key=lambda entry: (entry.address in owned, counts[entry.address]), default=None)
        for entry in entries:
            if (
                usual is not None
                and entry.address != usual.address
                and (":" in entry.address) == (":" in usual.address)
            ):
                text = (
                    f"{entry.where} resolves the ring address {name} to {entry.address}, but {usual.where} "
                    f"to {usual.address}"
                )
                yield (
                    Weight.PROVES if _has_lost_contact(case, entry.where) else Weight.SUGGESTS,
                    RuleFinding(
                        text=text,
                        facts=(entry, usual),
                        site=FaultSite(host=entry.where),
                        title=text,
                        command=shell("getent ahosts {}", name),
                        remedy=(
                            f"correct /etc/hosts on {entry.where} and restart corosync, or use IP "
                            "addresses in corosync.conf and restart corosync on all nodes"
                        ),
                    ),
                )


def find_differing_crypto(case: FactIndex) -> Iterator[Graded]:
    """Find nodes whose cipher, hash or key differs from the majority."""
    for config, usual, differing in case.derived(_differences):
        if crypto := {key: values for key, values in differing.items() if key in _CRYPTO}:
            yield (
                Weight.PROVES if _has_lost_contact(case, config.where) else Weight.POINTS,
                _mismatch(case, config, usual, crypto),
            )
    configs = case.all(CorosyncSettings)
    secured = {c.where for c in configs if any(_effective(case, c)[key] != "none" for key in _CRYPTO)}
    keys = [key for key in case.all(KeyFingerprint) if key.where in secured]
    counts = Counter(key.digest for key in keys)
    common = max(keys, key=lambda key: counts[key.digest], default=None)
    for key in keys:
        if common is not None and key.digest != common.digest:
            same = [other for other in keys if other.digest == common.digest]
            text = (
                f"the authkey on {key.where} differs from that on {join_names(other.where for other in same)}"
            )
            yield (
                Weight.PROVES if _has_lost_contact(case, key.where) else Weight.POINTS,
                RuleFinding(
                    text=text,
                    facts=(key, *same),
                    site=FaultSite(host=key.where),
                    title=text,
                    command="sha256sum /etc/corosync/authkey",
                    at=f"on {key.where} and on {common.where}",
                    tells="the digests must be equal",
                    remedy=(
                        f"copy /etc/corosync/authkey from {common.where} to {key.where}, and restart "
                        "corosync there"
                    ),
                ),
            )


def agreeing_configurations(case: FactIndex) -> tuple[Fact, ...]:
    """Return the settings and key fingerprints of all nodes if they are known and equal, or else nothing."""
    configs, keys = case.all(CorosyncSettings), case.all(KeyFingerprint)
    is_complete = all(
        set(case.traffic.nodes) <= {case.traffic.node(fact.where) for fact in facts}
        for facts in (configs, keys)
    )
    is_equal = not case.derived(_differences) and len({key.digest for key in keys}) == 1
    return (*keys, *configs) if case.traffic.nodes and is_complete and is_equal else ()


def _was_oom_killed(case: FactIndex, host: HostFacts) -> bool:
    """Return whether a host's unit status or log shows that the OOM killer terminated corosync's last run."""
    was_killed = False
    for event in case.timeline.events:
        if event.where == case.traffic.name_of(host.name):
            is_kill = event.kind is EventKind.EXITED and event.detail == "out of memory"
            was_killed = is_kill or (was_killed and event.kind not in {EventKind.STARTED, EventKind.BOOT})
    return was_killed or any(unit.result == "oom-kill" for unit in stopped_units(host))


def find_stopped_daemons(case: FactIndex) -> Iterator[Graded]:
    """Find nodes on which the corosync tools cannot connect to the daemon or its unit is stopped."""
    nodes = case.derived(ClusterStatus).nodes
    stopped = [
        host
        for host in case.derived(host_states).values()
        if is_stopped(host)
        and not (
            host.name and case.traffic.nodes and nodes[host.name] is None and not host.all(CorosyncSettings)
        )
    ]
    if shows_all_members(case):
        # An unnamed host may have started its unit since then, or may not be a cluster member.
        stopped = [host for host in stopped if host.name or host.all(CorosyncUnreachable)]
    labels = join_names(host.label for host in stopped)
    was_killed = all(_was_oom_killed(case, host) for host in stopped)
    killed = ", because the kernel's OOM killer ended it" if was_killed else ""
    for host in stopped:
        errors, units = host.all(CorosyncUnreachable), stopped_units(host)
        yield (
            Weight.PROVES if units or any(error.is_denied is False for error in errors) else Weight.POINTS,
            RuleFinding(
                text=f"on {host.label}, {units[-1].describe()}"
                if units
                else f"the corosync tools on {host.label} cannot connect to the daemon",
                facts=(*reversed(units), *errors),
                site=FaultSite(host=host.name),
                title=f"corosync is not running on {labels}{killed}",
                at=f"on {labels}",
                commands=("systemctl start corosync",),
                undo=("systemctl stop corosync",),
            ),
        )


def find_running_hosts(case: FactIndex) -> RuleFinding | None:
    """Find hosts that were up while corosync was stopped, if the input includes every node's state."""
    hosts = [case.derived(ClusterStatus).host_of(node) for node in case.traffic.nodes]
    if not all(host is not None and host.interfaces for host in hosts):
        return None
    stopped = [host for host in hosts if host is not None and is_stopped(host)]
    errors = (error for host in stopped for error in host.all(CorosyncUnreachable))
    return make_finding(
        f"the operating system of {join_names(host.label for host in stopped)} was running", errors
    )


def find_missing_device_votes(case: FactIndex) -> Iterator[Graded]:
    """Find nodes that receive no vote from the quorum device.

    After a split, the device votes for only one partition by design, and may be unreachable from the others.
    """
    views = group_by(case.all(QuorumDevice), lambda device: case.traffic.name_of(device.where))
    voting = {name for name, devices in views.items() if any(device.votes for device in devices)}
    for name, devices in views.items():
        host = case.derived(host_states).get(name)
        if name in voting or (host is not None and is_stopped(host)) or not any(map(_is_failing, devices)):
            continue
        is_split = host is not None and _is_in_partition(case, host)
        has_stopped = any(device.is_running is False for device in devices)
        is_connected = any(device.is_connected for device in (*devices, *views.get("", ())))
        if is_split and not has_stopped and (voting or is_connected):
            continue
        is_explicit = has_stopped or any(device.is_connected is False for device in devices)
        # If other nodes receive the vote, the server works, and the fault lies on this node's path to it.
        is_proven = has_stopped or (not voting and (is_explicit or not is_split))
        weight = Weight.PROVES if is_proven else Weight.POINTS
        yield weight, _no_vote(case, name, devices, has_stopped=has_stopped)


def _is_failing(device: QuorumDevice) -> bool:
    return device.votes is False or device.is_connected is False


def _is_in_partition(case: FactIndex, host: HostFacts) -> bool:
    total = len(case.traffic.nodes)
    return any(view.count == 1 or (view.count or total) < total for view in host.all(ClusterSeen))


def _no_vote(
    case: FactIndex, name: str, devices: Sequence[QuorumDevice], *, has_stopped: bool
) -> RuleFinding:
    host = name or "the node"
    reported = next((device.server for device in devices if device.server), "").rpartition(":")
    server = reported[0] or case.traffic.qnetd_host or "the quorum server"
    port = reported[2] or case.traffic.qnetd_port or QNETD_PORT
    is_cut_off = any(device.is_connected is False for device in devices)
    reason = (
        ": corosync-qdevice is not running"
        if has_stopped
        else f": it is not connected to {server}"
        if is_cut_off
        else ""
    )
    return RuleFinding(
        text=f"the quorum device gives {host} no vote{reason}",
        facts=(*devices, *(view for view in case.all(ClusterSeen) if view.qdevice and view.where == name)),
        site=FaultSite(host=name),
        title=f"corosync-qdevice is not running on {host}" if has_stopped else "",
        remedy=(
            f"start corosync-qdevice on {host}, and enable it at boot"
            if has_stopped
            else (
                f"start corosync-qnetd on {server}, and allow TCP port {port} from all nodes; if both are "
                "in order, check the TLS certificates"
            )
        ),
        commands=("systemctl enable --now corosync-qdevice",) if has_stopped else (),
        undo=("systemctl disable --now corosync-qdevice",) if has_stopped else (),
    )


def find_disconnected_peers(case: FactIndex) -> Iterator[Graded]:
    """Find disconnected kronosnet links on nodes that have no ``corosync-cfgtool -s`` output."""
    summarised = {link.where for link in case.all(ClusterLink)}
    for link in case.all(KnetLink):
        if link.connected is False and link.where not in summarised:
            peer = name_node(case.traffic.name_of(link.peer))
            text = f"link {link.link} from {link.where or 'a node'} to {peer} is disconnected"
            yield (
                Weight.POINTS,
                RuleFinding(
                    text=text, facts=(link,), site=FaultSite(host=link.where, peer=peer, link=link.link)
                ),
            )


def find_unjoined_groups(case: FactIndex) -> Iterator[Graded]:
    """Find nodes of a multicast cluster whose kernel settings prevent joining any group."""
    for host in case.derived(host_states).values():
        limit = host.setting("igmp_max_memberships")
        is_ipv4 = case.traffic.transport == "udp" and ":" not in case.traffic.group
        if is_ipv4 and limit is not None and limit.value == 0 and not host.all(GroupJoined):
            text = f"net.ipv4.igmp_max_memberships is 0 on {host.label}, so corosync cannot join its group"
            yield (
                Weight.PROVES,
                RuleFinding(
                    text=text,
                    facts=(limit,),
                    site=FaultSite(host=host.name),
                    title=text,
                    remedy=f"set net.ipv4.igmp_max_memberships to 20 on {host.label}, and restart corosync",
                    commands=("sysctl -w net.ipv4.igmp_max_memberships=20", "systemctl restart corosync"),
                    undo=("sysctl -w net.ipv4.igmp_max_memberships=0",),
                ),
            )
