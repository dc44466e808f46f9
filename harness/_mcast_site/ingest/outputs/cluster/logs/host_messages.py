"""Classification rules for log messages from systemd and the services that depend on corosync.

The formats follow the logging calls of systemd 219 to 257, Proxmox VE 5 to 9, corosync-qdevice 3.0, Pacemaker
1.1 to 3.0, sbd 1.3 to 1.5, dlm_controld 4.2 and keepalived 1.2 to 2.4. Each table ends with a rule for the
remaining warnings and errors. If a program logs no severity, that rule matches keywords in the message.
"""

from _mcast_site.facts.event_kinds import (
    CPG_BLOCKED,
    FENCED_FOR_RESOURCE,
    FENCED_ON_REQUEST,
    FENCING_FAILED,
    MEMBER_LOST,
    PROXMOX_HA,
    QDEVICE_DISTRUSTED,
    SURVIVED_FENCING,
    UNIT_FAILED,
    EventKind,
    VrrpError,
)
from _mcast_site.facts.pacemaker import PACEMAKER_DAEMONS, PACEMAKER_HELPERS, PACEMAKER_PROGRAMS
from . import kernel_messages
from .rules import ALARM, Handling, MessageRule, routine, rule, warning

_PEER = r"(?P<peer>[\w.-]{1,64})"
_UNIT_FAILED = r"(?:{0}\.service: Failed with result|Unit (?={0}\.service entered failed))"
_SERVICES = r"(?:pacemaker|pve-cluster|pve-ha-[lc]rm|watchdog-mux|sbd|dlm|keepalived)"

_SYSTEMD = (
    *rule(EventKind.STOPPING, r"Stopping (?:corosync\.service|Corosync Cluster Engine)"),
    *rule(
        EventKind.EXITED,
        r"corosync\.service:? [Mm]ain process exited, code=(?:killed|dumped), status=(?P<signal>\d{1,2})",
        detail="signal {signal}",
    ),
    *rule(EventKind.EXITED, _UNIT_FAILED.format("corosync"), detail=UNIT_FAILED),
    *rule(
        EventKind.HOST_STOPPING,
        r"System is (?:reboot|power|halt|shutting)|Shutting down\.$|Syncing filesystems and block devices\."
        r"|The system (?:will (?:reboot|power off|halt|kexec) now|is going down for \S+ NOW)"
        r"|Reached target (?:\S+ - )?(?:System )?(?:Reboot|Power[- ]Off|Halt)"
        # A syslog daemon can exit before corosync stops, so its file has only the start of a shutdown.
        r"|Stopped target (?:\S+ - )?Multi-User System",
    ),
    *rule(
        EventKind.SERVICE_FAILED,
        rf"(?P<unit>{_SERVICES})\.service: Failed with result",
        rf"Unit (?P<unit>{_SERVICES})\.service entered failed",
        detail="{unit}",
    ),
    *warning(
        "systemd",
        _UNIT_FAILED.format(
            r"(?:corosync-q\w+|network(?:ing)?|NetworkManager|systemd-networkd|openvswitch\S*)"
        )
        + r"|Failed to ping hardware watchdog|Dependency failed for (?i:corosync|pacemaker)",
    ),
)

