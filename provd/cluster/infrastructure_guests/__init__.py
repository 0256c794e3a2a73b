"""The steps of a replacement whose dead node had servers among its guests."""
