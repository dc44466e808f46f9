"""The time encodings of IGMPv3 and MLDv2: literal for small values and floating-point for large ones.

A floating-point code has a leading 1 bit, a 3-bit exponent and a mantissa. The mantissa has 4 bits in
IGMPv3's max response code and in both protocols' query interval code, and 12 bits in MLDv2's max response
code. Values are integers in the field's unit and are rounded up if they cannot be represented exactly.
Follows RFC 9776 sections 4.1.1 and 4.1.7 and RFC 9777 sections 5.1.3 and 5.1.9.
"""

from __future__ import annotations

import math
from dataclasses import dataclass

_LONGEST_EXPONENT, _SMALLEST_SHIFT = 7, 3


@dataclass(frozen=True, slots=True)
class TimeCode:
    """A time encoding with the given number of mantissa bits."""

    mantissa_bits: int

    @property
    def floating_from(self) -> int:
        """The smallest time value that is encoded in floating-point form.

        The same number is also the bit mask for the leading bit of an encoded value, which marks the
        floating-point form.
        """
        return 1 << self.mantissa_bits + _SMALLEST_SHIFT

    @property
    def max_value(self) -> int:
        """The largest value that can be encoded."""
        return (2 << self.mantissa_bits) - 1 << _LONGEST_EXPONENT + _SMALLEST_SHIFT

    def encode(self, units: int) -> int:
        """Encode a time, given in the field's units, as an IGMPv3 or MLDv2 time code.

        The time is rounded up to a representable value. Raises ValueError if the time is out of range.
        """
        if not 0 <= units <= self.max_value:
            msg = (
                f"a time code of {self.mantissa_bits + 4} bits can "
                f"represent 0 to {self.max_value} units, got "
                f"{units}"
            )
            raise ValueError(msg)
        if units < self.floating_from:
            return units
        exponent = 0
        while (mantissa := -(-units >> exponent + _SMALLEST_SHIFT)) >= 2 << self.mantissa_bits:
            exponent += 1
        return self.floating_from | exponent << self.mantissa_bits | mantissa & self._mantissa_mask

    def decode(self, code: int) -> int:
        """Return the time that an IGMPv3 or MLDv2 time code represents, in the field's units."""
        if code < self.floating_from:
            return code
        mantissa = code & self._mantissa_mask | 1 << self.mantissa_bits
        exponent = code >> self.mantissa_bits & _LONGEST_EXPONENT
        return mantissa << exponent + _SMALLEST_SHIFT

    @property
    def _mantissa_mask(self) -> int:
        return (1 << self.mantissa_bits) - 1


SHORT = TimeCode(4)
LONG = TimeCode(12)


def whole_units(seconds: float, per_second: int) -> int:
    """Convert seconds to a whole number of units, with ``per_second`` units in one second.

    The result is rounded up after floating-point error has been removed.
    """
    return math.ceil(round(seconds * per_second, 6))
