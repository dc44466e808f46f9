"""Emulated hosts, routers and host firewalls."""
