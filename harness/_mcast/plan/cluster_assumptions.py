"""Record, as assumptions, how the simulated corosync cluster differs from the cluster that the scenario file
describes.
"""

from collections import Counter
from collections.abc import Iterator
from dataclasses import dataclass, replace
from itertools import islice, permutations

from ..assumptions import Assumption, AssumptionCode, AssumptionKind
from ..config.cluster import Transport
from ..config.corosync_keys import ONLY_KNET
from ..net.protocols.firewall.frames import udp_packet
from ..net.protocols.firewall.packet import ConntrackState
from ..net.protocols.totem.config import CONSENSUS_FACTOR
from ..net.protocols.totem.packing import DOWNLIST_BYTES
from ..scenario.cluster_config.audit import audit
from ..scenario.cluster_config.cmap import literal_address
from ..scenario.cluster_config.gaps import SECOND_LINK, Audit, Gap, quote
from ..scenario.loader import LoadedVariant
from ..scenario.network_changes import positions_in
from ..scenario.sections.cluster_options import KnetKeys
from ..scenario.sections.tools import CorosyncSettings, CorosyncUse
from ..verdict.acceptance import KNET_PAUSE
from .path_firewalls import PathFirewalls
from .resolve.names import Loc
from .types.conditional import AssumptionCondition, ConditionalAssumption
from .types.implementations import Made
from .types.model import ActionKind, Plan
from .types.multicast_paths import find_domains
from .types.outages import find_interface_faults, find_pauses
from .types.partitions import Partition
from .workloads.corosync import PlanCorosync

_DEFAULT_KNET = "no transport is set, so knet is assumed, as in corosync 3 (corosync 2 would use multicast)"
_DEFAULT_UDP = (
    "no transport is set, so multicast is assumed, as in corosync 2 (corosync 3 would use knet); check "
    '"corosync -v", then set "transport: udp" for version 2 or "transport: knet" for version 3'
)
_MULTICAST_LOST = (
    "corosync detects multicast loss after a number of token rotations, so the time of the split depends on "
    "the real cluster's message rate and on the speed of its hosts"
)
_OTHER_INTERFACE = (
    "corosync receives broadcasts on every interface of a node, but the model delivers them only to the "
    "interface of the ring"
)
_FIXED_SCOPE = (
    "corosync can use a link-local IPv6 group only on the interface with index 2, which is usually the first "
    "adapter; use a group with a wider scope, such as ff05::/16"
)
_REJECTED_PROBES = (
    "the firewall on {host} rejects large packets, and the installed kronosnet takes a link down whenever it "
    "receives the ICMP error"
)
_LARGER_PACKETS = (
    "corosync's packets are assumed to stay below the network's limit of {limit} bytes, but netmtu permits "
    "larger ones, and each process group enlarges the packet that synchronises a new ring"
)
_PING_BYTES, _HOPS = 108, 64
_SHARED_SOCKET = (
    'the cluster "{other}" has the same group and port, and its messages are assumed to be discarded; '
    "this needs separate keys, which corosync 3 cannot use with the udp transport"
)
_VERSION_RACE = (
    "a node with an older config_version is assumed to exit in the first ring that it shares; with udp and "
    "udpu, a race at start-up can delay the comparison until the next ring"
)
_KNET_PAUSE = (
    "after a pause, the built-in knet links come up about 1 s earlier or later than those of corosync, which "
    'can decide whether the node is dropped; use "tool: system" in a lab to run the installed corosync'
)
LOST_INTERFACE = "lost-interface"
"""The subject of the assumption about the version of a udp or udpu node that loses its interface."""
_OLD_VERSIONS = (
    "{node} is assumed to run corosync 3; without its address, {versions} binds to 127.0.0.1 instead, and "
    "may crash or disrupt the cluster when the address returns"
)
_REBINDING = {Transport.UDP: "corosync 2 with udp", Transport.UDPU: "corosync before 2.4.5 with udpu"}
_SUBSTITUTE = (
    "{node} is assumed not to use another address of the subnet when it lacks its own, although corosync "
    'does so with udp and udpu, and may then not rejoin; use "tool: system" in a lab to run it'
)
_PARTIAL_PARTITION = (
    "two separated nodes both reach a third node, and the installed corosync may exclude a different node "
    "or keep forming new rings"
)
_ROUNDING_S = 0.0015
"""The tolerance for timeouts that were rounded to whole milliseconds."""
_KNET_KEYS = frozenset(KnetKeys.model_fields) - {"links"}
_GAP_CODES = {
    AssumptionKind.NOT_MODELLED: AssumptionCode.CLUSTER_SETTING,
    AssumptionKind.GUESS: AssumptionCode.CLUSTER_DEFAULT,
    AssumptionKind.NOT_PARSED: AssumptionCode.CLUSTER_KEY_UNKNOWN,
}
_NO_CONFIG = Audit(gaps=(), settings={})

