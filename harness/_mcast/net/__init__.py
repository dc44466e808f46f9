"""Packet codecs, protocol state machines and sockets. This package uses only the standard library."""
