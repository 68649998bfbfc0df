"""Lets `scripts/test --full` leave out what has passed with the same inputs."""
