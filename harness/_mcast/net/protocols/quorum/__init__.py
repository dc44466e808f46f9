"""Corosync's quorum service (votequorum) and its quorum device (qdevice and qnetd), without I/O."""
