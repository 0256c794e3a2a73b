at: 1798202260
members:
- pve1
- pve2
guests: {}
maintenance: []
rows: |
  INSERT INTO "activity" VALUES(1,'2026-12-25T12:37:38.826+00:00','access.token_created','info','token environment with the role admin set by the configuration',NULL,'',NULL,NULL,NULL);
  INSERT INTO "activity" VALUES(2,'2026-12-25T12:37:39.686+00:00','image.imported','info','token environment imported proxmox-ve_9.2-1 (Proxmox VE 9.2-1, 0 MiB), now the default image',NULL,'',NULL,NULL,NULL);
  INSERT INTO "activity" VALUES(3,'2026-12-25T12:37:39.780+00:00','host.registered','info','pve3 registered by token environment: 02:00:00:00:01:03, NUC',1,'pve3',NULL,NULL,NULL);
  INSERT INTO "activity" VALUES(4,'2026-12-25T12:37:40.397+00:00','wipe.started','info','wipe started by token environment',1,'pve3',1,NULL,NULL);
  INSERT INTO "cluster_members" VALUES('pve2','127.77.0.2','9A:A3:EB:C9:24:55:F3:ED:3D:A2:11:BA:FF:17:10:FA:3E:C1:81:01:A0:65:7E:62:D7:FE:72:FC:71:CC:92:DB','[]','2026-12-25T12:37:40.116+00:00');
  INSERT INTO "cluster_members" VALUES('pve1','127.77.0.1','7E:B1:3C:44:96:56:CD:FB:1E:EE:30:66:68:37:96:9E:D1:24:78:90:C1:58:62:E1:C2:55:BC:F2:0A:B2:1C:AD','[]','2026-12-25T12:37:40.116+00:00');
  INSERT INTO "hosts" VALUES(1,'pve3','02:00:00:00:01:03','nuc','{}','registered','2026-12-25T12:37:39.780+00:00','2026-12-25T12:37:39.780+00:00',NULL,NULL,'[]',NULL,NULL,'');
  INSERT INTO "identities" VALUES(1,'{"uuid": "", "serials": ["BTAN000103"], "product": "", "links": [], "disks": []}',1,NULL);
  INSERT INTO "images" VALUES(1,'proxmox-ve_9.2-1','pve','9.2-1','90d0b82d20417d4d22ff00341e03b52a10642dad1e4865d6116185f1da064931',67584,67584,'dd2a3152696db442b42f773b10f9cadba16cc94d25cce9b8fb1fe1621fc4d5ff','2026-12-25T12:37:39.686+00:00',1);
  INSERT INTO "locks" VALUES('host/1',1,'2026-12-25T12:37:40.397+00:00');
  INSERT INTO "operations" VALUES(1,1,'pve3','wipe','token environment','2026-12-25T12:37:40.397+00:00',NULL,'',NULL,NULL,NULL,NULL,NULL,NULL,0,NULL,1,'[]','[]','',0,NULL);
  INSERT INTO "sign_in_links" VALUES(X'F3946A5E0FE6CA4223164D1C901D2027B2F1956C09BBCC3D7E46AC1E9F189B06','2026-12-25T12:37:39.319+00:00','2026-12-26T12:37:39.319+00:00',NULL,'','admin');
  INSERT INTO "tokens" VALUES(1,'environment',X'024B40AD3357F070262380735F84602FB64DF53182C82F8F0A84E1A76D693C8F','2026-12-25T12:37:38.826+00:00','2026-12-25T12:37:39.390+00:00',NULL,'admin',NULL);
  INSERT INTO "wipes" VALUES(1,'{"disks": [], "offered_at": "2026-12-25T12:37:40.397+00:00", "offered_until": "2026-12-25T13:22:40.397+00:00", "machine": null, "boot": "", "ordered_at": null, "heard_at": null, "interrupted": false, "provd": ""}');
  DELETE FROM "sqlite_sequence";
  INSERT INTO "sqlite_sequence" VALUES('operations',1);
  INSERT INTO "sqlite_sequence" VALUES('sessions',0);
  INSERT INTO "sqlite_sequence" VALUES('tokens',1);
  INSERT INTO "sqlite_sequence" VALUES('activity',4);
  INSERT INTO "sqlite_sequence" VALUES('images',1);
  INSERT INTO "sqlite_sequence" VALUES('hosts',1);
