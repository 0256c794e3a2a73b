at: 1798843881
members:
- pve1
- pve2
- pve3
guests:
  100: pve3
  102: pve3
maintenance: []
contents: '{"guests": [{"vmid": 100, "node": "pve3", "type": "qemu", "name": "", "status": "running", "template": false, "mac": "BC:24:11:00:00:01", "config": {}, "pending": {}, "snapshots": [], "comments": [], "shuts_down": true, "starts_on": [], "lost": [], "replicas": {}, "ip": ""}, {"vmid": 102, "node": "pve3", "type": "qemu", "name": "", "status": "running", "template": false, "mac": "BC:24:11:00:00:01", "config": {"scsi0": "fast:vm-102-disk-0,size=1G", "usb0": "host=1a86:7523"}, "pending": {}, "snapshots": [], "comments": [], "shuts_down": true, "starts_on": [], "lost": [], "replicas": {}, "ip": ""}], "volumes": {"pve3 fast:vm-102-disk-0": {"volid": "fast:vm-102-disk-0", "node": "pve3", "data": "last write", "size": 1073741824, "logical_bytes": 0, "has_foreign_files": false, "restored_bytes": 0, "snapshots": {}, "snapshot_data": "", "is_declared": true}}, "storages": [{"storage": "local", "type": "dir", "content": "iso,vztmpl,backup", "nodes": [], "shared": false, "size": 1099511627776,
  "free": {}, "backups": {}, "backup_details": {}, "options": {}, "encoding": "utf-8", "kept_in": "", "shown": "", "earlier": {}}, {"storage": "fast", "type": "lvmthin", "content": "images,rootdir", "nodes": ["pve3"], "shared": false, "size": 1099511627776, "free": {}, "backups": {}, "backup_details": {}, "options": {}, "encoding": "utf-8", "kept_in": "", "shown": "", "earlier": {}}, {"storage": "nas", "type": "nfs", "content": "backup", "nodes": [], "shared": true, "size": 1099511627776, "free": {}, "backups": {}, "backup_details": {}, "options": {}, "encoding": "utf-8", "kept_in": "", "shown": "", "earlier": {}}], "replication": [], "ha_resources": []}'
