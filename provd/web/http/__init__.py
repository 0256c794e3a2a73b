"""The HTTP machinery that all routes share: servers, TLS, sign-in, request checks, errors and OpenAPI.

The pages and endpoints of each subject are in the other subpackages of `provd.web`, and `provd.web.app`
registers them.
"""
