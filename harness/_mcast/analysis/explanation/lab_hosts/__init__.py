"""Explanations for hosts whose state only a lab knows, because commands or programs have configured it."""
