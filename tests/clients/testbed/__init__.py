"""What the Python suites share. It needs only the standard library, and ../README.md lists its modules."""
