-- The last registration of each host that the inventory has accepted.
CREATE TABLE inventory_deliveries (
    host_id           INTEGER PRIMARY KEY REFERENCES hosts (id) ON DELETE CASCADE,
    hardware_id       TEXT NOT NULL,
    delivered_at      TEXT NOT NULL
) STRICT;
INSERT INTO inventory_deliveries
SELECT hosts.id, coalesce(hardware_id, 'mac-' || mac), max(at)
  FROM hosts JOIN activity ON host_id = hosts.id
 WHERE event = 'inventory.told'
 GROUP BY hosts.id;
