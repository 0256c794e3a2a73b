"""The firmware and iPXE of a simulated machine."""
