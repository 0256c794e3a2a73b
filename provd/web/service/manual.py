"""The manual. Requests select an entry of a dictionary, and never become a path."""

import trio
from quart import Blueprint, Response

from provd.domain.errors import NotFound
from provd.manual.pages import START, attachments, pages
from provd.web.rendering import Pages


def blueprint(dashboard: Pages) -> Blueprint:
    routes = Blueprint("manual", __name__)
    routes.register_error_handler(NotFound, dashboard.missing)

    @routes.get("/manual")
    @routes.get("/manual/<name>")
    async def show_page(name: str = START) -> Response:
        page = dashboard.open("service/manual.html")
        return page.draw(**await trio.to_thread.run_sync(read, name))

    @routes.get("/manual/files/<path:path>")
    async def show_file(path: str) -> Response:
        file = (await trio.to_thread.run_sync(attachments)).get(path)
        if file is None:
            raise NotFound(f"the manual has no file {path}")
        content_type = "image/png" if file.suffix == ".png" else "text/plain; charset=utf-8"
        return Response(await trio.Path(file).read_bytes(), content_type=content_type)

    return routes


def read(name: str) -> dict[str, object]:
    from provd.manual.html import address_of, render  # loads the parser only if it is needed

    if (page := pages().get(name)) is None:
        raise NotFound(f"the manual has no page {name}")
    contents = [(address_of(one), "Overview" if one.name == START else one.title) for one in pages().values()]
    return {"title": "Manual" if name == START else page.title, "text": render(page), "contents": contents}
