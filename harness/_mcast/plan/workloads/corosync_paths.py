"""The path of corosync's configuration, which a lab needs without loading the cluster modules."""

CONFIG_FILE = "/etc/corosync/corosync.conf"
