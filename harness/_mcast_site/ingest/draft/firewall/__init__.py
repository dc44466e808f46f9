"""The host firewalls of a draft scenario."""
