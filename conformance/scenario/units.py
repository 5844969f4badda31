"""Parses the units of a scenario that `kdrill` has already validated."""

import re

SPELLINGS = {
    "ns": 1e-9,
    "us µs μs microsecond microseconds": 1e-6,
    "ms msec millis millisecond milliseconds": 1e-3,
    "s sec secs second seconds": 1,
    "m min mins minute minutes": 60,
    "h hr hrs hour hours": 3600,
    "d day days": 86400,
}
SECONDS = {unit: it for names, it in SPELLINGS.items() for unit in names.split()}
FACTORS = {"": 1, "k": 10**3, "m": 10**6, "g": 10**9, "t": 10**12}
FACTORS |= {"ki": 2**10, "mi": 2**20, "gi": 2**30, "ti": 2**40}


def seconds(text: str) -> float:
    """Reads `"1m30s"`."""
    parts = re.findall(r"([\d._]+) *([a-zµμ]+)", text.lower())
    return sum(float(number) * SECONDS[unit] for number, unit in parts)


def amount(value: str | float) -> float:
    """Reads a size in bytes, a rate in bytes per second, or a record rate such as `"20k"`."""
    pattern = r"([\d._]+(?:e[-+]?\d+)?) *([kmgt]i?)?(bit|bytes?|b)?(?:/s|/sec|ps)?"
    match = re.fullmatch(pattern, str(value).strip(), re.IGNORECASE)
    if not match:
        raise ValueError(f"cannot read `{value}` as a size or a rate")
    number, prefix, unit = match.groups("")
    # `Mb` is a megabit, but `mib` is a mebibyte.
    is_bits = unit == "bit" or (unit == "b" and not prefix.endswith("i"))
    return float(number) * FACTORS[prefix.lower()] / (8 if is_bits else 1)
