"""The real shells that an owner may have given to root, as parameters of a test."""

import pytest

from support.tiers import needs

LOGIN_SHELLS = [pytest.param(name, marks=needs(name)) for name in ("bash", "zsh", "fish")]
