"""Lets a `FakeRoot` answer provd's question for the times in the headers of backup files."""

PERL = 'case "$2" in *VmaHeader*) cat "$PROVD_ROOT/run/backup-times" ;; *) exit 1 ;; esac'
"""The body of its program `perl`. Any other script fails."""


def put_times(node, rows):
    """Give each file in these rows of a storage's content the time that its row has."""
    node.put("run/backup-times", "".join(f"{row['ctime']}\t{row['ctime']}\t{row['volid']}\n" for row in rows))
