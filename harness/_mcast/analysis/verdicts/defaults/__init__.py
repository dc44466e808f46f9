"""Decide which unverified vendor defaults can affect a verdict."""
