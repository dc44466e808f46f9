"""Programs that run as separate processes on the nodes of a lab.

Every node starts them, so they import only the standard library and each other.
"""
