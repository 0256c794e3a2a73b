at: 1799492069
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
  INSERT INTO "activity" VALUES(1,'2027-01-09T10:54:23.034+00:00','access.token_created','info','token environment with the role admin set by the configuration',NULL,'',NULL,NULL,NULL,'');
  INSERT INTO "activity" VALUES(2,'2027-01-09T10:54:23.359+00:00','image.imported','info','token environment imported proxmox-ve_9.2-1 (Proxmox VE 9.2-1, 0 MiB), now the default image',NULL,'',NULL,NULL,NULL,'');
  INSERT INTO "activity" VALUES(3,'2027-01-09T10:54:23.713+00:00','cluster.host_key_pinned','info','pinned the host key SHA256:RxyzHvJLEM7XmDvTeHk7y3om6rTuKCQYGMzwqI7vbbs of pve1 at the first SSH connection; to accept another one, run `provd cluster forget pve1`',NULL,'',NULL,NULL,NULL,'');
  INSERT INTO "activity" VALUES(4,'2027-01-09T10:54:23.714+00:00','cluster.host_key_pinned','info','pinned the host key SHA256:xOKmUBhEQVyU1mkmncYxMuans9N5jJTdnouGNSlE8aI of pve2 at the first SSH connection; to accept another one, run `provd cluster forget pve2`',NULL,'',NULL,NULL,NULL,'');
  INSERT INTO "activity" VALUES(5,'2027-01-09T10:54:24.156+00:00','host.registered','info','pve3 registered by token environment: 02:00:00:00:01:03, NUC',1,'pve3',NULL,NULL,NULL,'');
  INSERT INTO "activity" VALUES(6,'2027-01-09T10:54:24.527+00:00','host.script_fetched','info','127.0.0.1 fetched its boot script: local_disk',1,'pve3',NULL,NULL,NULL,'');
  INSERT INTO "activity" VALUES(7,'2027-01-09T10:54:26.074+00:00','cluster.host_key_pinned','info','pinned the host key SHA256:8elGBPAIoJSVlYubwABFQ6jAHskq8hD/0uDsH2TMR8E of pve3 at the first SSH connection; to accept another one, run `provd cluster forget pve3`',NULL,'',NULL,NULL,NULL,'');
  INSERT INTO "activity" VALUES(8,'2027-01-09T10:54:27.409+00:00','maintenance.requested','info','maintenance started by token environment',1,'pve3',1,NULL,NULL,'');
  INSERT INTO "activity" VALUES(9,'2027-01-09T10:54:27.872+00:00','maintenance.started','info','pve3 is in maintenance: it gets no guests',1,'pve3',1,NULL,NULL,'');
  INSERT INTO "activity" VALUES(10,'2027-01-09T10:54:27.889+00:00','maintenance.drained','info','HA has no services, so provd leaves it idle',1,'pve3',1,NULL,NULL,'');
  INSERT INTO "activity" VALUES(11,'2027-01-09T10:54:28.698+00:00','guest.moves','info','migrating VM 100 (guest100) from pve3 to pve1',1,'pve3',1,NULL,NULL,'');
  INSERT INTO "baselines" VALUES(1,'{"certificate": "CC:C2:D8:6E:FC:2A:C8:B7:F1:93:BE:C6:42:89:7B:BD:BA:C5:30:3D:E0:F1:B4:1C:7E:B7:64:D8:8B:66:FF:30", "host_keys": ["ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAID+w0gcOr7Ui0cXPhe9IMWPOw+7k03SO131TTJ6TIBLG"], "guests": [100]}');
  INSERT INTO "cluster_certificates" VALUES('89:67:BB:B9:5E:28:34:DA:CE:5A:4B:9B:C5:46:79:AA:67:92:EA:C0:80:66:96:44:88:2B:4D:99:C8:60:73:11');
  INSERT INTO "cluster_certificates" VALUES('CC:C2:D8:6E:FC:2A:C8:B7:F1:93:BE:C6:42:89:7B:BD:BA:C5:30:3D:E0:F1:B4:1C:7E:B7:64:D8:8B:66:FF:30');
  INSERT INTO "cluster_certificates" VALUES('C6:AD:A9:06:66:4C:AC:77:CC:6E:C0:CF:BB:E2:F4:34:73:D4:45:F9:76:E5:0E:68:66:E8:6F:2E:64:4C:72:2E');
  INSERT INTO "cluster_members" VALUES('pve3','127.77.1.3','CC:C2:D8:6E:FC:2A:C8:B7:F1:93:BE:C6:42:89:7B:BD:BA:C5:30:3D:E0:F1:B4:1C:7E:B7:64:D8:8B:66:FF:30','["ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAID+w0gcOr7Ui0cXPhe9IMWPOw+7k03SO131TTJ6TIBLG"]','2027-01-09T10:54:23.589+00:00');
  INSERT INTO "cluster_members" VALUES('pve2','127.77.0.2','C6:AD:A9:06:66:4C:AC:77:CC:6E:C0:CF:BB:E2:F4:34:73:D4:45:F9:76:E5:0E:68:66:E8:6F:2E:64:4C:72:2E','["ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIEVTS27zsdgpOsvUqaBHX8sPV9HwtHyT57I49HN1NA72"]','2027-01-09T10:54:23.589+00:00');
  INSERT INTO "cluster_members" VALUES('pve1','127.77.0.1','89:67:BB:B9:5E:28:34:DA:CE:5A:4B:9B:C5:46:79:AA:67:92:EA:C0:80:66:96:44:88:2B:4D:99:C8:60:73:11','["ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIJpudyOZG8MzAap4B/JjIjlmFN3zgTzXn68BIIrvbYpL"]','2027-01-09T10:54:23.589+00:00');
  INSERT INTO "departures" VALUES(1,'pve3',3,1,1,0,'asked','move');
  INSERT INTO "duties" VALUES('update_news','','2027-01-09T10:54:23.186+00:00','2027-01-09T10:54:23.186+00:00','2027-01-09T10:54:23.186+00:00',NULL,0,'');
  INSERT INTO "duties" VALUES('tasks','','2027-01-09T10:54:23.206+00:00',NULL,NULL,NULL,0,'');
  INSERT INTO "duties" VALUES('verification','','2027-01-09T10:54:23.206+00:00','2027-01-09T10:54:23.256+00:00','2027-01-09T10:54:23.256+00:00',NULL,0,'');
  INSERT INTO "duties" VALUES('certificates','','2027-01-09T10:54:23.206+00:00','2027-01-09T10:54:23.256+00:00','2027-01-09T10:54:23.256+00:00',NULL,0,'');
  INSERT INTO "duties" VALUES('images','','2027-01-09T10:54:23.204+00:00',NULL,NULL,NULL,0,'');
  INSERT INTO "duties" VALUES('threads','','2027-01-09T10:54:23.205+00:00',NULL,NULL,NULL,0,'');
  INSERT INTO "duties" VALUES('judge','','2027-01-09T10:54:23.205+00:00','2027-01-09T10:54:23.206+00:00','2027-01-09T10:54:23.206+00:00',NULL,0,'');
  INSERT INTO "duties" VALUES('saved_files','','2027-01-09T10:54:23.206+00:00','2027-01-09T10:54:23.256+00:00','2027-01-09T10:54:23.256+00:00',NULL,0,'');
  INSERT INTO "duties" VALUES('history','','2027-01-09T10:54:23.206+00:00','2027-01-09T10:54:23.256+00:00','2027-01-09T10:54:23.256+00:00',NULL,0,'');
  INSERT INTO "duties" VALUES('watch','','2027-01-09T10:54:23.206+00:00','2027-01-09T10:54:26.407+00:00','2027-01-09T10:54:26.407+00:00',NULL,0,'');
  INSERT INTO "duties" VALUES('survey','','2027-01-09T10:54:23.205+00:00','2027-01-09T10:54:27.143+00:00','2027-01-09T10:54:27.143+00:00',NULL,0,'');
  INSERT INTO "holds" VALUES(1,'end_maintenance','maintenance','pve3','',1,'start_maintenance');
  INSERT INTO "holds" VALUES(1,'return_guests','guest_away','100','{"node": "pve1", "may_restart": false}',1,'move_guests');
  INSERT INTO "hosts" VALUES(1,'pve3','02:00:00:00:01:03','nuc','{}','registered','2027-01-09T10:54:24.156+00:00','2027-01-09T10:54:24.156+00:00',NULL,NULL,'[]',NULL,NULL,'',NULL,NULL,NULL,'{}','{}',NULL);
  INSERT INTO "identities" VALUES(1,'{"uuid": "", "serials": ["BTAN000103"], "product": "", "links": [], "disks": []}',1,NULL,0);
  INSERT INTO "images" VALUES(1,'proxmox-ve_9.2-1','pve','9.2-1','90d0b82d20417d4d22ff00341e03b52a10642dad1e4865d6116185f1da064931',67584,67584,'dd2a3152696db442b42f773b10f9cadba16cc94d25cce9b8fb1fe1621fc4d5ff','2027-01-09T10:54:23.359+00:00',1);
  INSERT INTO "known_guests" VALUES(100,'qemu','pve1','guest100');
  INSERT INTO "leftovers" VALUES(1,'end_maintenance','The node is in maintenance.','',NULL,1);
  INSERT INTO "leftovers" VALUES(1,'return_guests','Its guests are on other nodes: VM 100 (guest100) on pve1.','',NULL,1);
  INSERT INTO "locks" VALUES('host/1',1,'2027-01-09T10:54:27.409+00:00');
  INSERT INTO "member_machines" VALUES('pve1','lab','["127.77.0.1"]','{"uuid": "", "serials": [], "product": "", "links": [{"name": "eno1", "mac": "02:00:00:00:ee:01", "is_volatile": false}], "disks": []}','2027-01-09T10:54:24.009+00:00',0);
  INSERT INTO "member_machines" VALUES('pve2','lab','["127.77.0.2"]','{"uuid": "", "serials": [], "product": "", "links": [{"name": "eno1", "mac": "02:00:00:00:ee:02", "is_volatile": false}], "disks": []}','2027-01-09T10:54:24.059+00:00',0);
  INSERT INTO "member_machines" VALUES('pve3','lab','["127.77.1.3"]','{"uuid": "9f1c2b00-5d3a-4c86-9be1-020000000103", "serials": ["G6AN000103", "BTAN000103"], "product": "NUC13ANHi5", "links": [{"name": "enp2s0", "mac": "02:00:00:00:01:03", "is_volatile": false}, {"name": "wlp0s20f3", "mac": "12:00:00:00:01:03", "is_volatile": false}], "disks": []}','2027-01-09T10:54:27.605+00:00',0);
  INSERT INTO "network_boots" VALUES('02:00:00:00:01:03');
  INSERT INTO "node_history" VALUES('pve1','2027-01-09T10:54:26.394+00:00','2027-01-09T10:54:26.394+00:00','online');
  INSERT INTO "node_history" VALUES('pve2','2027-01-09T10:54:26.394+00:00','2027-01-09T10:54:26.394+00:00','online');
  INSERT INTO "node_history" VALUES('pve3','2027-01-09T10:54:26.394+00:00','2027-01-09T10:54:26.394+00:00','online');
  INSERT INTO "node_readings" VALUES('pve1','{"contact": "online", "refusal": "", "away_since": null, "silent_since": null, "offline_since": null, "expected": false, "is_locked_out": false, "announced": null, "quorate": true, "ha_maintenance": false, "degraded": [], "pools_at": null, "pools_error": "", "has_pools": false, "boot_gap": null, "qdevice": null, "release": "", "guests": []}');
  INSERT INTO "node_readings" VALUES('pve2','{"contact": "online", "refusal": "", "away_since": null, "silent_since": null, "offline_since": null, "expected": false, "is_locked_out": false, "announced": null, "quorate": true, "ha_maintenance": false, "degraded": [], "pools_at": null, "pools_error": "", "has_pools": false, "boot_gap": null, "qdevice": null, "release": "", "guests": []}');
  INSERT INTO "node_readings" VALUES('pve3','{"contact": "online", "refusal": "", "away_since": null, "silent_since": null, "offline_since": null, "expected": false, "is_locked_out": false, "announced": null, "quorate": true, "ha_maintenance": false, "degraded": [], "pools_at": null, "pools_error": "", "has_pools": false, "boot_gap": null, "qdevice": null, "release": "", "guests": []}');
  INSERT INTO "operations" VALUES(1,1,'pve3','maintenance','token environment','2027-01-09T10:54:27.409+00:00',NULL,'',NULL,NULL,NULL,NULL,NULL,NULL,0,NULL,NULL,'[]','[]','',0,NULL,0,'[]',1);
  INSERT INTO "own_access" VALUES(1,NULL,NULL);
  INSERT INTO "pending_updates" VALUES(1,'2027-01-09T10:54:26.445+00:00','{"packages": [{"name": "proxmox-kernel-6.17.4-2-pve-signed", "old": "", "new": "6.17.4-2"}, {"name": "proxmox-kernel-6.17", "old": "6.17.2-1", "new": "6.17.4-2"}], "removed_manual": [], "digest": "3155792874-104", "held_back": 0, "download": 124000000, "growth": 574000000, "space": [{"path": "/usr", "filesystem": "1a7dd98a317db059", "free": 81648738304}, {"path": "/var/cache/apt/archives", "filesystem": "1a7dd98a317db059", "free": 81648738304}, {"path": "/boot", "filesystem": "1a7dd98a317db059", "free": 81648738304}], "boot_partitions": [], "kernel_bytes": 40, "codename": "", "other_releases": [], "repository_errors": [], "apt_errors": [], "is_unfinished": false, "has_half_purged_kernel": false, "has_pve_repository": true, "kernel": "6.17.2-1-pve", "next_kernel": "6.17.2-1-pve", "kernel_pinned": false, "can_unpin": false, "kernels": [{"release": "6.17.2-1-pve", "packages": ["proxmox-kernel-6.17.2-1-pve-signed"], "is_wanted": false, "drivers": []}], "previous_kernel": "", "restart_requested": false, "ceph": false}',NULL,'6.17.2-1-pve','');
  INSERT INTO "recovery" VALUES(1,'A05B1ACEF30AB150',NULL,NULL,0,'',NULL,NULL,'','','[]','[]',NULL,NULL,'[]',NULL,'{}');
  INSERT INTO "safeguards" VALUES(1,0,0,0,'','','',NULL,0,NULL,NULL);
  INSERT INTO "steps" VALUES(1,5,'confirm_empty','Verify that no guest runs','turn',1,'2027-01-09T10:54:29.016+00:00',NULL,NULL,'',11,0,0);
  INSERT INTO "steps" VALUES(1,4,'hold_ceph','Set noout in Ceph','turn',0,NULL,NULL,NULL,'',NULL,0,0);
  INSERT INTO "steps" VALUES(1,2,'move_guests','Migrate its guests away','turn',1,'2027-01-09T10:54:27.907+00:00','2027-01-09T10:54:29.016+00:00','done','',10,0,0);
  INSERT INTO "steps" VALUES(1,1,'start_maintenance','Start HA maintenance','turn',1,'2027-01-09T10:54:27.455+00:00','2027-01-09T10:54:27.907+00:00','done','',8,0,0);
  INSERT INTO "steps" VALUES(1,3,'suspend_replication','Suspend replication','turn',0,NULL,NULL,NULL,'',NULL,0,0);
  INSERT INTO "steps" VALUES(1,0,'wait_for_turn','Wait for other nodes','turn',1,'2027-01-09T10:54:27.409+00:00','2027-01-09T10:54:27.455+00:00','done','',8,0,0);
  INSERT INTO "tokens" VALUES(1,'environment',X'769DE737AB57375DF059EEBA276CE054C42BB7EFB15698EF06787FB7E8B54452','2027-01-09T10:54:23.034+00:00','2027-01-09T10:54:23.248+00:00',NULL,'admin',NULL);
  INSERT INTO "updates" VALUES(1,0,0,NULL,0,NULL,'','',0,0,0);
  DELETE FROM "sqlite_sequence";
  INSERT INTO "sqlite_sequence" VALUES('operations',1);
  INSERT INTO "sqlite_sequence" VALUES('sessions',0);
  INSERT INTO "sqlite_sequence" VALUES('snapshots',0);
  INSERT INTO "sqlite_sequence" VALUES('tokens',1);
  INSERT INTO "sqlite_sequence" VALUES('activity',11);
  INSERT INTO "sqlite_sequence" VALUES('images',1);
  INSERT INTO "sqlite_sequence" VALUES('hosts',1);
