"""Run one trial of a replica: restore hosts in new namespaces, and observe probes or daemons on them."""
