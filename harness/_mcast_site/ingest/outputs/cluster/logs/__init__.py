"""Parsing of corosync, kernel and cluster service logs into events for the incident timeline."""
