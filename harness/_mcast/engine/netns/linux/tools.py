"""The location of the installed programs that a lab runs."""

PATH = "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin"
"""The search path for the tools. An unprivileged user's PATH often lacks the sbin directories."""
