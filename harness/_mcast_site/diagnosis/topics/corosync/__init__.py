"""Causes in the configuration, links and membership of corosync."""
