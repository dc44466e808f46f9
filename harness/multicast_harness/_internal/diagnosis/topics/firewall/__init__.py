"""Causes in host firewalls."""
