at: 1799491730
members:
- pve1
- pve2
- pve3
guests: {}
maintenance: []
rows: |
  INSERT INTO "activity" VALUES(1,'2027-01-09T10:48:44.070+00:00','access.token_created','info','token environment with the role admin set by the configuration',NULL,'',NULL,NULL,NULL,'');
  INSERT INTO "activity" VALUES(2,'2027-01-09T10:48:44.392+00:00','image.imported','info','token environment imported proxmox-ve_9.2-1 (Proxmox VE 9.2-1, 0 MiB), now the default image',NULL,'',NULL,NULL,NULL,'');
  INSERT INTO "activity" VALUES(3,'2027-01-09T10:48:44.861+00:00','cluster.host_key_pinned','info','pinned the host key SHA256:7nOgw/P6G6Nh/TJoqqWwMmEWlgJ8ZpryA1qT8PpXbIo of pve2 at the first SSH connection; to accept another one, run `provd cluster forget pve2`',NULL,'',NULL,NULL,NULL,'');
  INSERT INTO "activity" VALUES(4,'2027-01-09T10:48:44.885+00:00','cluster.host_key_pinned','info','pinned the host key SHA256:LmnVvSvzJJuXli2Bt80tPMVjoYWjXetXQKGh0msl1h0 of pve1 at the first SSH connection; to accept another one, run `provd cluster forget pve1`',NULL,'',NULL,NULL,NULL,'');
  INSERT INTO "activity" VALUES(5,'2027-01-09T10:48:45.630+00:00','host.registered','info','pve3 registered by token environment: 02:00:00:00:01:03, NUC',1,'pve3',NULL,NULL,NULL,'');
  INSERT INTO "activity" VALUES(6,'2027-01-09T10:48:45.995+00:00','host.script_fetched','info','127.0.0.1 fetched its boot script: local_disk',1,'pve3',NULL,NULL,NULL,'');
  INSERT INTO "activity" VALUES(7,'2027-01-09T10:48:48.331+00:00','cluster.host_key_pinned','info','pinned the host key SHA256:WviR71HZc2g422GrJJxId64BCAJiVNmxdGoC0VMwuVc of pve3 at the first SSH connection; to accept another one, run `provd cluster forget pve3`',NULL,'',NULL,NULL,NULL,'');
  INSERT INTO "activity" VALUES(8,'2027-01-09T10:48:48.332+00:00','cluster.host_key_pinned','info','pinned the host key SHA256:WviR71HZc2g422GrJJxId64BCAJiVNmxdGoC0VMwuVc of pve3 at the first SSH connection; to accept another one, run `provd cluster forget pve3`',NULL,'',NULL,NULL,NULL,'');
  INSERT INTO "activity" VALUES(9,'2027-01-09T10:48:49.379+00:00','host.leaves','info','removal from cluster and inventory started by token environment',1,'pve3',1,NULL,NULL,'');
  INSERT INTO "activity" VALUES(10,'2027-01-09T10:48:50.221+00:00','cluster.released','info','the other nodes have quorum without pve3: it can leave',1,'pve3',1,NULL,NULL,'');
  INSERT INTO "baselines" VALUES(1,'{"certificate": "25:B8:A4:36:A6:57:0C:1D:42:0E:65:49:72:AE:C6:9D:EB:18:80:D9:6E:0A:E2:BA:37:4D:74:82:D6:C9:B5:CF", "host_keys": ["ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIBvugR7DH5CZl4bU7PoKWAwlWVS6SWuNlxbEIbfWMHp8"], "guests": []}');
  INSERT INTO "cluster_certificates" VALUES('5F:9B:AB:58:EB:14:E6:7C:32:B3:0A:EE:99:AE:FD:EE:C4:6F:22:67:0B:D4:F9:8D:B2:5A:62:45:D6:0D:3B:64');
  INSERT INTO "cluster_certificates" VALUES('E9:A4:AF:CF:C5:1B:6C:A7:CE:F5:09:74:72:A6:2F:CA:8B:AB:F6:CE:E8:9E:8F:15:44:DF:BC:7B:22:44:F3:AF');
  INSERT INTO "cluster_certificates" VALUES('25:B8:A4:36:A6:57:0C:1D:42:0E:65:49:72:AE:C6:9D:EB:18:80:D9:6E:0A:E2:BA:37:4D:74:82:D6:C9:B5:CF');
  INSERT INTO "cluster_members" VALUES('pve3','127.77.1.3','25:B8:A4:36:A6:57:0C:1D:42:0E:65:49:72:AE:C6:9D:EB:18:80:D9:6E:0A:E2:BA:37:4D:74:82:D6:C9:B5:CF','["ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIBvugR7DH5CZl4bU7PoKWAwlWVS6SWuNlxbEIbfWMHp8"]','2027-01-09T10:48:44.732+00:00');
  INSERT INTO "cluster_members" VALUES('pve2','127.77.0.2','E9:A4:AF:CF:C5:1B:6C:A7:CE:F5:09:74:72:A6:2F:CA:8B:AB:F6:CE:E8:9E:8F:15:44:DF:BC:7B:22:44:F3:AF','["ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIEVgj8OiG5Z+LpxXXYfBfMMze/lMCV88LyOJMUl4IN+/"]','2027-01-09T10:48:44.732+00:00');
  INSERT INTO "cluster_members" VALUES('pve1','127.77.0.1','5F:9B:AB:58:EB:14:E6:7C:32:B3:0A:EE:99:AE:FD:EE:C4:6F:22:67:0B:D4:F9:8D:B2:5A:62:45:D6:0D:3B:64','["ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIMGuWG9VQoB3Jo+wprE0Hg215Hzu9E4f7NbSlIl6tgwA"]','2027-01-09T10:48:44.732+00:00');
  INSERT INTO "departures" VALUES(1,'pve3',3,1,0,0,'released','stay');
  INSERT INTO "duties" VALUES('update_news','','2027-01-09T10:48:44.154+00:00','2027-01-09T10:48:44.154+00:00','2027-01-09T10:48:44.154+00:00',NULL,0,'');
  INSERT INTO "duties" VALUES('threads','','2027-01-09T10:48:44.167+00:00',NULL,NULL,NULL,0,'');
  INSERT INTO "duties" VALUES('verification','','2027-01-09T10:48:44.168+00:00','2027-01-09T10:48:44.199+00:00','2027-01-09T10:48:44.199+00:00',NULL,0,'');
  INSERT INTO "duties" VALUES('tasks','','2027-01-09T10:48:44.167+00:00',NULL,NULL,NULL,0,'');
  INSERT INTO "duties" VALUES('certificates','','2027-01-09T10:48:44.167+00:00','2027-01-09T10:48:44.199+00:00','2027-01-09T10:48:44.199+00:00',NULL,0,'');
  INSERT INTO "duties" VALUES('judge','','2027-01-09T10:48:44.167+00:00','2027-01-09T10:48:44.168+00:00','2027-01-09T10:48:44.168+00:00',NULL,0,'');
  INSERT INTO "duties" VALUES('images','','2027-01-09T10:48:44.167+00:00',NULL,NULL,NULL,0,'');
  INSERT INTO "duties" VALUES('history','','2027-01-09T10:48:44.167+00:00','2027-01-09T10:48:44.199+00:00','2027-01-09T10:48:44.199+00:00',NULL,0,'');
  INSERT INTO "duties" VALUES('saved_files','','2027-01-09T10:48:44.168+00:00','2027-01-09T10:48:44.199+00:00','2027-01-09T10:48:44.199+00:00',NULL,0,'');
  INSERT INTO "duties" VALUES('watch','','2027-01-09T10:48:44.167+00:00','2027-01-09T10:48:47.432+00:00','2027-01-09T10:48:47.432+00:00',NULL,0,'');
  INSERT INTO "duties" VALUES('survey','','2027-01-09T10:48:44.167+00:00','2027-01-09T10:48:48.211+00:00','2027-01-09T10:48:48.211+00:00',NULL,0,'');
  INSERT INTO "hosts" VALUES(1,'pve3','02:00:00:00:01:03','nuc','{}','registered','2027-01-09T10:48:45.630+00:00','2027-01-09T10:48:45.630+00:00',NULL,NULL,'[]',NULL,NULL,'',NULL,NULL,NULL,'{}','{}',NULL);
  INSERT INTO "identities" VALUES(1,'{"uuid": "", "serials": ["BTAN000103"], "product": "", "links": [], "disks": []}',1,NULL,0);
  INSERT INTO "images" VALUES(1,'proxmox-ve_9.2-1','pve','9.2-1','90d0b82d20417d4d22ff00341e03b52a10642dad1e4865d6116185f1da064931',67584,67584,'dd2a3152696db442b42f773b10f9cadba16cc94d25cce9b8fb1fe1621fc4d5ff','2027-01-09T10:48:44.392+00:00',1);
  INSERT INTO "locks" VALUES('host/1',1,'2027-01-09T10:48:49.379+00:00');
  INSERT INTO "locks" VALUES('cluster',1,'2027-01-09T10:48:50.221+00:00');
  INSERT INTO "member_machines" VALUES('pve2','lab','["127.77.0.2"]','{"uuid": "", "serials": [], "product": "", "links": [{"name": "eno1", "mac": "02:00:00:00:ee:02", "is_volatile": false}], "disks": []}','2027-01-09T10:48:45.335+00:00',0);
  INSERT INTO "member_machines" VALUES('pve1','lab','["127.77.0.1"]','{"uuid": "", "serials": [], "product": "", "links": [{"name": "eno1", "mac": "02:00:00:00:ee:01", "is_volatile": false}], "disks": []}','2027-01-09T10:48:45.423+00:00',0);
  INSERT INTO "member_machines" VALUES('pve3','lab','["127.77.1.3"]','{"uuid": "9f1c2b00-5d3a-4c86-9be1-020000000103", "serials": ["G6AN000103", "BTAN000103"], "product": "NUC13ANHi5", "links": [{"name": "enp2s0", "mac": "02:00:00:00:01:03", "is_volatile": false}, {"name": "wlp0s20f3", "mac": "12:00:00:00:01:03", "is_volatile": false}], "disks": []}','2027-01-09T10:48:48.946+00:00',0);
  INSERT INTO "network_boots" VALUES('02:00:00:00:01:03');
  INSERT INTO "node_history" VALUES('pve1','2027-01-09T10:48:47.420+00:00','2027-01-09T10:48:47.420+00:00','online');
  INSERT INTO "node_history" VALUES('pve2','2027-01-09T10:48:47.420+00:00','2027-01-09T10:48:47.420+00:00','online');
  INSERT INTO "node_history" VALUES('pve3','2027-01-09T10:48:47.420+00:00','2027-01-09T10:48:47.420+00:00','online');
  INSERT INTO "node_readings" VALUES('pve1','{"contact": "online", "refusal": "", "away_since": null, "silent_since": null, "offline_since": null, "expected": false, "is_locked_out": false, "announced": null, "quorate": true, "ha_maintenance": false, "degraded": [], "pools_at": null, "pools_error": "", "has_pools": false, "boot_gap": null, "qdevice": null, "release": "", "guests": []}');
  INSERT INTO "node_readings" VALUES('pve2','{"contact": "online", "refusal": "", "away_since": null, "silent_since": null, "offline_since": null, "expected": false, "is_locked_out": false, "announced": null, "quorate": true, "ha_maintenance": false, "degraded": [], "pools_at": null, "pools_error": "", "has_pools": false, "boot_gap": null, "qdevice": null, "release": "", "guests": []}');
  INSERT INTO "node_readings" VALUES('pve3','{"contact": "online", "refusal": "", "away_since": null, "silent_since": null, "offline_since": null, "expected": false, "is_locked_out": false, "announced": null, "quorate": true, "ha_maintenance": false, "degraded": [], "pools_at": null, "pools_error": "", "has_pools": false, "boot_gap": null, "qdevice": null, "release": "", "guests": []}');
  INSERT INTO "operations" VALUES(1,1,'pve3','decommission','token environment','2027-01-09T10:48:49.379+00:00',NULL,'',NULL,NULL,NULL,NULL,NULL,NULL,0,NULL,NULL,'[]','[]','',0,NULL,0,'[]',1);
  INSERT INTO "own_access" VALUES(1,NULL,NULL);
  INSERT INTO "recovery" VALUES(1,'49FE4DB4F6F3D8E8',NULL,NULL,0,'',NULL,NULL,'','','[]','[]',NULL,NULL,'[]',NULL,'{}');
  INSERT INTO "safeguards" VALUES(1,0,0,1,'','','','',0,NULL,NULL);
  INSERT INTO "steps" VALUES(1,6,'boot_live','Boot the live system','live',0,NULL,NULL,NULL,'',NULL,0,0);
  INSERT INTO "steps" VALUES(1,7,'confirm_disks','Verify machine and disks','live',0,NULL,NULL,NULL,'',NULL,0,0);
  INSERT INTO "steps" VALUES(1,8,'erase','Erase the disks','erase',0,NULL,NULL,NULL,'',NULL,0,0);
  INSERT INTO "steps" VALUES(1,3,'leave_for_good','Leave the cluster','leaving',1,NULL,NULL,NULL,'',NULL,0,0);
  INSERT INTO "steps" VALUES(1,4,'leave_ha_rules','Remove from HA rules','inventory',1,NULL,NULL,NULL,'',NULL,0,0);
  INSERT INTO "steps" VALUES(1,5,'leave_inventory','Remove from the inventory','inventory',1,NULL,NULL,NULL,'',NULL,0,0);
  INSERT INTO "steps" VALUES(1,1,'move_guests','Migrate its guests away','turn',0,NULL,NULL,NULL,'',NULL,0,0);
  INSERT INTO "steps" VALUES(1,2,'release','Wait until the cluster can do without it','turn',1,'2027-01-09T10:48:49.379+00:00',NULL,NULL,'',9,0,0);
  INSERT INTO "steps" VALUES(1,0,'start_maintenance','Start HA maintenance','turn',0,NULL,NULL,NULL,'',NULL,0,0);
  INSERT INTO "tokens" VALUES(1,'environment',X'769DE737AB57375DF059EEBA276CE054C42BB7EFB15698EF06787FB7E8B54452','2027-01-09T10:48:44.070+00:00','2027-01-09T10:48:44.197+00:00',NULL,'admin',NULL);
  DELETE FROM "sqlite_sequence";
  INSERT INTO "sqlite_sequence" VALUES('operations',1);
  INSERT INTO "sqlite_sequence" VALUES('sessions',0);
  INSERT INTO "sqlite_sequence" VALUES('snapshots',0);
  INSERT INTO "sqlite_sequence" VALUES('tokens',1);
  INSERT INTO "sqlite_sequence" VALUES('activity',10);
  INSERT INTO "sqlite_sequence" VALUES('images',1);
  INSERT INTO "sqlite_sequence" VALUES('hosts',1);
