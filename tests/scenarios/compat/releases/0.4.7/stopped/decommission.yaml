at: 1798202170
members:
- pve1
- pve2
- pve3
guests: {}
maintenance: []
rows: |
  INSERT INTO "activity" VALUES(1,'2026-12-25T12:36:02.577+00:00','access.token_created','info','token environment with the role admin set by the configuration',NULL,'',NULL,NULL,NULL);
  INSERT INTO "activity" VALUES(2,'2026-12-25T12:36:03.565+00:00','image.imported','info','token environment imported proxmox-ve_9.2-1 (Proxmox VE 9.2-1, 0 MiB), now the default image',NULL,'',NULL,NULL,NULL);
  INSERT INTO "activity" VALUES(3,'2026-12-25T12:36:04.213+00:00','host.registered','info','pve3 registered by token environment: 02:00:00:00:01:03, NUC',1,'pve3',NULL,NULL,NULL);
  INSERT INTO "activity" VALUES(4,'2026-12-25T12:36:04.726+00:00','host.script_fetched','info','127.0.0.1 fetched its boot script: local_disk',1,'pve3',NULL,NULL,NULL);
  INSERT INTO "activity" VALUES(5,'2026-12-25T12:36:09.169+00:00','host.leaves','info','removal from cluster and inventory started by token environment',1,'pve3',1,NULL,NULL);
  INSERT INTO "activity" VALUES(6,'2026-12-25T12:36:10.076+00:00','cluster.released','info','the other members have quorum without pve3: it can leave',1,'pve3',1,NULL,NULL);
  INSERT INTO "cluster_members" VALUES('pve3','127.77.1.3','E1:90:01:E2:18:61:E5:86:FF:A9:AF:04:FB:29:8E:C9:E8:71:C3:9B:77:21:CF:EB:6A:B0:C3:92:57:F1:79:8B','[]','2026-12-25T12:36:06.399+00:00');
  INSERT INTO "cluster_members" VALUES('pve2','127.77.0.2','90:CD:33:12:F9:6B:F8:76:62:3C:E2:BD:5A:B1:2B:55:9B:61:30:30:06:52:0A:62:5D:13:98:43:98:25:43:8A','[]','2026-12-25T12:36:06.399+00:00');
  INSERT INTO "cluster_members" VALUES('pve1','127.77.0.1','F5:48:4B:9E:5A:00:A1:9B:B6:21:92:CA:2B:03:B2:86:70:4B:60:BB:42:D8:90:4C:95:08:38:D4:64:34:4B:56','[]','2026-12-25T12:36:06.399+00:00');
  INSERT INTO "departures" VALUES(1,'pve3',3,1,0,0,'released','stay');
  INSERT INTO "hosts" VALUES(1,'pve3','02:00:00:00:01:03','nuc','{}','registered','2026-12-25T12:36:04.213+00:00','2026-12-25T12:36:04.213+00:00',NULL,NULL,'[]',NULL,NULL,'');
  INSERT INTO "identities" VALUES(1,'{"uuid": "", "serials": ["BTAN000103"], "product": "", "links": [], "disks": []}',1,NULL);
  INSERT INTO "images" VALUES(1,'proxmox-ve_9.2-1','pve','9.2-1','90d0b82d20417d4d22ff00341e03b52a10642dad1e4865d6116185f1da064931',67584,67584,'dd2a3152696db442b42f773b10f9cadba16cc94d25cce9b8fb1fe1621fc4d5ff','2026-12-25T12:36:03.565+00:00',1);
  INSERT INTO "locks" VALUES('host/1',1,'2026-12-25T12:36:09.169+00:00');
  INSERT INTO "locks" VALUES('cluster',1,'2026-12-25T12:36:10.076+00:00');
  INSERT INTO "operations" VALUES(1,1,'pve3','decommission','token environment','2026-12-25T12:36:09.169+00:00',NULL,'',NULL,NULL,NULL,NULL,NULL,NULL,0,NULL,NULL,'[]','[]','',0,NULL);
  INSERT INTO "sign_in_links" VALUES(X'4886062C7ED32033B358F1F7D87A3E1BF822C0412CBB2D0B5C711AE2F8E8CF92','2026-12-25T12:36:03.024+00:00','2026-12-26T12:36:03.024+00:00',NULL,'','admin');
  INSERT INTO "tokens" VALUES(1,'environment',X'024B40AD3357F070262380735F84602FB64DF53182C82F8F0A84E1A76D693C8F','2026-12-25T12:36:02.577+00:00','2026-12-25T12:36:03.102+00:00',NULL,'admin',NULL);
  DELETE FROM "sqlite_sequence";
  INSERT INTO "sqlite_sequence" VALUES('operations',1);
  INSERT INTO "sqlite_sequence" VALUES('sessions',0);
  INSERT INTO "sqlite_sequence" VALUES('tokens',1);
  INSERT INTO "sqlite_sequence" VALUES('activity',6);
  INSERT INTO "sqlite_sequence" VALUES('images',1);
  INSERT INTO "sqlite_sequence" VALUES('hosts',1);
