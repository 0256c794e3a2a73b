at: 1798404140
members:
- pve1
- pve2
- pve3
guests: {}
maintenance: []
rows: |
  INSERT INTO "activity" VALUES(1,'2026-12-27T20:42:01.375+00:00','access.token_created','info','token environment with the role admin set by the configuration',NULL,'',NULL,NULL,NULL);
  INSERT INTO "activity" VALUES(2,'2026-12-27T20:42:03.983+00:00','image.imported','info','token environment imported proxmox-ve_9.2-1 (Proxmox VE 9.2-1, 0 MiB), now the default image',NULL,'',NULL,NULL,NULL);
  INSERT INTO "activity" VALUES(3,'2026-12-27T20:42:05.920+00:00','cluster.host_key_pinned','info','pinned the host key SHA256:S0S+KQR7ldphKv/TPntmCKyG6/It5/+GlEJSzET+n5c of pve2 at the first SSH connection; to accept another one, run `provd cluster forget pve2`',NULL,'',NULL,NULL,NULL);
  INSERT INTO "activity" VALUES(4,'2026-12-27T20:42:05.921+00:00','cluster.host_key_pinned','info','pinned the host key SHA256:EOJxrGwIA2+5vgQY1+4VgWcRrTkP5VvLZTbNCzYjOi0 of pve1 at the first SSH connection; to accept another one, run `provd cluster forget pve1`',NULL,'',NULL,NULL,NULL);
  INSERT INTO "activity" VALUES(5,'2026-12-27T20:42:08.088+00:00','host.registered','info','pve3 registered by token environment: 02:00:00:00:01:03, NUC',1,'pve3',NULL,NULL,NULL);
  INSERT INTO "activity" VALUES(6,'2026-12-27T20:42:08.905+00:00','host.script_fetched','info','127.0.0.1 fetched its boot script: local_disk',1,'pve3',NULL,NULL,NULL);
  INSERT INTO "activity" VALUES(7,'2026-12-27T20:42:09.779+00:00','node.seen','info','pve3 is offline.',1,'pve3',NULL,NULL,NULL);
  INSERT INTO "activity" VALUES(8,'2026-12-27T20:42:09.779+00:00','cluster.changed','warning','cluster node pve3 is offline',NULL,'',NULL,NULL,NULL);
  INSERT INTO "activity" VALUES(9,'2026-12-27T20:42:13.983+00:00','cluster.host_key_pinned','info','pinned the host key SHA256:IOhe9JLFBk+mSxkHf09LO4HJz9kp/fzs5a8WJk4k228 of pve3 at the first SSH connection; to accept another one, run `provd cluster forget pve3`',NULL,'',NULL,NULL,NULL);
  INSERT INTO "activity" VALUES(10,'2026-12-27T20:42:16.219+00:00','host.leaves','info','removal from cluster and inventory started by token environment',1,'pve3',1,NULL,NULL);
  INSERT INTO "activity" VALUES(11,'2026-12-27T20:42:19.771+00:00','cluster.released','info','the other nodes have quorum without pve3: it can leave',1,'pve3',1,NULL,NULL);
  INSERT INTO "cluster_certificates" VALUES('42:B3:80:13:A1:C3:16:99:1D:3E:AD:1B:D7:04:40:C6:1F:B0:F9:C6:73:B1:1C:4E:AA:86:85:31:AC:DF:4A:33');
  INSERT INTO "cluster_certificates" VALUES('1D:72:D3:63:C4:45:27:B1:02:F3:BB:E6:00:7C:FB:1B:21:42:B1:3E:26:D3:13:DB:14:3B:5A:AC:72:C2:09:E2');
  INSERT INTO "cluster_certificates" VALUES('36:D2:33:83:11:4A:8C:B5:93:E1:43:6F:6C:BB:A3:99:28:E3:C5:EA:B2:D6:DF:61:91:96:E9:0B:0C:5D:4A:6A');
  INSERT INTO "cluster_members" VALUES('pve3','127.77.1.3','36:D2:33:83:11:4A:8C:B5:93:E1:43:6F:6C:BB:A3:99:28:E3:C5:EA:B2:D6:DF:61:91:96:E9:0B:0C:5D:4A:6A','["ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAII7bC+mXnob9ivH87gjFGDwuo3gm4/JnyFoaXykD7PMP"]','2026-12-27T20:42:05.193+00:00');
  INSERT INTO "cluster_members" VALUES('pve2','127.77.0.2','1D:72:D3:63:C4:45:27:B1:02:F3:BB:E6:00:7C:FB:1B:21:42:B1:3E:26:D3:13:DB:14:3B:5A:AC:72:C2:09:E2','["ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIEMW1qPf2VNluAUmcXz4px0dbERuPSBSEVY3pjOyKKzZ"]','2026-12-27T20:42:05.193+00:00');
  INSERT INTO "cluster_members" VALUES('pve1','127.77.0.1','42:B3:80:13:A1:C3:16:99:1D:3E:AD:1B:D7:04:40:C6:1F:B0:F9:C6:73:B1:1C:4E:AA:86:85:31:AC:DF:4A:33','["ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIGDB0943VG9aI21P6aW8ihI+Ce1XKCII+/a1Z8mCH/pG"]','2026-12-27T20:42:05.193+00:00');
  INSERT INTO "departures" VALUES(1,'pve3',3,1,0,0,'released','stay');
  INSERT INTO "hosts" VALUES(1,'pve3','02:00:00:00:01:03','nuc','{}','registered','2026-12-27T20:42:08.088+00:00','2026-12-27T20:42:08.088+00:00',NULL,NULL,'[]',NULL,NULL,'',NULL);
  INSERT INTO "identities" VALUES(1,'{"uuid": "", "serials": ["BTAN000103"], "product": "", "links": [], "disks": []}',1,NULL,0);
  INSERT INTO "images" VALUES(1,'proxmox-ve_9.2-1','pve','9.2-1','90d0b82d20417d4d22ff00341e03b52a10642dad1e4865d6116185f1da064931',67584,67584,'dd2a3152696db442b42f773b10f9cadba16cc94d25cce9b8fb1fe1621fc4d5ff','2026-12-27T20:42:03.983+00:00',1);
  INSERT INTO "locks" VALUES('host/1',1,'2026-12-27T20:42:16.219+00:00');
  INSERT INTO "locks" VALUES('cluster',1,'2026-12-27T20:42:19.771+00:00');
  INSERT INTO "member_machines" VALUES('pve2','lab','["127.77.0.2"]','{"uuid": "", "serials": [], "product": "", "links": [{"name": "eno1", "mac": "02:00:00:00:ee:02"}], "disks": []}','2026-12-27T20:42:07.907+00:00',0);
  INSERT INTO "member_machines" VALUES('pve1','lab','["127.77.0.1"]','{"uuid": "", "serials": [], "product": "", "links": [{"name": "eno1", "mac": "02:00:00:00:ee:01"}], "disks": []}','2026-12-27T20:42:08.060+00:00',0);
  INSERT INTO "member_machines" VALUES('pve3','lab','["127.77.1.3"]','{"uuid": "9f1c2b00-5d3a-4c86-9be1-020000000103", "serials": ["G6AN000103", "BTAN000103"], "product": "NUC13ANHi5", "links": [{"name": "enp2s0", "mac": "02:00:00:00:01:03"}, {"name": "wlp0s20f3", "mac": "12:00:00:00:01:03"}], "disks": []}','2026-12-27T20:42:15.041+00:00',0);
  INSERT INTO "node_readings" VALUES('pve1','{"contact": "online", "refusal": "", "away_since": null, "expected": false, "announced": null, "quorate": true, "ha_maintenance": false, "degraded": [], "pools_at": null, "pools_error": ""}');
  INSERT INTO "node_readings" VALUES('pve2','{"contact": "online", "refusal": "", "away_since": null, "expected": false, "announced": null, "quorate": true, "ha_maintenance": false, "degraded": [], "pools_at": null, "pools_error": ""}');
  INSERT INTO "node_readings" VALUES('pve3','{"contact": "offline", "refusal": "", "away_since": "2026-12-27T20:42:09.707000+00:00", "expected": false, "announced": null, "quorate": true, "ha_maintenance": false, "degraded": [], "pools_at": null, "pools_error": ""}');
  INSERT INTO "operations" VALUES(1,1,'pve3','decommission','token environment','2026-12-27T20:42:16.219+00:00',NULL,'',NULL,NULL,NULL,NULL,NULL,NULL,0,NULL,NULL,'[]','[]','',0,NULL);
  INSERT INTO "own_access" VALUES(1,NULL,NULL);
  INSERT INTO "recovery" VALUES(1,'41FCD90E41509FCA',NULL,NULL,0,'',NULL,NULL,'','','[]','[]',NULL,NULL,'[]');
  INSERT INTO "safeguards" VALUES(1,0,0,1,'','',NULL,'',0,NULL);
  INSERT INTO "sign_in_links" VALUES(X'A418E70B1092FCE7C64D29370771CA4B07A8911ED111576855F2C32852460232','2026-12-27T20:42:03.416+00:00','2026-12-28T20:42:03.416+00:00',NULL,'','admin');
  INSERT INTO "steps" VALUES(1,6,'boot_live','Boot the live system','live',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(1,7,'confirm_disks','Verify machine and disks','live',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(1,8,'erase','Erase the disks','erase',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(1,3,'leave_for_good','Leave the cluster','leaving',1,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(1,4,'leave_ha_rules','Remove from HA rules','inventory',1,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(1,5,'leave_inventory','Remove from the inventory','inventory',1,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(1,1,'move_guests','Migrate its guests away','turn',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(1,2,'release','Wait until the cluster can do without it','turn',1,'2026-12-27T20:42:16.219+00:00',NULL,NULL,'',10,0);
  INSERT INTO "steps" VALUES(1,0,'start_maintenance','Start HA maintenance','turn',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "tokens" VALUES(1,'environment',X'A37F0B65445253DDBE9B926925AB9FC88A609773E92AA462D9E5B427400AAC90','2026-12-27T20:42:01.375+00:00','2026-12-27T20:42:03.545+00:00',NULL,'admin',NULL);
  DELETE FROM "sqlite_sequence";
  INSERT INTO "sqlite_sequence" VALUES('operations',1);
  INSERT INTO "sqlite_sequence" VALUES('sessions',0);
  INSERT INTO "sqlite_sequence" VALUES('snapshots',0);
  INSERT INTO "sqlite_sequence" VALUES('tokens',1);
  INSERT INTO "sqlite_sequence" VALUES('activity',11);
  INSERT INTO "sqlite_sequence" VALUES('images',1);
  INSERT INTO "sqlite_sequence" VALUES('hosts',1);
