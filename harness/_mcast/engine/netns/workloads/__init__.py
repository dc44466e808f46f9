"""Traffic, probe tools and packet captures on the hosts of a lab."""
