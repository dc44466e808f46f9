"""Record, as assumptions, how the simulated corosync cluster differs from the cluster that the scenario file
describes.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterator
from dataclasses import dataclass

from multicast_harness.assumptions import Assumption, AssumptionKind
from multicast_harness.plan.resolve.names import Loc
from multicast_harness.plan.types._conditional import AssumptionCondition, ConditionalAssumption
from multicast_harness.plan.types.model import ExpectCluster, Plan
from multicast_harness.plan.types.tools import Made
from multicast_harness.plan.workloads.corosync import PlanCorosync
from multicast_harness.scenario.cluster_config._audit import audit
from multicast_harness.scenario.cluster_config._gaps import Audit, Gap, Scope, quote
from multicast_harness.scenario.cluster_config.model import Transport
from multicast_harness.scenario.loader import LoadedVariant
from multicast_harness.scenario.source import FilePosition, Mapping, Node, Scalar
from multicast_harness.scenario.tools import CorosyncSettings, CorosyncUse

_KNET = "knet is simulated as udpu, without knet's link monitoring, path MTU discovery and fragmentation"
_DEFAULT_KNET = f"the default transport is knet (corosync 2 would use multicast), and {_KNET}"
_DEFAULT_UDP = (
    "no transport is set, so multicast is assumed, as in corosync 2 (corosync 3 would use knet); check "
    '"corosync -v", then set "transport: udp" for version 2 or "transport: knet" for version 3'
)
_MIXED_TRANSPORTS = (
    "knet and udpu nodes cannot communicate, but the built-in corosync implementation treats both "
    "transports as the same"
)
_LAB_LOSS = "a lab drops frames at the sender, which can block a real knet node instead of isolating it"
_LAB_NETMTU = "the configuration that is generated for the installed corosync omits netmtu with knet"
_SLOW_ROTATION = (
    "the built-in corosync implementation passes the token much more slowly than the real one, which can "
    "exceed the token timeout at this speed and cluster size"
)
_MULTICAST_LOST = (
    "a built-in implementation replaces corosync; the real corosync reacts to multicast loss with different "
    "timing (minutes later in an idle ring) and rejoins its group"
)
_TWO_NODE = "two_node implies wait_for_all, which is not modelled, so a node that starts alone has quorum"
_EXPECTED_VOTES = "corosync raises expected_votes to the number of votes present, which is not modelled"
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

    def at_key(self, key: str, reason: str, kind: AssumptionKind = AssumptionKind.NOT_MODELLED) -> Assumption:
        """Create an assumption about a corosync setting, located at the setting's key in the scenario file.

        The key may also be in the corosync.conf that is embedded in the scenario file. If the key appears in
        neither place, the assumption is located at the enclosing scenario entry.
        """
        if key in self.written.model_fields_set:
            where = self.variant.where((*self.loc, key), key=True)
            text = quote(key, self.variant.text((*self.loc, key)))
        elif (setting := self.audit.settings.get(key)) is not None:
            return self.at_gap(
                Gap(line=setting.line, text=quote(key, setting.value), reason=reason, kind=kind)
            )
        else:
            loc = self.loc if self.written.config is None else (*self.loc, "config")
            where, text = self.variant.where(loc, key=True), ""
        return Assumption(kind=kind, file=str(where.file), line=where.line, text=text, reason=reason)

    def at_gap(self, gap: Gap) -> Assumption:
        """Return an assumption that points to a line of the corosync.conf embedded in the scenario file."""
        where = self.variant.where((*self.loc, "config"))
        line = where.line + gap.line
        # Only a block scalar has one file line per configuration line. In a quoted string that line
        # belongs to a later key.
        if any(
            other.file == where.file
            and (where.line, where.column) < (other.line, other.column) <= (line, other.column)
            for other in _key_positions(self.variant.written)
        ):
            line = where.line
        return Assumption(kind=gap.kind, file=str(where.file), line=line, text=gap.text, reason=gap.reason)


def cluster_assumptions(variant: LoadedVariant, plan: Plan, name: str) -> Iterator[_Found]:
    """Yield the modelling assumptions for the corosync cluster in the named ``traffic`` entry."""
    written = variant.scenario.traffic[name]
    tool = next(tool for tool in plan.tools if tool.name == name)
    assert isinstance(written, CorosyncUse)
    assert isinstance(tool, PlanCorosync)
    common = _Source(variant, ("traffic", name), written)
    nodes = {
        host: _Source(variant, (*common.loc, "except", host), own) for host, own in written.except_.items()
    }
    judges_quorum = any(
        isinstance(expectation, ExpectCluster)
        and expectation.tool == tool.number
        and expectation.quorate is not None
        for expectation in plan.expectations
    )
    for source in (common, *nodes.values()):
        yield from (
            source.at_gap(gap) for gap in source.audit.gaps if judges_quorum or gap.scope is Scope.ALL
        )
        yield from _addresses(source, tool, plan)
    yield from _transport(common, tool, plan)
    for host, source in nodes.items():
        if source.written.config is not None or source.written.model_fields_set & {"transport"}:
            yield from _transport(source, tool.on(host), plan)
        if {tool.transport, tool.on(host).transport} == {Transport.KNET, Transport.UDPU}:
            yield _unless_installed(source.at_key("transport", _MIXED_TRANSPORTS), tool)
        if source.written.config is not None:
            yield from _mismatches(common, source, judges_quorum=judges_quorum)
    if judges_quorum:
        yield from _quorum(common, tool)
    slow = common.at_key("token", _SLOW_ROTATION, AssumptionKind.STAND_IN)
    yield _when(AssumptionCondition.SLOW_ROTATION, slow, tool)
    if tool.transport.needs_multicast:
        lost = common.at_key("transport", _MULTICAST_LOST, AssumptionKind.STAND_IN)
        yield _when(AssumptionCondition.MULTICAST_LOST, lost, tool)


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


def _transport(source: _Source, tool: PlanCorosync, plan: Plan) -> Iterator[_Found]:
    is_set = "transport" in source.written.model_fields_set or source.value("transport") is not None
    if tool.transport is Transport.KNET:
        stand_in = source.at_key("transport", _KNET if is_set else _DEFAULT_KNET, AssumptionKind.STAND_IN)
        yield _unless_installed(stand_in, tool)
        if tool.made is Made.SYSTEM:
            yield from _installed_knet(source, tool, plan)
    elif not is_set and source.value("version") is not None and source.audit.encryption[0] != "cman":
        yield source.at_key("transport", _DEFAULT_UDP, AssumptionKind.GUESS)


def _installed_knet(source: _Source, tool: PlanCorosync, plan: Plan) -> Iterator[_Found]:
    """Yield an assumption for each difference between a lab and a real network that affects the installed
    kronosnet library.
    """
    if "netmtu" in source.written.model_fields_set or source.value("netmtu") is not None:
        yield _when(AssumptionCondition.IN_LAB, source.at_key("netmtu", _LAB_NETMTU), tool)
    ports = (port for switch in plan.switches for port in switch.ports if port.peer in tool.hosts)
    if any(end.impairments and end.end.device in tool.hosts for end in plan.impaired_ever) or any(
        port.mtu < plan.host(port.peer).mtu for port in ports
    ):
        yield _when(
            AssumptionCondition.IN_LAB, source.at_key("tool", _LAB_LOSS, AssumptionKind.STAND_IN), tool
        )
    if source.written.config is not None and source.audit.encryption != ("aes256", "sha256"):
        reason = "the installed corosync always runs knet with aes256 and sha256, which changes packet sizes"
        yield _when(AssumptionCondition.IN_LAB, source.at_key("crypto_cipher", reason), tool)


def _addresses(source: _Source, tool: PlanCorosync, plan: Plan) -> Iterator[Assumption]:
    """Yield an assumption for each corosync address setting that conflicts with the simulated cluster
    network.

    The simulation runs the cluster on the interfaces that the scenario names. The corosync configuration can
    select a different network only if a node is multihomed or the configuration uses the other IP version.
    """
    addresses = source.audit.addresses
    wrong_version = f"ipv{6 if tool.version == 4 else 4}"
    if source.value("ip_version") == wrong_version or (
        tool.version == 4 and any(":" in address.value for address in addresses)
    ):
        yield source.at_key(
            "ip_version", f"the cluster runs over IPv{tool.version}, as the scenario specifies"
        )
    interfaces = Counter(host.node or host.name for host in plan.hosts)
    hosts = [plan.host(name) for name in tool.hosts]
    if all(interfaces[host.node or host.name] == 1 for host in hosts):
        return
    reason = "the cluster uses the interfaces specified in the scenario, regardless of the configured address"
    used = {str(address) for host in hosts for address in (host.address, host.address6)}
    for address in addresses:
        if address.value not in used:
            yield source.at_gap(Gap(line=address.line, text=quote("address", address.value), reason=reason))
    if not addresses and source.value("bindnetaddr") is not None:
        yield source.at_key("bindnetaddr", reason)


def _mismatches(common: _Source, node: _Source, *, judges_quorum: bool) -> Iterator[Assumption]:
    """Yield an assumption for each node-specific corosync setting that the simulation ignores.

    In such a setting, one node's configuration differs from the rest of the cluster, but the difference is
    not modelled.
    """
    if node.audit.encryption != common.audit.encryption:
        key = next(
            (key for key in ("crypto_cipher", "crypto_hash") if node.value(key) != common.value(key)),
            "secauth",
        )
        yield node.at_key(key, "this node's encryption differs from the cluster's, which is not modelled")
    elif node.audit.encryption != ("none", "none") and node.value("key") != common.value("key"):
        yield node.at_key("key", "this node's key differs from the cluster's, which is not modelled")
    if common.written.config is None:
        return
    if node.value("config_version") != common.value("config_version"):
        reason = "a node with an older config_version than its peers exits, which is not modelled"
        yield node.at_key("config_version", reason)
    own, shared = ({address.value for address in source.audit.addresses} for source in (node, common))
    if own and shared and own != shared:
        reason = "this node's node list differs from the cluster's, which is not modelled"
        yield node.at_gap(Gap(line=node.audit.addresses[0].line, text="", reason=reason))
    for key in ("two_node", "expected_votes") if judges_quorum else ():
        if node.value(key) != common.value(key):
            yield node.at_key(key, "per-node quorum settings are not modelled")


def _quorum(source: _Source, tool: PlanCorosync) -> Iterator[_Found]:
    if tool.two_node and source.value("wait_for_all") != "0":
        yield _when(AssumptionCondition.INCOMPLETE_START, source.at_key("two_node", _TWO_NODE), tool)
    if not tool.two_node and tool.expected_votes < sum(tool.votes):
        yield source.at_key("expected_votes", _EXPECTED_VOTES)


def _key_positions(node: Node) -> Iterator[FilePosition]:
    if isinstance(node, Mapping):
        for key, value in node.entries:
            yield key.where
            yield from _key_positions(value)
    elif not isinstance(node, Scalar):
        for item in node.items:
            yield from _key_positions(item)
