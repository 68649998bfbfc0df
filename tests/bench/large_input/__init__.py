"""The inputs that `sizes.py` sends to a node."""
