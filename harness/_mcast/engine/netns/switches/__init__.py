"""Emulated switches, Linux bridges, Open vSwitch, bonds and VXLANs."""
