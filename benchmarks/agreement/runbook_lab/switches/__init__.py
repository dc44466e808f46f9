"""Switches: an interpreter for each family of command lines, and the Linux bridge that they control."""
