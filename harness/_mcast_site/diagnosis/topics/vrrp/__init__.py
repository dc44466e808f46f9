"""Causes in VRRP routers that run keepalived."""
