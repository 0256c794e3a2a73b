"""The judge, on small systems that exist only as data."""

from types import SimpleNamespace

import pytest

from components.nodes.judge import judge
from components.nodes.survey import File, Package, System

DIRECTORY = File("d")
EMPTY = System({"/opt": DIRECTORY})
APP = System({"/opt": DIRECTORY, "/opt/app": DIRECTORY, "/opt/app/a": File(), "/opt/app/b": File()})
HALF = System({path: file for path, file in APP.files.items() if path != "/opt/app/b"})


def verdict(old, new, fresh=EMPTY, **lists):
    forecast = SimpleNamespace(**{kind: [SimpleNamespace(names=names)] for kind, names in lists.items()})
    return [f"{finding.kind} {finding.subject}" for finding in judge(old, fresh, new, forecast)]


@pytest.mark.parametrize(
    ("lists", "expected"),
    [
        ({}, ["unannounced /opt/app/b"]),
        ({"lost": ["/opt/app/b (2 MiB (or more))"]}, []),
        ({"archived": ["/opt/app/ (2 MiB)"], "comes_back": ["/opt/app/a"]}, []),
        ({"archived": ["/opt/app/"]}, ["false loss /opt/app/a"]),
        ({"changes": ["/opt/app"]}, ["unannounced /opt/app/b"]),
        ({"lost": ["/opt/ap/"]}, ["unannounced /opt/app/b"]),
        ({"comes_back": ["/opt/app/"]}, ["false promise /opt/app/b"]),
        ({"comes_back": ["/opt/app/"], "lost": ["/opt/app/b"]}, []),
        (
            {"comes_back": ["/opt/app/a", "/opt/app/b"], "lost": ["/opt/app/"]},
            ["false loss /opt/app/", "false promise /opt/app/b"],
        ),
        ({"lost": ["/opt/app/a", "/opt/app/b"]}, ["false loss /opt/app/a"]),
        ({"lost": ["/opt/app/b"], "archived": ["/opt/app/b"]}, ["in two lists /opt/app/b"]),
        ({"lost": ["/"]}, ["false loss /opt/app/a", "too coarse /"]),
    ],
)
def test_the_most_specific_name_decides(lists, expected):
    assert verdict(APP, HALF, **lists) == expected


def test_a_loss_is_not_false_if_a_new_installation_has_the_same():
    assert verdict(APP, APP, fresh=APP, lost=["/opt/app/"]) == []


@pytest.mark.parametrize(
    "file",
    [
        File("l"),
        File(content="1"),
        File(mode=0o600),
        File(owner="a:b"),
        File(attributes=("x",)),
        File(hard_links=("/b",)),
    ],
)
def test_each_property_of_a_file_counts(file):
    assert verdict(System({"/a": file}), System({"/a": File()}), comes_back=["/a"]) == ["false promise /a"]


def test_reads_names_with_escapes_and_parentheses():
    old = System({"/a\nb": File(), "/caf\udce9": File(), "/c (1)": File(), "/c": File()})
    assert verdict(old, System(), lost=["/a\\nb", "/caf\\udce9", "/c (1)"]) == ["unannounced /c"]


def test_a_package_announces_only_its_intact_files_and_its_own_dependencies():
    automatic = Package(manual=False)
    old = System(
        files={"/usr/bin/app": File(), "/etc/app.conf": File()},
        packages={"app": Package(), "other": Package(), "libapp": automatic, "libshared": automatic},
        needed_by={"libapp": {"app"}, "libshared": {"app", "other"}},
        owners={"/usr/bin/app": {"app"}, "/etc/app.conf": set()},
    )
    new = System(packages={"other": Package()})
    assert verdict(old, new, lost=["app"]) == ["unannounced /etc/app.conf", "unannounced libshared"]


@pytest.mark.parametrize("package", [Package("2.0"), Package(hold=True), Package(manual=False)])
def test_a_package_comes_back_with_its_version_and_marks(package):
    old = System(packages={"app": package})
    new = System(packages={"app": Package()})
    assert verdict(old, new, comes_back=["app"]) == ["false promise app"]
    assert verdict(old, new, comes_back=["app"], changes=["app (as the installer has it)"]) == []


def test_a_built_file_may_differ_only_with_its_source():
    old = System({"/etc/aliases": File(content="1"), "/etc/aliases.db": File(content="1")})
    stale = System({**old.files, "/etc/aliases.db": File()})
    assert verdict(old, stale, comes_back=["/etc/aliases"]) == ["unannounced /etc/aliases.db"]
    assert verdict(old, System(dict.fromkeys(old.files, File())), lost=["/etc/aliases"]) == []


def test_an_account_is_announced_by_its_name():
    old = System(facts={("user", "alice"): "1000", ("group", "alice"): "1000", ("group", "shares"): "1001"})
    assert verdict(old, System(), lost=["alice"]) == ["unannounced shares"]


def test_a_file_of_the_owner_must_not_be_among_the_usual_ones():
    usual = SimpleNamespace(lost=[SimpleNamespace(names=["/opt/app/"], is_usual=True)])
    assert [(finding.kind, finding.subject) for finding in judge(APP, EMPTY, HALF, usual)] == [
        ("hidden", "/opt/app/b")
    ]