_Found = Assumption | ConditionalAssumption


@dataclass(frozen=True, slots=True)
class _Source:
    """A set of corosync settings and their location in the scenario file.

    The settings apply either to the whole cluster or to one node that is listed under ``except``.
    """

    variant: LoadedVariant
    loc: Loc
    written: CorosyncSettings

    @property
    def audit(self) -> Audit:
        return _NO_CONFIG if self.written.config is None else audit(self.written.config)

    def value(self, key: str) -> str | None:
        """Return the value of a key in the embedded corosync.conf, or None if the key is not set."""
        setting = self.audit.settings.get(key)
        return None if setting is None else setting.value

    def at_key(
        self, key: str, reason: str, code: AssumptionCode = AssumptionCode.CLUSTER_SETTING
    ) -> Assumption:
        """Create an assumption about a corosync setting, located at the setting's key in the scenario file.

        The key may also be in the corosync.conf that is embedded in the scenario file. If the key appears in
        neither place, the assumption is located at the enclosing scenario entry.
        """
        if key in self.written.model_fields_set:
            loc = (*self.loc, key)
            return self.variant.assumption_at(loc, code, reason, quote(key, self.variant.text(loc)))
        if (setting := self.audit.settings.get(key)) is not None:
            return self.at_gap(Gap(line=setting.line, text=quote(key, setting.value), reason=reason), code)
        loc = self.loc if self.written.config is None else (*self.loc, "config")
        return self.variant.assumption_at(loc, code, reason)

    def at_gap(self, gap: Gap, code: AssumptionCode | None = None) -> Assumption:
        """Return an assumption that points to a line of the corosync.conf embedded in the scenario file."""
        where = self.variant.where((*self.loc, "config"))
        line = where.line + gap.line
        # Only a block scalar has one file line per configuration line. In a quoted string that line
        # belongs to a later key.
        if any(
            other.file == where.file
            and (where.line, where.column) < (other.line, other.column) <= (line, other.column)
            for other in positions_in(self.variant.written)
        ):
            line = where.line
        code = code or _GAP_CODES[gap.kind]
        return code.assumption(file=str(where.file), line=line, text=gap.text, reason=gap.reason)


def cluster_assumptions(variant: LoadedVariant, plan: Plan, name: str) -> Iterator[_Found]:
    """Yield the modelling assumptions for the corosync cluster in the named ``traffic`` entry."""
    written = variant.scenario.traffic[name]
    tool = next(tool for tool in plan.tools if tool.name == name)
    assert isinstance(written, CorosyncUse)
    assert isinstance(tool, PlanCorosync)
    common = _Source(variant, ("traffic", name), written)
    nodes = {  # nodes that differ only in their own corosync.conf come last
        host: _Source(variant, (*common.loc, "except", key), own)
        for (host, _), (key, own) in zip(tool.differing, written.except_.items(), strict=False)
    }
    for source in (common, *nodes.values()):
        for gap in source.audit.gaps:
            yield _unless_installed(source.at_gap(gap), tool) if gap.is_passed_on else source.at_gap(gap)
        yield from _addresses(source, tool, plan)
    yield from _transport(common, tool)
    yield from _omitted_parts(common, tool)
    yield from _consensus(common, nodes, tool)
    yield from (_unless_installed(assumption, tool) for assumption in _timeline_faults(plan, tool))
    yield from (_unless_installed(assumption, tool) for assumption in _interface_faults(plan, tool))
    yield from (_unless_installed(assumption, tool) for assumption in _wrong_names(common, tool))
    yield from _ambiguous_names(common, tool)
    for host, source in nodes.items():
        yield from _transport(source, tool.on(host))
        if source.written.config is not None:
            yield from _mismatches(common, source, tool)
    if tool.transport.needs_multicast:
        lost = common.at_key("transport", _MULTICAST_LOST, AssumptionCode.LOSS_DETECTION)
        yield _when(AssumptionCondition.MULTICAST_LOST, lost, tool)
        yield from _shared_socket(common, tool, plan)
    if tool.has_fixed_scope and not _uses_first_adapters(tool, plan):
        yield common.at_key("group", _FIXED_SCOPE)
    if tool.broadcast and _reaches_other_interface(tool, plan):
        yield _unless_installed(common.at_key("broadcast", _OTHER_INTERFACE), tool)
    for host in dict.fromkeys(_hosts_that_reject_probes(tool, plan)):
        reason = _REJECTED_PROBES.format(host=host)
        yield _unless_installed(common.at_key("transport", reason, AssumptionCode.FIREWALL_RULE), tool)
    if limits := _untested_size_limits(tool, plan):
        yield common.at_key("netmtu", _LARGER_PACKETS.format(limit=min(limits)))


