"""Seeded edits of the addresses and VLANs of a site, as files and as commands for a kernel."""
