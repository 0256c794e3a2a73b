at: 1798403926
members:
- pve1
- pve2
guests: {}
maintenance: []
rows: |
  INSERT INTO "activity" VALUES(1,'2026-12-27T20:38:41.913+00:00','access.token_created','info','token environment with the role admin set by the configuration',NULL,'',NULL,NULL,NULL);
  INSERT INTO "activity" VALUES(2,'2026-12-27T20:38:43.591+00:00','image.imported','info','token environment imported proxmox-ve_9.2-1 (Proxmox VE 9.2-1, 0 MiB), now the default image',NULL,'',NULL,NULL,NULL);
  INSERT INTO "activity" VALUES(3,'2026-12-27T20:38:44.276+00:00','cluster.host_key_pinned','info','pinned the host key SHA256:XgxStr5J2Qqj5Vk+pMMaImmvEyNijT2kyDC0oS3V/5Y of pve1 at the first SSH connection; to accept another one, run `provd cluster forget pve1`',NULL,'',NULL,NULL,NULL);
  INSERT INTO "activity" VALUES(4,'2026-12-27T20:38:44.290+00:00','cluster.host_key_pinned','info','pinned the host key SHA256:DciYIGXKOaZwmrRlMFnTafI8In6nBM2dAgGRbqzgM7g of pve2 at the first SSH connection; to accept another one, run `provd cluster forget pve2`',NULL,'',NULL,NULL,NULL);
  INSERT INTO "activity" VALUES(5,'2026-12-27T20:38:45.334+00:00','host.registered','info','pve3 registered by token environment: 02:00:00:00:01:03, NUC',1,'pve3',NULL,NULL,NULL);
  INSERT INTO "activity" VALUES(6,'2026-12-27T20:38:45.991+00:00','wipe.started','info','disk erasure started by token environment',1,'pve3',1,NULL,NULL);
  INSERT INTO "cluster_certificates" VALUES('6E:25:5E:03:66:70:84:3D:4F:83:B8:B4:0C:8D:63:E3:CE:C8:68:2A:7F:48:B4:E3:48:D8:C0:6C:1A:3D:C1:5F');
  INSERT INTO "cluster_certificates" VALUES('7A:CD:1E:6B:FB:CA:D9:99:E3:DE:A4:50:24:1E:1D:3E:5F:D3:D9:71:23:31:9D:11:CF:72:BF:9C:B9:FD:40:C9');
  INSERT INTO "cluster_members" VALUES('pve2','127.77.0.2','7A:CD:1E:6B:FB:CA:D9:99:E3:DE:A4:50:24:1E:1D:3E:5F:D3:D9:71:23:31:9D:11:CF:72:BF:9C:B9:FD:40:C9','["ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIJNoo6uu2Sr8jMNAZ41Wk93EJ9xJ5My3srfdRK/m/JZ0"]','2026-12-27T20:38:43.989+00:00');
  INSERT INTO "cluster_members" VALUES('pve1','127.77.0.1','6E:25:5E:03:66:70:84:3D:4F:83:B8:B4:0C:8D:63:E3:CE:C8:68:2A:7F:48:B4:E3:48:D8:C0:6C:1A:3D:C1:5F','["ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAICLB58QI0tn9NryQ0wizxfaKtKG/VbG/sWRH/7eQIK3c"]','2026-12-27T20:38:43.989+00:00');
  INSERT INTO "hosts" VALUES(1,'pve3','02:00:00:00:01:03','nuc','{}','registered','2026-12-27T20:38:45.334+00:00','2026-12-27T20:38:45.334+00:00',NULL,NULL,'[]',NULL,NULL,'',NULL);
  INSERT INTO "identities" VALUES(1,'{"uuid": "", "serials": ["BTAN000103"], "product": "", "links": [], "disks": []}',1,NULL,0);
  INSERT INTO "images" VALUES(1,'proxmox-ve_9.2-1','pve','9.2-1','90d0b82d20417d4d22ff00341e03b52a10642dad1e4865d6116185f1da064931',67584,67584,'dd2a3152696db442b42f773b10f9cadba16cc94d25cce9b8fb1fe1621fc4d5ff','2026-12-27T20:38:43.591+00:00',1);
  INSERT INTO "locks" VALUES('host/1',1,'2026-12-27T20:38:45.991+00:00');
  INSERT INTO "member_machines" VALUES('pve2','lab','["127.77.0.2"]','{"uuid": "", "serials": [], "product": "", "links": [{"name": "eno1", "mac": "02:00:00:00:ee:02"}], "disks": []}','2026-12-27T20:38:45.114+00:00',0);
  INSERT INTO "member_machines" VALUES('pve1','lab','["127.77.0.1"]','{"uuid": "", "serials": [], "product": "", "links": [{"name": "eno1", "mac": "02:00:00:00:ee:01"}], "disks": []}','2026-12-27T20:38:45.275+00:00',0);
  INSERT INTO "operations" VALUES(1,1,'pve3','wipe','token environment','2026-12-27T20:38:45.991+00:00',NULL,'',NULL,NULL,NULL,NULL,NULL,NULL,0,NULL,1,'[]','[]','',0,NULL);
  INSERT INTO "own_access" VALUES(1,NULL,NULL);
  INSERT INTO "recovery" VALUES(1,'F1FBF65ADD47116B',NULL,NULL,0,'',NULL,NULL,'','','[]','[]',NULL,NULL,'[]');
  INSERT INTO "sign_in_links" VALUES(X'DAE3D9FB31169723ED6FBC23A3BF075802FDD78A6F72A7E1151C87C5A5C7050E','2026-12-27T20:38:43.336+00:00','2026-12-28T20:38:43.336+00:00',NULL,'','admin');
  INSERT INTO "steps" VALUES(1,0,'boot_live','Boot the live system','live',1,'2026-12-27T20:38:45.991+00:00',NULL,NULL,'',6,0);
  INSERT INTO "steps" VALUES(1,1,'confirm_disks','Verify machine and disks','live',1,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(1,2,'erase','Erase the disks','erase',1,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "tokens" VALUES(1,'environment',X'A37F0B65445253DDBE9B926925AB9FC88A609773E92AA462D9E5B427400AAC90','2026-12-27T20:38:41.913+00:00','2026-12-27T20:38:43.398+00:00',NULL,'admin',NULL);
  INSERT INTO "wipes" VALUES(1,'{"disks": [], "offered_at": "2026-12-27T20:38:45.991+00:00", "offered_until": "2026-12-27T21:23:45.991+00:00", "machine": null, "boot": "", "ordered_at": null, "heard_at": null, "interrupted": false, "provd": ""}');
  DELETE FROM "sqlite_sequence";
  INSERT INTO "sqlite_sequence" VALUES('operations',1);
  INSERT INTO "sqlite_sequence" VALUES('sessions',0);
  INSERT INTO "sqlite_sequence" VALUES('snapshots',0);
  INSERT INTO "sqlite_sequence" VALUES('tokens',1);
  INSERT INTO "sqlite_sequence" VALUES('activity',6);
  INSERT INTO "sqlite_sequence" VALUES('images',1);
  INSERT INTO "sqlite_sequence" VALUES('hosts',1);
