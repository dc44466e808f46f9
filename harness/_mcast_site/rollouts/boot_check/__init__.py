"""Check a change by booting the hosts of a site with their own files."""