_PMXCFS = (
    *rule(EventKind.NAME_UNRESOLVED, r"\[\w+\] crit: Unable to (?:get local IP address|resolve node name)"),
    *rule(EventKind.QUORUM_LOST, r"\[\w+\] notice: node lost quorum"),
    *rule(EventKind.QUORUM_GAINED, r"\[\w+\] notice: node has quorum"),
    # The message was sent within a second, as is usual during a change of membership.
    *routine(r"\[\w+\] notice: cpg_send_message retried \d times"),
    *rule(
        EventKind.SERVICE_ERROR,
        r"\[\w+\] \w+: cpg_(?:send_message|join) (?:failed|retry)\b:? ?\w*",
        detail=CPG_BLOCKED,
    ),
    *rule(
        EventKind.SERVICE_ERROR,
        r"\[\w+\] \w+: (?:(?:cpg|quorum|cmap)_\w+ (?:\S+ )?(?:failed|retr)|can't initialize service"
        r"|leaving CPG group|received write while not quorate|ignore sync request from wrong member"
        r"|failed to send [A-Z_]+ message)",
        detail="pmxcfs",
    ),
    # The reload fails if corosync is stopped, or if it rejects the file, in which case it logs the reason.
    *warning("pmxcfs", r"\[\w+\] crit: corosync-cfgtool "),
    # These messages concern the connection of a local client.
    *warning("pmxcfs", r"\[ipcs\] crit: connection from bad user|\[libqb\] \w+: Error in connection setup"),
    *rule(Handling.UNEXPLAINED, r"\[\w+\] notice: ignore message with wrong protocol"),
    *routine(r"\[\w+\] (?:notice|info|debug): "),
    *rule(Handling.UNEXPLAINED, r""),
)

_PVE_HA = (
    *rule(EventKind.HOST_STOPPING, r"got shutdown request with shutdown policy|(?:reboot|shutdown) LRM"),
    *rule(
        EventKind.FENCING,
        rf"node '{_PEER}': state changed from '\w+' => 'fence'",
        rf"fencing: acknowledged - got agent lock for node '{_PEER}'",
    ),
    *rule(
        EventKind.SERVICE_FAILED,
        r"status change \w+ => lost_agent_lock|node needs? to be fenced",
        detail=PROXMOX_HA,
    ),
    # The folder of a node does not exist until the node has joined. Without quorum, the error differs.
    *warning("the HA manager", r"unable to write lrm status file .* - No such file or directory"),
    *rule(
        EventKind.SERVICE_ERROR, r"node '\S+': state changed from 'online' => 'unknown'", detail=MEMBER_LOST
    ),
    *rule(
        EventKind.SERVICE_ERROR,
        r"lost lock |status change \w+ => lost_\w+_lock|unable to (?:write|update) lrm status file"
        r"|loop take too long|cluster file system update failed"
        r"|updating service status from manager failed",
        r".*(?:no quorum|Connection refused|lock request timeout)",
        detail=PROXMOX_HA,
    ),
    *rule(Handling.UNEXPLAINED, r"watchdog \w+ failed|got unexpected error"),
    *warning("the HA manager", rf".*{ALARM}"),
    *routine(
        r"(?:re)?starting server|received signal |server (?:stopped|received|closing|shutdown)|restart LRM",
        r"watchdog (?:active|closed)|successfully acquired lock |status change \w+ => \w+|voluntary release",
        r"node '\S+': state changed from '\w+' => '(?:online|maintenance|gone)'",
        r"(?:starting|stopping|adding new|removing stale|migrate|relocate|moving) service |service status ",
        r"service '\S+': state changed from '\w+' to '(?!fence|recovery)|got crm command|using scheduler",
        r"deleting gone node |\w+ had no service configured",
        r"Task '\S+' still active|(?:<\S+> )?(?:starting|end) task UPID:|(?:start|shutdown|stop) (?:VM|CT) ",
    ),
    *warning("the HA manager", r""),
)

_WATCHDOG_MUX = (
    *rule(EventKind.WATCHDOG_EXPIRED, r"client (?:\(PID \d+\) )?(?:watchdog expired|did not stop watchdog)"),
    *rule(
        EventKind.SERVICE_ERROR, r"client (?:\(PID \d+\) )?watchdog is about to expire", detail="watchdog-mux"
    ),
    # The multiplexer then leaves the watchdog running, so the host is reset.
    *rule(EventKind.SERVICE_FAILED, r"exit watchdog-mux with active connections", detail="watchdog-mux"),
    *routine(
        r"Watchdog driver '|Loading watchdog module|added new client|got terminate request|clean exit",
        r"client (?:\(PID \d+\) )?watchdog was updated|all watchdog client connections",
        r"client \(PID \d+\) has disconnected cleanly|got SIGHUP",
    ),
    *rule(Handling.UNEXPLAINED, r""),
)

