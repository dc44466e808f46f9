"""Assumptions for passes that a race or a random value could reverse."""
