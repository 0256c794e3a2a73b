at: 1799491868
members:
- pve1
- pve2
- pve3
guests:
  100: pve3
  102: pve3
maintenance: []
contents: '{"guests": [{"vmid": 100, "node": "pve3", "type": "qemu", "name": "", "status": "running", "template": false, "mac": "BC:24:11:00:00:01", "config": {}, "pending": {}, "snapshots": [], "comments": [], "shuts_down": true, "starts_on": [], "lost": [], "replicas": {}, "ip": ""}, {"vmid": 102, "node": "pve3", "type": "qemu", "name": "", "status": "running", "template": false, "mac": "BC:24:11:00:00:01", "config": {"scsi0": "fast:vm-102-disk-0,size=1G", "usb0": "host=1a86:7523"}, "pending": {}, "snapshots": [], "comments": [], "shuts_down": true, "starts_on": [], "lost": [], "replicas": {}, "ip": ""}], "volumes": {"pve3 fast:vm-102-disk-0": {"volid": "fast:vm-102-disk-0", "node": "pve3", "data": "last write", "size": 1073741824, "logical_bytes": 0, "has_foreign_files": false, "restored_bytes": 0, "snapshots": {}, "snapshot_data": "", "is_declared": true}}, "storages": [{"storage": "local", "type": "dir", "content": "iso,vztmpl,backup", "nodes": [], "shared": false, "size": 1099511627776,
  "free": {}, "counted": {}, "backups": {}, "backup_details": {}, "options": {}, "encoding": "utf-8", "kept_in": "", "shown": "", "earlier": {}}, {"storage": "fast", "type": "lvmthin", "content": "images,rootdir", "nodes": ["pve3"], "shared": false, "size": 1099511627776, "free": {}, "counted": {}, "backups": {}, "backup_details": {}, "options": {}, "encoding": "utf-8", "kept_in": "", "shown": "", "earlier": {}}, {"storage": "nas", "type": "nfs", "content": "backup", "nodes": [], "shared": true, "size": 1099511627776, "free": {}, "counted": {}, "backups": {}, "backup_details": {}, "options": {}, "encoding": "utf-8", "kept_in": "", "shown": "", "earlier": {}}], "replication": [], "ha_resources": []}'
