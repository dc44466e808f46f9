"""Parsers for the files that only Proxmox VE has, such as those of its firewall and SDN."""
