at: 1798630751
members:
- pve1
- pve2
- pve3
guests:
  100: pve3
  102: pve3
maintenance: []
contents: '{"guests": [{"vmid": 100, "node": "pve3", "type": "qemu", "name": "", "status": "running", "template": false, "mac": "BC:24:11:00:00:01", "config": {}, "pending": {}, "snapshots": [], "comments": [], "shuts_down": true, "starts_on": [], "lost": [], "replicas": {}, "ip": ""}, {"vmid": 102, "node": "pve3", "type": "qemu", "name": "", "status": "running", "template": false, "mac": "BC:24:11:00:00:01", "config": {"scsi0": "fast:vm-102-disk-0,size=1G", "usb0": "host=1a86:7523"}, "pending": {}, "snapshots": [], "comments": [], "shuts_down": true, "starts_on": [], "lost": [], "replicas": {}, "ip": ""}], "volumes": {"pve3 fast:vm-102-disk-0": {"volid": "fast:vm-102-disk-0", "node": "pve3", "data": "last write", "size": 1073741824, "snapshots": {}, "is_declared": true}}, "storages": [{"storage": "local", "type": "dir", "content": "iso,vztmpl,backup", "nodes": [], "shared": false, "size": 1099511627776, "free": {}, "backups": {}, "backup_details": {}, "options": {}, "kept_in": "", "shown":
  "", "earlier": {}}, {"storage": "fast", "type": "lvmthin", "content": "images,rootdir", "nodes": ["pve3"], "shared": false, "size": 1099511627776, "free": {}, "backups": {}, "backup_details": {}, "options": {}, "kept_in": "", "shown": "", "earlier": {}}, {"storage": "nas", "type": "nfs", "content": "backup", "nodes": [], "shared": true, "size": 1099511627776, "free": {}, "backups": {}, "backup_details": {}, "options": {}, "kept_in": "", "shown": "", "earlier": {}}], "replication": [], "ha_resources": []}'
