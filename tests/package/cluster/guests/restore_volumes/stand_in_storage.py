"""A `pvesm` for the restore script."""

PVESM = """\
case "$1" in
    list) ls volumes | sed -n "/^$2:/p";;
    free) rm "volumes/$2";;
    status) echo "$3 lvmthin active 1000 990 10 99%";;
esac
"""


def volumes(node):
    return {path.name for path in (node.root / "volumes").iterdir()}
