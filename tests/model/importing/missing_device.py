"""Output of a node that lacks a device."""

NO_DEVICE = "corosync-qdevice-tool: Can't connect to QDevice socket (is QDevice running?): No such file\n"
