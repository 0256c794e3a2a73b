"""Finds the sections of the manual that best match some words."""

import math
import re
from collections import Counter
from collections.abc import Iterator, Mapping
from functools import cache
from itertools import pairwise

from attrs import frozen

from provd.admin.manual.html import anchor, parser, plain_text
from provd.admin.manual.pages import CONTENTS, START, ManualPage, pages

MOST_MATCHES = 15
EXCERPT_WORDS = 36
ABOUT_THE_PROJECT = (START, CONTENTS, "alerts", "api", "changelog", "command-line", "tested")
"""These pages mention every subject, so they rank below those that explain one."""
QUESTION_WORDS = "am can did do does how I me my should what when where which why"
"""Words that a search ignores. They are rare in a manual, but say nothing about the subject."""
SYNONYMS = (
    "guest vm vms container lxc ct cts",
    "restart reboot",
    "erase wipe",
    "disk ssd hdd nvme",
    "dead died dies",
    "notification notify alert alarm",
    "address ip",
    "repository repo",
    "configuration config",
    "remove delete",
    "undo rollback revert",
    "stuck hang frozen",
    "pxe netboot",
    "router gateway opnsense pfsense openwrt",
    "login sign",
)
"""Groups of synonyms. Each word also finds the others of its line, which count half."""


@frozen
class ManualSection:
    """The part of a page under one heading, which is the unit of the search."""

    page: ManualPage
    title: str
    anchor: str
    """The anchor of its heading, or an empty text for the top of the page."""
    paragraphs: list[str]
    weights: Counter[str]
    """How often it has each stem. Those of titles count several times."""


@frozen
class SearchHit:
    section: ManualSection
    excerpt: list[tuple[str, bool]]
    """Each word, and whether the reader has asked for it."""


def search(query: str) -> list[SearchHit]:
    """Return the sections that match the query, best first, each with an excerpt.

    Rare words count most, so that a whole question works too.
    """
    sections = _sections()
    stems = [stem for stem in _stems(query) if stem not in _stems(QUESTION_WORDS)] or _stems(query)
    alike = {stem: _with_synonyms(stem) for stem in stems}
    counts = {
        stem: sum(not alike[stem].isdisjoint(section.weights) for section in sections) for stem in stems
    }
    rarity = {stem: math.log(1 + len(sections) / count) for stem, count in counts.items() if count}

    def score(section: ManualSection) -> float:
        """Return the BM25 relevance of the section for the query. Pages about the project count half."""
        # This is BM25: repetitions count less and less, and a long section needs more of them.
        weights = section.weights
        needed = 0.6 + section.weights.total() / 300
        hits = {
            stem: (weights[stem] + sum(weights[synonym] for synonym in alike[stem])) / 2 for stem in rarity
        }
        total = sum(rarity[stem] * hits[stem] / (hits[stem] + needed) for stem in rarity)
        return total / 2 if section.page.name in ABOUT_THE_PROJECT else total

    best = sorted(filter(score, sections), key=score, reverse=True)[:MOST_MATCHES]
    marked = {synonym: rarity[stem] for stem in rarity for synonym in alike[stem]}
    return [SearchHit(section, _excerpt(section, marked)) for section in best]


def _with_synonyms(stem: str) -> set[str]:
    return next((set(stems) for stems in map(_stems, SYNONYMS) if stem in stems), {stem})


def _excerpt(section: ManualSection, rarity: Mapping[str, float]) -> list[tuple[str, bool]]:
    """Return up to `EXCERPT_WORDS` words of the section's best paragraph, each with whether to highlight it.

    `rarity` is the weight of each stem that was searched for.
    """

    def worth(text: str) -> float:
        """Return the total weight of the distinct searched stems in the text."""
        return sum(rarity.get(stem, 0) for stem in sorted(set(_stems(text))))

    words = max(section.paragraphs, key=worth, default="").split()
    rarest = words.index(max(words, key=worth)) if words else 0
    start = 0 if rarest < EXCERPT_WORDS else rarest - EXCERPT_WORDS // 2
    end = start + EXCERPT_WORDS
    shown = (["…"] if start > 0 else []) + words[start:end] + (["…"] if end < len(words) else [])
    return [(word, worth(word) >= max(rarity.values()) / 2) for word in shown]


def _stems(text: str) -> list[str]:
    """Return the lowercase stem of each word.

    `update`, `updates`, `updated` and `updating` have the same stem.
    """
    words = re.findall(r"[^\W_]+", re.sub(r"\blog(?:s|ged|ging)? in\b", "login", text.lower()))
    return [re.sub(r"(?<=...)(?:ings?|ies|ied|ed|es|e|y|(?<!s)s)$", "", word) for word in words]


@cache
def _sections() -> list[ManualSection]:
    return [section for page in pages().values() for section in _split(page)]


def _split(page: ManualPage) -> Iterator[ManualSection]:
    """Yield the sections of a page, one for each heading, with their paragraphs and stem counts."""
    parts: list[tuple[str, str, list[str]]] = [(page.title, "", [])]
    for before, token in pairwise(parser().parse(page.text)):
        paragraphs = parts[-1][2]
        if before.type == "heading_open":
            parts += [] if before.tag == "h1" else [(plain_text(token), anchor(token), [])]
        elif before.type in ("td_open", "th_open"):
            paragraphs[-1] = " · ".join(filter(None, (paragraphs[-1], plain_text(token))))
        elif token.type in ("inline", "fence", "tr_open"):
            paragraphs.append(plain_text(token) or token.content)
    for title, name, paragraphs in parts:
        stems = _stems(" ".join(paragraphs)) + 5 * _stems(title) + 2 * _stems(page.title)
        yield ManualSection(page, title, name, paragraphs, Counter(stems))
