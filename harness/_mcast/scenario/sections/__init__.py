"""The pydantic models for the sections of a scenario file."""
