"""`provd manual`"""

import click


@click.command()
@click.argument("page", required=False)
def manual(page: str | None) -> None:
    """Read the manual. Without PAGE, list its pages."""
    from provd.manual.pages import pages

    known = pages()
    if page is None:
        width = max(map(len, known))
        click.echo("\n".join(f"{one.name:{width}}  {one.title}" for one in known.values()))
    elif found := known.get(page.removesuffix(".md")):
        click.echo_via_pager(found.text)
    else:
        raise click.BadParameter(f"there is no page {page!r}. `provd manual` lists them", param_hint="PAGE")
