"""The classification of the messages of corosync 1.4 to 3.1 and of kronosnet 1.0 to 1.35.

The table was compiled from the logging calls in their source code. The patterns apply to the text after the
subsystem. The journal shows no severity, so every message that is not listed here is reported as unexplained.
That is deliberate for internal errors, such as failed allocations, locks and system calls.
"""

from _mcast.config import corosync_messages as shared
from _mcast.config.corosync_messages import NODE_IDS, PEER_LINK
from _mcast_site.facts.event_kinds import (
    NEEDS_RESTART,
    NO_OWN_NODE,
    NO_USABLE_NODE,
    OTHER_CONFIG_VERSION,
    UNLOADING,
    UNRESOLVED_ADDRESS,
    EventKind,
)
from .rules import BANNER, Handling, routine, rule, warning

_ADDRESS = r"(?P<address>[0-9A-Fa-f.:]{3,45})"
_INTERFACES = r"on i/f (?P<used>[\w.-]{1,15}) when expected (?:i/f )?(?P<interface>[\w.-]{1,15})"
_SOCKET_CALL = (
    r"(?:bind token socket failed|(?:\w+: )?Unable to bind |join ipv[46] multicast group failed"
    r"|cannot select interface for multicast|Could not create socket for new member)"
)

_LINKS = (
    *rule(
        EventKind.LINK_DOWN,
        rf"\w+: {shared.LINK_DOWN.pattern}",
        r"Marking (?:seqid \d+ )?ringid (?P<link>\d) .*FAULTY",
    ),
    *rule(EventKind.LINK_UP, rf"\w+: {shared.LINK_UP.pattern}", r"Automatically recovered ring (?P<link>\d)"),
    *rule(EventKind.MTU_RESET, shared.MTU_RESET.pattern),
    *rule(EventKind.LINK_CONFIGURED, rf"{shared.LINK_CONFIGURED.pattern}(?!: local addr: (?:127\.|::1,))"),
    *rule(EventKind.NO_LINKS, r"host: host: (?P<peer>\d{1,10}) has (?:no|0) active links"),
    *rule(
        EventKind.MTU_BLACK_HOLE,
        r"pmtud: possible MTU misconfiguration detected\. kernel is reporting MTU: (?P<size>\d{1,6}) bytes "
        r"for host (?P<peer>\d{1,10}) link (?P<link>\d)",
        detail="{size} bytes",
    ),
    *rule(EventKind.MTU_BLACK_HOLE, rf"pmtud: Invalid MTU detected for {PEER_LINK}"),
    # The scanner turns an increase into MTU_RAISED.
    *rule(
        EventKind.MTU_REDUCED,
        rf"pmtud: PMTUD link change for {PEER_LINK} from (?P<old>\d{{1,6}}) to (?P<new>\d{{1,6}})",
        detail="from {old} to {new}",
    ),
    # kronosnet accepts these packets. Release 1.30 logs a warning, and later releases a trace message.
    *rule(
        EventKind.WRONG_INTERFACE,
        rf"udp: Received packet from {_ADDRESS}(?:%\S+)? (?:to \S+ )?{_INTERFACES}",
        detail="from {address} on {used} instead of {interface}",
    ),
    *rule(
        EventKind.WRONG_INTERFACE,
        rf"udp: Received packet {_INTERFACES}",
        detail="on {used} instead of {interface}",
    ),
    *rule(
        EventKind.WRONG_INTERFACE, r"udp: Received packet .* when expected ", detail="on the wrong interface"
    ),
    # This message does not show that traffic was lost.
    *warning("kronosnet", r"pmtud: Aborting PMTUD process: Too many"),
)

