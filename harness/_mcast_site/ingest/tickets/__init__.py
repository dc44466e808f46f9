"""Applies the configuration commands in a change ticket to the running configurations of switches.

An unknown command is added to the configuration and evaluated there. Junos and RouterOS do not save
unconfigured ports, so a port that a ticket puts into service is assumed to exist.

A command is unverified if the device would reject or ignore it, or if it is unknown whether the command
replaces an existing line or adds a second one. A line is also unverified if it may not be meant as a command,
because it follows "#", may belong to a diff, or is quoted in an email.
"""
