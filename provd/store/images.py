"""The imported installer images and the default image."""

import sqlite3
from datetime import datetime

from attrs import frozen

from provd.domain.errors import Conflict, NotFound
from provd.domain.hosts import HostId, OperationId
from provd.domain.provisioning.products import Product
from provd.store.database import Db, timestamp
from provd.store.rows import from_row

_IMAGES = "SELECT * FROM images LEFT JOIN proven_images USING (sha256)"
_PROVE = """
    INSERT INTO proven_images
    SELECT sha256, operations.id, ? FROM images JOIN operations ON images.id = image_id
     WHERE operations.id = ?
    ON CONFLICT DO UPDATE SET operation_id = excluded.operation_id, is_wrong = excluded.is_wrong
"""


@frozen(kw_only=True)
class NewImage:
    """A newly imported image."""

    name: str
    """The name of the image and of its directory, also used in URLs: "proxmox-ve_9.2-1"."""
    product: str
    release: str
    """The release that the ISO states: "9.2-1"."""
    sha256: str
    """SHA-256 of the original ISO, as published by Proxmox."""
    size: int
    """Size of the original ISO in bytes."""
    mode_offset: int
    """Offset of auto-installer-mode.toml in the prepared ISO."""
    prepared_sha256: str
    """SHA-256 of the prepared ISO on disk."""


@frozen(kw_only=True)
class Image(NewImage):
    id: int
    imported_at: datetime
    is_default: bool
    proven_by: OperationId | None = None
    """The last operation that has installed its ISO successfully."""
    refuted_by: OperationId | None = None
    """The test installation in which it has made a wrong system, or has changed the data disk."""


def add(db: Db, image: NewImage, at: datetime) -> Image:
    """Store an image and return it.

    The first image of a product becomes its default. Raises `Conflict` if the name is in use.
    """
    if find(db, image.name) is not None:
        raise Conflict(f"the image {image.name} already exists. Remove it first or use another name")
    cursor = db.execute(
        """INSERT INTO images (name, product, release, sha256, size, mode_offset, prepared_sha256,
                               imported_at, is_default)
           VALUES (?, ?, ?, ?, ?, ?, ?, ?, NOT EXISTS (SELECT 1 FROM images WHERE product = ?))""",
        (
            image.name,
            image.product,
            image.release,
            image.sha256,
            image.size,
            image.mode_offset,
            image.prepared_sha256,
            timestamp(at),
            image.product,
        ),
    )
    return get(db, cursor.lastrowid or 0)


def set_files(db: Db, image_id: int, new: NewImage) -> Image:
    """Update the offset and checksum of an image's prepared ISO after it was imported again.

    Another release of provd may prepare it differently.
    """
    db.execute(
        "UPDATE images SET mode_offset = ?, prepared_sha256 = ? WHERE id = ?",
        (new.mode_offset, new.prepared_sha256, image_id),
    )
    return get(db, image_id)


def get(db: Db, image_id: int) -> Image:
    row = db.execute(f"{_IMAGES} WHERE id = ?", (image_id,)).fetchone()
    if row is None:
        raise NotFound(f"image {image_id} not found")
    return _image_from_row(row)


def find(db: Db, name: str) -> Image | None:
    row = db.execute(f"{_IMAGES} WHERE name = ?", (name,)).fetchone()
    return _image_from_row(row) if row is not None else None


def named(db: Db, name: str) -> Image:
    """Like `find`, but raises `NotFound`."""
    image = find(db, name)
    if image is None:
        raise NotFound(f"image {name} not found")
    return image


def everything(db: Db) -> list[Image]:
    """Return all images, newest first."""
    return [_image_from_row(row) for row in db.execute(f"{_IMAGES} ORDER BY imported_at DESC, id DESC")]


def default(db: Db, product: Product = Product.PVE) -> Image | None:
    """Return the product's default image, or None if it has no images."""
    row = db.execute(f"{_IMAGES} WHERE is_default = 1 AND product = ?", (product,)).fetchone()
    return _image_from_row(row) if row is not None else None


def set_default(db: Db, image_id: int) -> None:
    """Make the image the default of its product."""
    db.execute(
        """UPDATE images SET is_default = 0
            WHERE is_default = 1 AND product = (SELECT product FROM images WHERE id = ?)""",
        (image_id,),
    )
    db.execute("UPDATE images SET is_default = 1 WHERE id = ?", (image_id,))


def remove(db: Db, image_id: int) -> None:
    """Delete the row of an image.

    Raises `Conflict` while an operation uses it, or if it is the default and its product has others.
    """
    image = get(db, image_id)
    user = db.execute(
        "SELECT id, hostname FROM operations WHERE image_id = ? AND outcome IS NULL", (image_id,)
    ).fetchone()
    if user is not None:
        raise Conflict(
            f"{image.name} is being installed on {user['hostname']} (operation {user['id']}). "
            "Wait for the operation or cancel it first"
        )
    if image.is_default and any(other.product == image.product for other in everything(db) if other != image):
        raise Conflict(f"{image.name} is the default image. Set another default first")
    db.execute("DELETE FROM images WHERE id = ?", (image_id,))


def _image_from_row(row: sqlite3.Row) -> Image:
    return from_row(
        row,
        Image,
        proven_by=None if row["is_wrong"] else row["operation_id"],
        refuted_by=row["operation_id"] if row["is_wrong"] else None,
    )


def set_proven(db: Db, operation_id: OperationId) -> None:
    """Record that the image which this operation has installed works.

    That does not outweigh a failed test installation, which checks more.
    """
    db.execute(f"{_PROVE} WHERE NOT is_wrong", (False, operation_id))


def set_tested(db: Db, operation_id: OperationId, *, is_wrong: bool) -> None:
    """Record whether a test installation has found its image to be faulty."""
    db.execute(_PROVE, (is_wrong, operation_id))


def installed(db: Db) -> dict[HostId, Image]:
    """Return the image of each host's last rebuild, if that rebuild has installed it."""
    rows = db.execute(
        f"""SELECT h.id AS host_id, images.* FROM hosts AS h
            CROSS JOIN operations AS o ON o.id =
                  (SELECT id FROM operations WHERE host_id = h.id AND kind = 'rebuild'
                    ORDER BY id DESC LIMIT 1)
            CROSS JOIN ({_IMAGES}) AS images ON images.id = o.image_id
            WHERE EXISTS (SELECT 1 FROM steps
                           WHERE operation_id = o.id AND name = 'install' AND outcome = 'done')
        """
    )
    return {row["host_id"]: _image_from_row(row) for row in rows}
