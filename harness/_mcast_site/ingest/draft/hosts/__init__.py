"""The interfaces and bridges of the hosts in a draft scenario."""
