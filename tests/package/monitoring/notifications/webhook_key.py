"""The signing key of a webhook."""

import base64
import secrets

KEY = secrets.token_bytes(32)
SECRET = f"whsec_{base64.b64encode(KEY).decode()}"
