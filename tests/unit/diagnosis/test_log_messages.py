"""Faults in the logs of the kernel and of the cluster services never pass silently, and restarts are quiet.

The lines were rendered from the format strings in the programs' source code.
"""

from datetime import UTC, datetime, timedelta
from io import BytesIO

import pytest

from _mcast_site.diagnosis.diagnose import diagnose
from _mcast_site.diagnosis.review.summary import review
from _mcast_site.facts.host_multicast import HostAddress
from _mcast_site.facts.hosts import Interface
from _mcast_site.facts.logs import NodeLog
from _mcast_site.facts.traffic import ClusterLayout, ConfiguredNode
from _mcast_site.ingest.outputs.log_stream import read_log
from _mcast_site.ingest.outputs.read import read

START = datetime(2025, 3, 3, 12, tzinfo=UTC)
PCI = "0000:01:00.0"
HANG = f"kernel: igb {PCI} eno1: Detected Tx Unit Hang"
DOWN, UP = (f"kernel: ixgbe {PCI} eno1: NIC Link is {state}" for state in ("Down", "Up 10 Gbps"))
BOOT = "kernel: Linux version 6.1.0"
NO_PARTNER = "kernel: bond0: Warning: No 802.3ad response from the link partner for any adapters in the bond"
RUNNING = (0, "corosync[7]: [QUORUM] Members[2]: 1 2")