cluster_files: {}
rows: |
  INSERT INTO "activity" VALUES(1,'2027-01-01T22:51:17.112+00:00','access.token_created','info','token environment with the role admin set by the configuration',NULL,'',NULL,NULL,NULL,'');
  INSERT INTO "activity" VALUES(2,'2027-01-01T22:51:17.249+00:00','image.imported','info','token environment imported proxmox-ve_9.2-1 (Proxmox VE 9.2-1, 0 MiB), now the default image',NULL,'',NULL,NULL,NULL,'');
  INSERT INTO "activity" VALUES(3,'2027-01-01T22:51:17.468+00:00','cluster.host_key_pinned','info','pinned the host key SHA256:YEc/fr3kzrEJ7zcTxdEHcxEZd56VxdtmW6i79iwpe7c of pve1 at the first SSH connection; to accept another one, run `provd cluster forget pve1`',NULL,'',NULL,NULL,NULL,'');
  INSERT INTO "activity" VALUES(4,'2027-01-01T22:51:17.468+00:00','cluster.host_key_pinned','info','pinned the host key SHA256:G2ytW/QxEno3iqe2OKtUwcZh8akXDbG/O8YdnKszKMA of pve2 at the first SSH connection; to accept another one, run `provd cluster forget pve2`',NULL,'',NULL,NULL,NULL,'');
  INSERT INTO "activity" VALUES(5,'2027-01-01T22:51:17.756+00:00','host.registered','info','pve3 registered by token environment: 02:00:00:00:01:03, NUC',1,'pve3',NULL,NULL,NULL,'');
  INSERT INTO "activity" VALUES(6,'2027-01-01T22:51:18.096+00:00','host.script_fetched','info','127.0.0.1 fetched its boot script: local_disk',1,'pve3',NULL,NULL,NULL,'');
  INSERT INTO "activity" VALUES(7,'2027-01-01T22:51:19.412+00:00','cluster.host_key_pinned','info','pinned the host key SHA256:BSeB8qZDYiOVQS7djKsY235i7iCr37fQ3+3buZnqmcc of pve3 at the first SSH connection; to accept another one, run `provd cluster forget pve3`',NULL,'',NULL,NULL,NULL,'');
  INSERT INTO "activity" VALUES(8,'2027-01-01T22:51:21.397+00:00','move.started','info','move preparation started by token environment: no disk is erased',1,'pve3',1,NULL,NULL,'');
  INSERT INTO "baselines" VALUES(1,'{"certificate": "B4:C3:EC:1E:A5:3A:D4:53:96:C2:BD:AA:7D:68:0C:C1:40:05:0A:83:3D:DF:D0:5F:16:50:88:A8:DA:93:64:89", "host_keys": ["ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIFxf9lLUGWnSNdMJPL06Hm3BLyQtYh8ly36WUSlZn1Im"], "guests": [100, 102]}');
  INSERT INTO "cluster_certificates" VALUES('B8:3D:EE:B9:62:99:A8:16:BA:2B:07:9D:04:E7:44:C1:E9:09:18:85:DF:84:5B:8C:4E:99:EC:74:24:50:1C:99');
  INSERT INTO "cluster_certificates" VALUES('61:14:67:A3:9B:8D:D4:61:EF:68:BC:F4:BF:B8:B2:D7:E8:0D:33:E8:31:50:10:9B:1B:D0:7C:5E:C4:D3:53:3A');
  INSERT INTO "cluster_certificates" VALUES('B4:C3:EC:1E:A5:3A:D4:53:96:C2:BD:AA:7D:68:0C:C1:40:05:0A:83:3D:DF:D0:5F:16:50:88:A8:DA:93:64:89');
  INSERT INTO "cluster_members" VALUES('pve3','127.77.1.3','B4:C3:EC:1E:A5:3A:D4:53:96:C2:BD:AA:7D:68:0C:C1:40:05:0A:83:3D:DF:D0:5F:16:50:88:A8:DA:93:64:89','["ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIFxf9lLUGWnSNdMJPL06Hm3BLyQtYh8ly36WUSlZn1Im"]','2027-01-01T22:51:17.373+00:00');
  INSERT INTO "cluster_members" VALUES('pve2','127.77.0.2','61:14:67:A3:9B:8D:D4:61:EF:68:BC:F4:BF:B8:B2:D7:E8:0D:33:E8:31:50:10:9B:1B:D0:7C:5E:C4:D3:53:3A','["ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAILN/l5Viuk0Vm4xGe8Ubzni9Dkcu4wVuo+YJj4Wnbzwt"]','2027-01-01T22:51:17.373+00:00');
  INSERT INTO "cluster_members" VALUES('pve1','127.77.0.1','B8:3D:EE:B9:62:99:A8:16:BA:2B:07:9D:04:E7:44:C1:E9:09:18:85:DF:84:5B:8C:4E:99:EC:74:24:50:1C:99','["ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIIHe6YU1bpmCxQdvASFxv85x8wbAa0HfXmWdBt2Si0WL"]','2027-01-01T22:51:17.373+00:00');
  INSERT INTO "departures" VALUES(1,'pve3',3,1,1,0,'asked','move');
  INSERT INTO "duties" VALUES('images','','2027-01-01T22:51:17.179+00:00',NULL,NULL,NULL,0,'');
  INSERT INTO "duties" VALUES('tasks','','2027-01-01T22:51:17.180+00:00',NULL,NULL,NULL,0,'');
  INSERT INTO "duties" VALUES('update_news','','2027-01-01T22:51:17.171+00:00','2027-01-01T22:51:17.171+00:00','2027-01-01T22:51:17.171+00:00',NULL,0,'');
  INSERT INTO "duties" VALUES('threads','','2027-01-01T22:51:17.180+00:00',NULL,NULL,NULL,0,'');
  INSERT INTO "duties" VALUES('judge','','2027-01-01T22:51:17.180+00:00','2027-01-01T22:51:17.181+00:00','2027-01-01T22:51:17.181+00:00',NULL,0,'');
  INSERT INTO "duties" VALUES('certificates','','2027-01-01T22:51:17.180+00:00','2027-01-01T22:51:17.201+00:00','2027-01-01T22:51:17.201+00:00',NULL,0,'');
  INSERT INTO "duties" VALUES('verification','','2027-01-01T22:51:17.181+00:00','2027-01-01T22:51:17.202+00:00','2027-01-01T22:51:17.202+00:00',NULL,0,'');
  INSERT INTO "duties" VALUES('saved_files','','2027-01-01T22:51:17.181+00:00','2027-01-01T22:51:17.202+00:00','2027-01-01T22:51:17.202+00:00',NULL,0,'');
  INSERT INTO "duties" VALUES('history','','2027-01-01T22:51:17.180+00:00','2027-01-01T22:51:17.201+00:00','2027-01-01T22:51:17.201+00:00',NULL,0,'');
  INSERT INTO "duties" VALUES('watch','','2027-01-01T22:51:17.180+00:00','2027-01-01T22:51:20.355+00:00','2027-01-01T22:51:20.355+00:00',NULL,0,'');
  INSERT INTO "duties" VALUES('survey','','2027-01-01T22:51:17.179+00:00','2027-01-01T22:51:20.584+00:00','2027-01-01T22:51:20.584+00:00',NULL,0,'');
  INSERT INTO "hosts" VALUES(1,'pve3','02:00:00:00:01:03','nuc','{}','registered','2027-01-01T22:51:17.756+00:00','2027-01-01T22:51:17.756+00:00',NULL,NULL,'[]',NULL,NULL,'',NULL,NULL);
  INSERT INTO "identities" VALUES(1,'{"uuid": "", "serials": ["BTAN000103"], "product": "", "links": [], "disks": []}',1,NULL,0);
  INSERT INTO "images" VALUES(1,'proxmox-ve_9.2-1','pve','9.2-1','90d0b82d20417d4d22ff00341e03b52a10642dad1e4865d6116185f1da064931',67584,67584,'dd2a3152696db442b42f773b10f9cadba16cc94d25cce9b8fb1fe1621fc4d5ff','2027-01-01T22:51:17.249+00:00',1);
  INSERT INTO "known_guests" VALUES(100,'qemu','pve3','guest100');
  INSERT INTO "known_guests" VALUES(102,'qemu','pve3','guest102');
  INSERT INTO "locks" VALUES('host/1',1,'2027-01-01T22:51:21.397+00:00');
  INSERT INTO "member_machines" VALUES('pve2','lab','["127.77.0.2"]','{"uuid": "", "serials": [], "product": "", "links": [{"name": "eno1", "mac": "02:00:00:00:ee:02"}], "disks": []}','2027-01-01T22:51:17.733+00:00',0);
  INSERT INTO "member_machines" VALUES('pve1','lab','["127.77.0.1"]','{"uuid": "", "serials": [], "product": "", "links": [{"name": "eno1", "mac": "02:00:00:00:ee:01"}], "disks": []}','2027-01-01T22:51:17.753+00:00',0);
  INSERT INTO "member_machines" VALUES('pve3','lab','["127.77.1.3"]','{"uuid": "9f1c2b00-5d3a-4c86-9be1-020000000103", "serials": ["G6AN000103", "BTAN000103"], "product": "NUC13ANHi5", "links": [{"name": "enp2s0", "mac": "02:00:00:00:01:03"}, {"name": "wlp0s20f3", "mac": "12:00:00:00:01:03"}], "disks": []}','2027-01-01T22:51:19.654+00:00',0);
  INSERT INTO "network_boots" VALUES('02:00:00:00:01:03');
  INSERT INTO "node_history" VALUES('pve1','2027-01-01T22:51:20.355+00:00','2027-01-01T22:51:20.355+00:00','online');
  INSERT INTO "node_history" VALUES('pve2','2027-01-01T22:51:20.355+00:00','2027-01-01T22:51:20.355+00:00','online');
  INSERT INTO "node_history" VALUES('pve3','2027-01-01T22:51:20.355+00:00','2027-01-01T22:51:20.355+00:00','online');
  INSERT INTO "node_readings" VALUES('pve1','{"contact": "online", "refusal": "", "away_since": null, "silent_since": null, "expected": false, "is_locked_out": false, "announced": null, "quorate": true, "ha_maintenance": false, "degraded": [], "pools_at": null, "pools_error": "", "has_pools": false, "boot_gap": null, "qdevice": null, "release": "", "guests": []}');
  INSERT INTO "node_readings" VALUES('pve2','{"contact": "online", "refusal": "", "away_since": null, "silent_since": null, "expected": false, "is_locked_out": false, "announced": null, "quorate": true, "ha_maintenance": false, "degraded": [], "pools_at": null, "pools_error": "", "has_pools": false, "boot_gap": null, "qdevice": null, "release": "", "guests": []}');
  INSERT INTO "node_readings" VALUES('pve3','{"contact": "online", "refusal": "", "away_since": null, "silent_since": null, "expected": false, "is_locked_out": false, "announced": null, "quorate": true, "ha_maintenance": false, "degraded": [], "pools_at": null, "pools_error": "", "has_pools": false, "boot_gap": null, "qdevice": null, "release": "", "guests": []}');
  INSERT INTO "operations" VALUES(1,1,'pve3','move','token environment','2027-01-01T22:51:21.397+00:00',NULL,'',NULL,NULL,NULL,NULL,NULL,NULL,0,NULL,NULL,'[]','[]','',0,NULL);
  INSERT INTO "own_access" VALUES(1,NULL,NULL);
  INSERT INTO "recovery" VALUES(1,'753DBDD940572FD8',NULL,NULL,0,'',NULL,NULL,'','','[]','[]',NULL,NULL,'[]',NULL,'{}');
  INSERT INTO "safeguards" VALUES(1,0,1,1,'','','',NULL,4294967296,'[]','{"storage": "nas", "reader": "pve1", "guests": [{"vmid": 102, "kind": "qemu", "name": "guest102", "uses": ["scsi0 fast:vm-102-disk-0"], "erased": ["scsi0"], "serves": [], "since": "", "ran": false, "backup": "", "backed_up_in": "", "last_start": ""}]}');
  INSERT INTO "sign_in_links" VALUES(X'F2922AFDD7A0127FE38F3446912B596532A0CCD75EC79F42F44B871EF0FCC20B','2027-01-01T22:51:17.184+00:00','2027-01-02T22:51:17.184+00:00',NULL,'','admin');
  INSERT INTO "snapshots" VALUES(1,1,1,'2027-01-01T22:51:21.397+00:00',1,'{"membership": {"nodeid": 3, "votes": 1, "links": {"0": "127.77.1.3"}, "keep_entry": false}, "ceph": {"release": "", "daemons": []}, "restore": "everything", "keep_root_password": false, "guests": [], "cards": null, "revival": null, "half_restored": false, "half_revived": false}',NULL,NULL,NULL,NULL,NULL,'[]',0);
  INSERT INTO "steps" VALUES(1,2,'archive','Archive its other files','turn',1,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(1,6,'back_up_guests','Shut down and back up the guests that stay','turn',1,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(1,8,'hold_ceph','Set noout in Ceph','turn',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(1,3,'leave_ha','Take the guests that cannot migrate from HA','turn',1,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(1,5,'move_guests','Migrate its guests away','turn',1,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(1,9,'save_last_state','Save and verify its last settings','off',1,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(1,1,'snapshot','Back up its configuration','turn',1,'2027-01-01T22:51:21.436+00:00',NULL,NULL,'',8,0);
  INSERT INTO "steps" VALUES(1,4,'start_maintenance','Start HA maintenance','turn',1,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(1,7,'suspend_replication','Suspend replication','turn',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(1,10,'switch_off','Switch it off','off',1,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(1,0,'wait_for_turn','Wait for other nodes','turn',1,'2027-01-01T22:51:21.397+00:00','2027-01-01T22:51:21.436+00:00','done','',8,0);
  INSERT INTO "tokens" VALUES(1,'environment',X'69A49CB7D63264517BD9D925E46D957015C9947D58240024DED224388050890C','2027-01-01T22:51:17.112+00:00','2027-01-01T22:51:17.201+00:00',NULL,'admin',NULL);
  DELETE FROM "sqlite_sequence";
  INSERT INTO "sqlite_sequence" VALUES('operations',1);
  INSERT INTO "sqlite_sequence" VALUES('sessions',0);
  INSERT INTO "sqlite_sequence" VALUES('snapshots',1);
  INSERT INTO "sqlite_sequence" VALUES('tokens',1);
  INSERT INTO "sqlite_sequence" VALUES('activity',8);
  INSERT INTO "sqlite_sequence" VALUES('images',1);
  INSERT INTO "sqlite_sequence" VALUES('hosts',1);
