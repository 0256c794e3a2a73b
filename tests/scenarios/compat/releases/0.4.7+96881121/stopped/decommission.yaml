at: 1798248941
members:
- pve1
- pve2
- pve3
guests: {}
maintenance: []
rows: |
  INSERT INTO "activity" VALUES(1,'2026-12-26T01:35:35.035+00:00','access.token_created','info','token environment with the role admin set by the configuration',NULL,'',NULL,NULL,NULL);
  INSERT INTO "activity" VALUES(2,'2026-12-26T01:35:35.512+00:00','image.imported','info','token environment imported proxmox-ve_9.2-1 (Proxmox VE 9.2-1, 0 MiB), now the default image',NULL,'',NULL,NULL,NULL);
  INSERT INTO "activity" VALUES(3,'2026-12-26T01:35:36.354+00:00','cluster.host_key_pinned','info','pinned the host key SHA256:fa5xMqLM/mSsJzLd0aNoFwnGvbJNNE+2YAhJHOK/P6k of pve2 at the first SSH connection; to accept another one, run `provd cluster forget pve2`',NULL,'',NULL,NULL,NULL);
  INSERT INTO "activity" VALUES(4,'2026-12-26T01:35:36.354+00:00','cluster.host_key_pinned','info','pinned the host key SHA256:sUmWyfhAV9D4t0O7tWkFh4OhJSjvrfcKjLCQGmQotd0 of pve1 at the first SSH connection; to accept another one, run `provd cluster forget pve1`',NULL,'',NULL,NULL,NULL);
  INSERT INTO "activity" VALUES(5,'2026-12-26T01:35:37.252+00:00','host.registered','info','pve3 registered by token environment: 02:00:00:00:01:03, NUC',1,'pve3',NULL,NULL,NULL);
  INSERT INTO "activity" VALUES(6,'2026-12-26T01:35:37.649+00:00','host.script_fetched','info','127.0.0.1 fetched its boot script: local_disk',1,'pve3',NULL,NULL,NULL);
  INSERT INTO "activity" VALUES(7,'2026-12-26T01:35:39.925+00:00','cluster.host_key_pinned','info','pinned the host key SHA256:XNnVXWSM2cQzmCsVJ5rbF4f8hedEM1JVpN5PjfS+nic of pve3 at the first SSH connection; to accept another one, run `provd cluster forget pve3`',NULL,'',NULL,NULL,NULL);
  INSERT INTO "activity" VALUES(8,'2026-12-26T01:35:40.557+00:00','host.leaves','info','removal from cluster and inventory started by token environment',1,'pve3',1,NULL,NULL);
  INSERT INTO "activity" VALUES(9,'2026-12-26T01:35:40.966+00:00','cluster.released','info','the other members have quorum without pve3: it can leave',1,'pve3',1,NULL,NULL);
  INSERT INTO "cluster_members" VALUES('pve3','127.77.1.3','D1:04:C9:DE:71:41:A6:78:11:66:B1:69:B7:22:4E:7C:EB:39:F0:F7:DD:C0:80:44:E3:AE:CF:53:17:7B:A3:79','["ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIHWQQjdrFWL2YAedNuWSEpjdmf8HZ3ExZxJeWV88qliX"]','2026-12-26T01:35:35.990+00:00');
  INSERT INTO "cluster_members" VALUES('pve2','127.77.0.2','34:A4:44:F6:A9:D2:A5:1D:E5:D1:16:BD:96:7A:3D:EA:EF:C8:04:DC:A5:09:00:E6:A2:8A:18:3C:EB:94:88:7E','["ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIJJ3WDpURsHufkkdY3MvFnd+d0vCupYE+L9noI/ILvg6"]','2026-12-26T01:35:35.990+00:00');
  INSERT INTO "cluster_members" VALUES('pve1','127.77.0.1','AE:68:30:F9:AA:62:15:1A:AA:86:ED:0A:54:4A:98:35:F1:3C:EB:29:9E:3E:9C:BA:EA:6C:AB:C6:1E:A8:FE:EC','["ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIDUwRtiJXztW/+Nte/imDVMjaHwXngcM2m6W8/gkvd8W"]','2026-12-26T01:35:35.990+00:00');
  INSERT INTO "departures" VALUES(1,'pve3',3,1,0,0,'released','stay');
  INSERT INTO "hosts" VALUES(1,'pve3','02:00:00:00:01:03','nuc','{}','registered','2026-12-26T01:35:37.252+00:00','2026-12-26T01:35:37.252+00:00',NULL,NULL,'[]',NULL,NULL,'',NULL);
  INSERT INTO "identities" VALUES(1,'{"uuid": "", "serials": ["BTAN000103"], "product": "", "links": [], "disks": []}',1,NULL,0);
  INSERT INTO "images" VALUES(1,'proxmox-ve_9.2-1','pve','9.2-1','90d0b82d20417d4d22ff00341e03b52a10642dad1e4865d6116185f1da064931',67584,67584,'dd2a3152696db442b42f773b10f9cadba16cc94d25cce9b8fb1fe1621fc4d5ff','2026-12-26T01:35:35.512+00:00',1);
  INSERT INTO "locks" VALUES('host/1',1,'2026-12-26T01:35:40.557+00:00');
  INSERT INTO "locks" VALUES('cluster',1,'2026-12-26T01:35:40.966+00:00');
  INSERT INTO "member_machines" VALUES('pve2','lab','["127.77.0.2"]','{"uuid": "", "serials": [], "product": "", "links": [{"name": "eno1", "mac": "02:00:00:00:ee:02"}], "disks": []}','2026-12-26T01:35:37.137+00:00',0);
  INSERT INTO "member_machines" VALUES('pve1','lab','["127.77.0.1"]','{"uuid": "", "serials": [], "product": "", "links": [{"name": "eno1", "mac": "02:00:00:00:ee:01"}], "disks": []}','2026-12-26T01:35:37.198+00:00',0);
  INSERT INTO "member_machines" VALUES('pve3','lab','["127.77.1.3"]','{"uuid": "9f1c2b00-5d3a-4c86-9be1-020000000103", "serials": ["G6AN000103", "BTAN000103"], "product": "NUC13ANHi5", "links": [{"name": "enp2s0", "mac": "02:00:00:00:01:03"}, {"name": "wlp0s20f3", "mac": "12:00:00:00:01:03"}], "disks": []}','2026-12-26T01:35:40.442+00:00',0);
  INSERT INTO "operations" VALUES(1,1,'pve3','decommission','token environment','2026-12-26T01:35:40.557+00:00',NULL,'',NULL,NULL,NULL,NULL,NULL,NULL,0,NULL,NULL,'[]','[]','',0,NULL);
  INSERT INTO "safeguards" VALUES(1,0,0,1,'');
  INSERT INTO "sign_in_links" VALUES(X'6E781F64D7A123DD007916A25B371A305621D5DAA3CC335F1B122B796E410447','2026-12-26T01:35:35.384+00:00','2026-12-27T01:35:35.384+00:00',NULL,'','admin');
  INSERT INTO "steps" VALUES(1,6,'boot_live','Boot the live system','live',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(1,7,'confirm_disks','Verify machine and disks','live',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(1,8,'erase','Erase the disks','erase',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(1,3,'leave_for_good','Leave the cluster','leaving',1,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(1,4,'leave_ha_rules','Remove from HA rules','inventory',1,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(1,5,'leave_inventory','Remove from the inventory','inventory',1,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(1,1,'move_guests','Move its guests away','turn',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(1,2,'release','Wait until the cluster can do without it','turn',1,'2026-12-26T01:35:40.557+00:00',NULL,NULL,'',8,0);
  INSERT INTO "steps" VALUES(1,0,'start_maintenance','Start HA maintenance','turn',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "tokens" VALUES(1,'environment',X'52A8A8B8D7362D1CFBA40AD9FA07206F0BBE2C0B0EA207F7132B3836CB64DFFD','2026-12-26T01:35:35.035+00:00','2026-12-26T01:35:35.397+00:00',NULL,'admin',NULL);
  DELETE FROM "sqlite_sequence";
  INSERT INTO "sqlite_sequence" VALUES('operations',1);
  INSERT INTO "sqlite_sequence" VALUES('sessions',0);
  INSERT INTO "sqlite_sequence" VALUES('snapshots',0);
  INSERT INTO "sqlite_sequence" VALUES('tokens',1);
  INSERT INTO "sqlite_sequence" VALUES('activity',9);
  INSERT INTO "sqlite_sequence" VALUES('images',1);
  INSERT INTO "sqlite_sequence" VALUES('hosts',1);