# Each row holds the event kind, the interface or peer ("-" if there is none), and the log line.
FAULTS = f"""
adapter-hang - kernel: igb {PCI}: Detected Tx Unit Hang
adapter-hang ens3 kernel: virtio_net virtio0 ens3: TX timeout on queue: 0, sq: output.0, vq: 0x1
adapter-hang eth0 kernel: ena {PCI} eth0: Transmit time out
adapter-hang ens1 kernel: [qede_tx_timeout:529(ens1)]TX timeout on queue 3!
carrier-lost ens1 kernel: [qede_link_update:2608(ens1)]Link is down
carrier-lost enx1 kernel: r8152 2-1:1.0 enx1: carrier off
carrier-lost eth2 kernel: mlx4_en: eth2: Link Down
carrier-lost eth2 kernel: e1000: eth2: e1000_watchdog: NIC Link is Down
carrier-lost eno2 kernel: bond0: (slave eno2): backup interface is now down
carrier-lost eth1 kernel: bonding: bond0: link status definitely down for interface eth1, disabling it
bond-failover bond0 kernel: bond0: now running without any active interface!
bond-error bond0 {NO_PARTNER}
bond-error bond0 kernel: bond0: (slave eno1): An illegal loopback occurred on slave
network-error eno1 kernel: igb {PCI} eno1: The network adapter was stopped because it overheated
network-error - kernel: ice {PCI}: Fake Tx hang detected on queue 2, timeout caused by PFC storm
network-error - kernel: mlx5_core {PCI}: poll_health:839:(pid 0): device's health compromised
network-error eno1 kernel: bnxt_en {PCI} eno1: Unqualified SFP+ module detected on port 0
network-error eno1 kernel: eno1: hw csum failure
network-error vmbr0 kernel: IPv6: vmbr0: IPv6 duplicate address fd00::1 used by 02:00:00:00:00:01 detected!
lockup - kernel: BUG: workqueue lockup - pool cpus=1 node=0 flags=0x0 nice=0 stuck for 57s!
lockup - kernel: INFO: task pmxcfs:1201 blocked for more than 120 seconds.
panic - kernel: Kernel panic - not syncing: Fatal exception
exited - kernel: Out of memory (oom_kill_allocating_task): Killed process 7 (corosync) total-vm:5kB
exited - systemd: Unit corosync.service entered failed state.
exited - systemd[1]: corosync.service: Failed with result 'timeout'.
service-failed - systemd[1]: pacemaker.service: Failed with result 'exit-code'.
service-failed - pve-ha-lrm[9]: node need to be fenced - releasing agent_lock
service-failed - watchdog-mux[9]: exit watchdog-mux with active connections
service-failed - pacemaker-controld[9]:  crit: Lost connection to cluster layer, shutting down
service-failed - pacemaker-schedulerd[9]:  warning: Cluster node n2 is unclean: peer is no longer part
service-failed - sbd[9]:  warning: inquisitor_child: Latency: No liveness for 4s exceeds watchdog warning \
timeout of 3s (healthy servants: 0)
service-failed - sbd[9]:    error: inquisitor_child: No devices were available at start-up within 120 seconds.
service-failed - sbd[9]:    error: watchdog_init_fd: Cannot open watchdog device '/dev/watchdog': \
No such file or directory (2)
watchdog-expired - sbd[9]:   notice: do_exit: Initiating kdump
fencing n2 sbd[9]: /dev/sdb:     info: slot_msg: Writing reset to node slot n2
config-error - corosync[7]:   [KNET  ] link: Source address family does not match destination address family
config-error - corosync[7]:   [KNET  ] opensslcrypto: unknown crypto cipher type requested
service-failed - dlm_controld[9]: 812 daemon node 2 stateful merge
fencing n2 pve-ha-crm[9]: fencing: acknowledged - got agent lock for node 'n2'
fencing n2 pacemaker-fenced[9]:  notice: Requesting peer fencing (reboot) targeting n2
fencing n2 pengine[9]:  warning: stage6: Scheduling Node n2 for STONITH
fencing - crmd[9]:     crit: We were allegedly just fenced by n2 for n2!
fencing - sbd[9]: /dev/disk/by-id/scsi-{"3" * 33}:   notice: servant_md: Received command reset from n2 \
on disk /dev/disk/by-id/scsi-{"3" * 33}
fencing 2 dlm_controld[9]: 812 fence request 2 pid 77 nodedown time 1741000000 fence_all dlm_stonith
quorum-lost - crmd:  warning: pcmk_quorum_notification:\tQuorum lost | membership=12 members=1
vrrp-fault - Keepalived_vrrp[9]: VRRP_Instance(VI_1) Now in FAULT state
vrrp-rejected - Keepalived_vrrp[9]: (VI_1) wrong version. Received 3 and expect 2
vrrp-rejected - Keepalived_vrrp[9]: (VI_1) unicast source address 10.0.0.9 not a unicast peer
"""
UNEXPLAINED = """
kernel: PM: suspend entry (deep)
kernel: BUG: kernel NULL pointer dereference, address: 0000000000000008
corosync-qdevice[9]: Received init reply message with error code 16. Disconnecting from server
corosync-qnetd[9]: Client 10.0.0.1:4711 doesn't sent any message during 12000ms. Disconnecting
watchdog[9]: shutting down the system because of error 101 = 'Network is unreachable'
Keepalived_vrrp[9]: (VI_1): send advert error 1 (Operation not permitted)
Keepalived_vrrp[9]: bogus VRRP packet received on eth0 !!!
"""
WARNINGS = f"""
kernel: EXT4-fs error (device sda1): ext4_find_entry:1455: reading directory
kernel: INFO: task kworker/u8:2:77 blocked for more than 120 seconds.
kernel: sched: RT throttling activated
kernel: e1000e {PCI} eno1: Reset adapter unexpectedly
kernel: igc {PCI} eno1: Tx timestamp timeout
kernel: i40e {PCI}: VF 1 is not ready
kernel: bond0: (slave eno1): speed changed to 0 on port 1
systemd[1]: networking.service: Failed with result 'exit-code'.
pve-ha-lrm[9]: missing resource configuration for 'vm:100'
pacemaker-controld[9]:  notice: High CPU load detected: 31.000000
pacemaker-execd[9]:  warning: db_monitor_10000[77] timed out after 20000ms
sbd[9]: /dev/sdb:    error: header_get: Unable to read header from device 4
sbd[9]: /dev/sdb:     info: sector_io: Cancelling IO request due to timeout (rw=0, r=0)
corosync[7]:   [KNET  ] udp: Received packet on i/f eno2 when expected i/f eno1
corosync[7]:   [KNET  ] rx: Invalid link_id in packet (unconfigured): 3
corosync[7]:   [TOTEM ] Received orf_token message is too long...  ignoring.
corosync-qdevice[9]: Lost connection with heuristics worker
Keepalived_vrrp[9]: Netlink reports eth0 down
"""
HARMLESS = f"""
kernel: ata3: SATA link down (SStatus 0 SControl 300)
kernel: watchdog: watchdog0: watchdog did not stop!
kernel: tg3 {PCI} eno1: Flow control is off for TX and off for RX
kernel: igb {PCI} eno1: entered promiscuous mode
kernel: vmbr0: port 2(tap100i0) entered disabled state
kernel: bond0: (slave eno1): Enslaving as a backup interface with an up link
pacemaker-controld[9]:  notice: Requesting fencing (on) targeting node n2
pacemaker-controld[9]:  warning: No quorum
pve-ha-crm[9]: service 'vm:100': state changed from 'request_stop' to 'stopped'
watchdog-mux[9]: client (PID 77) has disconnected cleanly. Removing it gracefully from the watch
Keepalived_vrrp[9]: (VI_1) Entering BACKUP STATE (init)
"""


def rows(table):
    return table.strip().splitlines()


def journal(entries):
    return "".join(f"{(START + timedelta(seconds=at)).isoformat()} n1 {line}\n" for at, line in entries)


def whole(text, hours=1):
    return read_log(BytesIO(text.encode()), "log", host="n1", collected_at=START + timedelta(hours=hours))


def outcome(reading, *facts):
    """Return "alarm" for a result with a non-zero exit status, "note" for a note, and otherwise "silent"."""
    known = [*facts, *reading.facts]
    causes = diagnose(known)
    if any(cause.kind.fault for cause in causes) or review(known, causes, reading.gaps).unexplained:
        return "alarm"
    return "note" if any(cause.key != "planned-restart" for cause in causes) else "silent"