cluster_files: {}
rows: |
  INSERT INTO "activity" VALUES(1,'2026-12-30T11:39:00.592+00:00','access.token_created','info','token environment with the role admin set by the configuration',NULL,'',NULL,NULL,NULL,'');
  INSERT INTO "activity" VALUES(2,'2026-12-30T11:39:00.971+00:00','image.imported','info','token environment imported proxmox-ve_9.2-1 (Proxmox VE 9.2-1, 0 MiB), now the default image',NULL,'',NULL,NULL,NULL,'');
  INSERT INTO "activity" VALUES(3,'2026-12-30T11:39:01.537+00:00','cluster.host_key_pinned','info','pinned the host key SHA256:Jl3GdgIhacDCESXNH7J1R+5MAh9Xma6THNJ1hRwwFgY of pve2 at the first SSH connection; to accept another one, run `provd cluster forget pve2`',NULL,'',NULL,NULL,NULL,'');
  INSERT INTO "activity" VALUES(4,'2026-12-30T11:39:01.538+00:00','cluster.host_key_pinned','info','pinned the host key SHA256:ZIevaXpuUaNonOuiE4i2eLUEzH9BGr6enEStCiKVRU0 of pve1 at the first SSH connection; to accept another one, run `provd cluster forget pve1`',NULL,'',NULL,NULL,NULL,'');
  INSERT INTO "activity" VALUES(5,'2026-12-30T11:39:02.177+00:00','host.registered','info','pve3 registered by token environment: 02:00:00:00:01:03, NUC',1,'pve3',NULL,NULL,NULL,'');
  INSERT INTO "activity" VALUES(6,'2026-12-30T11:39:02.554+00:00','host.script_fetched','info','127.0.0.1 fetched its boot script: local_disk',1,'pve3',NULL,NULL,NULL,'');
  INSERT INTO "activity" VALUES(7,'2026-12-30T11:39:05.541+00:00','cluster.host_key_pinned','info','pinned the host key SHA256:XlxMGpNR1sCUkVCq4Qg47JY2AS/XVgoZ3wcOHbCwa4s of pve3 at the first SSH connection; to accept another one, run `provd cluster forget pve3`',NULL,'',NULL,NULL,NULL,'');
  INSERT INTO "activity" VALUES(8,'2026-12-30T11:39:05.554+00:00','cluster.host_key_pinned','info','pinned the host key SHA256:XlxMGpNR1sCUkVCq4Qg47JY2AS/XVgoZ3wcOHbCwa4s of pve3 at the first SSH connection; to accept another one, run `provd cluster forget pve3`',NULL,'',NULL,NULL,NULL,'');
  INSERT INTO "activity" VALUES(9,'2026-12-30T11:39:11.361+00:00','move.started','info','move preparation started by token environment: no disk is erased',1,'pve3',1,NULL,NULL,'');
  INSERT INTO "baselines" VALUES(1,'{"certificate": "F9:E1:B2:7E:9B:33:36:1F:DD:B7:24:09:85:61:D1:78:60:7B:39:0E:60:AE:04:9A:A5:57:1C:52:75:B8:87:35", "host_keys": ["ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAILsWCSqxUXRi8up/hmwKUY44eUrjWz+WOXMceFTeuKUz"], "guests": [100, 102]}');
  INSERT INTO "cluster_certificates" VALUES('CC:E3:50:0F:64:7C:1E:BC:A6:8F:28:99:44:4D:04:05:12:F7:15:A2:05:0C:7D:04:A7:EC:A5:FC:AF:A6:E0:BB');
  INSERT INTO "cluster_certificates" VALUES('5E:E3:31:68:82:D0:26:9F:C0:D6:D8:FD:3A:4A:87:B7:B3:E8:71:D2:5F:0C:49:0E:A9:9C:C7:8C:E3:E8:05:4A');
  INSERT INTO "cluster_certificates" VALUES('F9:E1:B2:7E:9B:33:36:1F:DD:B7:24:09:85:61:D1:78:60:7B:39:0E:60:AE:04:9A:A5:57:1C:52:75:B8:87:35');
  INSERT INTO "cluster_members" VALUES('pve3','127.77.1.3','F9:E1:B2:7E:9B:33:36:1F:DD:B7:24:09:85:61:D1:78:60:7B:39:0E:60:AE:04:9A:A5:57:1C:52:75:B8:87:35','["ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAILsWCSqxUXRi8up/hmwKUY44eUrjWz+WOXMceFTeuKUz"]','2026-12-30T11:39:01.366+00:00');
  INSERT INTO "cluster_members" VALUES('pve2','127.77.0.2','5E:E3:31:68:82:D0:26:9F:C0:D6:D8:FD:3A:4A:87:B7:B3:E8:71:D2:5F:0C:49:0E:A9:9C:C7:8C:E3:E8:05:4A','["ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAICHdCZ/JRYEE7cFYex61P7RDls0p/26k9DJqbKMtjOF1"]','2026-12-30T11:39:01.366+00:00');
  INSERT INTO "cluster_members" VALUES('pve1','127.77.0.1','CC:E3:50:0F:64:7C:1E:BC:A6:8F:28:99:44:4D:04:05:12:F7:15:A2:05:0C:7D:04:A7:EC:A5:FC:AF:A6:E0:BB','["ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIIyOtE64MUu5jaoBQyJP1woCI+1WNxweEQ3F81UUmker"]','2026-12-30T11:39:01.366+00:00');
  INSERT INTO "departures" VALUES(1,'pve3',3,1,1,0,'asked','move');
  INSERT INTO "duties" VALUES('update_news','','2026-12-30T11:39:00.754+00:00','2026-12-30T11:39:00.754+00:00','2026-12-30T11:39:00.754+00:00',NULL,0,'');
  INSERT INTO "duties" VALUES('images','','2026-12-30T11:39:00.766+00:00',NULL,NULL,NULL,0,'');
  INSERT INTO "duties" VALUES('judge','','2026-12-30T11:39:00.767+00:00','2026-12-30T11:39:00.769+00:00','2026-12-30T11:39:00.769+00:00',NULL,0,'');
  INSERT INTO "duties" VALUES('tasks','','2026-12-30T11:39:00.767+00:00',NULL,NULL,NULL,0,'');
  INSERT INTO "duties" VALUES('threads','','2026-12-30T11:39:00.767+00:00',NULL,NULL,NULL,0,'');
  INSERT INTO "duties" VALUES('certificates','','2026-12-30T11:39:00.767+00:00','2026-12-30T11:39:00.832+00:00','2026-12-30T11:39:00.832+00:00',NULL,0,'');
  INSERT INTO "duties" VALUES('verification','','2026-12-30T11:39:00.768+00:00','2026-12-30T11:39:00.831+00:00','2026-12-30T11:39:00.831+00:00',NULL,0,'');
  INSERT INTO "duties" VALUES('history','','2026-12-30T11:39:00.767+00:00','2026-12-30T11:39:00.832+00:00','2026-12-30T11:39:00.832+00:00',NULL,0,'');
  INSERT INTO "duties" VALUES('saved_files','','2026-12-30T11:39:00.768+00:00','2026-12-30T11:39:00.832+00:00','2026-12-30T11:39:00.832+00:00',NULL,0,'');
  INSERT INTO "duties" VALUES('watch','','2026-12-30T11:39:00.767+00:00','2026-12-30T11:39:04.135+00:00','2026-12-30T11:39:04.135+00:00',NULL,0,'');
  INSERT INTO "duties" VALUES('survey','','2026-12-30T11:39:00.766+00:00','2026-12-30T11:39:05.455+00:00','2026-12-30T11:39:05.455+00:00',NULL,0,'');
  INSERT INTO "hosts" VALUES(1,'pve3','02:00:00:00:01:03','nuc','{}','registered','2026-12-30T11:39:02.177+00:00','2026-12-30T11:39:02.177+00:00',NULL,NULL,'[]',NULL,NULL,'',NULL,NULL);
  INSERT INTO "identities" VALUES(1,'{"uuid": "", "serials": ["BTAN000103"], "product": "", "links": [], "disks": []}',1,NULL,0);
  INSERT INTO "images" VALUES(1,'proxmox-ve_9.2-1','pve','9.2-1','90d0b82d20417d4d22ff00341e03b52a10642dad1e4865d6116185f1da064931',67584,67584,'dd2a3152696db442b42f773b10f9cadba16cc94d25cce9b8fb1fe1621fc4d5ff','2026-12-30T11:39:00.971+00:00',1);
  INSERT INTO "known_guests" VALUES(100,'qemu','pve3','guest100');
  INSERT INTO "known_guests" VALUES(102,'qemu','pve3','guest102');
  INSERT INTO "locks" VALUES('host/1',1,'2026-12-30T11:39:11.361+00:00');
  INSERT INTO "member_machines" VALUES('pve2','lab','["127.77.0.2"]','{"uuid": "", "serials": [], "product": "", "links": [{"name": "eno1", "mac": "02:00:00:00:ee:02"}], "disks": []}','2026-12-30T11:39:02.056+00:00',0);
  INSERT INTO "member_machines" VALUES('pve1','lab','["127.77.0.1"]','{"uuid": "", "serials": [], "product": "", "links": [{"name": "eno1", "mac": "02:00:00:00:ee:01"}], "disks": []}','2026-12-30T11:39:02.166+00:00',0);
  INSERT INTO "member_machines" VALUES('pve3','lab','["127.77.1.3"]','{"uuid": "9f1c2b00-5d3a-4c86-9be1-020000000103", "serials": ["G6AN000103", "BTAN000103"], "product": "NUC13ANHi5", "links": [{"name": "enp2s0", "mac": "02:00:00:00:01:03"}, {"name": "wlp0s20f3", "mac": "12:00:00:00:01:03"}], "disks": []}','2026-12-30T11:39:06.098+00:00',0);
  INSERT INTO "network_boots" VALUES('02:00:00:00:01:03');
  INSERT INTO "node_history" VALUES('pve1','2026-12-30T11:39:04.135+00:00','2026-12-30T11:39:04.135+00:00','online');
  INSERT INTO "node_history" VALUES('pve2','2026-12-30T11:39:04.135+00:00','2026-12-30T11:39:04.135+00:00','online');
  INSERT INTO "node_history" VALUES('pve3','2026-12-30T11:39:04.135+00:00','2026-12-30T11:39:04.135+00:00','online');
  INSERT INTO "node_readings" VALUES('pve1','{"contact": "online", "refusal": "", "away_since": null, "expected": false, "announced": null, "quorate": true, "ha_maintenance": false, "degraded": [], "pools_at": null, "pools_error": "", "has_pools": false, "boot_gap": null, "qdevice": null, "release": "", "guests": []}');
  INSERT INTO "node_readings" VALUES('pve2','{"contact": "online", "refusal": "", "away_since": null, "expected": false, "announced": null, "quorate": true, "ha_maintenance": false, "degraded": [], "pools_at": null, "pools_error": "", "has_pools": false, "boot_gap": null, "qdevice": null, "release": "", "guests": []}');
  INSERT INTO "node_readings" VALUES('pve3','{"contact": "online", "refusal": "", "away_since": null, "expected": false, "announced": null, "quorate": true, "ha_maintenance": false, "degraded": [], "pools_at": null, "pools_error": "", "has_pools": false, "boot_gap": null, "qdevice": null, "release": "", "guests": []}');
  INSERT INTO "operations" VALUES(1,1,'pve3','move','token environment','2026-12-30T11:39:11.361+00:00',NULL,'',NULL,NULL,NULL,NULL,NULL,NULL,0,NULL,NULL,'[]','[]','',0,NULL);
  INSERT INTO "own_access" VALUES(1,NULL,NULL);
  INSERT INTO "recovery" VALUES(1,'73B82AAC542E0219',NULL,NULL,0,'',NULL,NULL,'','','[]','[]',NULL,NULL,'[]',NULL,'{}');
  INSERT INTO "safeguards" VALUES(1,0,1,1,'','','',NULL,4294967296,'[]','{"storage": "nas", "reader": "pve1", "guests": [{"vmid": 102, "kind": "qemu", "name": "guest102", "uses": ["scsi0 fast:vm-102-disk-0"], "erased": ["scsi0"], "serves": [], "since": "", "ran": false, "backup": "", "backed_up_in": "", "last_start": ""}]}');
  INSERT INTO "sign_in_links" VALUES(X'BB69085C743272ED81BAE1885C1E0AAD75B7D786B879F39FD796B92B9BE9BA01','2026-12-30T11:39:00.782+00:00','2026-12-31T11:39:00.782+00:00',NULL,'','admin');
  INSERT INTO "snapshots" VALUES(1,1,1,'2026-12-30T11:39:11.361+00:00',1,'{"membership": {"nodeid": 3, "votes": 1, "links": {"0": "127.77.1.3"}, "keep_entry": false}, "ceph": {"release": "", "daemons": []}, "restore": "everything", "guests": [], "cards": null, "revival": null, "half_restored": false, "half_revived": false}',NULL,NULL,NULL,NULL,NULL,'[]',0);
  INSERT INTO "steps" VALUES(1,2,'archive','Archive its other files','turn',1,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(1,6,'back_up_guests','Shut down and back up the guests that stay','turn',1,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(1,8,'hold_ceph','Set noout in Ceph','turn',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(1,3,'leave_ha','Take the guests that cannot migrate from HA','turn',1,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(1,5,'move_guests','Migrate its guests away','turn',1,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(1,9,'save_last_state','Save and verify its last settings','off',1,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(1,1,'snapshot','Save its settings','turn',1,'2026-12-30T11:39:11.418+00:00',NULL,NULL,'',9,0);
  INSERT INTO "steps" VALUES(1,4,'start_maintenance','Start HA maintenance','turn',1,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(1,7,'suspend_replication','Suspend replication','turn',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(1,10,'switch_off','Switch it off','off',1,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(1,0,'wait_for_turn','Wait for other nodes','turn',1,'2026-12-30T11:39:11.361+00:00','2026-12-30T11:39:11.418+00:00','done','',9,0);
  INSERT INTO "tokens" VALUES(1,'environment',X'37A93A1E5B87FDF7429D4B8883F7230873ED2B246EB2FFED596310F74FC22329','2026-12-30T11:39:00.592+00:00','2026-12-30T11:39:00.828+00:00',NULL,'admin',NULL);
  DELETE FROM "sqlite_sequence";
  INSERT INTO "sqlite_sequence" VALUES('operations',1);
  INSERT INTO "sqlite_sequence" VALUES('sessions',0);
  INSERT INTO "sqlite_sequence" VALUES('snapshots',1);
  INSERT INTO "sqlite_sequence" VALUES('tokens',1);
  INSERT INTO "sqlite_sequence" VALUES('activity',9);
  INSERT INTO "sqlite_sequence" VALUES('images',1);
  INSERT INTO "sqlite_sequence" VALUES('hosts',1);
