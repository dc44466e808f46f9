"""Resolution of switch and host settings from profiles and scenario overrides."""