def _untested_size_limits(tool: PlanCorosync, plan: Plan) -> list[int]:
    """Return the size limits below ``netmtu`` that neither the messages nor a new ring would exceed."""
    largest = max(DOWNLIST_BYTES, tool.size)
    if tool.transport is Transport.KNET or tool.net_mtu <= largest:  # kronosnet probes the path MTU
        return []
    limits: set[int] = set()
    for switch in plan.switches_ever:
        limits.update(port.mtu for port in switch.ports)
    for end in plan.impaired_ever:
        limits.update(impairment.larger_than or 0 for impairment in end.impairments)
    permitted = min(tool.net_mtu, max(plan.host(name).mtu for name in tool.hosts))
    return [limit for limit in limits if largest < limit < permitted]


def _hosts_that_reject_probes(tool: PlanCorosync, plan: Plan) -> Iterator[str]:
    """Yield each node or router whose firewall passes kronosnet's pings, but rejects its path MTU probes."""
    if tool.transport is not Transport.KNET or not any(host.firewall or host.forwards for host in plan.hosts):
        return
    firewalls = PathFirewalls(plan)
    for link in tool.knet.links:
        port = link.port or tool.port + link.number
        for sender, receiver in permutations(map(plan.host, tool.endpoints(link)), 2):
            ends = sender.unicast_for(tool.group), receiver.unicast_for(tool.group)
            ping = udp_packet(*ends, port, _HOPS, (_PING_BYTES,), source_port=port)
            ping = replace(ping, state=ConntrackState.ESTABLISHED)
            pings = firewalls.verdicts(sender, receiver, ping)
            probes = firewalls.verdicts(sender, receiver, replace(ping, size=sender.mtu))
            for (host, small), (_, large) in zip(pings, probes, strict=True):
                if small.passes and not large.passes and large.rule is not None and large.rule.rejects:
                    yield host


def _uses_first_adapters(tool: PlanCorosync, plan: Plan) -> bool:
    """Return whether every node's ring is on its first adapter, rather than on another one or on a bond."""
    hosts = map(plan.host, tool.endpoints(tool.knet.links[0]))
    return not any(host.node or host.bond or plan.links_of_bond(host.name) for host in hosts)


def _reaches_other_interface(tool: PlanCorosync, plan: Plan) -> bool:
    """Return whether a cluster's broadcasts reach an interface of a node that its ring does not use."""
    endpoints = set(tool.endpoints(tool.knet.links[0]))
    reached: set[str] = set()
    for domain in find_domains((plan.host(name).switch for name in endpoints), plan.links).values():
        reached.update(domain)
    for name in endpoints:
        if any(host.name not in endpoints and host.switch in reached for host in plan.interfaces_of(name)):
            return True
    return False


def _shared_socket(source: _Source, tool: PlanCorosync, plan: Plan) -> Iterator[_Found]:
    """Yield an assumption if another cluster sends to the same group and port."""
    for other in plan.tools:
        if other is tool or not isinstance(other, PlanCorosync) or not other.transport.needs_multicast:
            continue
        if (other.group, other.port) == (tool.group, tool.port):
            yield _unless_installed(source.at_key("port", _SHARED_SOCKET.format(other=other.name)), tool)


