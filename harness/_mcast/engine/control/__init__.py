"""The client side of persistent labs, and the code that clients share with the lab daemon.

This package uses only the standard library, so that ``mcast exec`` adds little to the start-up time of the
program that it runs. The daemon side is part of the netns backend.
"""
