"""The former name of the filter for /etc/hosts."""

from multicast_harness._internal.secrets import FILE_FORMATS

scrub_hosts = FILE_FORMATS["/etc/hosts"]
