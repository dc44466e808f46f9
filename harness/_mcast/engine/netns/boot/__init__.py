"""Nodes that boot the systemd of their image."""
