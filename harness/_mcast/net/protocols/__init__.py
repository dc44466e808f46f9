"""Protocol state machines that take frames and timestamps and return the actions to perform.

They use only the standard library, perform no I/O and never read a clock.
"""
