"""Planning of devices, ports, links, VLANs and routes."""
