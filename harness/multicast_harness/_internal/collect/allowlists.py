"""The former name of the filter for /etc/hosts."""

from ..secrets import FILE_FORMATS

scrub_hosts = FILE_FORMATS["/etc/hosts"]
