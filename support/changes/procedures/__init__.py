"""Procedures from the guides of Proxmox VE and Red Hat, each in a correct and a mistaken version."""
