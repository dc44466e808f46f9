"""The links between namespaces, and their impairments."""
