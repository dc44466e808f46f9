"""The list of all causes that the diagnosis can report.

Each cause is defined in ``topics``, together with the weighted checks that provide evidence for it. To add a
cause, define it in the module for its topic and list it here.
"""

from __future__ import annotations

from .cause_types import KnownCause
from .topics import simulation
from .topics.corosync import configuration_causes as configuration
from .topics.corosync import membership_causes as membership
from .topics.firewall import causes as firewall
from .topics.hosts import causes as hosts
from .topics.hosts import quality_causes as quality
from .topics.hosts import trigger_causes as triggers
from .topics.multicast import delivery_causes as delivery
from .topics.multicast import querier_causes as queriers
from .topics.pacemaker import causes as pacemaker
from .topics.ports import causes as ports
from .topics.vrrp import causes as vrrp

DEFINITIONS = (
    queriers.SNOOPING_WITHOUT_QUERIER,
    queriers.SWITCHES_KEEP_GROUPS_APART,
    queriers.QUERIER_ZERO_SOURCE,
    queriers.QUERIER_TOO_SLOW,
    queriers.QUERIER_IN_OTHER_VLAN,
    queriers.QUERIER_OF_OTHER_FAMILY,
    queriers.QUERIER_LATE,
    queriers.SEVERAL_QUERIERS,
    delivery.REPORTS_NOT_UNDERSTOOD,
    delivery.NODE_DEAF,
    delivery.NODE_MUTE,
    firewall.HOST_FIREWALL_REPLIES,
    firewall.HOST_FIREWALL_IGMP,
    firewall.HOST_FIREWALL_MULTICAST,
    hosts.HOST_IGNORES,
    delivery.JOINED_ON_BRIDGE_PORT,
    delivery.NOT_LISTENING,
    delivery.TTL_TOO_LOW,
    configuration.ON_LOOPBACK,
    hosts.HOST_TOO_BUSY,
    delivery.TOO_MANY_GROUPS,
    quality.SIZE_LIMIT,
    delivery.ALL_MULTICAST_FILTERED,
    delivery.RATE_LIMIT,
    delivery.SSM_RANGE,
    delivery.LINK_LOCAL_ALIAS,
    delivery.SNOOPING_OFF_FLOODS,
    delivery.DUPLICATES,
    delivery.TABLE_OVERFLOW,
    membership.NODE_ABSENT,
    ports.TRUNK_LACKS_VLAN,
    ports.PORT_DISABLED,
    ports.PORT_ERROR_DISABLED,
    ports.VLAN_INACTIVE,
    ports.NATIVE_VLAN_MISMATCH,
    ports.LAG_MODE_MISMATCH,
    ports.PORT_FILTERS_IGMP,
    ports.PORT_FILTERS_MULTICAST,
    ports.PORTS_ISOLATED,
    queriers.BRIDGE_QUERIER_UNTAGGED,
    queriers.BRIDGE_SHARES_QUERIER,
    firewall.HOST_FIREWALL_CLUSTER_PORT,
    firewall.HOST_FIREWALL_QDEVICE,
    firewall.HOST_FIREWALL_VRRP,
    firewall.BRIDGED_FORWARD_DROP,
    ports.PORT_FILTERS_CLUSTER,
    queriers.QUERIES_UNANSWERED,
    delivery.MULTICAST_DELAYED,
    hosts.ADAPTER_RENAMED,
    hosts.INTERFACE_DOWN,
    hosts.ADDRESS_MISSING,
    hosts.NO_ROUTE,
    hosts.DUPLICATE_ADDRESS,
    ports.VLAN_MISMATCH,
    hosts.BRIDGE_PORT_BLOCKED,
    hosts.BOND_DEGRADED,
    quality.MTU_MISMATCH,
    quality.RECEIVE_BUFFER_OVERFLOW,
    quality.SOCKET_DISCARDS,
    quality.INTERFACE_ERRORS,
    quality.HIGH_LATENCY,
    configuration.CONFIG_MISMATCH,
    membership.COROSYNC_STOPPED,
    membership.QDEVICE_NO_VOTE,
    membership.NO_TIE_BREAKER,
    simulation.CONFIGURATION_FAULT,
    configuration.CRYPTO_MISMATCH,
    configuration.NODE_NAME_UNRESOLVED,
    configuration.ADDRESS_REJECTED,
    configuration.COROSYNC_CONFIG_INVALID,
    triggers.NETWORK_RESTARTED,
    triggers.ADDRESS_REMOVED,
    triggers.CARRIER_LOST,
    triggers.BULK_TRANSFER,
    triggers.QUERIER_ABSENT,
    triggers.REBOOTS_OVERLAPPED,
    hosts.ADAPTER_HANG,
    ports.SWITCH_OUTAGE,
    ports.PORT_BLOCKS_AFTER_LINK_UP,
    ports.PORT_LINK_LOST,
    ports.PORT_INPUT_ERRORS,
    ports.PORT_OUTPUT_DROPS,
    ports.BRIDGE_LOOP,
    hosts.CONNTRACK_FULL,
    hosts.NEIGHBOUR_OVERFLOW,
    hosts.WRONG_INTERFACE,
    membership.NODE_CRASHED,
    membership.COROSYNC_SUSPENDED,
    membership.RING_UNSTABLE,
    quality.LINK_FLAPPING,
    ports.ONE_WAY_LOSS,
    membership.LINK_DOWN,
    vrrp.VRRP_SETTINGS_DIFFER,
    vrrp.VRRP_TWO_MASTERS,
    membership.SELF_FENCED,
    membership.PROCEDURE_STALLED,
    membership.MESSAGES_BLOCKED,
    membership.PLANNED_RESTART,
    membership.OTHER_INCIDENTS,
    membership.LOG_WARNINGS,
    configuration.EXPECTED_VOTES_LOWERED,
    membership.MEMBERSHIP_UNSTABLE,
    pacemaker.PACEMAKER_STOPPED,
    pacemaker.PACEMAKER_FAILED,
    pacemaker.PACEMAKER_NO_DC,
    pacemaker.PACEMAKER_STANDBY,
    pacemaker.PACEMAKER_RESOURCE,
    pacemaker.SBD_DISTRUSTS_QDEVICE,
    vrrp.VRRP_CHECK_FAILED,
    vrrp.VRRP_INTERFACE_FAILED,
    vrrp.VRRP_SEND_FAILED,
    vrrp.VRRP_ADVERT_INVALID,
    vrrp.VRRP_NO_ACCEPT,
    vrrp.VRRP_NO_MASTER,
    vrrp.VRRP_ROUTER_DOWN,
    vrrp.VRRP_FLAPPING,
    vrrp.VRRP_BRIEF_MASTER,
    vrrp.VRRP_MASTER_AFTER_LINK_UP,
    quality.PATH_LOSES,
    delivery.NEEDS_NO_MULTICAST,
    delivery.MIDDLE_OF_A_RUN,
    delivery.SHORT_TEST,
)
"""All causes with their rules. A report lists causes with equal scores in this order."""

KNOWN_CAUSES: tuple[KnownCause, ...] = tuple(definition.kind for definition in DEFINITIONS)
CAUSES_BY_KEY = {kind.key: kind for kind in KNOWN_CAUSES}

MODELLED_CAUSES = tuple(
    definition.kind.key
    for definition in DEFINITIONS
    if simulation.PredictedFailures(definition.kind.key, is_confirmed=True)
    in (rule.find for rule in definition.rules)
)
"""The keys of the causes that an imported scenario can represent."""
