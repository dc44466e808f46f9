"""Groups of cause keys, and remarks on evidence, that the causes of several topics share."""

NO_MULTICAST = ("snooping-without-querier", "all-multicast-filtered", "switches-keep-groups-apart")
UNREACHABLE = ("qdevice-no-vote", "node-absent", "node-deaf", "node-mute")
STARTUP = ("corosync-stopped", "on-loopback")
COINCIDES = "the message coincides with the failure"
UNCERTAIN = "the logs do not tie the message to a failure of this node"
CUMULATIVE = "the counters are cumulative, so the fault is current only if they are still increasing"
UNICAST_HEARTBEATS = "kronosnet monitors its links with unicast packets"
ALL_ISOLATED = "the nodes are running but do not receive each other's messages"
UNICAST_ARRIVED = "corosync still received the token, which is sent by unicast"
