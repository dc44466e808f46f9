"""Passive analysis of the IGMP, MLD, PIM and multicast data traffic seen on an interface.

``Listener`` turns frames into events and a summary. It uses no I/O or clock, and its memory use is bounded.
Events and summaries can be formatted as text or converted to JSON data.
"""