_PACKETS = (
    *rule(EventKind.CRYPTO_ERROR, rf"rx: Unable to decrypt packet from {_ADDRESS}:\d+ ", detail="{address}"),
    *rule(
        EventKind.CRYPTO_ERROR,
        r"(?:\w+crypto: )?(?:Digest (?:does not match|check failed)|Incorrect packet size)",
        r"\w+crypto: (?:Packet is too short|(?:PK11_\w+ \(decrypt\)|Unable to (?:finalize )?decrypt))",
        r"PK11_(?:CipherOp|DigestFinal) \(decrypt\) failed|rx: Unable to decrypt",
        r"Received message has invalid digest|Invalid packet data",
        r"Incoming packet has different (?:crypto|hash) type",
        r"rx: This node has received more than \d+ packets that have failed basic sanity checks",
    ),
    *rule(
        EventKind.PACKET_REJECTED,
        rf"rx: Packet rejected from {_ADDRESS}:\d+",
        rf"Packet rejected from {_ADDRESS}",
        detail="{address}",
    ),
    *rule(
        EventKind.PACKET_REJECTED,
        r"rx: Packet rejected|Membership (?:join|left) list contains incorrect address",
    ),
    *rule(
        EventKind.FOREIGN_PACKET,
        rf"Message received from {_ADDRESS} (?:has (?:bad magic|unsupported|wrong type)|is too short)",
        detail="{address}",
    ),
    *rule(
        EventKind.FOREIGN_PACKET,
        r"Unsupported incoming packet|Incoming packet appears to have features|Type of received message is",
        r"Received (?:\w+ )?message (?:is too short|corrupted)|Received too big message",
        r"Received \w+ message (?:is too long|\w+ is corrupted|\w+ exceeds)|Message \(totempg_mcast",
        r"rx: (?:Invalid (?:fragment|link_id) |Received packet version \d+ from node)",
        r"\w+: (?i:parsing|processing) \w+ onwire version \d+ not supported",
    ),
    *rule(
        EventKind.SEND_FAILED,
        r"sendmsg\(\w+\) failed \(non-critical\): [\w ]+ \((?P<number>\d{1,3})\)",
        detail="error {number}",
    ),
)

_SOCKETS = (
    *rule(EventKind.JOIN_LIMIT, r"join ipv[46] multicast group failed: No buffer space available"),
    *rule(
        EventKind.SOCKET_ERROR,
        rf"{_SOCKET_CALL}.*Cannot assign requested",
        detail="its address is not assigned",
    ),
    *rule(EventKind.SOCKET_ERROR, rf"{_SOCKET_CALL}.*Address already in use", detail="its port is in use"),
    *rule(EventKind.SOCKET_ERROR, _SOCKET_CALL),
    *rule(EventKind.EXITED, r"Unable to create sockets, exiting", detail="it could not create its sockets"),
)

_TOTEM = (
    *rule(EventKind.RETRANSMIT, r"Retransmit List: "),
    *rule(EventKind.RECEIVE_FAILED, shared.RECEIVE_FAILED),
    *rule(EventKind.TOKEN_DELAYED, r"Token has not been received in \d", r"Incrementing problem counter"),
    *rule(EventKind.TOKEN_LOST, shared.TOKEN_LOST, r"The token was lost in the"),
    *rule(EventKind.CONSENSUS_TIMEOUT, r"The consensus timeout expired"),
    *rule(EventKind.CANNOT_FORM, shared.CANNOT_FORM),
    *rule(
        EventKind.LOOPBACK,
        r"A new membership \(127\.0\.0\.1:|The network interface (?:\[127\.0\.0\.1\] is now up|is down)",
        r"One of your ip addresses are now bound to localhost",
        # corosync 2 derives a missing node ID from the address, here 127.0.0.1 or 127.0.1.1.
        r"node 2130706(?:433|689) state=1",
    ),
    # The detail marks an address that came from the node list, rather than from a fallback.
    *rule(
        EventKind.LOOPBACK,
        r"Configured link number \d: local addr: (?P<address>127\.[\d.]{5,11}|::1),",
        r"(?:adding new UDPU member \{|A new membership \(|The network interface \[)"
        r"(?P<address>127\.0\.1\.1\b|::1(?=[\]}]|:\d{1,20}\)))",
        detail="{address}",
    ),
    *rule(EventKind.MEMBERSHIP, shared.MEMBERSHIP, detail="{ring}"),
    *rule(EventKind.MEMBERSHIP, r"\w+: pcmk_peer_update: lost: \S+(?P<left> \d{1,10})"),
    *rule(EventKind.MEMBERSHIP, rf"Sync left\[\d+\]:(?P<left>{NODE_IDS})"),
    *rule(EventKind.MEMBER_FAILED, rf"Failed to receive the leave message\. failed:(?P<left>{NODE_IDS})"),
    *rule(Handling.MEMBERS, shared.MEMBERS),
    *rule(Handling.NEXT_MEMBERS, rf"Sync members\[\d+\]:(?P<members>{NODE_IDS})$"),
    *rule(EventKind.QUORUM_LOST, shared.QUORUM_LOST, r"quorum lost, block"),
    *rule(EventKind.QUORUM_GAINED, shared.QUORUM_GAINED, r"quorum regained"),
    *rule(EventKind.QDEVICE_LOST, r"lost contact with quorum device"),
)

