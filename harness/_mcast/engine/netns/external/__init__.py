"""Safe access to interfaces of this host that are cabled to a real switch."""
