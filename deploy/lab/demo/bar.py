"""The bar above the dashboard. provd loads this module as its extension, and guards its routes."""

import os
from pathlib import Path

from jinja2 import StrictUndefined, Template
from markupsafe import Markup
from quart import Quart, Response, g, request

from deploy.lab.demo.mailbox import Mailbox
from deploy.lab.demo.steps import MORTAL, Step, Wish
from provd.domain.roles import Role

HERE = Path(__file__).parent
TYPES = {"css": "text/css", "js": "text/javascript"}
HEAD = Markup(
    '<link rel="stylesheet" href="/extension/bar.css"><script type="module" src="/extension/bar.js"></script>'
)


def install(app: Quart) -> None:
    mailbox = Mailbox(Path(os.environ["PROVD_LAB"]))
    template = Template((HERE / "bar.html").read_text(), autoescape=True, undefined=StrictUndefined)
    files = {ending: (HERE / f"bar.{ending}").read_text() for ending in TYPES}

    def bar(page: str) -> Markup:
        step = mailbox.step()
        if wish := mailbox.wish():
            step = Step(f"The disk of {MORTAL} is dying…" if wish == Wish.DIE else "One moment…")
        return Markup(template.render(step=step, page=page, may_act=g.visitor.role.includes(Role.OPERATE)))

    @app.before_request
    async def add_bar() -> None:
        if "visitor" in g and g.route.page:
            g.banner = HEAD + bar(request.path)

    @app.get("/extension/bar")
    async def show_bar() -> str:
        return bar(request.args.get("page", ""))

    @app.get("/extension/bar.<any(css, js):ending>")
    async def show_file(ending: str) -> Response:
        return Response(files[ending], mimetype=TYPES[ending])

    @app.post("/extension/wishes/<wish>")
    async def ask(wish: str) -> str:
        mailbox.ask(wish)
        return await show_bar()