def short_consensus(token_s: float, consensus_s: float | None, node_count: int) -> str:
    """Return a warning if the consensus timeout is below the minimum in corosync.conf(5), or "" otherwise.

    ``token_s`` includes the token coefficient. Corosync does not enforce the minimum, and a cluster of two
    nodes is exempt.
    """
    minimum_s = CONSENSUS_FACTOR * token_s
    if node_count <= 2 or consensus_s is None or consensus_s >= minimum_s - _ROUNDING_S:
        return ""
    return (
        f"the consensus timeout of {consensus_s:g} s is below the minimum of {minimum_s:g} s in "
        f"corosync.conf(5), which is 1.2 times the total token timeout of {token_s:g} s; corosync starts, "
        "but may drop healthy nodes during a membership change, which the simulation may not show"
    )


def _consensus(common: _Source, nodes: dict[str, _Source], tool: PlanCorosync) -> Iterator[Assumption]:
    """Yield an assumption for each consensus timeout that is too short for its token timeout."""
    own = ((source, tool.on(host)) for host, source in nodes.items() if tool.on(host).times != tool.times)
    for source, settings in ((common, tool), *own):
        token_s = replace(settings, differing=()).token_s
        if reason := short_consensus(token_s, settings.times.consensus_s, len(tool.hosts)):
            yield source.at_key("consensus", reason)


def _timeline_faults(plan: Plan, tool: PlanCorosync) -> Iterator[Assumption]:
    """Yield an assumption for each kind of step to which the installed corosync can react differently."""
    nodes = [plan.host(host).owner for host in tool.hosts]
    pauses = find_pauses(plan.actions) if tool.transport is Transport.KNET else {}
    lines: dict[str, int] = {}
    for action in plan.actions:
        for pause in pauses.get(action.target, ()) if action.target in nodes else ():
            # By default, a knet link goes down after half of the token timeout.
            is_long = pause.until_s == action.at_s > pause.from_s + tool.token_s / 2
            if is_long and action.kind is ActionKind.RESUME:
                lines.setdefault(KNET_PAUSE, action.line)
        if action.partitions and _is_partial(action.partitions, nodes):
            lines.setdefault("partial-partition", action.line)
    for subject, line in lines.items():
        reason = _KNET_PAUSE if subject == KNET_PAUSE else _PARTIAL_PARTITION
        code = AssumptionCode.BUILT_IN_PROGRAM
        yield code.assumption(
            file=str(plan.file), line=line, reason=reason, traffic=tool.name, subject=subject
        )


def _interface_faults(plan: Plan, tool: PlanCorosync) -> Iterator[Assumption]:
    """Yield the assumptions about each udp or udpu node that loses the interface or address of its ring."""
    for name, interface in zip(tool.hosts, tool.endpoints(tool.knet.links[0]), strict=True):
        versions = _REBINDING.get(tool.on(name).transport)
        if versions is None or interface not in plan.changed_interfaces:
            continue
        host = plan.host(interface)
        has_substitute = any(
            other is not host and (tool.version == 6 or host.address in plan.address_of(other).network)
            for other in plan.interfaces_of(interface)
        )
        file, node = str(plan.file), host.owner
        for action, _ in islice(find_interface_faults(plan.actions, interface), 1):
            reason = _OLD_VERSIONS.format(node=node, versions=versions)
            yield AssumptionCode.BUILT_IN_PROGRAM.assumption(
                file=file, line=action.line, reason=reason, subject=LOST_INTERFACE, node=node
            )
            if has_substitute:
                reason = _SUBSTITUTE.format(node=node)
                yield AssumptionCode.BUILT_IN_PROGRAM.assumption(
                    file=file,
                    line=action.line,
                    reason=reason,
                    traffic=tool.name,
                    subject="other-address",
                    node=node,
                )


def _ambiguous_names(source: _Source, tool: PlanCorosync) -> Iterator[Assumption]:
    """Yield an assumption for each name with several addresses. Even a lab may sort them differently."""
    for found in tool.resolved_names:
        if found.is_ambiguous:
            reason = (
                f"/etc/hosts of {found.host} has several addresses for {found.name}, and their order depends "
                f"on the real host's addresses and routes; the model uses {found.address}; keep only one"
            )
            yield source.at_key("config", reason)