@pytest.mark.parametrize("row", rows(FAULTS))
def test_faults_are_classified_and_raise_an_alarm(row):
    kind, subject, line = row.split(" ", 2)
    reading = whole(journal([(3500, line)]))
    (event,) = (event for log in reading.facts if isinstance(log, NodeLog) for event in log.events)
    assert (event.kind.value, event.interface or event.peer or "-") == (kind, subject)
    assert outcome(reading) == "alarm"


@pytest.mark.parametrize(
    ("line", "expected"),
    [
        (line, expected)
        for table, expected in ((UNEXPLAINED, "alarm"), (WARNINGS, "note"), (HARMLESS, "silent"))
        for line in rows(table)
    ],
)
def test_other_messages_are_visible_unless_they_are_harmless(line, expected):
    text = journal([(0, line)])
    assert outcome(whole(text)) == expected
    assert expected == "silent" or outcome(read(text)) == "alarm"


@pytest.mark.parametrize(
    ("entries", "hours", "expected"),
    [
        ([RUNNING, (900, HANG)], 1, "alarm"),
        ([RUNNING, (900, HANG)], 48, "note"),
        ([RUNNING, (900, HANG.replace("eno1", "eno9"))], 1, "note"),
        ([(0, BOOT), (30, HANG)], 1, "alarm"),
        ([RUNNING, (900, DOWN)], 1, "alarm"),
        ([RUNNING, (900, DOWN), (905, UP)], 1, "note"),
        ([(900, DOWN), (905, UP)], 1, "alarm"),
        (
            [RUNNING, *((at + 5 * i, line) for at in (900, 1000, 1100) for i, line in enumerate((DOWN, UP)))],
            1,
            "alarm",
        ),
        ([(0, BOOT), *((at, NO_PARTNER.replace("bond0", "eno1")) for at in range(9, 900, 30))], 1, "alarm"),
    ],
)
def test_a_kernel_fault_without_an_incident_is_an_alarm_while_it_may_matter(entries, hours, expected):
    layout = ClusterLayout(nodes=(ConfiguredNode(nodeid="1", name="n1", addresses=((0, "10.0.0.1"),)),))
    address = HostAddress(where="n1", interface="eno1", address="10.0.0.1/24")
    interfaces = [Interface(where="n1", name=name, flags=("UP", "LOWER_UP")) for name in ("eno1", "eno9")]
    assert outcome(whole(journal(entries), hours), layout, address, *interfaces) == expected


NOISY_BOOT = [
    BOOT,
    "kernel: ACPI Error: AE_NOT_FOUND, While resolving a named reference package element",
    f"kernel: r8169 {PCI}: can't disable ASPM; OS doesn't have ASPM control",
    DOWN,
    NO_PARTNER,
    UP,
]


def test_a_reboot_is_silent():
    stop = [
        "systemd-logind[3]: The system will reboot now!",
        "corosync[7]: [MAIN  ] Node was shut down by a signal",
        "pmxcfs[5]: [confdb] crit: cmap_track_delete nodelist failed: 9",
        "corosync-qdevice[9]: Can't dispatch votequorum messages",
        "kernel: bond0: now running without any active interface!",
    ]
    assert outcome(whole(journal([RUNNING, *enumerate(stop, 100), *enumerate(NOISY_BOOT, 300)]))) == "silent"


def test_pacemaker_reports_a_clean_departure_as_a_lost_node():
    lost = "pacemaker-controld[9]:  notice: Node n2 state is now lost"
    left = "corosync[7]: [TOTEM ] A new membership (1.9) was formed. Members left: 2"
    back = "corosync[7]: [TOTEM ] A new membership (1.d) was formed. Members joined: 2"
    done = "corosync[7]: [MAIN  ] Completed service synchronization, ready to provide service."
    assert outcome(whole(journal([RUNNING, (99, lost), (100, left), (200, back), (200, done)]))) == "silent"


@pytest.mark.parametrize(("later", "expected"), [([], "silent"), ([DOWN], "alarm")])
def test_plain_dmesg_output_is_evaluated_by_uptime(later, expected):
    entries = [*enumerate(NOISY_BOOT), *enumerate(later, 90000)]
    text = "".join(f"[{at:5}.000000] {line.removeprefix('kernel: ')}\n" for at, line in entries)
    assert outcome(whole(text)) == expected


def test_a_reset_after_a_carrier_loss_does_not_prove_a_hang():
    reset = f"kernel: ixgbe {PCI} eno1: Reset adapter"
    lines = [DOWN, reset, "corosync[7]: [KNET  ] link: host: 2 link: 0 is down"]
    causes = diagnose(whole(journal(enumerate(lines))).facts)
    assert causes[0].key == "link-down"
    assert all(cause.doubtful for cause in causes if cause.key == "adapter-hang")


def test_a_discarded_advertisement_is_explained_by_its_reason():
    lines = ["(VI_1) received an invalid passwd!", "bogus VRRP packet received on eth0 !!!"]
    assert read(journal((0, f"Keepalived_vrrp[9]: {line}") for line in lines)).gaps == ()
