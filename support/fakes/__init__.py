"""Stand-ins for backends, switches, networks and operating systems."""