def _wrong_names(source: _Source, tool: PlanCorosync) -> Iterator[Assumption]:
    """Yield an assumption for each wrongly resolved name, unless it only puts its own node on loopback."""
    for found in tool.resolved_names:
        if found.address != found.planned and not (found.host == found.node and found.address.is_loopback):
            peers = "its peers" if found.host == found.node else found.node
            reason = (
                f"{found.host} {found}; this is assumed only to cut it off from {peers}, but corosync may "
                'also exit or keep forming new rings; use "tool: system" in a lab to run it'
            )
            yield source.at_key("config", reason)


def _is_partial(partitions: tuple[Partition, ...], nodes: list[str]) -> bool:
    """Return whether two nodes are separated from each other, but not from a third node."""
    reached = {node: set(nodes) for node in nodes}
    for partition in partitions:
        for node in nodes if partition.protocol in {"", "udp"} and not partition.one_way else ():
            reached[node] -= set(partition.senders_to(node))
    return any(a not in reached[b] and reached[a] & reached[b] for a, b in permutations(nodes, 2))


def _when(
    condition: AssumptionCondition, assumption: Assumption, tool: PlanCorosync
) -> ConditionalAssumption:
    return ConditionalAssumption(assumption=assumption, condition=condition, subjects=(tool.name,))


def _unless_installed(assumption: Assumption, tool: PlanCorosync) -> _Found:
    """Make an assumption about the built-in corosync model conditional if the scenario runs the installed
    corosync.

    The assumption then applies only to predictions, which use the built-in model.
    """
    return _when(AssumptionCondition.PREDICTED, assumption, tool) if tool.made is Made.SYSTEM else assumption


def _transport(source: _Source, tool: PlanCorosync) -> Iterator[Assumption]:
    """Yield an assumption for a transport that was guessed, and for each key that the transport ignores."""
    given = source.written.model_fields_set
    is_set = "transport" in given or source.value("transport") is not None
    if not is_set and source.value("version") is not None and source.audit.encryption[0] != "cman":
        if tool.transport is not Transport.KNET:
            yield source.at_key("transport", _DEFAULT_UDP, AssumptionCode.TRANSPORT)
        elif ONLY_KNET.isdisjoint(source.audit.settings):
            yield source.at_key("transport", _DEFAULT_KNET, AssumptionCode.TRANSPORT)
    ignored = set() if tool.transport is Transport.KNET else given & _KNET_KEYS
    if source.written.broadcast and tool.transport is not Transport.UDP:
        ignored.add("broadcast")
    if tool.transport is not Transport.KNET:
        link_keys = {key for link in source.written.links.values() for key in link.model_fields_set}
        for key in sorted(link_keys - {"on", "port"}):
            yield source.at_key("links", f"{key} has no effect with the {tool.transport.value} transport")
    for key in sorted(ignored):
        yield source.at_key(key, f"{key} has no effect with the {tool.transport.value} transport")


def _omitted_parts(source: _Source, tool: PlanCorosync) -> Iterator[Assumption]:
    """Yield an assumption for each configured link or quorum device that the plan leaves out."""
    planned = {link.number for link in tool.knet.links}
    for number, address in source.audit.links.items():
        if number not in planned and number != min(source.audit.links):
            reason = (
                f"link {number} is not simulated, because the nodes in the scenario do not have its "
                f'addresses; add the interfaces, or name them with "links: {{{number}: eth1}}"'
                if tool.transport is Transport.KNET
                else SECOND_LINK
            )
            text = quote(f"ring{number}_addr", address.value)
            yield source.at_gap(Gap(line=address.line, text=text, reason=reason))
    device = source.audit.device
    if device is not None and not tool.qnetd_host and "quorum_device" not in source.written.model_fields_set:
        reason = (
            "the quorum device and its votes are not simulated, because no node in the scenario has this "
            'address; add the node, or name it with "quorum_device: NODE"'
        )
        yield source.at_gap(Gap(line=device.line, text=quote("host", device.value), reason=reason))


def _may_resolve_to_ipv6(source: _Source) -> bool:
    """Return whether the node list has names, and neither file selects IPv4 in a network with IPv6."""
    if source.value("ip_version") in {"ipv4", "ipv4-6"} or "version" in source.written.model_fields_set:
        return False
    network = source.variant.scenario.network
    has_ipv6 = "subnet6" in network.model_fields_set or any(node.address6 for node in network.nodes.values())
    return has_ipv6 and any(literal_address(address.value) is None for address in source.audit.addresses)