_QDEVICE = (
    *rule(
        EventKind.QDEVICE_LOST,
        r"Connect timeout|Can't connect to qnetd host|Server didn't send echo reply message on time"
        r"|POLL_ERR \(\d+\) on main socket|Unhandled error when (?:reading from|sending message to) server",
    ),
    *rule(
        EventKind.SERVICE_ERROR,
        r"Can't (?:dispatch|delete|finalize|stop tracking|call) (?:cmap|votequorum|logging)"
        r"|Unable to (?:unregister|finalize) votequorum",
        detail="corosync-qdevice",
    ),
    # The daemon exits with this message at every boot if it is installed but not configured.
    *warning("corosync-qdevice", r"Can't read quorum\.device\.model"),
    # The daemon exits with this message when a reload removes the quorum device.
    *warning("corosync-qdevice", r"50:50 split algorithm works only if .* has 0 votes"),
    *rule(
        Handling.UNEXPLAINED,
        r"Can't|Failed|Unable|Unhandled|Incompatible|Server (?:cert|doesn't)|.*Disconnecting|50:50 split",
    ),
    *warning("corosync-qdevice", r""),
)

_QNETD = (
    *rule(Handling.UNEXPLAINED, r"Client \S+ doesn't sent any message|Client doesn't sent|Maximum clients"),
    *warning("corosync-qnetd", r""),
)

# The classifier rewrites the messages of Pacemaker and sbd to the form "level: text".
_LEVEL = r"(?:[a-z]+: )?"
_SEVERE = r"(?:crit|alert|emerg): "
_PACEMAKER_OTHER = (
    *rule(
        EventKind.SERVICE_ERROR,
        rf"{_LEVEL}(?:Node \S+ state is now lost|Our peer on the DC .*is dead)",
        detail=MEMBER_LOST,
    ),
    # Healthy nodes log these messages when they start or stop.
    *routine(
        r"warning: (?:No quorum$|Input I_(?:DC_TIMEOUT|RELEASE_SUCCESS) |Blind faith)",
        r"notice: (?:Result of probe|Cluster does not have watchdog|Watchdog will be used)",
    ),
    *warning(
        "Pacemaker",
        rf"{_SEVERE}|error: |warning: ",
        rf"notice: .*(?:{ALARM}|High .* detected|(?i:(?<![-\w])fenc(?:e|ed|ing)(?![-\w]))|not running|Recover"
        r"|(?:without|until|never had) quorum|Operation '?(?:reboot|off))",
    ),
    *routine(r"(?:notice|info|debug|trace): "),
)
_PACEMAKER = (
    # The action "on" is unfencing, which is part of a normal start with fence_scsi.
    *routine(rf"{_LEVEL}(?:Requesting (?:peer )?fencing \(on\)|Operation '?on\b.*: OK)"),
    *rule(
        EventKind.FENCING,
        rf"{_LEVEL}Couldn't find anyone to fence \((?:reboot|off)\) {_PEER}",
        rf"{_LEVEL}Fence operation \d+ for {_PEER} failed",
        rf"error: Operation '?(?:reboot|off)'? (?:of|targeting) {_PEER} (?:by|on|for) ",
        detail=FENCING_FAILED,
    ),
    # cman also calls stonith_admin after it has lost a node, but as the client "stonith_admin.cman".
    *rule(
        EventKind.FENCING,
        rf"{_LEVEL}Client stonith_admin\.\d\S* wants to fence \((?:reboot|off)\) '?{_PEER}",
        rf"{_LEVEL}Operation '?(?:reboot|off)'? (?:of|targeting) {_PEER} .*for stonith_admin\.\d",
        rf"{_LEVEL}Peer {_PEER} was terminated \((?:reboot|off)\) .* stonith_admin\.\d",
        rf"{_LEVEL}(?:Cluster node|Node) {_PEER} will be fenced(?::| because) termination was requested",
        detail=FENCED_ON_REQUEST,
    ),
    *rule(
        EventKind.FENCING,
        rf"{_LEVEL}(?:Cluster node|Node) {_PEER} will be fenced(?:: \S+ failed there| because of resource)",
        detail=FENCED_FOR_RESOURCE,
    ),
    *rule(
        EventKind.FENCING,
        rf"{_LEVEL}Scheduling [Nn]ode {_PEER} for (?:STONITH|fencing)",
        rf"{_LEVEL}(?:Cluster node|Node) {_PEER} will be fenced",
        rf"{_LEVEL}Requesting (?:peer )?fencing \(\w+\) (?:of|targeting) (?:node )?{_PEER}",
        rf"{_LEVEL}Peer {_PEER} was (?:not )?terminated \((?:reboot|off)\)",
    ),
    *rule(EventKind.FENCING, rf"{_LEVEL}We were allegedly just fenced", detail=SURVIVED_FENCING),
    *rule(EventKind.QUORUM_LOST, rf"{_LEVEL}Quorum lost"),
    *rule(EventKind.QUORUM_GAINED, rf"{_LEVEL}Quorum acquired"),
    *rule(
        EventKind.SERVICE_FAILED,
        rf"{_SEVERE}|{_LEVEL}(?:Connection to the (?:CPG|Quorum) API failed|Lost connection to cluster layer"
        r"|Evicted from CPG|Another DC detected|Too many failures"
        r"|Cluster node \S+ is unclean: peer (?:is |process ))",
        detail="Pacemaker",
    ),
    *_PACEMAKER_OTHER,
)

