-- Since when a system of the host has had its option `address`. NULL: none has, so the option is a wish.
ALTER TABLE hosts ADD COLUMN address_used_at TEXT;

UPDATE hosts SET address_used_at = state_since WHERE json_extract(options, '$.address.cidr') LIKE ip || '/%';
