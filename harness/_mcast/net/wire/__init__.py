"""Stateless codecs that convert between bytes and protocol messages.

The codecs use only the standard library. They perform no I/O and do not read the clock.
"""