_SBD = (
    *rule(
        EventKind.WATCHDOG_EXPIRED,
        rf"{_LEVEL}(?:Rebooting system: |Quorum lost: Self-fence|Initiating kdump$)",
    ),
    *rule(EventKind.FENCING, rf"{_LEVEL}Writing (?:reset|off|crashdump) to node slot {_PEER}"),
    *rule(EventKind.FENCING, rf"{_LEVEL}(?:Received command (?:reset|off|crashdump) from|\S+ requested a )"),
    *rule(
        EventKind.SERVICE_FAILED,
        rf"{_LEVEL}Connected to \S+ but quorum using qdevice is distrusted",
        detail=QDEVICE_DISTRUSTED,
    ),
    *rule(
        EventKind.SERVICE_FAILED,
        rf"{_SEVERE}|{_LEVEL}(?:Latency: No liveness|Node state: UNCLEAN|Majority of devices lost"
        r"|Found fencing message|SBD: |Watchdog write failure)",
        # After these messages, the node cannot fence or be fenced.
        rf"{_LEVEL}(?:No devices were available|No slot allocated|Max retry count|Message is not delivered"
        r"|Cannot open watchdog device|Seems as if \S+ isn't a valid watchdog|WDIOC_SETTIMEOUT"
        r"|DEBUG MODE \d IS ACTIVE|\S+ could not start daemon)",
        detail="sbd",
    ),
    *rule(
        EventKind.SERVICE_ERROR,
        rf"{_LEVEL}(?:\S+ health check: UNHEALTHY|Servant \S+ is outdated|Quorum lost|Lost connection to"
        r"|Connected to \S+ but |Cluster connection terminated)",
        detail="sbd",
    ),
    *warning("sbd", r"info: Cancelling IO request due to timeout"),
    *routine(r"(?:notice|info|debug): |warning: Node state: (?:pending|shutting down)"),
    *warning("sbd", r"(?:error|warning): "),
)

_DLM = (
    *rule(EventKind.FENCING, r"(?:\d+ )?fence request (?P<peer>\d{1,10}) (?:pid|no actor)"),
    *rule(
        EventKind.SERVICE_FAILED,
        r".*(?:stateful merge|cluster is down|abandoned lockspace)",
        detail="dlm_controld",
    ),
    *warning("dlm_controld", rf".*(?:{ALARM}|wait for (?:quorum|fencing)|cpg_mcast_joined retry)"),
)

_WATCHDOG = (
    *rule(Handling.UNEXPLAINED, r"shutting down the system because of error|WATCHDOG PANIC"),
    *warning("the watchdog daemon", rf".*{ALARM}"),
)

