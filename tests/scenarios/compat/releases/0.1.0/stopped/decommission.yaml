at: 1798202537
members:
- pve1
- pve2
- pve3
guests: {}
maintenance: []
rows: |
  INSERT INTO "activity" VALUES(1,'2026-12-25T12:42:14.736+00:00','image.imported','info','token environment imported proxmox-ve_9.2-1 (Proxmox VE 9.2-1, 0 MiB): it is the default now',NULL,'',NULL,NULL,NULL);
  INSERT INTO "activity" VALUES(2,'2026-12-25T12:42:14.947+00:00','host.registered','info','pve3 registered by token environment: 02:00:00:00:01:03, NUC',1,'pve3',NULL,NULL,NULL);
  INSERT INTO "activity" VALUES(3,'2026-12-25T12:42:15.300+00:00','host.script_fetched','info','127.0.0.1 fetched its boot script: local_disk (nothing changes: registered)',1,'pve3',NULL,'registered','registered');
  INSERT INTO "activity" VALUES(4,'2026-12-25T12:42:17.130+00:00','host.leaves','info','token environment wants pve3 out of the cluster and the inventory',1,'pve3',1,NULL,NULL);
  INSERT INTO "activity" VALUES(5,'2026-12-25T12:42:17.471+00:00','cluster.released','info','the others can do without pve3: it may leave now',1,'pve3',1,NULL,NULL);
  INSERT INTO "cluster_members" VALUES('pve3','127.77.1.3','A5:42:57:AB:06:F6:90:C9:D1:A7:9A:D3:33:35:4C:95:64:49:CD:D0:8C:7F:33:C6:8F:B9:1B:EF:D8:4F:40:4A','[]','2026-12-25T12:42:17.076+00:00');
  INSERT INTO "cluster_members" VALUES('pve2','127.77.0.2','BA:2B:66:77:42:63:B0:43:C3:4C:69:27:BC:5B:C9:E2:4A:D2:56:48:C9:AD:34:52:AF:F5:07:37:BB:15:90:55','[]','2026-12-25T12:42:17.076+00:00');
  INSERT INTO "cluster_members" VALUES('pve1','127.77.0.1','48:73:1D:65:90:F0:D6:D0:43:B9:F4:30:DC:E8:2C:4A:0F:8B:28:53:E1:71:60:3F:20:81:DB:E0:75:E4:FB:73','[]','2026-12-25T12:42:17.076+00:00');
  INSERT INTO "departures" VALUES(1,'pve3',3,1,0,0,'released');
  INSERT INTO "hosts" VALUES(1,'pve3','02:00:00:00:01:03','nuc','{}','registered','2026-12-25T12:42:14.947+00:00','2026-12-25T12:42:14.947+00:00',NULL,NULL,'[]',NULL);
  INSERT INTO "images" VALUES(1,'proxmox-ve_9.2-1','pve','9.2-1','c6fc51761c3af89c4cbc5f829d542d77cd7cbb42ab0e535fc15d687adb18b49c',802816,802816,'e278d8914181ab64edc815c09663e6015c139efb7b9faa15098cbd9108656c9a','2026-12-25T12:42:14.736+00:00',1);
  INSERT INTO "locks" VALUES('host/1',1,'2026-12-25T12:42:17.130+00:00');
  INSERT INTO "locks" VALUES('cluster',1,'2026-12-25T12:42:17.195+00:00');
  INSERT INTO "operations" VALUES(1,1,'pve3','decommission','token environment','2026-12-25T12:42:17.130+00:00',NULL,'',NULL,NULL,NULL,NULL,NULL,NULL,NULL,0,NULL,NULL);
  INSERT INTO "sign_in_links" VALUES(X'005CBCE536EB5AD2AE78B0FF283306506A816B2F9F38163A25431E2B7DA7752F','2026-12-25T12:42:14.517+00:00','2026-12-26T12:42:14.517+00:00',NULL);
  INSERT INTO "tokens" VALUES(1,'environment',X'428F959768D84666A91608AF00BC45F9F4F261BB45E9CB87637796DF1A83E573','2026-12-25T12:42:14.509+00:00','2026-12-25T12:42:14.678+00:00',NULL);
  DELETE FROM "sqlite_sequence";
  INSERT INTO "sqlite_sequence" VALUES('operations',1);
  INSERT INTO "sqlite_sequence" VALUES('tokens',1);
  INSERT INTO "sqlite_sequence" VALUES('images',1);
  INSERT INTO "sqlite_sequence" VALUES('activity',5);
  INSERT INTO "sqlite_sequence" VALUES('hosts',1);
