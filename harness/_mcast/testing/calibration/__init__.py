"""Measure the multicast behaviour of a switch from outside, and describe it in a profile.

``bench`` provides probes and scheduling, ``trials`` and ``procedure`` send the stimuli and fill in the
``observations``, and ``timers`` and ``inference`` derive profile values from them. These modules perform no
I/O. ``driver`` runs a procedure on real interfaces, and ``profile_file`` formats the result.
"""
