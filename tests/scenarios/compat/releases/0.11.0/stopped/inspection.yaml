at: 1799491800
members:
- pve1
- pve2
- pve3
guests: {}
maintenance: []
rows: |
  INSERT INTO "activity" VALUES(1,'2027-01-09T10:49:55.834+00:00','access.token_created','info','token environment with the role admin set by the configuration',NULL,'',NULL,NULL,NULL,'');
  INSERT INTO "activity" VALUES(2,'2027-01-09T10:49:55.982+00:00','image.imported','info','token environment imported proxmox-ve_9.2-1 (Proxmox VE 9.2-1, 0 MiB), now the default image',NULL,'',NULL,NULL,NULL,'');
  INSERT INTO "activity" VALUES(3,'2027-01-09T10:49:56.391+00:00','cluster.host_key_pinned','info','pinned the host key SHA256:7AlqFhZPsE5RZEbpmIGG9HjedHy9/yU09GMDeE1uLiY of pve1 at the first SSH connection; to accept another one, run `provd cluster forget pve1`',NULL,'',NULL,NULL,NULL,'');
  INSERT INTO "activity" VALUES(4,'2027-01-09T10:49:56.409+00:00','cluster.host_key_pinned','info','pinned the host key SHA256:UOg70uFjqa4FnIY1O/lpagFYkQZ27620DZLjLQbDgVE of pve2 at the first SSH connection; to accept another one, run `provd cluster forget pve2`',NULL,'',NULL,NULL,NULL,'');
  INSERT INTO "activity" VALUES(5,'2027-01-09T10:49:56.834+00:00','host.registered','info','pve3 registered by token environment: 02:00:00:00:01:03, NUC',1,'pve3',NULL,NULL,NULL,'');
  INSERT INTO "activity" VALUES(6,'2027-01-09T10:49:57.184+00:00','host.script_fetched','info','127.0.0.1 fetched its boot script: local_disk',1,'pve3',NULL,NULL,NULL,'');
  INSERT INTO "activity" VALUES(7,'2027-01-09T10:49:58.501+00:00','cluster.host_key_pinned','info','pinned the host key SHA256:gx1xU+DpaE/FKYFnfqHENZBvouQhD4dPWoCjNwQ75J0 of pve3 at the first SSH connection; to accept another one, run `provd cluster forget pve3`',NULL,'',NULL,NULL,NULL,'');
  INSERT INTO "activity" VALUES(8,'2027-01-09T10:49:59.081+00:00','host.registered','info','spare registered by token environment: 02:00:00:00:01:04, NUC',2,'spare',NULL,NULL,NULL,'');
  INSERT INTO "activity" VALUES(9,'2027-01-09T10:49:59.181+00:00','settings.changed','info','token environment changed the settings: install.country',NULL,'',NULL,NULL,NULL,'');
  INSERT INTO "activity" VALUES(10,'2027-01-09T10:49:59.398+00:00','recovery.changed','info','token environment saved a new recovery key, and backups of provd are on',NULL,'',NULL,NULL,NULL,'');
  INSERT INTO "activity" VALUES(11,'2027-01-09T10:50:00.158+00:00','recovery.copied','info','saved and verified a backup of provd on pve1, pve2, pve3',NULL,'',NULL,NULL,NULL,'');
  INSERT INTO "activity" VALUES(12,'2027-01-09T10:50:00.739+00:00','host.inspection_started','info','inspection started by token environment',2,'spare',1,NULL,NULL,'');
  INSERT INTO "baselines" VALUES(1,'{}');
  INSERT INTO "cluster_certificates" VALUES('B4:9D:84:18:FD:7A:33:CE:A2:08:72:A4:7C:D3:5D:9F:30:29:C2:DB:A6:4B:72:ED:50:3D:05:49:6A:1C:34:B4');
  INSERT INTO "cluster_certificates" VALUES('FE:CF:FE:B6:BF:FB:39:C3:EE:82:F7:1B:5C:0B:B9:2A:A8:7D:E8:97:AC:FA:37:00:A9:39:24:A8:72:5C:23:8E');
  INSERT INTO "cluster_certificates" VALUES('70:D7:39:85:FA:AD:43:35:83:27:22:7C:79:35:D1:C8:07:8E:DE:95:FB:A2:BD:93:A4:13:5E:0C:E3:BF:83:52');
  INSERT INTO "cluster_members" VALUES('pve3','127.77.1.3','FE:CF:FE:B6:BF:FB:39:C3:EE:82:F7:1B:5C:0B:B9:2A:A8:7D:E8:97:AC:FA:37:00:A9:39:24:A8:72:5C:23:8E','["ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIK6HRas5bYv+ldxx2vkmWsb0QuJ70OOD6xiHTYDriVFY"]','2027-01-09T10:49:56.254+00:00');
  INSERT INTO "cluster_members" VALUES('pve2','127.77.0.2','70:D7:39:85:FA:AD:43:35:83:27:22:7C:79:35:D1:C8:07:8E:DE:95:FB:A2:BD:93:A4:13:5E:0C:E3:BF:83:52','["ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIKmJqmXA2flOsqEOheVtN8GcQD8OPPHNHAG0l/0KJddq"]','2027-01-09T10:49:56.254+00:00');
  INSERT INTO "cluster_members" VALUES('pve1','127.77.0.1','B4:9D:84:18:FD:7A:33:CE:A2:08:72:A4:7C:D3:5D:9F:30:29:C2:DB:A6:4B:72:ED:50:3D:05:49:6A:1C:34:B4','["ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAINxEyoRlAMQPUVlLGbNX0kHkO5aPZWypgjMAX3g0pmlb"]','2027-01-09T10:49:56.254+00:00');
  INSERT INTO "copy_places" VALUES('pve1','node','2027-01-09T10:49:59.888+00:00',1,'',0);
  INSERT INTO "copy_places" VALUES('pve2','node','2027-01-09T10:49:59.888+00:00',1,'',0);
  INSERT INTO "copy_places" VALUES('pve3','node','2027-01-09T10:49:59.888+00:00',1,'',0);
  INSERT INTO "duties" VALUES('update_news','','2027-01-09T10:49:55.895+00:00','2027-01-09T10:49:55.895+00:00','2027-01-09T10:49:55.895+00:00',NULL,0,'');
  INSERT INTO "duties" VALUES('images','','2027-01-09T10:49:55.900+00:00',NULL,NULL,NULL,0,'');
  INSERT INTO "duties" VALUES('threads','','2027-01-09T10:49:55.901+00:00',NULL,NULL,NULL,0,'');
  INSERT INTO "duties" VALUES('judge','','2027-01-09T10:49:55.900+00:00','2027-01-09T10:49:55.901+00:00','2027-01-09T10:49:55.901+00:00',NULL,0,'');
  INSERT INTO "duties" VALUES('certificates','','2027-01-09T10:49:55.901+00:00','2027-01-09T10:49:55.927+00:00','2027-01-09T10:49:55.927+00:00',NULL,0,'');
  INSERT INTO "duties" VALUES('tasks','','2027-01-09T10:49:55.901+00:00',NULL,NULL,NULL,0,'');
  INSERT INTO "duties" VALUES('verification','','2027-01-09T10:49:55.901+00:00','2027-01-09T10:49:55.927+00:00','2027-01-09T10:49:55.927+00:00',NULL,0,'');
  INSERT INTO "duties" VALUES('saved_files','','2027-01-09T10:49:55.901+00:00','2027-01-09T10:49:55.927+00:00','2027-01-09T10:49:55.927+00:00',NULL,0,'');
  INSERT INTO "duties" VALUES('history','','2027-01-09T10:49:55.901+00:00','2027-01-09T10:49:55.927+00:00','2027-01-09T10:49:55.927+00:00',NULL,0,'');
  INSERT INTO "duties" VALUES('watch','','2027-01-09T10:49:55.901+00:00','2027-01-09T10:49:59.123+00:00','2027-01-09T10:49:59.123+00:00',NULL,0,'');
  INSERT INTO "duties" VALUES('survey','','2027-01-09T10:49:55.900+00:00','2027-01-09T10:49:59.624+00:00','2027-01-09T10:49:59.624+00:00',NULL,0,'');
  INSERT INTO "duties" VALUES('copies','','2027-01-09T10:50:00.168+00:00','2027-01-09T10:50:00.168+00:00','2027-01-09T10:50:00.168+00:00',NULL,0,'');
  INSERT INTO "hosts" VALUES(1,'pve3','02:00:00:00:01:03','nuc','{}','registered','2027-01-09T10:49:56.834+00:00','2027-01-09T10:49:56.834+00:00',NULL,NULL,'[]',NULL,NULL,'',NULL,NULL,NULL,'{}','{}',NULL);
  INSERT INTO "hosts" VALUES(2,'spare','02:00:00:00:01:04','nuc','{}','registered','2027-01-09T10:49:59.081+00:00','2027-01-09T10:49:59.081+00:00',NULL,NULL,'[]',NULL,NULL,'',NULL,NULL,NULL,'{}','{}',NULL);
  INSERT INTO "identities" VALUES(1,'{"uuid": "", "serials": ["BTAN000103"], "product": "", "links": [], "disks": []}',1,NULL,0);
  INSERT INTO "identities" VALUES(2,'{"uuid": "", "serials": ["BTAN000104"], "product": "", "links": [], "disks": []}',1,NULL,0);
  INSERT INTO "images" VALUES(1,'proxmox-ve_9.2-1','pve','9.2-1','90d0b82d20417d4d22ff00341e03b52a10642dad1e4865d6116185f1da064931',67584,67584,'dd2a3152696db442b42f773b10f9cadba16cc94d25cce9b8fb1fe1621fc4d5ff','2027-01-09T10:49:55.982+00:00',1);
  INSERT INTO "inspections" VALUES(1,'{"offered_at": "2027-01-09T10:50:00.739+00:00", "offered_until": "2027-01-09T11:35:00.739+00:00", "machine": null, "boot": "", "memory_mib": null, "lease": null, "gpus": null}');
  INSERT INTO "known_copies" VALUES('provd-20270109T104959Z-71eac027-9b5f563c.copy','');
  INSERT INTO "locks" VALUES('host/2',1,'2027-01-09T10:50:00.739+00:00');
  INSERT INTO "member_machines" VALUES('pve1','lab','["127.77.0.1"]','{"uuid": "", "serials": [], "product": "", "links": [{"name": "eno1", "mac": "02:00:00:00:ee:01", "is_volatile": false}], "disks": []}','2027-01-09T10:49:56.714+00:00',0);
  INSERT INTO "member_machines" VALUES('pve2','lab','["127.77.0.2"]','{"uuid": "", "serials": [], "product": "", "links": [{"name": "eno1", "mac": "02:00:00:00:ee:02", "is_volatile": false}], "disks": []}','2027-01-09T10:49:56.753+00:00',0);
  INSERT INTO "member_machines" VALUES('pve3','lab','["127.77.1.3"]','{"uuid": "9f1c2b00-5d3a-4c86-9be1-020000000103", "serials": ["G6AN000103", "BTAN000103"], "product": "NUC13ANHi5", "links": [{"name": "enp2s0", "mac": "02:00:00:00:01:03", "is_volatile": false}, {"name": "wlp0s20f3", "mac": "12:00:00:00:01:03", "is_volatile": false}], "disks": []}','2027-01-09T10:49:58.843+00:00',0);
  INSERT INTO "network_boots" VALUES('02:00:00:00:01:03');
  INSERT INTO "node_history" VALUES('pve1','2027-01-09T10:49:59.117+00:00','2027-01-09T10:49:59.117+00:00','online');
  INSERT INTO "node_history" VALUES('pve2','2027-01-09T10:49:59.117+00:00','2027-01-09T10:49:59.117+00:00','online');
  INSERT INTO "node_history" VALUES('pve3','2027-01-09T10:49:59.117+00:00','2027-01-09T10:49:59.117+00:00','online');
  INSERT INTO "node_readings" VALUES('pve1','{"contact": "online", "refusal": "", "away_since": null, "silent_since": null, "offline_since": null, "expected": false, "is_locked_out": false, "announced": null, "quorate": true, "ha_maintenance": false, "degraded": [], "pools_at": null, "pools_error": "", "has_pools": false, "boot_gap": null, "qdevice": null, "release": "", "guests": []}');
  INSERT INTO "node_readings" VALUES('pve2','{"contact": "online", "refusal": "", "away_since": null, "silent_since": null, "offline_since": null, "expected": false, "is_locked_out": false, "announced": null, "quorate": true, "ha_maintenance": false, "degraded": [], "pools_at": null, "pools_error": "", "has_pools": false, "boot_gap": null, "qdevice": null, "release": "", "guests": []}');
  INSERT INTO "node_readings" VALUES('pve3','{"contact": "online", "refusal": "", "away_since": null, "silent_since": null, "offline_since": null, "expected": false, "is_locked_out": false, "announced": null, "quorate": true, "ha_maintenance": false, "degraded": [], "pools_at": null, "pools_error": "", "has_pools": false, "boot_gap": null, "qdevice": null, "release": "", "guests": []}');
  INSERT INTO "operations" VALUES(1,2,'spare','inspection','token environment','2027-01-09T10:50:00.739+00:00',NULL,'',NULL,NULL,NULL,NULL,NULL,NULL,0,NULL,1,'[]','[]','',0,NULL,0,'[]',1);
  INSERT INTO "own_access" VALUES(1,NULL,NULL);
  INSERT INTO "recovery" VALUES(1,'D7C20F15BE05598A',X'5EC4BE1B4706D8163B92CE39140F8290B45BF89133C019C735698BA727B680AC4762CBEB9DC1E83FB84D411CFAC1CB616480903F3D81FABBE4BBB3077E6F3F2B7DE7FA1D34D69674','2027-01-09T10:49:59.000+00:00',0,'','2027-01-09T10:49:59.000+00:00','2027-01-09T10:49:59.888+00:00','(10, None) 1799491795168266530 1799491794359447405','','[]','[]',NULL,NULL,'[]',NULL,'{}');
  INSERT INTO "settings" VALUES('install.country','"de"',NULL);
  INSERT INTO "steps" VALUES(1,0,'inspect','Read hardware and disks','live',1,'2027-01-09T10:50:00.739+00:00',NULL,NULL,'',12,0,0);
  INSERT INTO "tokens" VALUES(1,'environment',X'769DE737AB57375DF059EEBA276CE054C42BB7EFB15698EF06787FB7E8B54452','2027-01-09T10:49:55.834+00:00','2027-01-09T10:49:55.925+00:00',NULL,'admin',NULL);
  DELETE FROM "sqlite_sequence";
  INSERT INTO "sqlite_sequence" VALUES('operations',1);
  INSERT INTO "sqlite_sequence" VALUES('sessions',0);
  INSERT INTO "sqlite_sequence" VALUES('snapshots',0);
  INSERT INTO "sqlite_sequence" VALUES('tokens',1);
  INSERT INTO "sqlite_sequence" VALUES('activity',12);
  INSERT INTO "sqlite_sequence" VALUES('images',1);
  INSERT INTO "sqlite_sequence" VALUES('hosts',2);
