"""The manual. Requests select an entry of a dictionary, and never become a path."""

import trio
from quart import Blueprint, Response, request

from provd.admin.manual.pages import START, attachments, chapters, pages
from provd.domain.errors import NotFound
from provd.web.rendering import Pages
lazy from provd.admin.manual.html import address_of, render  # loads the parser only if it is needed
lazy from provd.admin.manual.search import search

LONGEST_QUERY = 200


def blueprint(dashboard: Pages) -> Blueprint:
    """Return the routes that serve the manual's pages, its search and its attached files."""
    routes = Blueprint("manual", __name__)
    routes.register_error_handler(NotFound, dashboard.missing)

    @routes.get("/manual")
    @routes.get("/manual/<name>")
    async def show_page(name: str = START) -> Response:
        page = dashboard.open("service/manual.html")
        query = request.args.get("q", "").strip()[:LONGEST_QUERY]
        return page.draw(**await trio.to_thread.run_sync(read, name, query))

    @routes.get("/manual/files/<path:path>")
    async def show_file(path: str) -> Response:
        file = (await trio.to_thread.run_sync(attachments)).get(path)
        if file is None:
            raise NotFound(f"the manual has no file {path}")
        content_type = "image/png" if file.suffix == ".png" else "text/plain; charset=utf-8"
        return Response(await trio.Path(file).read_bytes(), content_type=content_type)

    return routes


def read(name: str, query: str) -> dict[str, object]:
    """Return the template values for the manual page `name`: its HTML, the chapters and the search results.

    Raises `NotFound` if there is no such page.
    """
    if (page := pages().get(name)) is None:
        raise NotFound(f"the manual has no page {name}")
    return {
        "title": "Manual" if name == START else page.title,
        "text": render(page),
        "chapters": chapters(),
        "addresses": {other.name: address_of(other) for other in pages().values()},
        "query": query,
        "matches": search(query) if query else [],
    }
