at: 1799492090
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
  INSERT INTO "activity" VALUES(1,'2027-01-09T10:54:43.968+00:00','access.token_created','info','token environment with the role admin set by the configuration',NULL,'',NULL,NULL,NULL,'');
  INSERT INTO "activity" VALUES(2,'2027-01-09T10:54:44.208+00:00','image.imported','info','token environment imported proxmox-ve_9.2-1 (Proxmox VE 9.2-1, 0 MiB), now the default image',NULL,'',NULL,NULL,NULL,'');
  INSERT INTO "activity" VALUES(3,'2027-01-09T10:54:44.572+00:00','cluster.host_key_pinned','info','pinned the host key SHA256:mtRw5KKxkh5aZRMz9aJw4CtnGK8XsYJqck/T4T9vhtQ of pve1 at the first SSH connection; to accept another one, run `provd cluster forget pve1`',NULL,'',NULL,NULL,NULL,'');
  INSERT INTO "activity" VALUES(4,'2027-01-09T10:54:44.578+00:00','cluster.host_key_pinned','info','pinned the host key SHA256:jmDeTS0bLDvEDgn4o6XU25NX3EkQHdWunl4c6yMDbEs of pve2 at the first SSH connection; to accept another one, run `provd cluster forget pve2`',NULL,'',NULL,NULL,NULL,'');
  INSERT INTO "activity" VALUES(5,'2027-01-09T10:54:45.090+00:00','host.registered','info','pve3 registered by token environment: 02:00:00:00:01:03, NUC',1,'pve3',NULL,NULL,NULL,'');
  INSERT INTO "activity" VALUES(6,'2027-01-09T10:54:45.442+00:00','host.script_fetched','info','127.0.0.1 fetched its boot script: local_disk',1,'pve3',NULL,NULL,NULL,'');
  INSERT INTO "activity" VALUES(7,'2027-01-09T10:54:47.323+00:00','cluster.host_key_pinned','info','pinned the host key SHA256:mnUAbQE2lMEn0XZNSPTiTypJ4JSV/7vannZgBPNM5vo of pve3 at the first SSH connection; to accept another one, run `provd cluster forget pve3`',NULL,'',NULL,NULL,NULL,'');
  INSERT INTO "activity" VALUES(8,'2027-01-09T10:54:48.562+00:00','host.leaves','info','removal from cluster and inventory started by token environment',1,'pve3',1,NULL,NULL,'');
  INSERT INTO "activity" VALUES(9,'2027-01-09T10:54:48.981+00:00','maintenance.started','info','pve3 is in maintenance: it gets no guests',1,'pve3',1,NULL,NULL,'');
  INSERT INTO "activity" VALUES(10,'2027-01-09T10:54:48.985+00:00','maintenance.drained','info','HA has no services, so provd leaves it idle',1,'pve3',1,NULL,NULL,'');
  INSERT INTO "activity" VALUES(11,'2027-01-09T10:54:49.901+00:00','guest.moves','info','migrating VM 100 (guest100) from pve3 to pve1',1,'pve3',1,NULL,NULL,'');
  INSERT INTO "baselines" VALUES(1,'{"certificate": "19:4C:56:81:BA:83:3B:3D:CD:8C:3D:EE:A1:48:77:A6:B8:09:07:03:E2:14:B9:B5:E2:FF:09:9E:9E:7F:DC:AA", "host_keys": ["ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIJ83QU/I9Ws9N/4K8Z3uodhogKpVMHAQkyMgo1fK3VFM"], "guests": [100]}');
  INSERT INTO "cluster_certificates" VALUES('E1:F2:85:35:85:14:D4:B1:24:4D:5C:51:12:FB:50:F6:C3:54:D9:A8:27:67:A3:E2:F2:92:44:89:E3:D8:00:BB');
  INSERT INTO "cluster_certificates" VALUES('19:4C:56:81:BA:83:3B:3D:CD:8C:3D:EE:A1:48:77:A6:B8:09:07:03:E2:14:B9:B5:E2:FF:09:9E:9E:7F:DC:AA');
  INSERT INTO "cluster_certificates" VALUES('7E:7C:44:93:14:F3:45:EC:A1:06:0B:7B:E8:41:FE:D4:43:E2:B3:2E:53:B2:FE:D5:DF:A7:5F:BF:EB:D2:8A:30');
  INSERT INTO "cluster_members" VALUES('pve3','127.77.1.3','19:4C:56:81:BA:83:3B:3D:CD:8C:3D:EE:A1:48:77:A6:B8:09:07:03:E2:14:B9:B5:E2:FF:09:9E:9E:7F:DC:AA','["ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIJ83QU/I9Ws9N/4K8Z3uodhogKpVMHAQkyMgo1fK3VFM"]','2027-01-09T10:54:44.486+00:00');
  INSERT INTO "cluster_members" VALUES('pve2','127.77.0.2','7E:7C:44:93:14:F3:45:EC:A1:06:0B:7B:E8:41:FE:D4:43:E2:B3:2E:53:B2:FE:D5:DF:A7:5F:BF:EB:D2:8A:30','["ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIJJOAd5Cwcl5t1h7CzpP9LKJrReRrMCWQKaYNqA8w5eN"]','2027-01-09T10:54:44.486+00:00');
  INSERT INTO "cluster_members" VALUES('pve1','127.77.0.1','E1:F2:85:35:85:14:D4:B1:24:4D:5C:51:12:FB:50:F6:C3:54:D9:A8:27:67:A3:E2:F2:92:44:89:E3:D8:00:BB','["ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAICXMMAnOoFJWJ7AZDRsXQHv6winyDO3mbVpX4aopzf55"]','2027-01-09T10:54:44.486+00:00');
  INSERT INTO "departures" VALUES(1,'pve3',3,1,1,0,'asked','move');
  INSERT INTO "duties" VALUES('update_news','','2027-01-09T10:54:44.027+00:00','2027-01-09T10:54:44.027+00:00','2027-01-09T10:54:44.027+00:00',NULL,0,'');
  INSERT INTO "duties" VALUES('judge','','2027-01-09T10:54:44.032+00:00','2027-01-09T10:54:44.033+00:00','2027-01-09T10:54:44.033+00:00',NULL,0,'');
  INSERT INTO "duties" VALUES('threads','','2027-01-09T10:54:44.033+00:00',NULL,NULL,NULL,0,'');
  INSERT INTO "duties" VALUES('images','','2027-01-09T10:54:44.032+00:00',NULL,NULL,NULL,0,'');
  INSERT INTO "duties" VALUES('tasks','','2027-01-09T10:54:44.033+00:00',NULL,NULL,NULL,0,'');
  INSERT INTO "duties" VALUES('verification','','2027-01-09T10:54:44.033+00:00','2027-01-09T10:54:44.062+00:00','2027-01-09T10:54:44.062+00:00',NULL,0,'');
  INSERT INTO "duties" VALUES('certificates','','2027-01-09T10:54:44.033+00:00','2027-01-09T10:54:44.062+00:00','2027-01-09T10:54:44.062+00:00',NULL,0,'');
  INSERT INTO "duties" VALUES('history','','2027-01-09T10:54:44.033+00:00','2027-01-09T10:54:44.062+00:00','2027-01-09T10:54:44.062+00:00',NULL,0,'');
  INSERT INTO "duties" VALUES('saved_files','','2027-01-09T10:54:44.033+00:00','2027-01-09T10:54:44.062+00:00','2027-01-09T10:54:44.062+00:00',NULL,0,'');
  INSERT INTO "duties" VALUES('watch','','2027-01-09T10:54:44.033+00:00','2027-01-09T10:54:47.259+00:00','2027-01-09T10:54:47.259+00:00',NULL,0,'');
  INSERT INTO "duties" VALUES('survey','','2027-01-09T10:54:44.032+00:00','2027-01-09T10:54:47.563+00:00','2027-01-09T10:54:47.563+00:00',NULL,0,'');
  INSERT INTO "holds" VALUES(1,'end_maintenance','maintenance','pve3','',1,'start_maintenance');
  INSERT INTO "holds" VALUES(1,'return_guests','guest_away','100','{"node": "pve1", "may_restart": false}',1,'move_guests');
  INSERT INTO "hosts" VALUES(1,'pve3','02:00:00:00:01:03','nuc','{}','registered','2027-01-09T10:54:45.090+00:00','2027-01-09T10:54:45.090+00:00',NULL,NULL,'[]',NULL,NULL,'',NULL,NULL,NULL,'{}','{}',NULL);
  INSERT INTO "identities" VALUES(1,'{"uuid": "", "serials": ["BTAN000103"], "product": "", "links": [], "disks": []}',1,NULL,0);
  INSERT INTO "images" VALUES(1,'proxmox-ve_9.2-1','pve','9.2-1','90d0b82d20417d4d22ff00341e03b52a10642dad1e4865d6116185f1da064931',67584,67584,'dd2a3152696db442b42f773b10f9cadba16cc94d25cce9b8fb1fe1621fc4d5ff','2027-01-09T10:54:44.208+00:00',1);
  INSERT INTO "known_guests" VALUES(100,'qemu','pve1','guest100');
  INSERT INTO "leftovers" VALUES(1,'end_maintenance','The node is in maintenance.','',NULL,1);
  INSERT INTO "leftovers" VALUES(1,'return_guests','Its guests are on other nodes: VM 100 (guest100) on pve1.','',NULL,1);
  INSERT INTO "locks" VALUES('host/1',1,'2027-01-09T10:54:48.562+00:00');
  INSERT INTO "member_machines" VALUES('pve2','lab','["127.77.0.2"]','{"uuid": "", "serials": [], "product": "", "links": [{"name": "eno1", "mac": "02:00:00:00:ee:02", "is_volatile": false}], "disks": []}','2027-01-09T10:54:44.926+00:00',0);
  INSERT INTO "member_machines" VALUES('pve1','lab','["127.77.0.1"]','{"uuid": "", "serials": [], "product": "", "links": [{"name": "eno1", "mac": "02:00:00:00:ee:01", "is_volatile": false}], "disks": []}','2027-01-09T10:54:44.984+00:00',0);
  INSERT INTO "member_machines" VALUES('pve3','lab','["127.77.1.3"]','{"uuid": "9f1c2b00-5d3a-4c86-9be1-020000000103", "serials": ["G6AN000103", "BTAN000103"], "product": "NUC13ANHi5", "links": [{"name": "enp2s0", "mac": "02:00:00:00:01:03", "is_volatile": false}, {"name": "wlp0s20f3", "mac": "12:00:00:00:01:03", "is_volatile": false}], "disks": []}','2027-01-09T10:54:47.881+00:00',0);
  INSERT INTO "network_boots" VALUES('02:00:00:00:01:03');
  INSERT INTO "node_history" VALUES('pve1','2027-01-09T10:54:47.253+00:00','2027-01-09T10:54:47.253+00:00','online');
  INSERT INTO "node_history" VALUES('pve2','2027-01-09T10:54:47.253+00:00','2027-01-09T10:54:47.253+00:00','online');
  INSERT INTO "node_history" VALUES('pve3','2027-01-09T10:54:47.253+00:00','2027-01-09T10:54:47.253+00:00','online');
  INSERT INTO "node_readings" VALUES('pve1','{"contact": "online", "refusal": "", "away_since": null, "silent_since": null, "offline_since": null, "expected": false, "is_locked_out": false, "announced": null, "quorate": true, "ha_maintenance": false, "degraded": [], "pools_at": null, "pools_error": "", "has_pools": false, "boot_gap": null, "qdevice": null, "release": "", "guests": []}');
  INSERT INTO "node_readings" VALUES('pve2','{"contact": "online", "refusal": "", "away_since": null, "silent_since": null, "offline_since": null, "expected": false, "is_locked_out": false, "announced": null, "quorate": true, "ha_maintenance": false, "degraded": [], "pools_at": null, "pools_error": "", "has_pools": false, "boot_gap": null, "qdevice": null, "release": "", "guests": []}');
  INSERT INTO "node_readings" VALUES('pve3','{"contact": "online", "refusal": "", "away_since": null, "silent_since": null, "offline_since": null, "expected": false, "is_locked_out": false, "announced": null, "quorate": true, "ha_maintenance": false, "degraded": [], "pools_at": null, "pools_error": "", "has_pools": false, "boot_gap": null, "qdevice": null, "release": "", "guests": []}');
  INSERT INTO "operations" VALUES(1,1,'pve3','decommission','token environment','2027-01-09T10:54:48.562+00:00',NULL,'',NULL,NULL,NULL,NULL,NULL,NULL,0,NULL,NULL,'[]','[]','',0,NULL,0,'[]',1);
  INSERT INTO "own_access" VALUES(1,NULL,NULL);
  INSERT INTO "recovery" VALUES(1,'E66900DB5EB762CE',NULL,NULL,0,'',NULL,NULL,'','','[]','[]',NULL,NULL,'[]',NULL,'{}');
  INSERT INTO "safeguards" VALUES(1,0,0,1,'','','',NULL,0,NULL,NULL);
  INSERT INTO "steps" VALUES(1,6,'boot_live','Boot the live system','live',0,NULL,NULL,NULL,'',NULL,0,0);
  INSERT INTO "steps" VALUES(1,7,'confirm_disks','Verify machine and disks','live',0,NULL,NULL,NULL,'',NULL,0,0);
  INSERT INTO "steps" VALUES(1,8,'erase','Erase the disks','erase',0,NULL,NULL,NULL,'',NULL,0,0);
  INSERT INTO "steps" VALUES(1,3,'leave_for_good','Leave the cluster','leaving',1,NULL,NULL,NULL,'',NULL,0,0);
  INSERT INTO "steps" VALUES(1,4,'leave_ha_rules','Remove from HA rules','inventory',1,NULL,NULL,NULL,'',NULL,0,0);
  INSERT INTO "steps" VALUES(1,5,'leave_inventory','Remove from the inventory','inventory',1,NULL,NULL,NULL,'',NULL,0,0);
  INSERT INTO "steps" VALUES(1,1,'move_guests','Migrate its guests away','turn',1,'2027-01-09T10:54:49.020+00:00','2027-01-09T10:54:50.315+00:00','done','',10,0,0);
  INSERT INTO "steps" VALUES(1,2,'release','Wait until the cluster can do without it','turn',1,'2027-01-09T10:54:50.315+00:00',NULL,NULL,'',11,0,0);
  INSERT INTO "steps" VALUES(1,0,'start_maintenance','Start HA maintenance','turn',1,'2027-01-09T10:54:48.562+00:00','2027-01-09T10:54:49.020+00:00','done','',8,0,0);
  INSERT INTO "tokens" VALUES(1,'environment',X'769DE737AB57375DF059EEBA276CE054C42BB7EFB15698EF06787FB7E8B54452','2027-01-09T10:54:43.968+00:00','2027-01-09T10:54:44.062+00:00',NULL,'admin',NULL);
  DELETE FROM "sqlite_sequence";
  INSERT INTO "sqlite_sequence" VALUES('operations',1);
  INSERT INTO "sqlite_sequence" VALUES('sessions',0);
  INSERT INTO "sqlite_sequence" VALUES('snapshots',0);
  INSERT INTO "sqlite_sequence" VALUES('tokens',1);
  INSERT INTO "sqlite_sequence" VALUES('activity',11);
  INSERT INTO "sqlite_sequence" VALUES('images',1);
  INSERT INTO "sqlite_sequence" VALUES('hosts',1);
