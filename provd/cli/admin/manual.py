"""`provd manual`: lists, shows and searches the pages of the manual."""

import click

from provd.cli.errors import Failed
lazy from provd.admin.manual.pages import pages, text_of
lazy from provd.admin.manual.search import search


@click.command()
@click.argument("page", required=False)
@click.option("--search", "query", metavar="WORDS", help="List the sections that have these words.")
def manual(page: str | None, query: str | None) -> None:
    """Read the manual. Without PAGE, list its pages."""
    known = pages()
    name = (page or "").removesuffix(".md")
    if query is not None:
        print_matches(f"{query} {name}".strip())
    elif page is None:
        width = max(map(len, known))
        click.echo("\n".join(f"{entry.name:{width}}  {entry.title}" for entry in known.values()))
    elif text := text_of(name):
        click.echo_via_pager(text)
    else:
        advice = "`provd manual` lists them, and `provd manual --search WORDS` searches them"
        raise click.BadParameter(f"there is no page {page!r}. {advice}", param_hint="PAGE")


def print_matches(query: str) -> None:
    """Search the manual, and print each matching section with an excerpt.

    Raises `Failed` if there is none.
    """
    if not (matches := search(query)):
        raise Failed(f"The manual has nothing on {query!r}. `provd manual` lists its pages")
    for match in matches:
        click.secho(f"{match.section.title} (provd manual {match.section.page.name})", bold=True)
        excerpt = " ".join(word for word, _ in match.excerpt)
        click.echo(click.wrap_text(excerpt, initial_indent="  ", subsequent_indent="  "))
