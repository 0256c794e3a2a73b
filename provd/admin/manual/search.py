"""Finds the sections of the manual that best match some words."""

import math
import re
from collections import Counter
from collections.abc import Iterator, Mapping
from functools import cache
from itertools import pairwise

from attrs import frozen

from provd.admin.manual.html import anchor, parser, plain_text
from provd.admin.manual.pages import START, Page, pages

MOST_MATCHES = 15
EXCERPT_WORDS = 36
ABOUT_THE_PROJECT = (START, "benchmarks", "changelog", "development", "tested")
"""These pages mention every subject, so they rank below those that explain one."""
QUESTION_WORDS = "am can did do does how I me my should what when where which why"
"""They are rare in a manual, but say nothing about the subject."""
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
    "router gateway opnsense pfsense openwrt",
    "login sign",
)
"""Each also finds the others of its line, which count half."""


@frozen
class Section:
    page: Page
    title: str
    anchor: str
    """Empty for the top of the page."""
    paragraphs: list[str]
    weights: Counter[str]
    """How often it has each stem. Those of titles count several times."""


@frozen
class Match:
    section: Section
    excerpt: list[tuple[str, bool]]
    """Each word, and whether the reader has asked for it."""


def search(query: str) -> list[Match]:
    """The best come first. Rare words count most, so that a whole question works too."""
    sections = _sections()
    stems = [one for one in _stems(query) if one not in _stems(QUESTION_WORDS)] or _stems(query)
    alike = {stem: _alike(stem) for stem in stems}
    counts = {stem: sum(not alike[stem].isdisjoint(one.weights) for one in sections) for stem in stems}
    rarity = {stem: math.log(1 + len(sections) / count) for stem, count in counts.items() if count}

    def score(section: Section) -> float:
        # This is BM25: repetitions count less and less, and a long section needs more of them.
        weights, needed = section.weights, 0.6 + section.weights.total() / 300
        hits = {stem: (weights[stem] + sum(weights[it] for it in alike[stem])) / 2 for stem in rarity}
        found = sum(rarity[it] * hits[it] / (hits[it] + needed) for it in rarity)
        return found / 2 if section.page.name in ABOUT_THE_PROJECT else found

    best = sorted(filter(score, sections), key=score, reverse=True)[:MOST_MATCHES]
    marked = {it: rarity[stem] for stem in rarity for it in alike[stem]}
    return [Match(one, _excerpt(one, marked)) for one in best]


def _alike(stem: str) -> set[str]:
    return next((set(stems) for stems in map(_stems, SYNONYMS) if stem in stems), {stem})


def _excerpt(section: Section, rarity: Mapping[str, float]) -> list[tuple[str, bool]]:
    def worth(text: str) -> float:
        return sum(rarity.get(stem, 0) for stem in sorted(set(_stems(text))))

    words = max(section.paragraphs, key=worth, default="").split()
    rarest = words.index(max(words, key=worth)) if words else 0
    start = 0 if rarest < EXCERPT_WORDS else rarest - EXCERPT_WORDS // 2
    end = start + EXCERPT_WORDS
    shown = ["…"] * (start > 0) + words[start:end] + ["…"] * (end < len(words))
    return [(word, worth(word) >= max(rarity.values()) / 2) for word in shown]


def _stems(text: str) -> list[str]:
    """`update`, `updates`, `updated` and `updating` have the same stem."""
    words = re.findall(r"[^\W_]+", re.sub(r"\blog(?:s|ged|ging)? in\b", "login", text.lower()))
    return [re.sub(r"(?<=...)(?:ings?|ies|ied|ed|es|e|y|(?<!s)s)$", "", word) for word in words]


@cache
def _sections() -> list[Section]:
    return [section for page in pages().values() for section in _split(page)]


def _split(page: Page) -> Iterator[Section]:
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
        yield Section(page, title, name, paragraphs, Counter(stems))
