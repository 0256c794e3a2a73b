at: 1799492060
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
  INSERT INTO "activity" VALUES(1,'2027-01-09T10:54:11.926+00:00','access.token_created','info','token environment with the role admin set by the configuration',NULL,'',NULL,NULL,NULL,'');
  INSERT INTO "activity" VALUES(2,'2027-01-09T10:54:12.322+00:00','image.imported','info','token environment imported proxmox-ve_9.2-1 (Proxmox VE 9.2-1, 0 MiB), now the default image',NULL,'',NULL,NULL,NULL,'');
  INSERT INTO "activity" VALUES(3,'2027-01-09T10:54:12.690+00:00','cluster.host_key_pinned','info','pinned the host key SHA256:9PQ8PMazHv3qTfHXl1nLu2uxyZcbNudciJru6bUUHQ4 of pve1 at the first SSH connection; to accept another one, run `provd cluster forget pve1`',NULL,'',NULL,NULL,NULL,'');
  INSERT INTO "activity" VALUES(4,'2027-01-09T10:54:12.695+00:00','cluster.host_key_pinned','info','pinned the host key SHA256:IfGswkvtzszm2z48pUuQeY24bxdLFt5mTSJs2hQ8bPY of pve2 at the first SSH connection; to accept another one, run `provd cluster forget pve2`',NULL,'',NULL,NULL,NULL,'');
  INSERT INTO "activity" VALUES(5,'2027-01-09T10:54:13.221+00:00','host.registered','info','pve3 registered by token environment: 02:00:00:00:01:03, NUC',1,'pve3',NULL,NULL,NULL,'');
  INSERT INTO "activity" VALUES(6,'2027-01-09T10:54:13.575+00:00','host.script_fetched','info','127.0.0.1 fetched its boot script: local_disk',1,'pve3',NULL,NULL,NULL,'');
  INSERT INTO "activity" VALUES(7,'2027-01-09T10:54:15.144+00:00','cluster.host_key_pinned','info','pinned the host key SHA256:Z56pXGtVjjIZW/VGFgr+CWGVNBh9BQnuUTtjTPS4RDU of pve3 at the first SSH connection; to accept another one, run `provd cluster forget pve3`',NULL,'',NULL,NULL,NULL,'');
  INSERT INTO "activity" VALUES(8,'2027-01-09T10:54:16.498+00:00','update.started','info','update started by token environment',1,'pve3',1,NULL,NULL,'');
  INSERT INTO "activity" VALUES(9,'2027-01-09T10:54:19.159+00:00','maintenance.started','info','pve3 is in maintenance: it gets no guests',1,'pve3',1,NULL,NULL,'');
  INSERT INTO "activity" VALUES(10,'2027-01-09T10:54:19.170+00:00','maintenance.drained','info','HA has no services, so provd leaves it idle',1,'pve3',1,NULL,NULL,'');
  INSERT INTO "activity" VALUES(11,'2027-01-09T10:54:20.000+00:00','guest.moves','info','migrating VM 100 (guest100) from pve3 to pve1',1,'pve3',1,NULL,NULL,'');
  INSERT INTO "baselines" VALUES(1,'{"certificate": "64:CE:94:A0:C6:83:07:D4:C8:5F:3D:D2:8F:26:12:82:F2:E2:B0:37:AA:BE:CD:1F:73:96:19:C8:D1:1F:D7:C0", "host_keys": ["ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIIdgPmDnTFoB+E0aAIY8jjgI0I844yeH0Sg9ifrGSUEo"], "guests": [100]}');
  INSERT INTO "cluster_certificates" VALUES('20:F3:61:B2:7B:2C:A8:A7:FD:B5:AF:F7:98:46:3B:01:D7:FC:29:FE:41:66:DE:9B:C7:F8:8C:F8:82:30:8E:0E');
  INSERT INTO "cluster_certificates" VALUES('64:CE:94:A0:C6:83:07:D4:C8:5F:3D:D2:8F:26:12:82:F2:E2:B0:37:AA:BE:CD:1F:73:96:19:C8:D1:1F:D7:C0');
  INSERT INTO "cluster_certificates" VALUES('45:1B:E0:E1:C4:76:EC:91:F0:8E:6F:07:D3:0C:7A:8E:E4:81:27:6F:12:08:BB:1A:3E:47:98:A4:1F:FD:1B:28');
  INSERT INTO "cluster_members" VALUES('pve3','127.77.1.3','64:CE:94:A0:C6:83:07:D4:C8:5F:3D:D2:8F:26:12:82:F2:E2:B0:37:AA:BE:CD:1F:73:96:19:C8:D1:1F:D7:C0','["ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIIdgPmDnTFoB+E0aAIY8jjgI0I844yeH0Sg9ifrGSUEo"]','2027-01-09T10:54:12.589+00:00');
  INSERT INTO "cluster_members" VALUES('pve2','127.77.0.2','45:1B:E0:E1:C4:76:EC:91:F0:8E:6F:07:D3:0C:7A:8E:E4:81:27:6F:12:08:BB:1A:3E:47:98:A4:1F:FD:1B:28','["ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIBU/oSUfWTstjONIzHcc2VMg19l9BNSjk/QTeIFTl+ke"]','2027-01-09T10:54:12.589+00:00');
  INSERT INTO "cluster_members" VALUES('pve1','127.77.0.1','20:F3:61:B2:7B:2C:A8:A7:FD:B5:AF:F7:98:46:3B:01:D7:FC:29:FE:41:66:DE:9B:C7:F8:8C:F8:82:30:8E:0E','["ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIN+1kBWQPVVTIbi3C/Va4D5pTcvA9S+Hf1xKGJseSiBf"]','2027-01-09T10:54:12.589+00:00');
  INSERT INTO "departures" VALUES(1,'pve3',3,1,1,0,'asked','move');
  INSERT INTO "duties" VALUES('update_news','','2027-01-09T10:54:12.072+00:00','2027-01-09T10:54:12.072+00:00','2027-01-09T10:54:12.072+00:00',NULL,0,'');
  INSERT INTO "duties" VALUES('threads','','2027-01-09T10:54:12.096+00:00',NULL,NULL,NULL,0,'');
  INSERT INTO "duties" VALUES('judge','','2027-01-09T10:54:12.092+00:00','2027-01-09T10:54:12.097+00:00','2027-01-09T10:54:12.097+00:00',NULL,0,'');
  INSERT INTO "duties" VALUES('tasks','','2027-01-09T10:54:12.096+00:00',NULL,NULL,NULL,0,'');
  INSERT INTO "duties" VALUES('images','','2027-01-09T10:54:12.089+00:00',NULL,NULL,NULL,0,'');
  INSERT INTO "duties" VALUES('verification','','2027-01-09T10:54:12.097+00:00','2027-01-09T10:54:12.137+00:00','2027-01-09T10:54:12.137+00:00',NULL,0,'');
  INSERT INTO "duties" VALUES('certificates','','2027-01-09T10:54:12.096+00:00','2027-01-09T10:54:12.136+00:00','2027-01-09T10:54:12.136+00:00',NULL,0,'');
  INSERT INTO "duties" VALUES('history','','2027-01-09T10:54:12.096+00:00','2027-01-09T10:54:12.136+00:00','2027-01-09T10:54:12.136+00:00',NULL,0,'');
  INSERT INTO "duties" VALUES('saved_files','','2027-01-09T10:54:12.097+00:00','2027-01-09T10:54:12.136+00:00','2027-01-09T10:54:12.136+00:00',NULL,0,'');
  INSERT INTO "duties" VALUES('watch','','2027-01-09T10:54:12.096+00:00','2027-01-09T10:54:15.420+00:00','2027-01-09T10:54:15.420+00:00',NULL,0,'');
  INSERT INTO "duties" VALUES('survey','','2027-01-09T10:54:12.092+00:00','2027-01-09T10:54:15.667+00:00','2027-01-09T10:54:15.667+00:00',NULL,0,'');
  INSERT INTO "duties" VALUES('updates','pve3','2027-01-09T10:54:15.668+00:00','2027-01-09T10:54:17.087+00:00','2027-01-09T10:54:17.087+00:00',NULL,0,'');
  INSERT INTO "holds" VALUES(1,'end_maintenance','maintenance','pve3','',1,'start_maintenance');
  INSERT INTO "holds" VALUES(1,'return_guests','guest_away','100','{"node": "pve1", "may_restart": false}',1,'move_guests');
  INSERT INTO "hosts" VALUES(1,'pve3','02:00:00:00:01:03','nuc','{}','registered','2027-01-09T10:54:13.221+00:00','2027-01-09T10:54:13.221+00:00',NULL,NULL,'[]',NULL,NULL,'',NULL,NULL,NULL,'{}','{}',NULL);
  INSERT INTO "identities" VALUES(1,'{"uuid": "", "serials": ["BTAN000103"], "product": "", "links": [], "disks": []}',1,NULL,0);
  INSERT INTO "images" VALUES(1,'proxmox-ve_9.2-1','pve','9.2-1','90d0b82d20417d4d22ff00341e03b52a10642dad1e4865d6116185f1da064931',67584,67584,'dd2a3152696db442b42f773b10f9cadba16cc94d25cce9b8fb1fe1621fc4d5ff','2027-01-09T10:54:12.322+00:00',1);
  INSERT INTO "known_guests" VALUES(100,'qemu','pve1','guest100');
  INSERT INTO "leftovers" VALUES(1,'end_maintenance','The node is in maintenance.','',NULL,1);
  INSERT INTO "leftovers" VALUES(1,'return_guests','Its guests are on other nodes: VM 100 (guest100) on pve1.','',NULL,1);
  INSERT INTO "locks" VALUES('host/1',1,'2027-01-09T10:54:16.498+00:00');
  INSERT INTO "member_machines" VALUES('pve1','lab','["127.77.0.1"]','{"uuid": "", "serials": [], "product": "", "links": [{"name": "eno1", "mac": "02:00:00:00:ee:01", "is_volatile": false}], "disks": []}','2027-01-09T10:54:13.056+00:00',0);
  INSERT INTO "member_machines" VALUES('pve2','lab','["127.77.0.2"]','{"uuid": "", "serials": [], "product": "", "links": [{"name": "eno1", "mac": "02:00:00:00:ee:02", "is_volatile": false}], "disks": []}','2027-01-09T10:54:13.113+00:00',0);
  INSERT INTO "member_machines" VALUES('pve3','lab','["127.77.1.3"]','{"uuid": "9f1c2b00-5d3a-4c86-9be1-020000000103", "serials": ["G6AN000103", "BTAN000103"], "product": "NUC13ANHi5", "links": [{"name": "enp2s0", "mac": "02:00:00:00:01:03", "is_volatile": false}, {"name": "wlp0s20f3", "mac": "12:00:00:00:01:03", "is_volatile": false}], "disks": []}','2027-01-09T10:54:16.104+00:00',0);
  INSERT INTO "network_boots" VALUES('02:00:00:00:01:03');
  INSERT INTO "node_history" VALUES('pve1','2027-01-09T10:54:15.419+00:00','2027-01-09T10:54:15.419+00:00','online');
  INSERT INTO "node_history" VALUES('pve2','2027-01-09T10:54:15.419+00:00','2027-01-09T10:54:15.419+00:00','online');
  INSERT INTO "node_history" VALUES('pve3','2027-01-09T10:54:15.419+00:00','2027-01-09T10:54:15.419+00:00','online');
  INSERT INTO "node_readings" VALUES('pve1','{"contact": "online", "refusal": "", "away_since": null, "silent_since": null, "offline_since": null, "expected": false, "is_locked_out": false, "announced": null, "quorate": true, "ha_maintenance": false, "degraded": [], "pools_at": null, "pools_error": "", "has_pools": false, "boot_gap": null, "qdevice": null, "release": "", "guests": []}');
  INSERT INTO "node_readings" VALUES('pve2','{"contact": "online", "refusal": "", "away_since": null, "silent_since": null, "offline_since": null, "expected": false, "is_locked_out": false, "announced": null, "quorate": true, "ha_maintenance": false, "degraded": [], "pools_at": null, "pools_error": "", "has_pools": false, "boot_gap": null, "qdevice": null, "release": "", "guests": []}');
  INSERT INTO "node_readings" VALUES('pve3','{"contact": "online", "refusal": "", "away_since": null, "silent_since": null, "offline_since": null, "expected": false, "is_locked_out": false, "announced": null, "quorate": true, "ha_maintenance": false, "degraded": [], "pools_at": null, "pools_error": "", "has_pools": false, "boot_gap": null, "qdevice": null, "release": "", "guests": []}');
  INSERT INTO "operations" VALUES(1,1,'pve3','update','token environment','2027-01-09T10:54:16.498+00:00',NULL,'',NULL,NULL,NULL,NULL,NULL,NULL,0,NULL,NULL,'[]','[]','',0,NULL,0,'[]',1);
  INSERT INTO "own_access" VALUES(1,NULL,NULL);
  INSERT INTO "pending_updates" VALUES(1,'2027-01-09T10:54:17.851+00:00','{"packages": [{"name": "proxmox-kernel-6.17.4-2-pve-signed", "old": "", "new": "6.17.4-2"}, {"name": "proxmox-kernel-6.17", "old": "6.17.2-1", "new": "6.17.4-2"}], "removed_manual": [], "digest": "3155792874-104", "held_back": 0, "download": 0, "growth": 574000000, "space": [{"path": "/usr", "filesystem": "1a7dd98a317db059", "free": 81657024512}, {"path": "/var/cache/apt/archives", "filesystem": "1a7dd98a317db059", "free": 81657024512}, {"path": "/boot", "filesystem": "1a7dd98a317db059", "free": 81657024512}], "boot_partitions": [], "kernel_bytes": 40, "codename": "", "other_releases": [], "repository_errors": [], "apt_errors": [], "is_unfinished": false, "has_half_purged_kernel": false, "has_pve_repository": true, "kernel": "6.17.2-1-pve", "next_kernel": "6.17.2-1-pve", "kernel_pinned": false, "can_unpin": false, "kernels": [{"release": "6.17.2-1-pve", "packages": ["proxmox-kernel-6.17.2-1-pve-signed"], "is_wanted": false, "drivers": []}], "previous_kernel": "", "restart_requested": false, "ceph": false}',NULL,'6.17.2-1-pve','');
  INSERT INTO "recovery" VALUES(1,'3E4F0F10C27E07EA',NULL,NULL,0,'',NULL,NULL,'','','[]','[]',NULL,NULL,'[]',NULL,'{}');
  INSERT INTO "safeguards" VALUES(1,0,0,0,'','','',NULL,0,NULL,NULL);
  INSERT INTO "steps" VALUES(1,18,'arm_ha','Arm HA again','return',0,NULL,NULL,NULL,'',NULL,0,0);
  INSERT INTO "steps" VALUES(1,15,'check_kernel','Check its kernel','return',0,NULL,NULL,NULL,'',NULL,0,0);
  INSERT INTO "steps" VALUES(1,1,'check_updates','Check the updates','packages',1,'2027-01-09T10:54:16.551+00:00','2027-01-09T10:54:17.099+00:00','done','packages to change: 2',8,0,0);
  INSERT INTO "steps" VALUES(1,9,'decide_restart','Check whether it needs a reboot','packages',1,NULL,NULL,NULL,'',NULL,0,0);
  INSERT INTO "steps" VALUES(1,12,'disarm_ha','Disarm HA for the time without quorum','turn',0,NULL,NULL,NULL,'',NULL,0,0);
  INSERT INTO "steps" VALUES(1,2,'download_updates','Download the updates','packages',1,'2027-01-09T10:54:17.099+00:00','2027-01-09T10:54:17.246+00:00','done','',8,0,0);
  INSERT INTO "steps" VALUES(1,21,'end_maintenance','End HA maintenance','return',1,NULL,NULL,NULL,'',NULL,0,0);
  INSERT INTO "steps" VALUES(1,19,'end_noout','Clear noout in Ceph','return',0,NULL,NULL,NULL,'',NULL,0,0);
  INSERT INTO "steps" VALUES(1,4,'expect_restart','Check whether its guests must migrate first','packages',1,'2027-01-09T10:54:17.606+00:00','2027-01-09T10:54:18.786+00:00','done','it gets proxmox-kernel-6.17.4-2-pve-signed',8,0,0);
  INSERT INTO "steps" VALUES(1,11,'hold_ceph','Set noout in Ceph','turn',0,NULL,NULL,NULL,'',NULL,0,0);
  INSERT INTO "steps" VALUES(1,8,'install_updates','Install the updates','packages',1,'2027-01-09T10:54:20.382+00:00',NULL,NULL,'',11,0,0);
  INSERT INTO "steps" VALUES(1,5,'leave_ha','Take the guests that cannot migrate from HA','packages',0,NULL,NULL,NULL,'',NULL,0,0);
  INSERT INTO "steps" VALUES(1,7,'move_guests','Migrate its running guests away','packages',1,'2027-01-09T10:54:19.186+00:00','2027-01-09T10:54:20.382+00:00','done','',10,0,0);
  INSERT INTO "steps" VALUES(1,3,'note_state','Note its versions and guests','packages',1,'2027-01-09T10:54:17.246+00:00','2027-01-09T10:54:17.606+00:00','done','',8,0,0);
  INSERT INTO "steps" VALUES(1,26,'record_result','Record what has changed','return',1,NULL,NULL,NULL,'',NULL,0,0);
  INSERT INTO "steps" VALUES(1,25,'remove_kernels','Remove old kernels','return',1,NULL,NULL,NULL,'',NULL,0,0);
  INSERT INTO "steps" VALUES(1,13,'restart_member','Reboot it when the cluster can do without it','restart',0,NULL,NULL,NULL,'',NULL,0,0);
  INSERT INTO "steps" VALUES(1,20,'resume_replication','Complete the replication','return',0,NULL,NULL,NULL,'',NULL,0,0);
  INSERT INTO "steps" VALUES(1,23,'return_guests','Migrate its guests back','return',1,NULL,NULL,NULL,'',NULL,0,0);
  INSERT INTO "steps" VALUES(1,22,'return_to_ha','Give its guests back to HA','return',0,NULL,NULL,NULL,'',NULL,0,0);
  INSERT INTO "steps" VALUES(1,17,'start_again','Start the guests that were shut down','return',0,NULL,NULL,NULL,'',NULL,0,0);
  INSERT INTO "steps" VALUES(1,6,'start_maintenance','Start HA maintenance','packages',1,'2027-01-09T10:54:18.786+00:00','2027-01-09T10:54:19.186+00:00','done','',8,0,0);
  INSERT INTO "steps" VALUES(1,10,'suspend_replication','Suspend replication','turn',0,NULL,NULL,NULL,'',NULL,0,0);
  INSERT INTO "steps" VALUES(1,16,'verify_member','Verify it as a node','return',1,NULL,NULL,NULL,'',NULL,0,0);
  INSERT INTO "steps" VALUES(1,14,'wait_for_boot','Wait until it has started','restart',0,NULL,NULL,NULL,'',NULL,0,0);
  INSERT INTO "steps" VALUES(1,24,'wait_for_ceph','Wait until Ceph is healthy','return',0,NULL,NULL,NULL,'',NULL,0,0);
  INSERT INTO "steps" VALUES(1,0,'wait_for_turn','Wait for other nodes','packages',1,'2027-01-09T10:54:16.498+00:00','2027-01-09T10:54:16.551+00:00','done','',8,0,0);
  INSERT INTO "tokens" VALUES(1,'environment',X'769DE737AB57375DF059EEBA276CE054C42BB7EFB15698EF06787FB7E8B54452','2027-01-09T10:54:11.926+00:00','2027-01-09T10:54:12.136+00:00',NULL,'admin',NULL);
  INSERT INTO "update_results" VALUES(1,'{"packages": null, "unfinished": [], "old_kernel": null, "new_kernel": null, "restarted": null, "guests": null, "running": [], "kept_files": null, "is_partial": false}','{"node": "pve3", "run_name": "1-20270109105416", "first": {"boot_id": "85247203-8e6e-4cc5-a44c-26f95d80f99f", "kernel": "6.17.2-1-pve", "versions": {"proxmox-ve": "9.1.0", "pve-manager": "9.1.4", "pve-container": "6.0.18", "pve-qemu-kvm": "10.1.2-3", "qemu-server": "9.1.1", "proxmox-kernel-6.17.2-1-pve-signed": "6.17.2-1", "proxmox-kernel-6.17": "6.17.2-1"}, "unfinished": [], "offered": {}, "tasks": [], "is_busy": false, "stops_guests": false, "processes": {}}, "last": null, "guests": [{"vmid": 100, "kind": "qemu", "node": "pve3", "name": "guest100", "status": "running", "template": false}], "may_restart": [], "awaited": null}');
  INSERT INTO "updates" VALUES(1,1,0,NULL,0,NULL,'','',0,0,0);
  DELETE FROM "sqlite_sequence";
  INSERT INTO "sqlite_sequence" VALUES('operations',1);
  INSERT INTO "sqlite_sequence" VALUES('sessions',0);
  INSERT INTO "sqlite_sequence" VALUES('snapshots',0);
  INSERT INTO "sqlite_sequence" VALUES('tokens',1);
  INSERT INTO "sqlite_sequence" VALUES('activity',11);
  INSERT INTO "sqlite_sequence" VALUES('images',1);
  INSERT INTO "sqlite_sequence" VALUES('hosts',1);
