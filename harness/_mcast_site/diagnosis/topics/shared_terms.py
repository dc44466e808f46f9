"""Groups of cause keys, and remarks on evidence, that the causes of several topics share."""

NO_MULTICAST = ("snooping-without-querier", "all-multicast-filtered", "switches-keep-groups-apart")
UNREACHABLE = ("qdevice-no-vote", "node-absent", "node-deaf", "node-mute")
STARTUP = ("corosync-stopped", "on-loopback")
COINCIDES = "the message coincides with the failure"
UNCERTAIN = "the logs do not tie the message to a failure of this node"
