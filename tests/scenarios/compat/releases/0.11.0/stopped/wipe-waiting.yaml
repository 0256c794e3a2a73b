at: 1799491776
members:
- pve1
- pve2
guests: {}
maintenance: []
rows: |
  INSERT INTO "activity" VALUES(1,'2027-01-09T10:49:35.140+00:00','access.token_created','info','token environment with the role admin set by the configuration',NULL,'',NULL,NULL,NULL,'');
  INSERT INTO "activity" VALUES(2,'2027-01-09T10:49:35.489+00:00','image.imported','info','token environment imported proxmox-ve_9.2-1 (Proxmox VE 9.2-1, 0 MiB), now the default image',NULL,'',NULL,NULL,NULL,'');
  INSERT INTO "activity" VALUES(3,'2027-01-09T10:49:35.806+00:00','cluster.host_key_pinned','info','pinned the host key SHA256:4AYFZOJCR6ns0ZEkTQkR5b2/4cKFIJdzIv4Q/aaDOsg of pve2 at the first SSH connection; to accept another one, run `provd cluster forget pve2`',NULL,'',NULL,NULL,NULL,'');
  INSERT INTO "activity" VALUES(4,'2027-01-09T10:49:35.827+00:00','cluster.host_key_pinned','info','pinned the host key SHA256:Q9ahaSKYhJ4VJI/H9xAlufN6xBE+e4VDbWpAn4pS/Jw of pve1 at the first SSH connection; to accept another one, run `provd cluster forget pve1`',NULL,'',NULL,NULL,NULL,'');
  INSERT INTO "activity" VALUES(5,'2027-01-09T10:49:36.357+00:00','host.registered','info','pve3 registered by token environment: 02:00:00:00:01:03, NUC',1,'pve3',NULL,NULL,NULL,'');
  INSERT INTO "activity" VALUES(6,'2027-01-09T10:49:36.805+00:00','wipe.started','info','disk erasure started by token environment',1,'pve3',1,NULL,NULL,'');
  INSERT INTO "baselines" VALUES(1,'{}');
  INSERT INTO "cluster_certificates" VALUES('01:BF:F3:24:BF:BA:32:29:59:3B:07:A6:E4:0B:94:DA:23:18:57:1E:30:4B:98:3B:A0:3D:B3:5E:9C:6B:A5:5C');
  INSERT INTO "cluster_certificates" VALUES('5A:77:EA:39:6C:70:49:02:08:1B:DA:EB:F3:64:28:DC:1A:D4:7F:AC:27:BE:7E:EC:E5:CA:34:73:6A:7E:53:82');
  INSERT INTO "cluster_members" VALUES('pve2','127.77.0.2','5A:77:EA:39:6C:70:49:02:08:1B:DA:EB:F3:64:28:DC:1A:D4:7F:AC:27:BE:7E:EC:E5:CA:34:73:6A:7E:53:82','["ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIO0saFqbex65nkBOI1JFfdz/aVNmMQzr/P/j7Kf/AsPF"]','2027-01-09T10:49:35.649+00:00');
  INSERT INTO "cluster_members" VALUES('pve1','127.77.0.1','01:BF:F3:24:BF:BA:32:29:59:3B:07:A6:E4:0B:94:DA:23:18:57:1E:30:4B:98:3B:A0:3D:B3:5E:9C:6B:A5:5C','["ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAICddHD0qP8W2XG4E2z80hzoGxxda3zW2rZ1uBFtpxC+1"]','2027-01-09T10:49:35.649+00:00');
  INSERT INTO "duties" VALUES('update_news','','2027-01-09T10:49:35.293+00:00','2027-01-09T10:49:35.293+00:00','2027-01-09T10:49:35.293+00:00',NULL,0,'');
  INSERT INTO "duties" VALUES('watch','','2027-01-09T10:49:35.316+00:00',NULL,NULL,NULL,0,'');
  INSERT INTO "duties" VALUES('tasks','','2027-01-09T10:49:35.316+00:00',NULL,NULL,NULL,0,'');
  INSERT INTO "duties" VALUES('certificates','','2027-01-09T10:49:35.316+00:00','2027-01-09T10:49:35.375+00:00','2027-01-09T10:49:35.375+00:00',NULL,0,'');
  INSERT INTO "duties" VALUES('verification','','2027-01-09T10:49:35.317+00:00','2027-01-09T10:49:35.376+00:00','2027-01-09T10:49:35.376+00:00',NULL,0,'');
  INSERT INTO "duties" VALUES('images','','2027-01-09T10:49:35.315+00:00',NULL,NULL,NULL,0,'');
  INSERT INTO "duties" VALUES('judge','','2027-01-09T10:49:35.316+00:00','2027-01-09T10:49:35.317+00:00','2027-01-09T10:49:35.317+00:00',NULL,0,'');
  INSERT INTO "duties" VALUES('survey','','2027-01-09T10:49:35.316+00:00',NULL,NULL,NULL,0,'');
  INSERT INTO "duties" VALUES('threads','','2027-01-09T10:49:35.316+00:00',NULL,NULL,NULL,0,'');
  INSERT INTO "duties" VALUES('history','','2027-01-09T10:49:35.316+00:00','2027-01-09T10:49:35.375+00:00','2027-01-09T10:49:35.375+00:00',NULL,0,'');
  INSERT INTO "duties" VALUES('saved_files','','2027-01-09T10:49:35.317+00:00','2027-01-09T10:49:35.376+00:00','2027-01-09T10:49:35.376+00:00',NULL,0,'');
  INSERT INTO "hosts" VALUES(1,'pve3','02:00:00:00:01:03','nuc','{}','registered','2027-01-09T10:49:36.357+00:00','2027-01-09T10:49:36.357+00:00',NULL,NULL,'[]',NULL,NULL,'',NULL,NULL,NULL,'{}','{}',NULL);
  INSERT INTO "identities" VALUES(1,'{"uuid": "", "serials": ["BTAN000103"], "product": "", "links": [], "disks": []}',1,NULL,0);
  INSERT INTO "images" VALUES(1,'proxmox-ve_9.2-1','pve','9.2-1','90d0b82d20417d4d22ff00341e03b52a10642dad1e4865d6116185f1da064931',67584,67584,'dd2a3152696db442b42f773b10f9cadba16cc94d25cce9b8fb1fe1621fc4d5ff','2027-01-09T10:49:35.489+00:00',1);
  INSERT INTO "locks" VALUES('host/1',1,'2027-01-09T10:49:36.805+00:00');
  INSERT INTO "member_machines" VALUES('pve2','lab','["127.77.0.2"]','{"uuid": "", "serials": [], "product": "", "links": [{"name": "eno1", "mac": "02:00:00:00:ee:02", "is_volatile": false}], "disks": []}','2027-01-09T10:49:36.200+00:00',0);
  INSERT INTO "member_machines" VALUES('pve1','lab','["127.77.0.1"]','{"uuid": "", "serials": [], "product": "", "links": [{"name": "eno1", "mac": "02:00:00:00:ee:01", "is_volatile": false}], "disks": []}','2027-01-09T10:49:36.268+00:00',0);
  INSERT INTO "operations" VALUES(1,1,'pve3','wipe','token environment','2027-01-09T10:49:36.805+00:00',NULL,'',NULL,NULL,NULL,NULL,NULL,NULL,0,NULL,1,'[]','[]','',0,NULL,0,'[]',1);
  INSERT INTO "own_access" VALUES(1,NULL,NULL);
  INSERT INTO "recovery" VALUES(1,'13E0D4CB5FBC53FC',NULL,NULL,0,'',NULL,NULL,'','','[]','[]',NULL,NULL,'[]',NULL,'{}');
  INSERT INTO "steps" VALUES(1,0,'boot_live','Boot the live system','live',1,'2027-01-09T10:49:36.805+00:00',NULL,NULL,'',6,0,0);
  INSERT INTO "steps" VALUES(1,1,'confirm_disks','Verify machine and disks','live',1,NULL,NULL,NULL,'',NULL,0,0);
  INSERT INTO "steps" VALUES(1,2,'erase','Erase the disks','erase',1,NULL,NULL,NULL,'',NULL,0,0);
  INSERT INTO "tokens" VALUES(1,'environment',X'769DE737AB57375DF059EEBA276CE054C42BB7EFB15698EF06787FB7E8B54452','2027-01-09T10:49:35.140+00:00','2027-01-09T10:49:35.375+00:00',NULL,'admin',NULL);
  INSERT INTO "wipes" VALUES(1,'{"disks": [], "offered_at": "2027-01-09T10:49:36.805+00:00", "offered_until": "2027-01-09T11:34:36.805+00:00", "machine": null, "boot": "", "ordered_at": null, "heard_at": null, "interrupted": false, "provd": ""}');
  DELETE FROM "sqlite_sequence";
  INSERT INTO "sqlite_sequence" VALUES('operations',1);
  INSERT INTO "sqlite_sequence" VALUES('sessions',0);
  INSERT INTO "sqlite_sequence" VALUES('snapshots',0);
  INSERT INTO "sqlite_sequence" VALUES('tokens',1);
  INSERT INTO "sqlite_sequence" VALUES('activity',6);
  INSERT INTO "sqlite_sequence" VALUES('images',1);
  INSERT INTO "sqlite_sequence" VALUES('hosts',1);
