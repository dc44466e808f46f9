"""Drafts a scenario from configurations. Switch settings are taken from the input and the rest is inferred.

Drafting first extracts the neighbour tables and firewall rules that accompany the configurations. It then
determines the cluster's VLAN and nodes, the path from each node's address to its links, the switch ports at
which those links end, and the links between the switches.

The resulting ``Draft`` is written as a scenario file whose comments give the source of each fact and list the
assumptions. A re-import updates that file and preserves the user's edits.
"""