_CONFIGURATION = (
    *rule(
        EventKind.CONFIG_ERROR, r"parser error: \S+:(?P<line>\d{1,6}): ", detail="syntax error in line {line}"
    ),
    *rule(EventKind.CONFIG_ERROR, r".{0,40}No valid name found for local host", detail=NO_OWN_NODE),
    *rule(
        EventKind.CONFIG_ERROR,
        r".{0,40}failed to parse (?:node|bindnet|mcast) address '(?=[\w.-]*[A-Za-z])[\w.-]+'",
        detail=UNRESOLVED_ADDRESS,
    ),
    # corosync 2 skips the nodes whose names do not resolve, and ignores a node list without the local node.
    *rule(
        EventKind.CONFIG_ERROR,
        r".{0,100}(?:No interfaces defined|nodelist or quorum\.expected_votes must be configured)",
        detail=NO_USABLE_NODE,
    ),
    *rule(EventKind.CONFIG_ERROR, r".{0,40}Nodeid \d+.* appears twice", detail="duplicate node ID"),
    *rule(
        EventKind.CONFIG_ERROR,
        r"link: Failed to configure host .* Conflicts with",
        detail="duplicate address",
    ),
    *rule(
        EventKind.CONFIG_ERROR,
        r"link: Source address family does not match",
        detail="a link mixes IPv4 and IPv6",
    ),
    *rule(
        EventKind.CONFIG_ERROR,
        r"\w*crypto: (?:unknown (?:or unsupported )?crypto|requested crypto \w+ type not|Unsupported cipher)",
        r"\w*crypto: (?:model \S+ not supported|this version of libknet was built without)",
        r"\w*crypto: (?:crypto communication requires hash|Test of (?:de)?crypt operation failed)",
        detail="unsupported crypto settings",
    ),
    *rule(
        EventKind.CONFIG_ERROR,
        r"Could (?:not open|not read|only read) .*(?:key|bits)",
        detail="unusable key file",
    ),
    *rule(
        EventKind.CONFIG_ERROR,
        r"(?i:received config version) \(?\d+\)? (?:is different|differs)",
        detail=OTHER_CONFIG_VERSION,
    ),
    *rule(
        EventKind.CONFIG_ERROR,
        r"parse error in config: .{0,30}?(?P<name>token|consensus|join|merge|downcheck|hold)",
        detail="invalid {name} timeout",
    ),
    *rule(EventKind.RELOADED, r"Config reload requested by node"),
    *rule(
        EventKind.CONFIG_ERROR,
        r"[Nn]ew config has different (?:address|knet transport) for link",
        r"Cannot configure new interface definitions: To reconfigure an interface",
        detail=NEEDS_RESTART,
    ),
    *rule(
        EventKind.CONFIG_ERROR,
        r"parser? error|configuration error: |(?:Crypto c|C)onfiguration is not valid",
        r"Unable to reload config file|Cannot configure new interface definitions|Can't read file ",
        r"failed to parse (?:node|bindnet|mcast) address (?!'(?=[\w.-]*[A-Za-z])[\w.-]+')",
        r"Service engine '\w+' failed to load for reason 'configuration error|Invalid \w+ (?:type|option)",
    ),
)

_PROCESS = (
    # A configuration test also logs the banner, but does not initialise a transport.
    *rule(EventKind.STARTED, r"Initializing transport \("),
    *rule(EventKind.STARTED, r"Corosync Cluster Engine .*(?:starting up|started and ready)", detail=BANNER),
    *rule(EventKind.STOPPING, r"Node was shut down by a signal"),
    *rule(EventKind.STOPPING, r"Unloading all (?i:corosync) ", detail=UNLOADING),
    *rule(EventKind.PEER_STOPPING, r"Node (?P<peer>\d{1,10}) was shut down by sysadmin"),
    *routine(r"Corosync Cluster Engine exiting (?:normally|with status (?:0|18) )|Another Corosync instance"),
    *rule(EventKind.CONFIG_ERROR, r"Corosync Cluster Engine exiting with status [78] "),
    *rule(
        EventKind.EXITED,
        r"Corosync Cluster Engine exiting with status (?P<code>-?\d{1,3})",
        detail="status {code}",
    ),
    *rule(EventKind.EXITED, r"(?:cman k|K)illed by node (?P<node>\d{1,10})", detail="killed by node {node}"),
    *rule(EventKind.PAUSE, shared.NOT_SCHEDULED, shared.PAUSE_DETECTED, detail="{ms} ms"),
    *rule(EventKind.SERVICE_ERROR, r"\*\*\* \S+ can't mcast to group", detail="a CPG client"),
    *rule(EventKind.WATCHDOG_EXPIRED, r"NOT tickling the watchdog"),
)

