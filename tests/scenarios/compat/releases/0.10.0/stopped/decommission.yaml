at: 1799145824
members:
- pve1
- pve2
- pve3
guests: {}
maintenance: []
rows: |
  INSERT INTO "activity" VALUES(1,'2027-01-05T10:43:41.439+00:00','access.token_created','info','token environment with the role admin set by the configuration',NULL,'',NULL,NULL,NULL,'');
  INSERT INTO "activity" VALUES(2,'2027-01-05T10:43:41.584+00:00','image.imported','info','token environment imported proxmox-ve_9.2-1 (Proxmox VE 9.2-1, 0 MiB), now the default image',NULL,'',NULL,NULL,NULL,'');
  INSERT INTO "activity" VALUES(3,'2027-01-05T10:43:41.863+00:00','cluster.host_key_pinned','info','pinned the host key SHA256:np2m3738L9HBlM2zHggHI+enKIfW08CXq6faLYR2/YY of pve1 at the first SSH connection; to accept another one, run `provd cluster forget pve1`',NULL,'',NULL,NULL,NULL,'');
  INSERT INTO "activity" VALUES(4,'2027-01-05T10:43:41.872+00:00','cluster.host_key_pinned','info','pinned the host key SHA256:pYdNwiAJxvEy5+QqUuREitOCeL6fEJS3t2d3R0GvkWs of pve2 at the first SSH connection; to accept another one, run `provd cluster forget pve2`',NULL,'',NULL,NULL,NULL,'');
  INSERT INTO "activity" VALUES(5,'2027-01-05T10:43:42.228+00:00','host.registered','info','pve3 registered by token environment: 02:00:00:00:01:03, NUC',1,'pve3',NULL,NULL,NULL,'');
  INSERT INTO "activity" VALUES(6,'2027-01-05T10:43:42.587+00:00','host.script_fetched','info','127.0.0.1 fetched its boot script: local_disk',1,'pve3',NULL,NULL,NULL,'');
  INSERT INTO "activity" VALUES(7,'2027-01-05T10:43:43.872+00:00','cluster.host_key_pinned','info','pinned the host key SHA256:9KrvwelV6pJLPPaNv+Yy7rxFWHAhJnguaPzFV2nly40 of pve3 at the first SSH connection; to accept another one, run `provd cluster forget pve3`',NULL,'',NULL,NULL,NULL,'');
  INSERT INTO "activity" VALUES(8,'2027-01-05T10:43:44.358+00:00','host.leaves','info','removal from cluster and inventory started by token environment',1,'pve3',1,NULL,NULL,'');
  INSERT INTO "activity" VALUES(9,'2027-01-05T10:43:44.822+00:00','cluster.released','info','the other nodes have quorum without pve3: it can leave',1,'pve3',1,NULL,NULL,'');
  INSERT INTO "baselines" VALUES(1,'{"certificate": "57:41:D4:C6:93:F9:73:50:06:B2:2A:14:47:60:4E:18:DD:89:D0:FD:A3:60:F4:FF:C8:75:94:A1:3A:39:A1:B7", "host_keys": ["ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIJ5Z6EzvmjMId/5diwjRAfdV3K1+PaCDntimWu+faxC3"], "guests": []}');
  INSERT INTO "cluster_certificates" VALUES('10:05:DF:1E:91:81:E1:17:90:50:3F:82:11:74:33:C6:CE:67:E0:E1:44:A7:65:A4:27:CB:F6:A9:0C:03:A6:5D');
  INSERT INTO "cluster_certificates" VALUES('57:41:D4:C6:93:F9:73:50:06:B2:2A:14:47:60:4E:18:DD:89:D0:FD:A3:60:F4:FF:C8:75:94:A1:3A:39:A1:B7');
  INSERT INTO "cluster_certificates" VALUES('41:57:BB:65:6D:BA:FA:D5:C7:6D:7B:E5:53:5D:E7:3C:09:21:95:9B:56:09:1D:8E:FA:0A:9E:92:CE:E0:68:72');
  INSERT INTO "cluster_members" VALUES('pve3','127.77.1.3','57:41:D4:C6:93:F9:73:50:06:B2:2A:14:47:60:4E:18:DD:89:D0:FD:A3:60:F4:FF:C8:75:94:A1:3A:39:A1:B7','["ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIJ5Z6EzvmjMId/5diwjRAfdV3K1+PaCDntimWu+faxC3"]','2027-01-05T10:43:41.763+00:00');
  INSERT INTO "cluster_members" VALUES('pve2','127.77.0.2','41:57:BB:65:6D:BA:FA:D5:C7:6D:7B:E5:53:5D:E7:3C:09:21:95:9B:56:09:1D:8E:FA:0A:9E:92:CE:E0:68:72','["ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIDIzVy9GnGOX0yPjiji/jYNAg4Nl/ssUZrynCy9TDzuJ"]','2027-01-05T10:43:41.763+00:00');
  INSERT INTO "cluster_members" VALUES('pve1','127.77.0.1','10:05:DF:1E:91:81:E1:17:90:50:3F:82:11:74:33:C6:CE:67:E0:E1:44:A7:65:A4:27:CB:F6:A9:0C:03:A6:5D','["ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIHuuL+8OdKhhpo4LQ3Or25beR+b3JYG2Onubj1nVYYc7"]','2027-01-05T10:43:41.763+00:00');
  INSERT INTO "departures" VALUES(1,'pve3',3,1,0,0,'released','stay');
  INSERT INTO "duties" VALUES('tasks','','2027-01-05T10:43:41.499+00:00',NULL,NULL,NULL,0,'');
  INSERT INTO "duties" VALUES('judge','','2027-01-05T10:43:41.499+00:00','2027-01-05T10:43:41.505+00:00','2027-01-05T10:43:41.505+00:00',NULL,0,'');
  INSERT INTO "duties" VALUES('threads','','2027-01-05T10:43:41.499+00:00',NULL,NULL,NULL,0,'');
  INSERT INTO "duties" VALUES('images','','2027-01-05T10:43:41.498+00:00',NULL,NULL,NULL,0,'');
  INSERT INTO "duties" VALUES('survey','','2027-01-05T10:43:41.498+00:00',NULL,NULL,NULL,0,'');
  INSERT INTO "duties" VALUES('update_news','','2027-01-05T10:43:41.494+00:00','2027-01-05T10:43:41.494+00:00','2027-01-05T10:43:41.494+00:00',NULL,0,'');
  INSERT INTO "duties" VALUES('certificates','','2027-01-05T10:43:41.499+00:00','2027-01-05T10:43:41.524+00:00','2027-01-05T10:43:41.524+00:00',NULL,0,'');
  INSERT INTO "duties" VALUES('verification','','2027-01-05T10:43:41.505+00:00','2027-01-05T10:43:41.525+00:00','2027-01-05T10:43:41.525+00:00',NULL,0,'');
  INSERT INTO "duties" VALUES('saved_files','','2027-01-05T10:43:41.505+00:00','2027-01-05T10:43:41.524+00:00','2027-01-05T10:43:41.524+00:00',NULL,0,'');
  INSERT INTO "duties" VALUES('history','','2027-01-05T10:43:41.499+00:00','2027-01-05T10:43:41.524+00:00','2027-01-05T10:43:41.524+00:00',NULL,0,'');
  INSERT INTO "duties" VALUES('watch','','2027-01-05T10:43:41.499+00:00','2027-01-05T10:43:44.659+00:00','2027-01-05T10:43:44.659+00:00',NULL,0,'');
  INSERT INTO "hosts" VALUES(1,'pve3','02:00:00:00:01:03','nuc','{}','registered','2027-01-05T10:43:42.228+00:00','2027-01-05T10:43:42.228+00:00',NULL,NULL,'[]',NULL,NULL,'',NULL,NULL,NULL);
  INSERT INTO "identities" VALUES(1,'{"uuid": "", "serials": ["BTAN000103"], "product": "", "links": [], "disks": []}',1,NULL,0);
  INSERT INTO "images" VALUES(1,'proxmox-ve_9.2-1','pve','9.2-1','90d0b82d20417d4d22ff00341e03b52a10642dad1e4865d6116185f1da064931',67584,67584,'dd2a3152696db442b42f773b10f9cadba16cc94d25cce9b8fb1fe1621fc4d5ff','2027-01-05T10:43:41.584+00:00',1);
  INSERT INTO "locks" VALUES('host/1',1,'2027-01-05T10:43:44.358+00:00');
  INSERT INTO "locks" VALUES('cluster',1,'2027-01-05T10:43:44.822+00:00');
  INSERT INTO "member_machines" VALUES('pve2','lab','["127.77.0.2"]','{"uuid": "", "serials": [], "product": "", "links": [{"name": "eno1", "mac": "02:00:00:00:ee:02", "is_volatile": false}], "disks": []}','2027-01-05T10:43:42.124+00:00',0);
  INSERT INTO "member_machines" VALUES('pve1','lab','["127.77.0.1"]','{"uuid": "", "serials": [], "product": "", "links": [{"name": "eno1", "mac": "02:00:00:00:ee:01", "is_volatile": false}], "disks": []}','2027-01-05T10:43:42.165+00:00',0);
  INSERT INTO "member_machines" VALUES('pve3','lab','["127.77.1.3"]','{"uuid": "9f1c2b00-5d3a-4c86-9be1-020000000103", "serials": ["G6AN000103", "BTAN000103"], "product": "NUC13ANHi5", "links": [{"name": "enp2s0", "mac": "02:00:00:00:01:03", "is_volatile": false}, {"name": "wlp0s20f3", "mac": "12:00:00:00:01:03", "is_volatile": false}], "disks": []}','2027-01-05T10:43:44.128+00:00',0);
  INSERT INTO "network_boots" VALUES('02:00:00:00:01:03');
  INSERT INTO "node_history" VALUES('pve1','2027-01-05T10:43:44.655+00:00','2027-01-05T10:43:44.655+00:00','online');
  INSERT INTO "node_history" VALUES('pve2','2027-01-05T10:43:44.655+00:00','2027-01-05T10:43:44.655+00:00','online');
  INSERT INTO "node_history" VALUES('pve3','2027-01-05T10:43:44.655+00:00','2027-01-05T10:43:44.655+00:00','online');
  INSERT INTO "node_readings" VALUES('pve1','{"contact": "online", "refusal": "", "away_since": null, "silent_since": null, "offline_since": null, "expected": false, "is_locked_out": false, "announced": null, "quorate": true, "ha_maintenance": false, "degraded": [], "pools_at": null, "pools_error": "", "has_pools": false, "boot_gap": null, "qdevice": null, "release": "", "guests": []}');
  INSERT INTO "node_readings" VALUES('pve2','{"contact": "online", "refusal": "", "away_since": null, "silent_since": null, "offline_since": null, "expected": false, "is_locked_out": false, "announced": null, "quorate": true, "ha_maintenance": false, "degraded": [], "pools_at": null, "pools_error": "", "has_pools": false, "boot_gap": null, "qdevice": null, "release": "", "guests": []}');
  INSERT INTO "node_readings" VALUES('pve3','{"contact": "online", "refusal": "", "away_since": null, "silent_since": null, "offline_since": null, "expected": false, "is_locked_out": false, "announced": null, "quorate": true, "ha_maintenance": false, "degraded": [], "pools_at": null, "pools_error": "", "has_pools": false, "boot_gap": null, "qdevice": null, "release": "", "guests": []}');
  INSERT INTO "operations" VALUES(1,1,'pve3','decommission','token environment','2027-01-05T10:43:44.358+00:00',NULL,'',NULL,NULL,NULL,NULL,NULL,NULL,0,NULL,NULL,'[]','[]','',0,NULL,0);
  INSERT INTO "own_access" VALUES(1,NULL,NULL);
  INSERT INTO "recovery" VALUES(1,'D830A7376B4628C6',NULL,NULL,0,'',NULL,NULL,'','','[]','[]',NULL,NULL,'[]',NULL,'{}');
  INSERT INTO "safeguards" VALUES(1,0,0,1,'','',NULL,'',0,NULL,NULL);
  INSERT INTO "sign_in_links" VALUES(X'A079639F03515CF2AF1CD9F7D69E44CE5F818D9CF855588273611A4D173A7389','2027-01-05T10:43:41.510+00:00','2027-01-06T10:43:41.510+00:00',NULL,'','admin');
  INSERT INTO "steps" VALUES(1,6,'boot_live','Boot the live system','live',0,NULL,NULL,NULL,'',NULL,0,0);
  INSERT INTO "steps" VALUES(1,7,'confirm_disks','Verify machine and disks','live',0,NULL,NULL,NULL,'',NULL,0,0);
  INSERT INTO "steps" VALUES(1,8,'erase','Erase the disks','erase',0,NULL,NULL,NULL,'',NULL,0,0);
  INSERT INTO "steps" VALUES(1,3,'leave_for_good','Leave the cluster','leaving',1,NULL,NULL,NULL,'',NULL,0,0);
  INSERT INTO "steps" VALUES(1,4,'leave_ha_rules','Remove from HA rules','inventory',1,NULL,NULL,NULL,'',NULL,0,0);
  INSERT INTO "steps" VALUES(1,5,'leave_inventory','Remove from the inventory','inventory',1,NULL,NULL,NULL,'',NULL,0,0);
  INSERT INTO "steps" VALUES(1,1,'move_guests','Migrate its guests away','turn',0,NULL,NULL,NULL,'',NULL,0,0);
  INSERT INTO "steps" VALUES(1,2,'release','Wait until the cluster can do without it','turn',1,'2027-01-05T10:43:44.358+00:00',NULL,NULL,'',8,0,0);
  INSERT INTO "steps" VALUES(1,0,'start_maintenance','Start HA maintenance','turn',0,NULL,NULL,NULL,'',NULL,0,0);
  INSERT INTO "tokens" VALUES(1,'environment',X'549B1623142A0FC92E7113125107BEE10B984F63681B84C4738E550E78AD13E0','2027-01-05T10:43:41.439+00:00','2027-01-05T10:43:41.524+00:00',NULL,'admin',NULL);
  DELETE FROM "sqlite_sequence";
  INSERT INTO "sqlite_sequence" VALUES('operations',1);
  INSERT INTO "sqlite_sequence" VALUES('sessions',0);
  INSERT INTO "sqlite_sequence" VALUES('snapshots',0);
  INSERT INTO "sqlite_sequence" VALUES('tokens',1);
  INSERT INTO "sqlite_sequence" VALUES('activity',9);
  INSERT INTO "sqlite_sequence" VALUES('images',1);
  INSERT INTO "sqlite_sequence" VALUES('hosts',1);
