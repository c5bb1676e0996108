"""Runs the checks of the data that releases have stored. testnet/releases/test starts it.

- `checks` reads a release's checks.txt, and compares a command's JSON with the expected values.
- `release` unpacks a release's data, and runs its steps and commands.
- `browser` uses a desk, `webhook` receives a monitor's events, and `inbox` renews the messages that nodes have stored.
"""