_ROUTINE = routine(
    # Start-up and shutdown.
    r"Corosync built-in features:",
    r"Successfully (?:read|parsed|configured) |Compatibility mode set to|Reading configuration",
    r"Service engine (?:un)?loaded: |server name: \w+|withdrawing server sockets|Using quorum provider",
    r"Initializing transmit/receive security|Transmit security set to|totemknet initialized",
    r"kronosnet crypto (?:initialized|reconfigured)|Configuring link \d",
    rf"{shared.INTERFACE_UP.pattern}|(?:adding new|removing) UDPU member|Marking UDPU member",
    r"CMAN \d\S* .*started|Corosync successfully moved to root cgroup",
    r"(?:Starting|Stopping|Signaling|Waiting for) (?:Corosync Cluster Engine|corosync services)",
    r"Opened '\S+' on fd|Local nozzle \w+ address is|nozzle script dir is|Removed nozzle device",
    # Warnings that healthy nodes log at every start, depending on their privileges and configuration.
    r"Could not (?:increase RLIMIT_MEMLOCK|lock memory|set SCHED_RR|set priority|get maximum scheduler)",
    r"Can't (?:\w+ ){1,5}(?:root cgroup|cgroups tasks file)",
    r"Unable to (?:get current cpu |initialize lib)cgroup",
    r"knet_handle_new failed, trying unprivileged|\w+: Continuing regardless, as the handle is not priv",
    r"\w+: Failed to set socket buffer via (?:force )?option|Could not set (?:traffic priority|IP_TOS)",
    r"interface section bindnetaddr is used together|Please migrate config file|member section is ",
    r"nodeid (?:appears both in|in totem section is)|Warning: the \w+ config param|WARNING SCTP transport",
    r"Modified entry '\S+' in corosync.conf cannot be changed at run-time|Ignoring 'ip_dscp' option",
    r"Watchdog (?:not enabled|disabled) by configuration|No [Ww]atchdog.* try modprobe|no resources config",
    r"resource \w+ missing a (?:recovery|state) key|Watchdog (?:\S+ )?is now be\w+ tickled|magically closing",
    r"Could not change the Watchdog timeout|Watchdog \S+ exists but couldn't be opened",
    # Membership changes, which other messages report as events.
    r"Completed service synchronization|Sync (?:members|joined|left)\[\d+\]:|Members\[\d+\]:",
    r"A processor joined or left the membership|(?:NO )?chosen downlist|downlist left_list: \d+ received",
    r"Waiting for all cluster members|waiting for quorum device \S+ poll|wait_for_all_status reset by user",
    r"Discarding (?:JOIN|LEAVE) message during flush|JOIN or LEAVE message was thrown away",
    r"CLM CONFIGURATION CHANGE|New Configuration:|Members (?:Left|Joined):|r\(\d\) ip\(",
    r"(?:info|notice|Logging): |Decrementing problem counter|ring \d active with no faults",
    r"Q empty, queued:|allowing new connections",
    r"Denied connection, is not ready",
    # kronosnet
    r"common: \S+ (?:has been loaded from|is a symlink to)|handle: Default onwire version",
    r"\w+: host: \d+ link: \d+ new connection established",
    r"host: host: \d+ (?:\(passive\) best link|has [1-9]\d* active links)",
    rf"{shared.DATA_MTU.pattern}|pmtud: MTU manually set to",
    r"pmtud: This can be caused by this node interface MTU|\w+: Unable to notify PMTUd to reschedule",
    r"rx: It is highly recommended to check|opensslcrypto: additional error: ",
)

RULES = (*_LINKS, *_PACKETS, *_SOCKETS, *_TOTEM, *_CONFIGURATION, *_PROCESS, *_ROUTINE)
