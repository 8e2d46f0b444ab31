"""Tests record speed but never assert it: the limits are in tests/bench/limits."""
import os


def measure(name: str, value: float) -> None:
    """Appends the measurement to the file $VXC_MEASUREMENTS, if that is set."""
    path = os.environ.get("VXC_MEASUREMENTS")
    if path:
        with open(path, "a", encoding="utf-8") as file:
            file.write(f"{name} {value}\n")
