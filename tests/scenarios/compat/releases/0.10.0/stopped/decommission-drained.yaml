at: 1799146031
members:
- pve1
- pve2
- pve3
guests:
  100: pve1
maintenance: []
contents: '{"guests": [{"vmid": 100, "node": "pve1", "type": "qemu", "name": "", "status": "running", "template": false, "mac": "BC:24:11:00:00:01", "config": {}, "pending": {}, "snapshots": [], "comments": [], "shuts_down": true, "starts_on": [], "lost": [], "replicas": {}, "ip": ""}], "volumes": {}, "storages": [{"storage": "local", "type": "dir", "content": "iso,vztmpl,backup", "nodes": [], "shared": false, "size": 1099511627776, "free": {}, "counted": {}, "backups": {}, "backup_details": {}, "options": {}, "encoding": "utf-8", "kept_in": "", "shown": "", "earlier": {}}], "replication": [], "ha_resources": []}'
cluster_files: {}
rows: |
  INSERT INTO "activity" VALUES(1,'2027-01-05T10:47:07.436+00:00','access.token_created','info','token environment with the role admin set by the configuration',NULL,'',NULL,NULL,NULL,'');
  INSERT INTO "activity" VALUES(2,'2027-01-05T10:47:07.628+00:00','image.imported','info','token environment imported proxmox-ve_9.2-1 (Proxmox VE 9.2-1, 0 MiB), now the default image',NULL,'',NULL,NULL,NULL,'');
  INSERT INTO "activity" VALUES(3,'2027-01-05T10:47:07.918+00:00','cluster.host_key_pinned','info','pinned the host key SHA256:jLJORXtYNFk5rmPSjeP9Y6PA9a2P4YPKbAzm0n8ZrAs of pve2 at the first SSH connection; to accept another one, run `provd cluster forget pve2`',NULL,'',NULL,NULL,NULL,'');
  INSERT INTO "activity" VALUES(4,'2027-01-05T10:47:07.918+00:00','cluster.host_key_pinned','info','pinned the host key SHA256:RInh+vpglgQRjyYg+fjFnwWYgIv1HWVcKQQ3TZ7syQI of pve1 at the first SSH connection; to accept another one, run `provd cluster forget pve1`',NULL,'',NULL,NULL,NULL,'');
  INSERT INTO "activity" VALUES(5,'2027-01-05T10:47:08.313+00:00','host.registered','info','pve3 registered by token environment: 02:00:00:00:01:03, NUC',1,'pve3',NULL,NULL,NULL,'');
  INSERT INTO "activity" VALUES(6,'2027-01-05T10:47:08.664+00:00','host.script_fetched','info','127.0.0.1 fetched its boot script: local_disk',1,'pve3',NULL,NULL,NULL,'');
  INSERT INTO "activity" VALUES(7,'2027-01-05T10:47:09.986+00:00','cluster.host_key_pinned','info','pinned the host key SHA256:zEIgYRLX0qBFpzcjYN43UY/h/wnJ8b7pPKJbGzeKhhI of pve3 at the first SSH connection; to accept another one, run `provd cluster forget pve3`',NULL,'',NULL,NULL,NULL,'');
  INSERT INTO "activity" VALUES(8,'2027-01-05T10:47:10.698+00:00','host.leaves','info','removal from cluster and inventory started by token environment',1,'pve3',1,NULL,NULL,'');
  INSERT INTO "activity" VALUES(9,'2027-01-05T10:47:11.034+00:00','maintenance.started','info','pve3 is in maintenance: it gets no guests',1,'pve3',1,NULL,NULL,'');
  INSERT INTO "activity" VALUES(10,'2027-01-05T10:47:11.039+00:00','maintenance.drained','info','HA has no services, so provd leaves it idle',1,'pve3',1,NULL,NULL,'');
  INSERT INTO "activity" VALUES(11,'2027-01-05T10:47:11.523+00:00','guest.moves','info','migrating VM 100 (guest100) from pve3 to pve1',1,'pve3',1,NULL,NULL,'');
  INSERT INTO "baselines" VALUES(1,'{"certificate": "14:96:11:09:A2:5B:E5:04:15:BA:96:9C:41:70:F9:96:06:8C:AA:B0:8B:E5:17:3C:93:8A:D6:E9:7C:FE:47:05", "host_keys": ["ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIK+ixIUhs/Ja6kqxUaf/czlqKwrloj01rV6wJaa6/2uu"], "guests": [100]}');
  INSERT INTO "cluster_certificates" VALUES('60:DB:E5:6D:C1:8C:B5:95:92:06:C8:BC:BC:8E:45:C6:78:B4:98:6C:16:8B:14:97:8B:28:2A:29:17:33:C2:9D');
  INSERT INTO "cluster_certificates" VALUES('48:19:E6:F7:B2:C7:87:21:67:9E:D7:C0:70:E5:71:3A:1F:E3:11:C6:1B:54:9B:B0:A0:39:13:BF:58:C5:2C:AF');
  INSERT INTO "cluster_certificates" VALUES('14:96:11:09:A2:5B:E5:04:15:BA:96:9C:41:70:F9:96:06:8C:AA:B0:8B:E5:17:3C:93:8A:D6:E9:7C:FE:47:05');
  INSERT INTO "cluster_members" VALUES('pve3','127.77.1.3','14:96:11:09:A2:5B:E5:04:15:BA:96:9C:41:70:F9:96:06:8C:AA:B0:8B:E5:17:3C:93:8A:D6:E9:7C:FE:47:05','["ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIK+ixIUhs/Ja6kqxUaf/czlqKwrloj01rV6wJaa6/2uu"]','2027-01-05T10:47:07.807+00:00');
  INSERT INTO "cluster_members" VALUES('pve2','127.77.0.2','48:19:E6:F7:B2:C7:87:21:67:9E:D7:C0:70:E5:71:3A:1F:E3:11:C6:1B:54:9B:B0:A0:39:13:BF:58:C5:2C:AF','["ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIE+FZ9KVr4eiWDLsZxaOAws/FYQQ8drC7JiOVSG741p3"]','2027-01-05T10:47:07.807+00:00');
  INSERT INTO "cluster_members" VALUES('pve1','127.77.0.1','60:DB:E5:6D:C1:8C:B5:95:92:06:C8:BC:BC:8E:45:C6:78:B4:98:6C:16:8B:14:97:8B:28:2A:29:17:33:C2:9D','["ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIJeSalR0Ysd+ToIOFUKefwHFwt2RRdUI/rkwjbB2jL63"]','2027-01-05T10:47:07.807+00:00');
  INSERT INTO "departures" VALUES(1,'pve3',3,1,1,0,'asked','move');
  INSERT INTO "duties" VALUES('update_news','','2027-01-05T10:47:07.508+00:00','2027-01-05T10:47:07.508+00:00','2027-01-05T10:47:07.508+00:00',NULL,0,'');
  INSERT INTO "duties" VALUES('tasks','','2027-01-05T10:47:07.517+00:00',NULL,NULL,NULL,0,'');
  INSERT INTO "duties" VALUES('threads','','2027-01-05T10:47:07.517+00:00',NULL,NULL,NULL,0,'');
  INSERT INTO "duties" VALUES('images','','2027-01-05T10:47:07.516+00:00',NULL,NULL,NULL,0,'');
  INSERT INTO "duties" VALUES('judge','','2027-01-05T10:47:07.517+00:00','2027-01-05T10:47:07.518+00:00','2027-01-05T10:47:07.518+00:00',NULL,0,'');
  INSERT INTO "duties" VALUES('verification','','2027-01-05T10:47:07.517+00:00','2027-01-05T10:47:07.556+00:00','2027-01-05T10:47:07.556+00:00',NULL,0,'');
  INSERT INTO "duties" VALUES('certificates','','2027-01-05T10:47:07.517+00:00','2027-01-05T10:47:07.552+00:00','2027-01-05T10:47:07.552+00:00',NULL,0,'');
  INSERT INTO "duties" VALUES('saved_files','','2027-01-05T10:47:07.517+00:00','2027-01-05T10:47:07.556+00:00','2027-01-05T10:47:07.556+00:00',NULL,0,'');
  INSERT INTO "duties" VALUES('history','','2027-01-05T10:47:07.517+00:00','2027-01-05T10:47:07.552+00:00','2027-01-05T10:47:07.552+00:00',NULL,0,'');
  INSERT INTO "duties" VALUES('watch','','2027-01-05T10:47:07.517+00:00','2027-01-05T10:47:10.651+00:00','2027-01-05T10:47:10.651+00:00',NULL,0,'');
  INSERT INTO "duties" VALUES('survey','','2027-01-05T10:47:07.517+00:00','2027-01-05T10:47:10.921+00:00','2027-01-05T10:47:10.921+00:00',NULL,0,'');
  INSERT INTO "guests_away" VALUES(1,100,'pve1',0);
  INSERT INTO "hosts" VALUES(1,'pve3','02:00:00:00:01:03','nuc','{}','registered','2027-01-05T10:47:08.313+00:00','2027-01-05T10:47:08.313+00:00',NULL,NULL,'[]',NULL,NULL,'',NULL,NULL,NULL);
  INSERT INTO "identities" VALUES(1,'{"uuid": "", "serials": ["BTAN000103"], "product": "", "links": [], "disks": []}',1,NULL,0);
  INSERT INTO "images" VALUES(1,'proxmox-ve_9.2-1','pve','9.2-1','90d0b82d20417d4d22ff00341e03b52a10642dad1e4865d6116185f1da064931',67584,67584,'dd2a3152696db442b42f773b10f9cadba16cc94d25cce9b8fb1fe1621fc4d5ff','2027-01-05T10:47:07.628+00:00',1);
  INSERT INTO "known_guests" VALUES(100,'qemu','pve1','guest100');
  INSERT INTO "leftovers" VALUES(1,'end_maintenance','The node is in maintenance.','',NULL);
  INSERT INTO "leftovers" VALUES(1,'return_guests','Its guests are on other nodes: VM 100 (guest100) on pve1.','',NULL);
  INSERT INTO "locks" VALUES('host/1',1,'2027-01-05T10:47:10.698+00:00');
  INSERT INTO "member_machines" VALUES('pve1','lab','["127.77.0.1"]','{"uuid": "", "serials": [], "product": "", "links": [{"name": "eno1", "mac": "02:00:00:00:ee:01", "is_volatile": false}], "disks": []}','2027-01-05T10:47:08.219+00:00',0);
  INSERT INTO "member_machines" VALUES('pve2','lab','["127.77.0.2"]','{"uuid": "", "serials": [], "product": "", "links": [{"name": "eno1", "mac": "02:00:00:00:ee:02", "is_volatile": false}], "disks": []}','2027-01-05T10:47:08.241+00:00',0);
  INSERT INTO "member_machines" VALUES('pve3','lab','["127.77.1.3"]','{"uuid": "9f1c2b00-5d3a-4c86-9be1-020000000103", "serials": ["G6AN000103", "BTAN000103"], "product": "NUC13ANHi5", "links": [{"name": "enp2s0", "mac": "02:00:00:00:01:03", "is_volatile": false}, {"name": "wlp0s20f3", "mac": "12:00:00:00:01:03", "is_volatile": false}], "disks": []}','2027-01-05T10:47:10.246+00:00',0);
  INSERT INTO "network_boots" VALUES('02:00:00:00:01:03');
  INSERT INTO "node_history" VALUES('pve1','2027-01-05T10:47:10.651+00:00','2027-01-05T10:47:10.651+00:00','online');
  INSERT INTO "node_history" VALUES('pve2','2027-01-05T10:47:10.651+00:00','2027-01-05T10:47:10.651+00:00','online');
  INSERT INTO "node_history" VALUES('pve3','2027-01-05T10:47:10.651+00:00','2027-01-05T10:47:10.651+00:00','online');
  INSERT INTO "node_readings" VALUES('pve1','{"contact": "online", "refusal": "", "away_since": null, "silent_since": null, "offline_since": null, "expected": false, "is_locked_out": false, "announced": null, "quorate": true, "ha_maintenance": false, "degraded": [], "pools_at": null, "pools_error": "", "has_pools": false, "boot_gap": null, "qdevice": null, "release": "", "guests": []}');
  INSERT INTO "node_readings" VALUES('pve2','{"contact": "online", "refusal": "", "away_since": null, "silent_since": null, "offline_since": null, "expected": false, "is_locked_out": false, "announced": null, "quorate": true, "ha_maintenance": false, "degraded": [], "pools_at": null, "pools_error": "", "has_pools": false, "boot_gap": null, "qdevice": null, "release": "", "guests": []}');
  INSERT INTO "node_readings" VALUES('pve3','{"contact": "online", "refusal": "", "away_since": null, "silent_since": null, "offline_since": null, "expected": false, "is_locked_out": false, "announced": null, "quorate": true, "ha_maintenance": false, "degraded": [], "pools_at": null, "pools_error": "", "has_pools": false, "boot_gap": null, "qdevice": null, "release": "", "guests": []}');
  INSERT INTO "operations" VALUES(1,1,'pve3','decommission','token environment','2027-01-05T10:47:10.698+00:00',NULL,'',NULL,NULL,NULL,NULL,NULL,NULL,0,NULL,NULL,'[]','[]','',0,NULL,0);
  INSERT INTO "own_access" VALUES(1,NULL,NULL);
  INSERT INTO "recovery" VALUES(1,'B2C71ABF4479BC16',NULL,NULL,0,'',NULL,NULL,'','','[]','[]',NULL,NULL,'[]',NULL,'{}');
  INSERT INTO "safeguards" VALUES(1,0,0,1,'','',NULL,NULL,0,NULL,NULL);
  INSERT INTO "sign_in_links" VALUES(X'6CA705662D3EF24019E7327577F88BF5AE114BA88FC9C80A03F4B80147DEB1AA','2027-01-05T10:47:07.529+00:00','2027-01-06T10:47:07.529+00:00',NULL,'','admin');
  INSERT INTO "steps" VALUES(1,6,'boot_live','Boot the live system','live',0,NULL,NULL,NULL,'',NULL,0,0);
  INSERT INTO "steps" VALUES(1,7,'confirm_disks','Verify machine and disks','live',0,NULL,NULL,NULL,'',NULL,0,0);
  INSERT INTO "steps" VALUES(1,8,'erase','Erase the disks','erase',0,NULL,NULL,NULL,'',NULL,0,0);
  INSERT INTO "steps" VALUES(1,3,'leave_for_good','Leave the cluster','leaving',1,NULL,NULL,NULL,'',NULL,0,0);
  INSERT INTO "steps" VALUES(1,4,'leave_ha_rules','Remove from HA rules','inventory',1,NULL,NULL,NULL,'',NULL,0,0);
  INSERT INTO "steps" VALUES(1,5,'leave_inventory','Remove from the inventory','inventory',1,NULL,NULL,NULL,'',NULL,0,0);
  INSERT INTO "steps" VALUES(1,1,'move_guests','Migrate its guests away','turn',1,'2027-01-05T10:47:11.048+00:00','2027-01-05T10:47:11.771+00:00','done','',10,0,0);
  INSERT INTO "steps" VALUES(1,2,'release','Wait until the cluster can do without it','turn',1,'2027-01-05T10:47:11.771+00:00',NULL,NULL,'',11,0,0);
  INSERT INTO "steps" VALUES(1,0,'start_maintenance','Start HA maintenance','turn',1,'2027-01-05T10:47:10.698+00:00','2027-01-05T10:47:11.048+00:00','done','',8,0,0);
  INSERT INTO "tokens" VALUES(1,'environment',X'549B1623142A0FC92E7113125107BEE10B984F63681B84C4738E550E78AD13E0','2027-01-05T10:47:07.436+00:00','2027-01-05T10:47:07.552+00:00',NULL,'admin',NULL);
  DELETE FROM "sqlite_sequence";
  INSERT INTO "sqlite_sequence" VALUES('operations',1);
  INSERT INTO "sqlite_sequence" VALUES('sessions',0);
  INSERT INTO "sqlite_sequence" VALUES('snapshots',0);
  INSERT INTO "sqlite_sequence" VALUES('tokens',1);
  INSERT INTO "sqlite_sequence" VALUES('activity',11);
  INSERT INTO "sqlite_sequence" VALUES('images',1);
  INSERT INTO "sqlite_sequence" VALUES('hosts',1);