def _addresses(source: _Source, tool: PlanCorosync, plan: Plan) -> Iterator[Assumption]:
    """Yield an assumption for each corosync address setting that conflicts with the simulated cluster
    network.

    If the configured addresses do not exist in the scenario, the cluster runs on the interfaces that the
    scenario specifies. This is reported unless the scenario specifies no addresses and no node is multihomed.
    """
    addresses = source.audit.addresses
    other_version = 6 if tool.version == 4 else 4
    planned = {link.number for link in tool.knet.links}
    links = [address for number, address in source.audit.links.items() if number in planned]
    literals = filter(None, (literal_address(address.value) for address in (*addresses, *links)))
    if source.value("ip_version") == f"ipv{other_version}" or any(
        found.version != tool.version for found in literals
    ):
        reason = f"all links run over IPv{tool.version}, but the configuration uses IPv{other_version}"
        yield source.at_key("ip_version", reason)
    elif tool.version == 4 and _may_resolve_to_ipv6(source):
        reason = 'the node names are assumed to resolve to IPv4 addresses; set "version" on the cluster'
        yield source.at_key("ip_version", reason)
    interfaces = Counter(host.owner for host in plan.hosts)
    hosts = [plan.host(name) for name in tool.endpoints(tool.knet.links[0])]
    if (link := source.written.links.get(0)) is not None and link.on is not None:
        return
    used = {address for host in hosts for address in (host.address, host.address6)}
    literal = {setting: parsed for setting in addresses if (parsed := literal_address(setting.value))}
    resolved = {found.name for found in tool.resolved_names if found.address in used}
    if addresses and all(address.value.lower() in resolved for address in addresses):
        return
    if not used.isdisjoint(literal.values()):
        reason = "no node has this address, so the real node would not join; the simulated node uses its own"
        for setting in (setting for setting, parsed in literal.items() if parsed not in used):
            yield source.at_gap(Gap(line=setting.line, text=quote("address", setting.value), reason=reason))
        return
    has_addresses = any(
        node.address or node.address6 for node in source.variant.scenario.network.nodes.values()
    )
    if all(interfaces[host.owner] == 1 for host in hosts) and not (has_addresses and literal):
        return
    reason = "the cluster uses the interfaces specified in the scenario, regardless of the configured address"
    for address in addresses:
        yield source.at_gap(Gap(line=address.line, text=quote("address", address.value), reason=reason))
    if not addresses and source.value("bindnetaddr") is not None:
        yield source.at_key("bindnetaddr", reason)


def _mismatches(common: _Source, node: _Source, tool: PlanCorosync) -> Iterator[_Found]:
    """Yield an assumption for each difference in a node's configuration that the simulation ignores."""
    if tool.transport is not Transport.KNET and (
        node.audit.encryption != common.audit.encryption or node.value("key") != common.value("key")
    ):
        key = next(
            (key for key in ("crypto_cipher", "crypto_hash", "key") if node.value(key) != common.value(key)),
            "secauth",
        )
        yield node.at_key(
            key, "this node's encryption differs from the cluster's, which is modelled only for knet"
        )
    if node.audit.device is not None and not tool.qnetd_host:
        reason = "a quorum device that only some nodes use is not simulated"
        yield node.at_gap(Gap(line=node.audit.device.line, text="", reason=reason))
    if common.written.config is None:
        return
    if node.value("config_version") != common.value("config_version"):
        if not any(tool.on(host).config_version for host in tool.hosts):
            yield node.at_key("config_version", "a different config_version in cluster.conf is not modelled")
        elif tool.transport is not Transport.KNET and any(map(tool.is_outdated, tool.hosts)):
            yield _unless_installed(node.at_key("config_version", _VERSION_RACE), tool)
    if node.audit.nodes and common.audit.nodes and node.audit.nodes != common.audit.nodes:
        reason = "this node's node list differs from the cluster's, which is not modelled"
        line = next((address.line for address in node.audit.addresses), 1)
        yield node.at_gap(Gap(line=line, text="", reason=reason))
