"""Reproduce a fault in a replica of the collected hosts, and find its cause and its fix by experiment."""
