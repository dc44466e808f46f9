"""The needs that are evaluated only in OLD and NEW, because no step loses quorum through them."""