_INSTANCE = r"(?:VRRP_Instance)?\((?P<name>[\w.-]{1,40})\):? "
_INTERFACE = r"(?P<interface>[\w.-]{1,15})"
_CHECK = r"(?P<check>[\w./-]{1,60})"
_NOT_SENT = r".{0,60}(?:send advert error \d+|Cant sen[dt] advert to \S+)"
_SEND_ERRORS = {
    VrrpError.FILTERED: "Operation not permitted",
    VrrpError.NO_ROUTE: "Network (?:is )?unreachable|No route to host|Host is unreachable",
    VrrpError.NO_INTERFACE: "Network is down|No such device",
    VrrpError.NO_SOURCE: "Cannot assign requested address|Address not available",
    VrrpError.INVALID: "Invalid argument",
    VrrpError.NO_BUFFER: (
        "No buffer space|Resource temporarily unavailable|Cannot allocate memory|Out of memory"
    ),
    VrrpError.TOO_LONG: "Message too l",
}
"""The error texts of glibc and musl. Unicast instances do not log the error number."""
_REJECTIONS = {
    VrrpError.PASSWORD: r"invalid passwd",
    VrrpError.AUTHENTICATION: (
        r"invalid authentication|Invalid auth type|received? a \d+ auth|Received AH header but"
        r"|No AH header but|(?:missing|malformed) authentication trailer|unknown authentication key"
        r"|IPSEC.AH : invalid"
    ),
    VrrpError.INTERVAL: r"advertiss?ement interval mis",
    VrrpError.VERSION: r"(?:wrong(?: VRRP)?|invalid) version",
    VrrpError.ADDRESSES: (
        r"ip address associated with VRID|expected \d+ VIPs but|one or more VIP associated with VRID"
        r"|(?:invalid|unexpected) ip number count"
    ),
    VrrpError.PEERS: r"unicast source address \S+ not a unicast peer|Expected \w+cast packet but received"
    r"|discarding \w+cast packet on",
    VrrpError.OWNER: r"CONFIGURATION ERROR: local instance and|is still advertising as address owner",
    VrrpError.ROUTER_ID: r"received VRID mismatch|Unknown VRID\(\d+\) received",
    VrrpError.OWN_ADDRESS: r"equal priority advert received from remote host with our IP",
    VrrpError.TTL: r"(?i:invalid TTL)|TTL/HL \d+ .*not in range",
    VrrpError.CHECKSUM: r"(?i:invalid VRRP(?:v\d)? checksum)",
    VrrpError.MALFORMED: r"(?:vrrp header|ip payload) too short|(?i:vrrp packet) (?:from \S+ |with AH )?too "
    r"|(?:packet length|ip_tot_len) mismatch against|Invalid packet type",
    VrrpError.REPLAY: r"sequence number \d+ already proce|(?:replayed|stale) authentication trailer",
}
_TRACKING = (
    *rule(
        EventKind.VRRP_INTERFACE_DOWN,
        rf"(?:Netlink|Linkbeat) reports {_INTERFACE} down",
        rf"Kernel is reporting: interface {_INTERFACE} DOWN",
        rf"{_INSTANCE}(?:entering FAULT state \()?interface {_INTERFACE} (?:is )?down",
    ),
    *rule(
        EventKind.VRRP_INTERFACE_UP,
        rf"(?:Netlink|Linkbeat) reports {_INTERFACE} up",
        rf"Kernel is reporting: interface {_INTERFACE} UP",
    ),
    *rule(
        EventKind.VRRP_ADDRESS_LOST,
        rf"Deassigned address (?P<address>[0-9a-f.:]{{2,45}}) from interface {_INTERFACE}",
        detail="{address}",
    ),
    *rule(
        EventKind.VRRP_NO_ADDRESS,
        rf"{_INSTANCE}(?:entering FAULT state \((?:no IPv\d|src) address|Cannot find an IP address to use)",
    ),
    *rule(
        EventKind.VRRP_CHECK_FAILED,
        rf"VRRP_Script\({_CHECK}\) (?:failed|timed.out|considered unsuccessful)",
        rf"Script `{_CHECK}` now returning [1-9]",
        rf"{_INSTANCE}entering FAULT state due to script {_CHECK}",
        detail="script {check}",
    ),
    *rule(
        EventKind.VRRP_CHECK_PASSED,
        rf"VRRP_Script\({_CHECK}\) (?:succeeded|considered successful)",
        rf"Script `{_CHECK}` now returning 0",
        detail="script {check}",
    ),
    *rule(
        EventKind.VRRP_CHECK_FAILED,
        rf"{_INSTANCE}entering FAULT state \(tracked (?P<type>file|process) {_CHECK}",
        rf"{_INSTANCE}tracked (?P<type>file) {_CHECK} now FAULT",
        rf"Quorum lost for tracked (?P<type>process) {_CHECK}",
        rf"{_INSTANCE}Tracked (?P<type>BFD instance) {_CHECK} is (?i:down)",
        detail="{type} {check}",
    ),
    *rule(
        EventKind.VRRP_CHECK_PASSED,
        rf"{_INSTANCE}tracked (?P<type>file) {_CHECK} leaving FAULT",
        rf"Quorum gained for tracked (?P<type>process) {_CHECK}",
        rf"{_INSTANCE}Tracked (?P<type>BFD instance) {_CHECK} is (?i:up)",
        detail="{type} {check}",
    ),
)
_KEEPALIVED_ROUTINE = routine(
    r"Running on Linux |Command line: | *'[-/]|Opening file '|Configuration (?:file /|is using)",
    r"NOTICE: setting config option|WARNING - keepalived was built for newer Linux|Startup complete",
    r"Starting (?:VRRP|Healthcheck|BFD) child process|Registering (?:Kernel|gratuitous) |VRRP sockpool: ",
    r"Using LinkWatch |Initializing ipvs|Assigned address |Netlink reflector reports IP \S+ added",
    r"Reloading(?: \.\.\.)?$|Reload complete|Got SIGHUP|Stopping$|CPU usage |Delay(?:ing|ed) start",
    r"Kernel is reporting: (?:Group\(\S+\)|tracked interface are) UP",
    r"VRRP_Group\(\S+\) Syncing instances to [BM]",
    r"WARNING - default user 'keepalived_script'|SECURITY VIOLATION - scripts are being executed but",
    r"(?:\(.*\) )?Truncating auth_pass|use_vmac or no_accept/strict specified",
    r"(?:VRRP_Instance)?\([\w.-]+\):? (?:Backup received priority 0|Success creating VMAC interface"
    r"|(?:setting|removing) (?:protocol )?(?:(?:firewall|iptables?) drop rule|E-VIPs|Virtual R)"
    r"|(?:VRRP version 3|Strict mode) does not support authentication|advertisement interval updated)",
    r"(?:\S+ )?Sending(?:/queueing)? [Uu]nsolicited Neighbour Advert",
)
"""The messages of a normal start, reload, election or stop."""
_KEEPALIVED = (
    *_TRACKING,
    *rule(EventKind.VRRP_MASTER, rf"{_INSTANCE}Entering MASTER STATE", detail="{name}"),
    *rule(
        EventKind.VRRP_BACKUP,
        rf"{_INSTANCE}(?:Entering BACKUP STATE|Now in BACKUP state)",
        detail="{name}",
    ),
    *rule(EventKind.VRRP_FAULT, rf"{_INSTANCE}(?i:(?:entering|now in) FAULT state)", detail="{name}"),
    *rule(EventKind.VRRP_RESIGNED, rf"{_INSTANCE}(?:sent|sending) 0 priority", detail="{name}"),
    *rule(
        EventKind.VRRP_PREEMPTING,
        rf"{_INSTANCE}(?:received lower priority \(\d+\) advert from \S+ - discarding|forcing a new MASTER)",
        detail="{name}",
    ),
    *rule(EventKind.VRRP_STARTED, r"Starting Keepalived"),
    *rule(EventKind.VRRP_STOPPED, r"Stopped|Stopping Keepalived"),
    *_KEEPALIVED_ROUTINE,
    *rule(
        EventKind.VRRP_CONFLICT,
        rf"{_INSTANCE}Received (?:lower prio advert|advert (?:from \S+ )?with lower priority)",
        detail="{name}",
    ),
    # VRRP version 3 adopts the master's interval instead of discarding the advertisement.
    *warning("keepalived", r".{0,60}advertisement interval mismatch ours"),
    *(
        entry
        for error, text in _REJECTIONS.items()
        for entry in rule(EventKind.VRRP_REJECTED, rf".{{0,60}}(?:{text})", detail=error.value)
    ),
    *(
        entry
        for error, text in _SEND_ERRORS.items()
        for entry in rule(EventKind.VRRP_SEND_FAILED, rf"{_NOT_SENT} \((?:{text})", detail=error.value)
    ),
    *rule(EventKind.VRRP_SEND_FAILED, _NOT_SENT, detail=VrrpError.OTHER.value),
    *rule(EventKind.VRRP_SEND_FAILED, r"bind unicast_src \S+ failed 99 ", detail=VrrpError.NO_SOURCE.value),
    *rule(
        EventKind.VRRP_SEND_FAILED, r"cant open raw socket\. errno=13?$", detail=VrrpError.NO_PRIVILEGE.value
    ),
    *rule(
        Handling.DISCARDED,
        r".{0,60}(?:ignoring received advert|Dropping received VRRP packet)|bogus VRRP packet received",
    ),
    *rule(
        Handling.UNEXPLAINED,
        r".{0,60}(?:CONFIGURATION ERROR|address owner|thread timer expired|child process\(\d+\) died"
        r"|cant open raw socket(?!\. errno=13?$)|bind \S+ \S+ failed(?! 99 )|Disabling track script"
        r"|going to fault state)",
    ),
    *routine(
        r"(?!Error).{0,60}(?:[Ss]ending.*gratuitous (?:ARP|NA)|(?:setting|removing) (?:protocol )?VIPs)",
        r".{0,60}Receive advertisement time",
        r".{0,60}(?:Transition to MASTER|Master received advert|forcing a new MASTER|higher prio advert)",
        rf"{_INSTANCE}(?:(?:Changing|Setting) effective priority|Effective priority =)",
    ),
    *warning("keepalived", rf".*(?:{ALARM}|\S DOWN$|VRID|mismatch|too )"),
)

