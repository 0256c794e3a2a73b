"""The manual that is installed with provd: finding, rendering and searching its pages.

The text of the pages is in `deploy/docs`, and the routes that serve them are in `provd.web.admin`.
"""
