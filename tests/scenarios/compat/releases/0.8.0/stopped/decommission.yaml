at: 1798843732
members:
- pve1
- pve2
- pve3
guests: {}
maintenance: []
rows: |
  INSERT INTO "activity" VALUES(1,'2027-01-01T22:48:48.625+00:00','access.token_created','info','token environment with the role admin set by the configuration',NULL,'',NULL,NULL,NULL,'');
  INSERT INTO "activity" VALUES(2,'2027-01-01T22:48:48.860+00:00','image.imported','info','token environment imported proxmox-ve_9.2-1 (Proxmox VE 9.2-1, 0 MiB), now the default image',NULL,'',NULL,NULL,NULL,'');
  INSERT INTO "activity" VALUES(3,'2027-01-01T22:48:49.090+00:00','cluster.host_key_pinned','info','pinned the host key SHA256:FZNfW7dMSB6Y3C7DX8dCNCfOa6fk3cjw+KCs3wa/w1U of pve1 at the first SSH connection; to accept another one, run `provd cluster forget pve1`',NULL,'',NULL,NULL,NULL,'');
  INSERT INTO "activity" VALUES(4,'2027-01-01T22:48:49.103+00:00','cluster.host_key_pinned','info','pinned the host key SHA256:LzbVQ4SMjINrzY4LCNc8Tl8jAVibBLUlJGHM2UzK/lM of pve2 at the first SSH connection; to accept another one, run `provd cluster forget pve2`',NULL,'',NULL,NULL,NULL,'');
  INSERT INTO "activity" VALUES(5,'2027-01-01T22:48:49.427+00:00','host.registered','info','pve3 registered by token environment: 02:00:00:00:01:03, NUC',1,'pve3',NULL,NULL,NULL,'');
  INSERT INTO "activity" VALUES(6,'2027-01-01T22:48:49.760+00:00','host.script_fetched','info','127.0.0.1 fetched its boot script: local_disk',1,'pve3',NULL,NULL,NULL,'');
  INSERT INTO "activity" VALUES(7,'2027-01-01T22:48:51.126+00:00','cluster.host_key_pinned','info','pinned the host key SHA256:b3+uUwsC/rPSm52ZskZ9lCqq3o6cA7sbYpR5DWbI868 of pve3 at the first SSH connection; to accept another one, run `provd cluster forget pve3`',NULL,'',NULL,NULL,NULL,'');
  INSERT INTO "activity" VALUES(8,'2027-01-01T22:48:51.611+00:00','host.leaves','info','removal from cluster and inventory started by token environment',1,'pve3',1,NULL,NULL,'');
  INSERT INTO "activity" VALUES(9,'2027-01-01T22:48:52.187+00:00','cluster.released','info','the other nodes have quorum without pve3: it can leave',1,'pve3',1,NULL,NULL,'');
  INSERT INTO "baselines" VALUES(1,'{"certificate": "80:C1:82:80:27:81:0C:8B:E9:9A:CA:66:C3:30:59:1E:2E:47:64:47:30:E3:B1:35:8B:A7:F2:61:08:F3:2E:6E", "host_keys": ["ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIMj2SBwOfBZHzfN0ikgSl7YC5pn2n30joVrtFzdUm4A8"], "guests": []}');
  INSERT INTO "cluster_certificates" VALUES('36:42:96:BE:42:D8:4C:46:CE:24:2D:7D:B8:09:39:54:C6:87:51:CE:68:20:51:DF:2A:1C:AA:8E:2C:D1:5B:E1');
  INSERT INTO "cluster_certificates" VALUES('32:DF:78:7D:6E:63:EF:97:B5:71:7F:E2:DD:BB:06:F3:C9:9E:F5:C5:8B:16:DB:B6:DA:2C:28:1F:1C:22:01:1E');
  INSERT INTO "cluster_certificates" VALUES('80:C1:82:80:27:81:0C:8B:E9:9A:CA:66:C3:30:59:1E:2E:47:64:47:30:E3:B1:35:8B:A7:F2:61:08:F3:2E:6E');
  INSERT INTO "cluster_members" VALUES('pve3','127.77.1.3','80:C1:82:80:27:81:0C:8B:E9:9A:CA:66:C3:30:59:1E:2E:47:64:47:30:E3:B1:35:8B:A7:F2:61:08:F3:2E:6E','["ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIMj2SBwOfBZHzfN0ikgSl7YC5pn2n30joVrtFzdUm4A8"]','2027-01-01T22:48:49.017+00:00');
  INSERT INTO "cluster_members" VALUES('pve2','127.77.0.2','32:DF:78:7D:6E:63:EF:97:B5:71:7F:E2:DD:BB:06:F3:C9:9E:F5:C5:8B:16:DB:B6:DA:2C:28:1F:1C:22:01:1E','["ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIGHtbHZ4SAJZoOldqi5mYZrhTCDYWijceonNydcOrebE"]','2027-01-01T22:48:49.017+00:00');
  INSERT INTO "cluster_members" VALUES('pve1','127.77.0.1','36:42:96:BE:42:D8:4C:46:CE:24:2D:7D:B8:09:39:54:C6:87:51:CE:68:20:51:DF:2A:1C:AA:8E:2C:D1:5B:E1','["ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIDUFanpW8IB2qM2bkGN5mBmQowEcmMErQ0CZx8qE1jAP"]','2027-01-01T22:48:49.017+00:00');
  INSERT INTO "departures" VALUES(1,'pve3',3,1,0,0,'released','stay');
  INSERT INTO "duties" VALUES('tasks','','2027-01-01T22:48:48.746+00:00',NULL,NULL,NULL,0,'');
  INSERT INTO "duties" VALUES('survey','','2027-01-01T22:48:48.745+00:00',NULL,NULL,NULL,0,'');
  INSERT INTO "duties" VALUES('threads','','2027-01-01T22:48:48.746+00:00',NULL,NULL,NULL,0,'');
  INSERT INTO "duties" VALUES('images','','2027-01-01T22:48:48.745+00:00',NULL,NULL,NULL,0,'');
  INSERT INTO "duties" VALUES('judge','','2027-01-01T22:48:48.746+00:00','2027-01-01T22:48:48.748+00:00','2027-01-01T22:48:48.748+00:00',NULL,0,'');
  INSERT INTO "duties" VALUES('update_news','','2027-01-01T22:48:48.734+00:00','2027-01-01T22:48:48.734+00:00','2027-01-01T22:48:48.734+00:00',NULL,0,'');
  INSERT INTO "duties" VALUES('certificates','','2027-01-01T22:48:48.746+00:00','2027-01-01T22:48:48.792+00:00','2027-01-01T22:48:48.792+00:00',NULL,0,'');
  INSERT INTO "duties" VALUES('verification','','2027-01-01T22:48:48.747+00:00','2027-01-01T22:48:48.797+00:00','2027-01-01T22:48:48.797+00:00',NULL,0,'');
  INSERT INTO "duties" VALUES('history','','2027-01-01T22:48:48.746+00:00','2027-01-01T22:48:48.792+00:00','2027-01-01T22:48:48.792+00:00',NULL,0,'');
  INSERT INTO "duties" VALUES('saved_files','','2027-01-01T22:48:48.747+00:00','2027-01-01T22:48:48.792+00:00','2027-01-01T22:48:48.792+00:00',NULL,0,'');
  INSERT INTO "duties" VALUES('watch','','2027-01-01T22:48:48.746+00:00','2027-01-01T22:48:51.936+00:00','2027-01-01T22:48:51.936+00:00',NULL,0,'');
  INSERT INTO "hosts" VALUES(1,'pve3','02:00:00:00:01:03','nuc','{}','registered','2027-01-01T22:48:49.427+00:00','2027-01-01T22:48:49.427+00:00',NULL,NULL,'[]',NULL,NULL,'',NULL,NULL);
  INSERT INTO "identities" VALUES(1,'{"uuid": "", "serials": ["BTAN000103"], "product": "", "links": [], "disks": []}',1,NULL,0);
  INSERT INTO "images" VALUES(1,'proxmox-ve_9.2-1','pve','9.2-1','90d0b82d20417d4d22ff00341e03b52a10642dad1e4865d6116185f1da064931',67584,67584,'dd2a3152696db442b42f773b10f9cadba16cc94d25cce9b8fb1fe1621fc4d5ff','2027-01-01T22:48:48.860+00:00',1);
  INSERT INTO "locks" VALUES('host/1',1,'2027-01-01T22:48:51.611+00:00');
  INSERT INTO "locks" VALUES('cluster',1,'2027-01-01T22:48:52.187+00:00');
  INSERT INTO "member_machines" VALUES('pve1','lab','["127.77.0.1"]','{"uuid": "", "serials": [], "product": "", "links": [{"name": "eno1", "mac": "02:00:00:00:ee:01"}], "disks": []}','2027-01-01T22:48:49.403+00:00',0);
  INSERT INTO "member_machines" VALUES('pve2','lab','["127.77.0.2"]','{"uuid": "", "serials": [], "product": "", "links": [{"name": "eno1", "mac": "02:00:00:00:ee:02"}], "disks": []}','2027-01-01T22:48:49.425+00:00',0);
  INSERT INTO "member_machines" VALUES('pve3','lab','["127.77.1.3"]','{"uuid": "9f1c2b00-5d3a-4c86-9be1-020000000103", "serials": ["G6AN000103", "BTAN000103"], "product": "NUC13ANHi5", "links": [{"name": "enp2s0", "mac": "02:00:00:00:01:03"}, {"name": "wlp0s20f3", "mac": "12:00:00:00:01:03"}], "disks": []}','2027-01-01T22:48:51.395+00:00',0);
  INSERT INTO "network_boots" VALUES('02:00:00:00:01:03');
  INSERT INTO "node_history" VALUES('pve1','2027-01-01T22:48:51.935+00:00','2027-01-01T22:48:51.935+00:00','online');
  INSERT INTO "node_history" VALUES('pve2','2027-01-01T22:48:51.935+00:00','2027-01-01T22:48:51.935+00:00','online');
  INSERT INTO "node_history" VALUES('pve3','2027-01-01T22:48:51.935+00:00','2027-01-01T22:48:51.935+00:00','online');
  INSERT INTO "node_readings" VALUES('pve1','{"contact": "online", "refusal": "", "away_since": null, "silent_since": null, "expected": false, "is_locked_out": false, "announced": null, "quorate": true, "ha_maintenance": false, "degraded": [], "pools_at": null, "pools_error": "", "has_pools": false, "boot_gap": null, "qdevice": null, "release": "", "guests": []}');
  INSERT INTO "node_readings" VALUES('pve2','{"contact": "online", "refusal": "", "away_since": null, "silent_since": null, "expected": false, "is_locked_out": false, "announced": null, "quorate": true, "ha_maintenance": false, "degraded": [], "pools_at": null, "pools_error": "", "has_pools": false, "boot_gap": null, "qdevice": null, "release": "", "guests": []}');
  INSERT INTO "node_readings" VALUES('pve3','{"contact": "online", "refusal": "", "away_since": null, "silent_since": null, "expected": false, "is_locked_out": false, "announced": null, "quorate": true, "ha_maintenance": false, "degraded": [], "pools_at": null, "pools_error": "", "has_pools": false, "boot_gap": null, "qdevice": null, "release": "", "guests": []}');
  INSERT INTO "operations" VALUES(1,1,'pve3','decommission','token environment','2027-01-01T22:48:51.611+00:00',NULL,'',NULL,NULL,NULL,NULL,NULL,NULL,0,NULL,NULL,'[]','[]','',0,NULL);
  INSERT INTO "own_access" VALUES(1,NULL,NULL);
  INSERT INTO "recovery" VALUES(1,'9286DB6724E16C73',NULL,NULL,0,'',NULL,NULL,'','','[]','[]',NULL,NULL,'[]',NULL,'{}');
  INSERT INTO "safeguards" VALUES(1,0,0,1,'','',NULL,'',0,NULL,NULL);
  INSERT INTO "sign_in_links" VALUES(X'36FF4C00CDD7761A224631B0C55D9F5434B249FE752467CF78C34582D24F045A','2027-01-01T22:48:48.762+00:00','2027-01-02T22:48:48.762+00:00',NULL,'','admin');
  INSERT INTO "steps" VALUES(1,6,'boot_live','Boot the live system','live',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(1,7,'confirm_disks','Verify machine and disks','live',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(1,8,'erase','Erase the disks','erase',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(1,3,'leave_for_good','Leave the cluster','leaving',1,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(1,4,'leave_ha_rules','Remove from HA rules','inventory',1,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(1,5,'leave_inventory','Remove from the inventory','inventory',1,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(1,1,'move_guests','Migrate its guests away','turn',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(1,2,'release','Wait until the cluster can do without it','turn',1,'2027-01-01T22:48:51.611+00:00',NULL,NULL,'',8,0);
  INSERT INTO "steps" VALUES(1,0,'start_maintenance','Start HA maintenance','turn',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "tokens" VALUES(1,'environment',X'69A49CB7D63264517BD9D925E46D957015C9947D58240024DED224388050890C','2027-01-01T22:48:48.625+00:00','2027-01-01T22:48:48.791+00:00',NULL,'admin',NULL);
  DELETE FROM "sqlite_sequence";
  INSERT INTO "sqlite_sequence" VALUES('operations',1);
  INSERT INTO "sqlite_sequence" VALUES('sessions',0);
  INSERT INTO "sqlite_sequence" VALUES('snapshots',0);
  INSERT INTO "sqlite_sequence" VALUES('tokens',1);
  INSERT INTO "sqlite_sequence" VALUES('activity',9);
  INSERT INTO "sqlite_sequence" VALUES('images',1);
  INSERT INTO "sqlite_sequence" VALUES('hosts',1);