cluster_files: {}
rows: |
  INSERT INTO "activity" VALUES(1,'2027-01-09T10:51:02.498+00:00','access.token_created','info','token environment with the role admin set by the configuration',NULL,'',NULL,NULL,NULL,'');
  INSERT INTO "activity" VALUES(2,'2027-01-09T10:51:02.846+00:00','image.imported','info','token environment imported proxmox-ve_9.2-1 (Proxmox VE 9.2-1, 0 MiB), now the default image',NULL,'',NULL,NULL,NULL,'');
  INSERT INTO "activity" VALUES(3,'2027-01-09T10:51:03.198+00:00','cluster.host_key_pinned','info','pinned the host key SHA256:hKBlntr5pVuh9STNP+JjgRp8cQJYnzOeKrimcN01nhM of pve2 at the first SSH connection; to accept another one, run `provd cluster forget pve2`',NULL,'',NULL,NULL,NULL,'');
  INSERT INTO "activity" VALUES(4,'2027-01-09T10:51:03.206+00:00','cluster.host_key_pinned','info','pinned the host key SHA256:S9fUeL7jib08TqL7RX6JbwgGbbdYl1Z8vOOSPf5n2IU of pve1 at the first SSH connection; to accept another one, run `provd cluster forget pve1`',NULL,'',NULL,NULL,NULL,'');
  INSERT INTO "activity" VALUES(5,'2027-01-09T10:51:03.689+00:00','host.registered','info','pve3 registered by token environment: 02:00:00:00:01:03, NUC',1,'pve3',NULL,NULL,NULL,'');
  INSERT INTO "activity" VALUES(6,'2027-01-09T10:51:04.041+00:00','host.script_fetched','info','127.0.0.1 fetched its boot script: local_disk',1,'pve3',NULL,NULL,NULL,'');
  INSERT INTO "activity" VALUES(7,'2027-01-09T10:51:05.598+00:00','cluster.host_key_pinned','info','pinned the host key SHA256:XD9Qr3UzDQC02VH/31IM0GblH5rAxli2F+55Ge6eYu8 of pve3 at the first SSH connection; to accept another one, run `provd cluster forget pve3`',NULL,'',NULL,NULL,NULL,'');
  INSERT INTO "activity" VALUES(8,'2027-01-09T10:51:08.701+00:00','move.started','info','move preparation started by token environment: no disk is erased',1,'pve3',1,NULL,NULL,'');
  INSERT INTO "baselines" VALUES(1,'{"certificate": "7E:52:EB:E7:29:AD:9B:32:7D:A9:9C:17:C5:6C:3A:C0:CB:79:C1:3D:0F:34:15:B3:62:67:EE:0F:8B:D1:47:9C", "host_keys": ["ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAINlT9UHDH41XkASeFmXllC8/fIYA739SsKV1QTuq8aZ0"], "guests": [100, 102]}');
  INSERT INTO "cluster_certificates" VALUES('5E:74:AD:8D:5E:73:16:2A:F0:34:95:F5:5A:41:E1:B4:F2:65:6B:E9:44:4E:FC:8D:D0:1C:5E:FA:27:C8:ED:B9');
  INSERT INTO "cluster_certificates" VALUES('7E:52:EB:E7:29:AD:9B:32:7D:A9:9C:17:C5:6C:3A:C0:CB:79:C1:3D:0F:34:15:B3:62:67:EE:0F:8B:D1:47:9C');
  INSERT INTO "cluster_certificates" VALUES('4D:92:BC:30:89:D5:C5:9D:70:3A:3F:8D:73:AD:1C:7E:DD:C9:70:FA:77:DC:FE:18:54:20:FA:62:82:80:86:52');
  INSERT INTO "cluster_members" VALUES('pve3','127.77.1.3','7E:52:EB:E7:29:AD:9B:32:7D:A9:9C:17:C5:6C:3A:C0:CB:79:C1:3D:0F:34:15:B3:62:67:EE:0F:8B:D1:47:9C','["ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAINlT9UHDH41XkASeFmXllC8/fIYA739SsKV1QTuq8aZ0"]','2027-01-09T10:51:03.091+00:00');
  INSERT INTO "cluster_members" VALUES('pve2','127.77.0.2','4D:92:BC:30:89:D5:C5:9D:70:3A:3F:8D:73:AD:1C:7E:DD:C9:70:FA:77:DC:FE:18:54:20:FA:62:82:80:86:52','["ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIG0ykA8NBEOhkQ2oNscEUsWTdM8shSQOZUA0xiqE60B/"]','2027-01-09T10:51:03.091+00:00');
  INSERT INTO "cluster_members" VALUES('pve1','127.77.0.1','5E:74:AD:8D:5E:73:16:2A:F0:34:95:F5:5A:41:E1:B4:F2:65:6B:E9:44:4E:FC:8D:D0:1C:5E:FA:27:C8:ED:B9','["ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAID2v6buRASlEkwIM6dhGNMUzoVSaJ5YwsJoJQvCIh7Tk"]','2027-01-09T10:51:03.091+00:00');
  INSERT INTO "departures" VALUES(1,'pve3',3,1,1,0,'asked','move');
  INSERT INTO "duties" VALUES('update_news','','2027-01-09T10:51:02.629+00:00','2027-01-09T10:51:02.629+00:00','2027-01-09T10:51:02.629+00:00',NULL,0,'');
  INSERT INTO "duties" VALUES('judge','','2027-01-09T10:51:02.651+00:00','2027-01-09T10:51:02.652+00:00','2027-01-09T10:51:02.652+00:00',NULL,0,'');
  INSERT INTO "duties" VALUES('threads','','2027-01-09T10:51:02.651+00:00',NULL,NULL,NULL,0,'');
  INSERT INTO "duties" VALUES('images','','2027-01-09T10:51:02.650+00:00',NULL,NULL,NULL,0,'');
  INSERT INTO "duties" VALUES('tasks','','2027-01-09T10:51:02.651+00:00',NULL,NULL,NULL,0,'');
  INSERT INTO "duties" VALUES('certificates','','2027-01-09T10:51:02.651+00:00','2027-01-09T10:51:02.710+00:00','2027-01-09T10:51:02.710+00:00',NULL,0,'');
  INSERT INTO "duties" VALUES('verification','','2027-01-09T10:51:02.652+00:00','2027-01-09T10:51:02.711+00:00','2027-01-09T10:51:02.711+00:00',NULL,0,'');
  INSERT INTO "duties" VALUES('saved_files','','2027-01-09T10:51:02.652+00:00','2027-01-09T10:51:02.711+00:00','2027-01-09T10:51:02.711+00:00',NULL,0,'');
  INSERT INTO "duties" VALUES('history','','2027-01-09T10:51:02.651+00:00','2027-01-09T10:51:02.711+00:00','2027-01-09T10:51:02.711+00:00',NULL,0,'');
  INSERT INTO "duties" VALUES('watch','','2027-01-09T10:51:02.651+00:00','2027-01-09T10:51:05.861+00:00','2027-01-09T10:51:05.861+00:00',NULL,0,'');
  INSERT INTO "duties" VALUES('survey','','2027-01-09T10:51:02.651+00:00','2027-01-09T10:51:06.106+00:00','2027-01-09T10:51:06.106+00:00',NULL,0,'');
  INSERT INTO "hosts" VALUES(1,'pve3','02:00:00:00:01:03','nuc','{}','registered','2027-01-09T10:51:03.689+00:00','2027-01-09T10:51:03.689+00:00',NULL,NULL,'[]',NULL,NULL,'',NULL,NULL,NULL,'{}','{}',NULL);
  INSERT INTO "identities" VALUES(1,'{"uuid": "", "serials": ["BTAN000103"], "product": "", "links": [], "disks": []}',1,NULL,0);
  INSERT INTO "images" VALUES(1,'proxmox-ve_9.2-1','pve','9.2-1','90d0b82d20417d4d22ff00341e03b52a10642dad1e4865d6116185f1da064931',67584,67584,'dd2a3152696db442b42f773b10f9cadba16cc94d25cce9b8fb1fe1621fc4d5ff','2027-01-09T10:51:02.846+00:00',1);
  INSERT INTO "known_guests" VALUES(100,'qemu','pve3','guest100');
  INSERT INTO "known_guests" VALUES(102,'qemu','pve3','guest102');
  INSERT INTO "locks" VALUES('host/1',1,'2027-01-09T10:51:08.701+00:00');
  INSERT INTO "member_machines" VALUES('pve2','lab','["127.77.0.2"]','{"uuid": "", "serials": [], "product": "", "links": [{"name": "eno1", "mac": "02:00:00:00:ee:02", "is_volatile": false}], "disks": []}','2027-01-09T10:51:03.561+00:00',0);
  INSERT INTO "member_machines" VALUES('pve1','lab','["127.77.0.1"]','{"uuid": "", "serials": [], "product": "", "links": [{"name": "eno1", "mac": "02:00:00:00:ee:01", "is_volatile": false}], "disks": []}','2027-01-09T10:51:03.608+00:00',0);
  INSERT INTO "member_machines" VALUES('pve3','lab','["127.77.1.3"]','{"uuid": "9f1c2b00-5d3a-4c86-9be1-020000000103", "serials": ["G6AN000103", "BTAN000103"], "product": "NUC13ANHi5", "links": [{"name": "enp2s0", "mac": "02:00:00:00:01:03", "is_volatile": false}, {"name": "wlp0s20f3", "mac": "12:00:00:00:01:03", "is_volatile": false}], "disks": []}','2027-01-09T10:51:05.978+00:00',0);
  INSERT INTO "network_boots" VALUES('02:00:00:00:01:03');
  INSERT INTO "node_history" VALUES('pve1','2027-01-09T10:51:05.852+00:00','2027-01-09T10:51:05.852+00:00','online');
  INSERT INTO "node_history" VALUES('pve2','2027-01-09T10:51:05.852+00:00','2027-01-09T10:51:05.852+00:00','online');
  INSERT INTO "node_history" VALUES('pve3','2027-01-09T10:51:05.852+00:00','2027-01-09T10:51:05.852+00:00','online');
  INSERT INTO "node_readings" VALUES('pve1','{"contact": "online", "refusal": "", "away_since": null, "silent_since": null, "offline_since": null, "expected": false, "is_locked_out": false, "announced": null, "quorate": true, "ha_maintenance": false, "degraded": [], "pools_at": null, "pools_error": "", "has_pools": false, "boot_gap": null, "qdevice": null, "release": "", "guests": []}');
  INSERT INTO "node_readings" VALUES('pve2','{"contact": "online", "refusal": "", "away_since": null, "silent_since": null, "offline_since": null, "expected": false, "is_locked_out": false, "announced": null, "quorate": true, "ha_maintenance": false, "degraded": [], "pools_at": null, "pools_error": "", "has_pools": false, "boot_gap": null, "qdevice": null, "release": "", "guests": []}');
  INSERT INTO "node_readings" VALUES('pve3','{"contact": "online", "refusal": "", "away_since": null, "silent_since": null, "offline_since": null, "expected": false, "is_locked_out": false, "announced": null, "quorate": true, "ha_maintenance": false, "degraded": [], "pools_at": null, "pools_error": "", "has_pools": false, "boot_gap": null, "qdevice": null, "release": "", "guests": []}');
  INSERT INTO "operations" VALUES(1,1,'pve3','move','token environment','2027-01-09T10:51:08.701+00:00',NULL,'',NULL,NULL,NULL,NULL,NULL,NULL,0,NULL,NULL,'[]','[]','',0,NULL,0,'[]',1);
  INSERT INTO "own_access" VALUES(1,NULL,NULL);
  INSERT INTO "recovery" VALUES(1,'11D1B71FC5AD7300',NULL,NULL,0,'',NULL,NULL,'','','[]','[]',NULL,NULL,'[]',NULL,'{}');
  INSERT INTO "safeguards" VALUES(1,0,1,1,'','','',NULL,4294967296,'[]','{"storage": "nas", "reader": "pve1", "guests": [{"vmid": 102, "kind": "qemu", "name": "guest102", "uses": ["scsi0 fast:vm-102-disk-0"], "erased": ["scsi0"], "serves": [], "since": "", "ran": false, "backup": "", "backed_up_in": "", "last_start": ""}]}');
  INSERT INTO "snapshots" VALUES(1,1,1,'2027-01-09T10:51:08.701+00:00',1,'{"membership": {"nodeid": 3, "votes": 1, "links": {"0": "127.77.1.3"}, "keep_entry": false}, "ceph": {"release": "", "daemons": []}, "restore": "everything", "keep_root_password": false, "is_password_chosen": false, "guests": [], "cards": null, "revival": null, "half_restored": false, "half_revived": false}',NULL,NULL,NULL,NULL,NULL,'[]',0,NULL,0);
  INSERT INTO "steps" VALUES(1,2,'archive','Archive its other files','turn',1,NULL,NULL,NULL,'',NULL,0,0);
  INSERT INTO "steps" VALUES(1,6,'back_up_guests','Shut down and back up the guests that stay','turn',1,NULL,NULL,NULL,'',NULL,0,0);
  INSERT INTO "steps" VALUES(1,8,'hold_ceph','Set noout in Ceph','turn',0,NULL,NULL,NULL,'',NULL,0,0);
  INSERT INTO "steps" VALUES(1,3,'leave_ha','Take the guests that cannot migrate from HA','turn',1,NULL,NULL,NULL,'',NULL,0,0);
  INSERT INTO "steps" VALUES(1,5,'move_guests','Migrate its guests away','turn',1,NULL,NULL,NULL,'',NULL,0,0);
  INSERT INTO "steps" VALUES(1,9,'save_last_state','Save and verify its last settings','off',1,NULL,NULL,NULL,'',NULL,0,0);
  INSERT INTO "steps" VALUES(1,1,'snapshot','Back up its configuration','turn',1,NULL,NULL,NULL,'',NULL,0,0);
  INSERT INTO "steps" VALUES(1,4,'start_maintenance','Start HA maintenance','turn',1,NULL,NULL,NULL,'',NULL,0,0);
  INSERT INTO "steps" VALUES(1,7,'suspend_replication','Suspend replication','turn',0,NULL,NULL,NULL,'',NULL,0,0);
  INSERT INTO "steps" VALUES(1,10,'switch_off','Switch it off','off',1,NULL,NULL,NULL,'',NULL,0,0);
  INSERT INTO "steps" VALUES(1,0,'wait_for_turn','Wait for other nodes','turn',1,'2027-01-09T10:51:08.701+00:00',NULL,NULL,'',8,0,0);
  INSERT INTO "tokens" VALUES(1,'environment',X'769DE737AB57375DF059EEBA276CE054C42BB7EFB15698EF06787FB7E8B54452','2027-01-09T10:51:02.498+00:00','2027-01-09T10:51:02.705+00:00',NULL,'admin',NULL);
  DELETE FROM "sqlite_sequence";
  INSERT INTO "sqlite_sequence" VALUES('operations',1);
  INSERT INTO "sqlite_sequence" VALUES('sessions',0);
  INSERT INTO "sqlite_sequence" VALUES('snapshots',1);
  INSERT INTO "sqlite_sequence" VALUES('tokens',1);
  INSERT INTO "sqlite_sequence" VALUES('activity',8);
  INSERT INTO "sqlite_sequence" VALUES('images',1);
  INSERT INTO "sqlite_sequence" VALUES('hosts',1);
