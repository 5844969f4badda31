"""Parses the units of a scenario that `kdrill` has already validated."""

import re

SECONDS = {"ns": 1e-9, "us": 1e-6, "ms": 1e-3, "s": 1, "m": 60, "h": 3600, "d": 86400}
FACTORS = {"": 1, "k": 10**3, "m": 10**6, "g": 10**9, "t": 10**12}
FACTORS |= {"ki": 2**10, "mi": 2**20, "gi": 2**30, "ti": 2**40}


def seconds(text: str) -> float:
    """Reads `"1m30s"`."""
    parts = re.findall(r"([\d._]+) *([a-z]+)", text.replace("µ", "u"))
    return sum(float(number) * SECONDS[unit] for number, unit in parts)


def amount(value: str | float) -> float:
    """Reads a size in bytes, a rate in bytes per second, or a record rate such as `"20k"`."""
    pattern = r"([\d._]+(?:e[-+]?\d+)?) *([kmgt]i?)?(bit|b)?(?:/s)?"
    match = re.fullmatch(pattern, str(value).lower())
    if not match:
        raise ValueError(f"cannot read `{value}` as a size or a rate")
    number, prefix, unit = match.groups()
    return float(number) * FACTORS[prefix or ""] / (8 if unit == "bit" else 1)