WITH_LEVEL = PACEMAKER_PROGRAMS | {"sbd"}
"""The programs whose messages include their severity."""

PROGRAMS: dict[str, tuple[MessageRule, ...]] = {
    "kernel": kernel_messages.RULES,
    **dict.fromkeys(("systemd", "systemd-logind", "systemd-shutdown"), _SYSTEMD),
    "shutdown": rule(EventKind.HOST_STOPPING, r"shutting down for system"),
    "pmxcfs": _PMXCFS,
    **dict.fromkeys(("pve-ha-lrm", "pve-ha-crm"), _PVE_HA),
    "watchdog-mux": _WATCHDOG_MUX,
    "corosync-qdevice": _QDEVICE,
    "corosync-qnetd": _QNETD,
    **dict.fromkeys(PACEMAKER_DAEMONS, _PACEMAKER),
    **dict.fromkeys(PACEMAKER_HELPERS, _PACEMAKER_OTHER),
    "fenced": (*rule(EventKind.FENCING, rf'fencing node "?{_PEER}'), *warning("fenced", rf".*{ALARM}")),
    "dlm_controld": _DLM,
    "watchdog": _WATCHDOG,
    "sbd": _SBD,
    **dict.fromkeys(("Keepalived_vrrp", "Keepalived", "keepalived"), _KEEPALIVED),
    "Keepalived_healthcheckers": (*_KEEPALIVED_ROUTINE, *routine(r"Stopped")),
}
"""The rules for each program. A message that matches none of them does not concern the cluster."""
