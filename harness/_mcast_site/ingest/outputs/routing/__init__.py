"""Parsers for the IGMP and MLD status of routers and routing daemons."""
